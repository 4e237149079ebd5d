#include "fs/mount/forwarded_locks.h"

#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <ranges>
#include <utility>

namespace ssi::mfs {

namespace {

using wire::FileAnswer;
using wire::FileCall;

// close(2) does not wait for FUSE_RELEASE, which ends a description's locks.
constexpr Nanos kReleaseDelay = std::chrono::milliseconds(250);
constexpr Nanos kFirstPause = std::chrono::milliseconds(1);
constexpr Nanos kLongestPause = std::chrono::milliseconds(20);

// A file host that has replaced a lost one does not know this handle.
Result<FileAnswer> AskAboutLock(const OpenFile& file, std::uint64_t handle,
                                FileCall::What what, int mode = 0,
                                const ByteRange& range = {}) {
  if (!file.node) {
    return FailErrno(ENOLCK, "lock a control file");
  }
  FileCall call;
  call.set_what(what);
  call.set_file(handle);
  call.set_mode(static_cast<std::uint32_t>(mode));
  call.set_offset(static_cast<std::uint64_t>(range.first));
  call.set_length(static_cast<std::uint64_t>(range.Length()));
  FileAnswer answer = file.node->Make(call);
  if (answer.error() != 0) {
    return FailErrno(answer.error() == EAGAIN ? EAGAIN : ENOLCK, "lock a file");
  }
  return answer;
}

}  // namespace

// Has a file's entry to itself. The last user removes one without locks.
class ForwardedLocks::Use {
 public:
  Use(ForwardedLocks& locks, Id id) : locks_(locks), id_(id) {
    {
      const std::scoped_lock guard(locks_.mutex_);
      std::shared_ptr<File>& entry = locks_.files_[id];
      file_ = entry = entry ? entry : std::make_shared<File>();
    }
    lock_ = std::unique_lock(file_->mutex);
  }
  ~Use() {
    const std::scoped_lock guard(locks_.mutex_);
    if (file_.use_count() == 2 && file_->ranges.all().empty() &&
        file_->flocked.empty()) {
      locks_.files_.erase(id_);
    }
    lock_.unlock();
    file_.reset();
  }
  Use(const Use&) = delete;
  Use& operator=(const Use&) = delete;
  Use(Use&&) = delete;
  Use& operator=(Use&&) = delete;

  [[nodiscard]] File& file() const { return *file_; }
  void AwaitChange(Nanos limit) { file_->changed.wait_for(lock_, limit); }

