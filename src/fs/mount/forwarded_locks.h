// Takes the locks of the mount's users on the file's node, so that they also
// exclude that node's processes and the users of other mounts.
#ifndef SSI_FS_MOUNT_FORWARDED_LOCKS_H_
#define SSI_FS_MOUNT_FORWARDED_LOCKS_H_

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "fs/mount/inode_table.h"
#include "fs/mount/open_file.h"
#include "fs/mount/range_locks.h"

namespace ssi::mfs {

// A flock(2) is taken on the handle's own descriptor. Record locks are kept in
// a table here, and one more descriptor on the node holds their union. No call
// waits on the node, where it could not be interrupted; it is repeated instead.
//
// Any lock on SQLite's WAL index locks all of it on the node, because the two
// sides' mappings of it would differ.
//
// Owner:   MountCalls.
// Threads: any.
// Errors:  those of fcntl(2); ENOLCK if the node cannot take the lock.
class ForwardedLocks {
 public:
  using Id = InodeTable::Id;

  // An empty `is_interrupted` means that the call must not wait.
  Status SetRange(Id id, const OpenFile& file, RangeLock lock,
                  const IsInterrupted& is_interrupted);
  Status SetWhole(Id id, const OpenFile& file, int operation,
                  const IsInterrupted& is_interrupted);
  // Returns a conflicting lock, or one of type F_UNLCK.
  Result<RangeLock> Test(Id id, const OpenFile& file, const RangeLock& wanted);

  // `owner` has closed an fd of the file.
  void OnClose(Id id, const OpenFile& file, std::uint64_t owner);
  // The open file description is gone.
  void OnRelease(Id id, const OpenFile& file);

  // The files whose locks somebody holds or awaits.
  [[nodiscard]] std::vector<Id> Files();

 private:
  struct File {
    std::mutex mutex;  // guards all, also during calls to the node
    std::condition_variable changed;
    RangeLocks ranges;
    std::uint64_t holder = 0;  // the handle that has the union
    bool holds_all = false;
    std::set<std::uint64_t> flocked;  // handles
    // Until then, the release of a closed description may be on its way.
    Nanos settled_at{};
  };
  class Use;

  static Status Retry(Use& use, const IsInterrupted& is_interrupted,
                      const std::function<Status()>& attempt);
  static Status TakeOnNode(File& locked, const OpenFile& file,
                           const RangeLock& lock);
  void Record(File& locked, const OpenFile& file, const RangeLock& lock);
  bool IsInUse(Id id);
  // Returns false if that would close a cycle.
  bool BeginWaiting(std::uint64_t owner, std::uint64_t blocker);

  std::mutex mutex_;  // guards these; taken after a file's
  std::map<Id, std::shared_ptr<File>> files_;
  std::map<std::uint64_t, std::uint64_t> blockers_;  // by waiting owner
};

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_FORWARDED_LOCKS_H_
