// Notices when the job no longer has a file open for writing. close(2) cannot
// be trapped (supervisor/tracer/trapped_calls.h) and would not show duplicates
// and mappings, so this uses inotify(7), or else polls /proc.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_CLOSE_WATCHER_H_
#define SSI_CHECKPOINT_UNDO_RECORD_CLOSE_WATCHER_H_

#include <map>

#include "base/loop.h"
#include "checkpoint/undo/record/tracked_files.h"

namespace ssi::undo {

struct FdOfThread {
  HostPid thread{};
  int fd = -1;
};

// Whether a process of the job has the file open or mapped. The caller is in
// the job's pid namespace.
bool IsOpenInJob(const FileInfo& file, bool for_writing);
std::vector<FdOfThread> WritersInJob(const FileInfo& file);
bool IsMappedShared(HostPid process, const FileInfo& file);

// Threads: event loop thread only.
class CloseWatcher {
 public:
  // `on_ready` should call TakeClosed().
  CloseWatcher(Loop& loop, std::function<void()> on_ready);

  // Call for each open. `holder` may be unknown.
  void Add(const FilePtr& file, const std::string& access, FdOfThread holder,
           bool can_map);
  // Call when another node opens the file for a guest. If its stand-in dies
  // before RemoveGuest(), the guest may still run, and the file stays open.
  void AddGuest(const FilePtr& file, FdOfThread holder);
  void RemoveGuest(HostPid process);
  void Remove(const FilePtr& file);
  void Clear();
  // Whether the job has opened the file once, as that fd.
  [[nodiscard]] bool IsOnlyOpen(const FilePtr& file, FdOfThread holder) const;

  // With `polls`, it also checks the files that inotify has had no room for.
  std::vector<FilePtr> TakeClosed(bool polls);
  [[nodiscard]] bool needs_polling() const {
    return open_.size() > watches_.size();
  }

 private:
  struct OpenFile {
    FdOfThread holder;
    bool can_map = false;
    int opens = 0;
    int watch = -1;
  };

  static bool IsStillOpen(const TrackedFile& file, const OpenFile& open);
  std::set<FilePtr> ReadEvents();

  UniqueFd inotify_;
  std::optional<ReadWatch> ready_;
  std::map<FilePtr, OpenFile> open_;
  std::map<int, FilePtr> watches_;
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_CLOSE_WATCHER_H_
