#include "checkpoint/undo/rollback/execute.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "base/clock.h"
#include "base/fault.h"
#include "base/path_names.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/undo/rollback/ownership.h"
#include "checkpoint/undo/rollback/restore_file.h"

namespace ssi::undo {

namespace {

Status Done(int result, const char* action, const std::string& path) {
  return result == 0 ? Status() : FailErrno(errno, "{} {}", action, path);
}

Status CheckUnchanged(const Sighting& seen) {
  SSI_ASSIGN(const FileInfo now, ReadInfo(seen.path));
  return HasVersion(seen.path, now, seen.info)
             ? Status()
             : Fail(
                   ErrorCode::kRetry,
                   "another program has just written to {}; repeat the restart",
                   seen.path);
}

// Files may have taken each other's names. So first every entry is vacated,
// deepest first, and what must move gets a temporary name. Then the entries are
// refilled from the top.
class Execution {
 public:
  Execution(const Plan& plan, RecordWriter journal,
            checkpoint::RollbackBackup& backup)
      : plan_(plan), journal_(std::move(journal)), backup_(backup) {}

  Status Run() {
    const auto& all = plan_.survey.all();
    for (const Sighting& now : all) {
      if (now.node != nullptr && plan_.survey.Of(*now.node) == &now) {
        SSI_TRY(RestoreInPlace(*now.node, now));
      }
      if (now.node != nullptr && !plan_.MustVacate(now)) {
        Remember(now);
      }
    }
    for (auto now = all.rbegin(); now != all.rend(); ++now) {
      SSI_TRY(plan_.MustVacate(*now) ? Vacate(*now) : Status());
    }
    for (const Entry& entry : plan_.history->entries()) {
      SSI_TRY(Refill(entry));
    }
    return Finish();
  }

 private:
  using enum Plan::Action;

  struct Location {
    const Node* directory = nullptr;
    std::string name;  // a relative path for a link that the log does not name
    bool is_temporary = false;
  };

  [[nodiscard]] std::string PathOf(const Node& node) const {
    if (const auto found = locations_.find(&node); found != locations_.end()) {
      return PathOf(*found->second.directory) + "/" + found->second.name;
    }
    const Sighting* now = plan_.survey.Of(node);
    return node.entries.empty()
               ? ""
               : PathOf(now != nullptr ? *now->entry : *node.entries.front());
  }
  [[nodiscard]] std::string PathOf(const Entry& entry) const {
    return PathOf(*entry.directory) + "/" + entry.name;
  }

  // Notes a name that stays, relative to the nearest directory that might move.
  void Remember(const Sighting& now) {
    if (now.entry != nullptr) {
      locations_[now.node] = {now.entry->directory, now.entry->name};
      return;
    }
    locations_[now.node] = {&plan_.history->root(), now.path.substr(1)};
    for (const Sighting& above : plan_.survey.all()) {
      if (above.node != nullptr && now.path.starts_with(above.path + "/")) {
        locations_[now.node] = {above.node,
                                now.path.substr(above.path.size() + 1)};
      }
    }
  }

  Status Note(Record::Kind kind, const Node& node, Record record = {}) {
    record.set_kind(kind);
    record.set_file(node.id);
    SSI_TRY(fault::Try("rollback_step"));
    journal_.Append(record.SerializeAsString());
    SSI_TRY(journal_.Sync());
    return fault::Try("rollback_step");
  }

  Status NoteInfo(Record::Kind kind, const Node& node, const FileInfo& info) {
    Record record;
    *record.mutable_info() = info;
    return Note(kind, node, std::move(record));
  }

  // After `remove`, another program's lines can take the place of the job's. A
  // repeated rollback must not claim them, even if they are equal.
  Status RemoveAppends(const Sighting& now,
                       const std::function<Status()>& remove) {
    Record record;
    record.set_kind(Record::TRUNCATE);
    record.set_file(now.node->id);
    record.set_call(++last_call_);
    *record.mutable_info() = now.info;
    record.set_flags(1);
    SSI_TRY(Note(Record::TRUNCATE, *now.node, record));
    record.set_flags(0);
    journal_.Append(record.SerializeAsString());
    SSI_TRY(journal_.Flush());
    Status removed = remove();
    if (!removed && removed.error().code == ErrorCode::kRetry) {
      SSI_TRY(Note(Record::FAILED, *now.node, std::move(record)));
    }
    return removed;
  }

