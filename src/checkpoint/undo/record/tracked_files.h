// The recorder's knowledge of each file that the job has touched in this
// segment. It notes the version in which the job leaves a file, so that changes
// by other programs show.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_TRACKED_FILES_H_
#define SSI_CHECKPOINT_UNDO_RECORD_TRACKED_FILES_H_

#include <map>
#include <memory>
#include <set>

#include "checkpoint/undo/log/append_run.h"
#include "checkpoint/undo/record/job_paths.h"
#include "checkpoint/undo/record/saved_contents.h"

namespace ssi::undo {

using InodeKey = std::pair<std::uint64_t, std::uint64_t>;
inline InodeKey KeyOf(const FileInfo& info) {
  return {info.device(), info.inode()};
}

struct TrackedFile {
  // What the log says of the file's contents.
  enum class Phase : std::uint8_t {
    kSettled,  // it has a known version, plus the recorded appends
    kWriting,
    // The job can write at its end without a trap, but may not have done so.
    kExtensible,
    // Likewise anywhere, if its old contents are saved. It counts as changed.
    kExposed,
  };

  [[nodiscard]] bool IsUntrapped() const { return phase >= Phase::kExtensible; }
  // Whether traps must keep untrapped writes out of its old contents.
  [[nodiscard]] bool NeedsGuard() const {
    return IsUntrapped() && !Covers(old.saved, 0, old.size);
  }

  std::uint64_t id = 0;
  FileInfo info;     // when it was first seen
  std::string path;  // last known
  OldContents old;
  Phase phase = Phase::kSettled;
  std::optional<FileInfo> version;  // after the job's last change, if known
  std::uint64_t settled_at = 0;     // position in the log, after a write
  std::set<Record::Kind> saved_attributes;
  std::set<HostPid> guests;  // that may write to it on another node

  int calls_running = 0;
  Nanos last_call{};
  std::optional<Nanos> last_foreign_change;
  std::int64_t appends = 0;
  AppendRun run;
  std::uint64_t run_at = 0;  // position in the log

  bool is_new = false;     // the job has created it
  bool is_stream = false;  // standard output or error
  bool is_locked = false;  // by the job, at some time

  bool is_reopened = false;  // since the last append
};
using FilePtr = std::shared_ptr<TrackedFile>;

class TrackedFiles {
 public:
  explicit TrackedFiles(SegmentWriter& log) : log_(log) {}

  [[nodiscard]] FilePtr Find(const FileInfo& info) const;
  // Records that `place` names this file. Returns null if neither it nor
  // another known name is covered. `info` must be fresh.
  FilePtr Track(const Place& place, const FileInfo& info);
  std::uint64_t NextId() { return ++last_id_; }
  FilePtr AddCreated(std::uint64_t id, const std::string& path,
                     const FileInfo& info);
  void Forget(const TrackedFile& file);
  void OnRenamed(const FileInfo& moved, const std::string& from,
                 const std::string& to, bool is_exchange);

  // Records it if another program has changed the file.
  void CheckVersion(TrackedFile& file, const std::string& access,
                    const FileInfo& now);
  void BeginWriting(const FilePtr& file, TrackedFile::Phase phase);
  void MakeExtensible(const FilePtr& file);
  // Call once all the job's writes to it are trapped.
  void EndUntrappedWrites(TrackedFile& file);
  // `kind` is SETTLED or CLOSED. Does nothing if `access` is no longer this
  // file.
  void Settle(TrackedFile& file, const std::string& access, Record::Kind kind);
  // Of the files that the job has written to or has open.
  void SettleIf(const std::function<bool(const TrackedFile&)>& is_due);
  void MarkActive(const FilePtr& file) { active_[file->id] = file; }

  // `kind` is MODE, TIME or XATTRS.
  void SaveAttribute(TrackedFile& file, Record::Kind kind,
                     const std::string& access);

  [[nodiscard]] std::vector<FilePtr> Extensible() const;
  // One for each local file system that the job has changed.
  [[nodiscard]] std::vector<std::string> LocalDirectories() const;
  // The regular and the new files there.
  [[nodiscard]] std::set<std::string> LocalPaths() const;

 private:
  struct FileSystem {
    std::string directory;
    bool is_on_network = false;
  };

  FilePtr Add(std::uint64_t id, const std::string& path, const FileInfo& info);
  void AddWithInfo(Record record, const FileInfo& info);

  SegmentWriter& log_;
  std::map<InodeKey, FilePtr> files_;
  std::map<std::uint64_t, FilePtr> active_;  // their paths follow renames
  std::map<std::uint64_t, FileSystem> file_systems_;
  std::uint64_t last_id_ = 0;
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_TRACKED_FILES_H_