 private:
  ForwardedLocks& locks_;
  Id id_;
  std::shared_ptr<File> file_;
  std::unique_lock<std::mutex> lock_;
};

Status ForwardedLocks::Retry(Use& use, const IsInterrupted& is_interrupted,
                             const std::function<Status()>& attempt) {
  const Nanos settled_at = use.file().settled_at;
  for (Nanos pause = kFirstPause;; pause = std::min(2 * pause, kLongestPause)) {
    Status tried = attempt();
    if (tried || tried.error().sys_errno != EAGAIN ||
        (!is_interrupted && SystemClock().Monotonic() > settled_at)) {
      return tried;
    }
    use.AwaitChange(pause);
    if (is_interrupted && is_interrupted()) {
      return FailErrno(EINTR, "wait for a lock");
    }
  }
}

// No other owner here conflicts with `lock`, so it may replace the union there.
Status ForwardedLocks::TakeOnNode(File& locked, const OpenFile& file,
                                  const RangeLock& lock) {
  if (locked.holder == 0) {
    SSI_ASSIGN(const FileAnswer opened,
               AskAboutLock(file, file.handle, FileCall::OPEN_TO_LOCK));
    locked.holder = opened.file();
  }
  if (!locked.holds_all) {
    SSI_TRY(AskAboutLock(file, locked.holder, FileCall::LOCK_RANGE,
                         file.is_wal_index ? F_WRLCK : lock.type,
                         file.is_wal_index ? ByteRange() : lock.range));
    locked.holds_all = file.is_wal_index;
  }
  return {};
}

// Also releases on the node what nobody holds any more. That fails only if the
// file host is gone, and its locks with it.
void ForwardedLocks::Record(File& locked, const OpenFile& file,
                            const RangeLock& lock) {
  const std::vector<ByteRange> freed = locked.ranges.Set(lock);
  if (locked.ranges.all().empty() && locked.holder != 0) {
    (void)AskAboutLock(file, locked.holder, FileCall::LOCK_RANGE, F_UNLCK);
    (void)AskAboutLock(file, std::exchange(locked.holder, 0), FileCall::CLOSE);
    locked.holds_all = false;
  } else if (!locked.holds_all) {
    for (const ByteRange& range : freed) {
      (void)AskAboutLock(file, locked.holder, FileCall::LOCK_RANGE, F_UNLCK,
                         range);
    }
  }
  locked.changed.notify_all();
  // Those that still have to wait for this owner will say so again.
  const std::scoped_lock guard(mutex_);
  std::erase_if(blockers_, [&lock](const auto& wait) {
    return wait.second == lock.owner;
  });
}

bool ForwardedLocks::BeginWaiting(std::uint64_t owner, std::uint64_t blocker) {
  const std::scoped_lock guard(mutex_);
  for (auto next = blockers_.find(blocker); next != blockers_.end();
       next = blockers_.find(next->second)) {
    if (next->second == owner) {
      return false;
    }
  }
  blockers_[owner] = blocker;
  return true;
}

Status ForwardedLocks::SetRange(Id id, const OpenFile& file, RangeLock lock,
                                const IsInterrupted& is_interrupted) {
  Use use(*this, id);
  File& locked = use.file();
  lock.handle = file.handle;
  Status taken = Retry(use, is_interrupted, [&]() -> Status {
    if (lock.type == F_UNLCK) {
      return {};
    }
    const auto held = locked.ranges.FindConflict(lock);
    if (!held) {
      return TakeOnNode(locked, file, lock);
    }
    const bool is_stuck =
        is_interrupted && !BeginWaiting(lock.owner, held->owner);
    return FailErrno(is_stuck ? EDEADLK : EAGAIN, "lock a range");
  });
  // After a failure, releasing no owner's locks closes an unused holder.
  Record(locked, file, taken ? lock : RangeLock());
  const std::scoped_lock guard(mutex_);
  blockers_.erase(lock.owner);
  return taken;
}

Status ForwardedLocks::SetWhole(Id id, const OpenFile& file, int operation,
                                const IsInterrupted& is_interrupted) {
  Use use(*this, id);
  File& locked = use.file();
  return Retry(use, is_interrupted, [&]() -> Status {
    // Even a failed conversion gives up the lock that was held (flock(2)).
    if (locked.flocked.erase(file.handle) > 0) {
      locked.changed.notify_all();
    }
    SSI_TRY(AskAboutLock(file, file.handle, FileCall::LOCK_WHOLE, operation));
    if (operation != LOCK_UN) {
      locked.flocked.insert(file.handle);
    }
    return {};
  });
}

Result<RangeLock> ForwardedLocks::Test(Id id, const OpenFile& file,
                                       const RangeLock& wanted) {
  const Use use(*this, id);
  const File& locked = use.file();
  if (const auto held = locked.ranges.FindConflict(wanted)) {
    return *held;
  }
  SSI_ASSIGN(
      const FileAnswer answer,
      AskAboutLock(file, locked.holder != 0 ? locked.holder : file.handle,
                   FileCall::TEST_RANGE, wanted.type, wanted.range));
  const wire::HeldRange& held = answer.held();
  return RangeLock{.type = static_cast<short>(held.type()),
                   .range = ByteRange::Of(
                       std::max<std::int64_t>(held.start(), 0), held.length())};
}

bool ForwardedLocks::IsInUse(Id id) {
  const std::scoped_lock guard(mutex_);
  return files_.contains(id);
}

void ForwardedLocks::OnClose(Id id, const OpenFile& file, std::uint64_t owner) {
  if (!IsInUse(id)) {
    return;
  }
  const Use use(*this, id);
  File& locked = use.file();
  if (std::ranges::contains(locked.ranges.all(), owner, &RangeLock::owner)) {
    Record(locked, file, {.owner = owner});
  }
  if (locked.flocked.contains(file.handle) ||
      std::ranges::contains(locked.ranges.all(), file.handle,
                            &RangeLock::handle)) {
    locked.settled_at = SystemClock().Monotonic() + kReleaseDelay;
  }
}

// The holder may share the description, so closing would not end a flock.
void ForwardedLocks::OnRelease(Id id, const OpenFile& file) {
  if (!IsInUse(id)) {
    return;
  }
  const Use use(*this, id);
  File& locked = use.file();
  if (locked.flocked.erase(file.handle) > 0) {
    (void)AskAboutLock(file, file.handle, FileCall::LOCK_WHOLE, LOCK_UN);
    locked.changed.notify_all();
  }
  for (const RangeLock& held : std::vector(locked.ranges.all())) {
    if (held.handle == file.handle) {
      Record(locked, file, {.owner = held.owner});
    }
  }
}

std::vector<ForwardedLocks::Id> ForwardedLocks::Files() {
  const std::scoped_lock guard(mutex_);
  return std::views::keys(files_) | std::ranges::to<std::vector>();
}

}  // namespace ssi::mfs