  // Gives the owner full access until Finish().
  Status Unprotect(const Node& node, const std::string& path) {
    SSI_ASSIGN(const FileInfo now, ReadInfo(path));
    const mode_t needed = S_ISDIR(now.mode()) ? S_IRWXU : S_IRUSR | S_IWUSR;
    if ((now.mode() & needed) == needed || now.owner() != ::geteuid()) {
      return {};
    }
    if (!node.attributes.contains(Record::MODE)) {
      SSI_TRY(NoteInfo(Record::MODE, node, now));
      modes_[&node] = now.mode();
    }
    return Done(::chmod(path.c_str(), now.mode() | needed), "chmod", path);
  }

  Status RestoreInPlace(const Node& node, const Sighting& now) {
    const Plan::Action action = plan_.ActionOf(node);
    const bool has_changing_entries =
        std::ranges::any_of(node.children, [this](const auto& child) {
          const Sighting* there = plan_.survey.At(*child.second);
          return plan_.MustRefill(*child.second) ||
                 (there != nullptr && plan_.MustVacate(*there));
        });
    if (has_changing_entries || plan_.MustVacate(now) ||
        (action != kLeave && (action != kNames || !node.attributes.empty()))) {
      SSI_TRY(Unprotect(node, now.path));
    }
    if (action == kTruncate) {
      SSI_TRY(backup_.CopyPart(now.path, node.info.size(), now.info.size()));
      SSI_TRY(RemoveAppends(
          now, [&] { return RestoreSize(node, now.path, now.info.size()); }));
    } else if (action == kRewrite) {
      SSI_TRY(BackUpChanges(node, now));
      SSI_TRY(CheckUnchanged(now));
      SSI_TRY(Note(Record::EXPOSED, node));
      SSI_TRY(RestoreContents(node, now.path));
    } else {
      return {};
    }
    SSI_ASSIGN(FileInfo restored, ReadInfo(now.path));
    restored.set_size(node.info.size());  // any more is another program's
    return NoteInfo(Record::RESTORED, node, restored);
  }

  // Of a large file, only what will be overwritten or cut off, at the same
  // offsets.
  Status BackUpChanges(const Node& node, const Sighting& now) {
    if (node.HasAllContents()) {
      return backup_.Copy(now.path);
    }
    Extents parts = {{node.info.size(), now.info.size()}};
    std::ranges::transform(node.pieces, std::back_inserter(parts),
                           &SavedPiece::extent);
    for (const Extent& part : Clip(std::move(parts), 0, now.info.size())) {
      SSI_TRY(backup_.CopyPart(now.path, 0, 0));
      const std::string copy = backup_.directory() + now.path;
      SSI_TRY(Done(::truncate(copy.c_str(), static_cast<off_t>(part.offset)),
                   "write", copy));
      SSI_TRY(backup_.CopyPart(now.path, part.offset, part.end()));
    }
    return {};
  }

  Status Vacate(const Sighting& now) {
    SSI_TRY(fault::Try("rollback_step"));
    changed_directories_.insert(now.entry->directory);
    const char* path = now.path.c_str();
    if (now.node != nullptr && plan_.ActionOf(*now.node) == kDiscard) {
      return Discard(now);
    }
    if (now.node == nullptr || locations_.contains(now.node)) {
      return Done(std::remove(path), "remove",
                  path);  // a leftover, or a further link
    }
    const Node* directory = now.entry->directory;
    while (plan_.ActionOf(*directory) == kDiscard) {
      directory = plan_.survey.Of(*directory)->entry->directory;
    }
    SSI_TRY(Park(*now.node, *directory));
    return Done(std::rename(path, PathOf(*now.node).c_str()), "rename", path);
  }

