#include "checkpoint/undo/record/open_files.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "checkpoint/undo/log/file_info.h"
#include "checkpoint/undo/record/content_changes.h"
#include "process/memory/vmas.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi::undo {

namespace {

FilePtr TrackOpenFile(Recording& recording, const Place& place,
                      const checkpoint::Manifest& manifest,
                      const std::string& directory) {
  const auto info = ReadInfo(place.access);
  if (!info || !S_ISREG(info->mode()) || info->links() == 0) {
    return nullptr;
  }
  const bool is_known = recording.files.Find(*info) != nullptr;
  FilePtr file = recording.files.Track(place, *info);
  const auto saved = std::ranges::find(manifest.files(), place.path,
                                       &checkpoint::JobFile::path);
  if (file && !is_known && saved != manifest.files().end() &&
      !saved->stored().empty() && saved->size() == info->size() &&
      saved->modified_at() == info->modified_at()) {
    recording.contents.UseCopy(file->old, directory + "/" + saved->stored());
  }
  return file;
}

// Whether writes to `fd` destroy nothing, and nobody else can write without
// being overwritten. Until this segment is committed, the previous one must
// explain them.
bool IsOwnOutput(const Recording& recording, const Recording* previous,
                 const TrackedFile& file, const FdInfo& fd) {
  const FilePtr before =
      previous != nullptr ? previous->files.Find(file.info) : nullptr;
  if (file.phase != TrackedFile::Phase::kSettled || file.is_stream ||
      file.is_locked || fd.IsReadable() || fd.HasLock() ||
      recording.repeats.Has(file) ||
      (previous != nullptr && (!before || !before->IsUntrapped()))) {
    return false;
  }
  return (fd.flags & O_APPEND) == 0 &&
         std::cmp_greater_equal(fd.position, file.info.size());
}

Status RecordMappings(Recording& recording, HostPid process,
                      const checkpoint::Manifest& manifest,
                      const std::string& directory) {
  SSI_ASSIGN(const auto areas, ReadVmaRanges(process));
  for (const Vma& area : areas) {
    const FilePtr file =
        area.kind == Vma::Kind::kShared && (area.prot & PROT_WRITE) != 0 &&
                !area.Deleted()
            ? TrackOpenFile(recording, recording.paths.At(area.name), manifest,
                            directory)
            : nullptr;
    if (!file) {
      continue;
    }
    // After a migration, the previous segment has the contents.
    if (manifest.has_undo()) {
      file->old.size = 0;
    } else if (file->old.size > 0 && !file->old.unsynced_copy.empty()) {
      recording.contents.RelyOnCopy(file->old, file->old.unsynced_copy);
    }
    while (!recording.SaveAll(*file, area.name)) {
    }
    recording.files.BeginWriting(file, TrackedFile::Phase::kExposed);
    OnOpened(recording, file, {}, O_RDWR);
  }
  return {};
}

}  // namespace

Result<WatchedFds> RecordOpenFiles(Recording& recording,
                                   const Recording* previous, HostPid process,
                                   const checkpoint::Manifest& manifest,
                                   const std::string& directory) {
  WatchedFds watched;
  SSI_ASSIGN(const FdLinks links, FdLinksOf(process));
  for (const auto& [fd, target] : links) {
    if (fd > STDERR_FILENO && target.starts_with("socket:") &&
        IsUnixSocket(process, fd)) {
      watched.receives = true;
    }
    const FdInfo info =
        target.starts_with('/') ? FdInfo::Read(process, fd) : FdInfo();
    const FilePtr file =
        info.IsWritable()
            ? TrackOpenFile(recording, recording.paths.OfFd(process, fd),
                            manifest, directory)
            : nullptr;
    if (!file) {
      continue;
    }
    file->is_stream = std::ranges::contains(manifest.streams(), target,
                                            &checkpoint::Stream::path);
    if (file->is_stream) {
      recording.log.Add(MakeRecord(Record::STREAM, file->id));
    }
    if (IsOwnOutput(recording, previous, *file, info)) {
      recording.files.MakeExtensible(file);
    }
    watched.Add(OnOpened(recording, file, {process, fd},
                         static_cast<std::uint64_t>(info.flags)));
    // The index of a write-ahead log is mapped, and so goes back with the job.
    if ((info.HasLock() && !info.HasLease()) || IsWriteAheadLog(target)) {
      Record held = MakeRecord(Record::LOCKED, file->id);
      held.set_flags(1);
      recording.log.Add(held);
      file->is_locked = true;
    }
  }
  SSI_TRY(RecordMappings(recording, process, manifest, directory));
  return watched;
}

}  // namespace ssi::undo
