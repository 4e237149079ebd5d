#include "checkpoint/undo/record/tracked_files.h"

#include <sys/stat.h>

#include "base/path_names.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/files/permissions.h"
#include "checkpoint/undo/log/file_info.h"

namespace ssi::undo {

namespace {

// Lustre's times are whole seconds, and a lock changes hands within any tick.
FileInfo VersionOf(const TrackedFile& file, const std::string& access,
                   FileInfo info) {
  constexpr std::uint64_t kMaxCounterSize = 4096;
  const bool may_be_counter = !file.is_new &&
                              file.phase != TrackedFile::Phase::kSettled &&
                              info.size() <= kMaxCounterSize;
  if (S_ISREG(info.mode()) && (file.is_locked || may_be_counter ||
                               info.modified_at() % std::nano::den == 0)) {
    AddDigest(access, info);
  }
  return info;
}

}  // namespace

FilePtr TrackedFiles::Find(const FileInfo& info) const {
  const auto found = files_.find(KeyOf(info));
  return found != files_.end() && IsSameInode(found->second->info, info)
             ? found->second
             : nullptr;
}

FilePtr TrackedFiles::Add(std::uint64_t id, const std::string& path,
                          const FileInfo& info) {
  const auto [system, is_new] = file_systems_.try_emplace(info.device());
  if (is_new) {
    system->second = {DirectoryOf(path),
                      checkpoint::IsOnNetworkFileSystem(DirectoryOf(path))};
  }
  auto file = std::make_shared<TrackedFile>();
  file->id = file->old.file = id;
  file->info = info;
  file->info.set_is_on_network(system->second.is_on_network);
  file->path = path;
  return files_[KeyOf(info)] = file;
}

FilePtr TrackedFiles::AddCreated(std::uint64_t id, const std::string& path,
                                 const FileInfo& info) {
  FilePtr file = Add(id, path, info);
  file->is_new = true;
  return file;
}

FilePtr TrackedFiles::Track(const Place& place, const FileInfo& info) {
  FilePtr file = Find(info);
  // Without birth times, only this tells that the inode number has been reused.
  if (file && file->path != place.path && info.born_at() == 0 &&
      info.links() == 1 &&
      (!S_ISREG(info.mode()) ||
       (file->version && !active_.contains(file->id) &&
        !HasVersion(place.access, info, *file->version)))) {
    Forget(*std::exchange(file, nullptr));
  }
  if (file) {
    CheckVersion(*file, place.access, info);
  }
  if (!place.is_covered ||
      (file && file->path == place.path && info.links() == 1)) {
    return file;
  }
  Record found = MakeRecord(Record::FOUND, 0, place.path);
  if (!file) {
    file = Add(NextId(), place.path, info);
    file->info.set_group(checkpoint::RealGroupOf(place.access, info.group()));
    AddXattrs(checkpoint::ReadRealXattrs(place.access),
              *found.mutable_xattrs());
    if (S_ISREG(info.mode())) {
      file->old.size = info.size();
      file->version = file->info = VersionOf(*file, place.access, file->info);
    }
  }
  file->path = place.path;
  file->info.set_links(info.links());
  found.set_file(file->id);
  AddWithInfo(std::move(found), file->info);
  return file;
}

void TrackedFiles::Forget(const TrackedFile& file) {
  active_.erase(file.id);
  files_.erase(KeyOf(file.info));
}

void TrackedFiles::OnRenamed(const FileInfo& moved, const std::string& from,
                             const std::string& to, bool is_exchange) {
  if (S_ISDIR(moved.mode()) || is_exchange) {
    for (const auto& [id, file] : active_) {
      if (IsInOrBelow(file->path, from)) {
        file->path.replace(0, from.size(), to);
      } else if (is_exchange && IsInOrBelow(file->path, to)) {
        file->path.replace(0, to.size(), from);
      }
    }
  }
  if (const FilePtr file = Find(moved)) {
    file->path = to;
  }
}

void TrackedFiles::CheckVersion(TrackedFile& file, const std::string& access,
                                const FileInfo& now) {
  if (!file.version || file.calls_running > 0 ||
      HasVersion(access, now, *file.version)) {
    return;
  }
  file.version = now;
  // Once both have rewritten it, no copy can help. Each transaction in a common
  // database would make another.
  const bool is_contested =
      !file.is_stream &&
      (file.settled_at != 0 || file.phase != TrackedFile::Phase::kSettled);
  file.old = {.file = file.id,
              .size = is_contested ? 0 : now.size(),
              .needs_checksums = file.old.needs_checksums};
  file.run_at = 0;
  file.run = {};
  AddWithInfo(MakeRecord(Record::FOREIGN, file.id), now);
  if (!std::exchange(file.last_foreign_change, MonotonicCoarse())) {
    log_.Require();
  }
}

void TrackedFiles::BeginWriting(const FilePtr& file, TrackedFile::Phase phase) {
  using enum TrackedFile::Phase;
  file->version.reset();
  if (file->phase == kExtensible) {
    phase = kExposed;
    log_.Require();
  }
  // For a locked file, the time of the log's last write bounds that of the
  // job's.
  if (file->phase == kExposed || (file->phase == phase && !file->is_locked)) {
    return;
  }
  if (file->phase == kSettled && file->settled_at == 0) {
    log_.Require();
  } else if (file->phase == kSettled && log_.IsSynced(file->settled_at)) {
    log_.RequireUnlessBurst(file->id);
  }
  Record record = MakeRecord(
      phase == kExposed ? Record::EXPOSED : Record::WRITING, file->id);
  // A job that is killed during the sync has not written to a common database.
  if (phase == kWriting && log_.is_sync_required()) {
    record.set_flags(1);
    log_.Add(record);
    log_.Write();
    record.set_flags(0);
  }
  log_.Add(record);
  file->phase = phase;
  file->run_at = 0;
  file->run = {};
  MarkActive(file);
}

void TrackedFiles::MakeExtensible(const FilePtr& file) {
  Record record = MakeRecord(Record::EXPOSED, file->id);
  record.set_flags(1);
  log_.Add(record);
  file->version.reset();
  file->phase = TrackedFile::Phase::kExtensible;
  MarkActive(file);
}

void TrackedFiles::EndUntrappedWrites(TrackedFile& file) {
  log_.Add(MakeRecord(Record::WRITING, file.id));
  log_.Require();
  file.phase = TrackedFile::Phase::kWriting;
  file.last_call = MonotonicCoarse();
}

std::vector<FilePtr> TrackedFiles::Extensible() const {
  std::vector<FilePtr> files;
  for (const auto& [id, file] : active_) {
    if (file->phase == TrackedFile::Phase::kExtensible) {
      files.push_back(file);
    }
  }
  return files;
}

void TrackedFiles::Settle(TrackedFile& file, const std::string& access,
                          Record::Kind kind) {
  const auto now = ReadInfo(access);
  if (!now || !IsSameInode(*now, file.info) || file.calls_running > 0) {
    return;
  }
  CheckVersion(file, access, *now);
  file.version = VersionOf(file, access, *now);
  Record record = MakeRecord(kind, file.id);
  *record.mutable_info() = *file.version;
  const std::uint64_t position = log_.Add(record);
  if (std::exchange(file.phase, TrackedFile::Phase::kSettled) !=
      TrackedFile::Phase::kSettled) {
    file.settled_at = position;
  }
  file.run_at = 0;
  file.run = {};
  if (kind == Record::CLOSED) {
    active_.erase(file.id);
  }
}

void TrackedFiles::SettleIf(
    const std::function<bool(const TrackedFile&)>& is_due) {
  for (const auto& [id, file] : active_) {
    if (is_due(*file)) {
      Settle(*file, file->path, Record::SETTLED);
    }
  }
}

void TrackedFiles::SaveAttribute(TrackedFile& file, Record::Kind kind,
                                 const std::string& access) {
  const bool is_needed =
      !file.is_new && file.saved_attributes.insert(kind).second;
  // A TIME record also voids the time in the file's version.
  const bool voids_version = kind == Record::TIME && file.version;
  if (!is_needed && !voids_version) {
    return;
  }
  Record record = MakeRecord(kind, file.id);
  if (kind == Record::XATTRS) {
    AddXattrs(checkpoint::ReadRealXattrs(access), *record.mutable_xattrs());
  }
  FileInfo info = ReadCachedInfo(access).value_or(file.info);
  if (kind == Record::MODE) {
    info.set_group(checkpoint::RealGroupOf(access, info.group()));
  }
  AddWithInfo(std::move(record), info);
  if (voids_version) {
    file.version->clear_modified_at();
  }
  if (is_needed) {
    log_.Require();
  } else if (log_.IsSynced(file.settled_at)) {
    log_.RequireUnlessBurst(file.id);
  }
}

void TrackedFiles::AddWithInfo(Record record, const FileInfo& info) {
  *record.mutable_info() = info;
  log_.Add(record);
}

std::set<std::string> TrackedFiles::LocalPaths() const {
  std::set<std::string> paths;
  for (const auto& [key, file] : files_) {
    if (!file->info.is_on_network() &&
        (file->is_new || S_ISREG(file->info.mode()))) {
      paths.insert(file->path);
    }
  }
  return paths;
}

std::vector<std::string> TrackedFiles::LocalDirectories() const {
  std::vector<std::string> directories;
  for (const auto& [device, system] : file_systems_) {
    if (!system.is_on_network) {
      directories.push_back(system.directory);
    }
  }
  return directories;
}

}  // namespace ssi::undo