  Status Discard(const Sighting& now) {
    const mode_t mode = now.info.mode();
    if (S_ISLNK(mode) || S_ISREG(mode)) {
      const auto remove = [&]() -> Status {
        SSI_TRY(CheckUnchanged(now));
        return backup_.Move(now.path);
      };
      return S_ISREG(mode) && IsAppendOnly(*now.node)
                 ? RemoveAppends(now, remove)
                 : remove();
    }
    SSI_TRY(S_ISDIR(mode)
                ? checkpoint::RemoveDirectory(now.path + "/" + kPythonCache)
                : Status());
    const int result = std::remove(now.path.c_str());
    return Done(
        result != 0 && errno == ENOTEMPTY && now.entry->original == nullptr
            ? 0
            : result,
        "remove", now.path);
  }

  Status Park(const Node& node, const Node& directory) {
    Record record;
    record.set_path(fmt::format("ssi-rollback-{:x}", RandomId()));
    record.set_directory(directory.id);
    locations_[&node] = {&directory, record.path(), true};
    return Note(Record::PARK, node, std::move(record));
  }

  Status Refill(const Entry& entry) {
    if (!refilled_.insert(&entry).second) {
      return {};
    }
    SSI_TRY(entry.directory->entries.empty()
                ? Status()
                : Refill(*entry.directory->entries.front()));
    if (!plan_.MustRefill(entry)) {
      return {};
    }
    const Node& node = *entry.original;
    const std::string path = PathOf(entry);
    std::error_code reported_below;
    std::filesystem::create_directories(DirectoryOf(path), reported_below);
    changed_directories_.insert(entry.directory);
    if (!locations_.contains(&node)) {
      SSI_TRY(Park(node, *entry.directory));
      SSI_TRY(Recreate(node, PathOf(node)));
      SSI_ASSIGN(const FileInfo made, ReadInfo(PathOf(node)));
      SSI_TRY(NoteInfo(Record::RESTORED, node, made));
    }
    SSI_TRY(fault::Try("rollback_step"));
    if (ReadInfo(path)) {
      return Fail(ErrorCode::kRetry,
                  "another program has just created {}; repeat the restart",
                  path);
    }
    const std::string from = PathOf(node);
    const Location before =
        std::exchange(locations_[&node], {entry.directory, entry.name});
    return Done((before.is_temporary ? std::rename : ::link)(from.c_str(),
                                                             path.c_str()),
                "restore", path);
  }

  Status Finish() {
    for (const auto& [node, location] : locations_) {
      const Plan::Action action = plan_.ActionOf(*node);
      const std::string path = PathOf(*node);
      std::set<Record::Kind> kinds = node->attributes;
      if (action == kRecreate || action == kRewrite) {
        kinds.insert(Record::MODE);
      }
      if (action == kRecreate) {
        kinds.insert(Record::XATTRS);
      }
      if (plan_.shared.contains(path)) {
        kinds.erase(Record::TIME);
      }
      if (modes_.contains(node)) {
        SSI_TRY(Done(::chmod(path.c_str(), modes_[node]), "chmod", path));
      }
      if (action != kLeave && !kinds.empty()) {
        SSI_TRY(RestoreAttributes(*node, path, kinds));
        changed_directories_.insert(location.directory);
      }
    }
    std::set<std::uint64_t> synced;
    for (const Node* directory : changed_directories_) {
      const std::string path = PathOf(*directory) + "/";
      const auto fd = Open(path, O_RDONLY | O_DIRECTORY);
      if (fd &&
          synced.insert(ReadInfo(path).value_or(FileInfo()).device()).second) {
        SSI_TRY(Done(::syncfs(fd->get()), "sync", path));
      }
    }
    return fault::Try("rollback_step");
  }

  const Plan& plan_;
  RecordWriter journal_;
  std::uint64_t last_call_ = 0;
  checkpoint::RollbackBackup& backup_;
  std::map<const Node*, Location> locations_;  // of the files that remain
  std::map<const Node*, mode_t> modes_;        // before Unprotect()
  std::set<const Entry*> refilled_;
  std::set<const Node*> changed_directories_;
};

}  // namespace

Status Execute(const Plan& plan, const Segments& segments, unsigned first,
               checkpoint::RollbackBackup& backup) {
  SegmentStart start;
  start.set_undoing_from(first);
  SSI_ASSIGN(auto journal, segments.Create(std::move(start)));
  SSI_TRY(journal.second.Sync());
  SSI_TRY(segments.Commit(journal.first));
  return Execution(plan, std::move(journal.second), backup).Run();
}

}  // namespace ssi::undo
