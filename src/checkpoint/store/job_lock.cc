#include "checkpoint/store/job_lock.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <ctime>
#include <thread>

#include <fmt/chrono.h>

#include "base/disabled_features.h"
#include "base/file_system_types.h"
#include "base/files.h"
#include "base/flock_support.h"
#include "base/shell_quote.h"
#include "checkpoint/store/directories.h"

namespace ssi::checkpoint {

namespace {

std::optional<JobLockHolder> ReadJobLockHolder(int fd) {
  std::array<char, 512> text{};
  ssize_t n = ::pread(fd, text.data(), text.size(), 0);
  return n <= 0
             ? std::nullopt
             : ParseJobLockHolder({text.data(), static_cast<std::size_t>(n)});
}

// Whether the file has contents that ssi did not write. A crash can leave
// zeros.
bool HasForeignText(int fd) {
  char first = 0;
  return ::pread(fd, &first, 1, 0) == 1 && first != 0 && !ReadJobLockHolder(fd);
}

std::string Describe(const std::optional<JobLockHolder>& runner) {
  if (!runner) {
    return "elsewhere";
  }
  const std::time_t started_at = runner->started_at;
  std::tm local{};
  ::localtime_r(&started_at, &local);
  return fmt::format("on {} as process {}, since {:%F %T}", runner->node,
                     runner->pid, local);
}

// A job that has just been killed holds the lock until all of it has exited.
constexpr std::chrono::seconds kJobLockTimeout{3};

// Retries flock(2) for up to `limit`. Sets errno on failure.
bool LockWithRetry(int fd, std::chrono::seconds limit) {
  constexpr std::chrono::milliseconds kBetweenTries{20};
  const auto end = std::chrono::steady_clock::now() + limit;
  for (;;) {
    if (::flock(fd, LOCK_EX | LOCK_NB) == 0) {
      return true;
    }
    if (errno != EWOULDBLOCK || std::chrono::steady_clock::now() > end) {
      return false;
    }
    std::this_thread::sleep_for(kBetweenTries);
  }
}

std::string HostLockPath(const std::string& directory) {
  return directory + "/.ssi-host-lock";
}

// Waits until no other node runs the job for an earlier holder of the JobLock.
Status AwaitHosts(const std::string& directory, bool holder_died) {
  constexpr std::chrono::seconds kLimit{15};
  const std::string path = HostLockPath(directory);
  (void)Open(directory, O_RDONLY | O_DIRECTORY);  // revalidates names on NFS
  const auto file = Open(path, O_RDWR);
  if (!file) {
    return file.error().sys_errno == ENOENT ? Status()
                                            : std::unexpected(file.error());
  }
  if (::flock(file->get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) {
    if (holder_died) {
      // A node's lock may be invisible here: give it time to notice.
      std::this_thread::sleep_for(2 * HostLock::kSilence);
    }
  } else if (!LockWithRetry(file->get(), kLimit)) {
    return Fail(
        ErrorCode::kDenied,
        "the job of {} is already running, on the node that it migrated to: "
        "try again in a minute; if that node is down: `rm {}`",
        directory, ShellQuote(path));
  }
  ::unlink(path.c_str());
  return {};
}

bool IsLockOnLocalDisk(int fd) {
  return FileSystemTypeOf(fd).sharing == FileSystemType::Sharing::kLocal &&
         !IsFeatureDisabled("local_disks");
}

// Call once flock(2) has succeeded (`is_locked`) or has turned out to be
// unsupported. Returns null if no lease is needed, or none can be written.
Result<std::unique_ptr<LeaseKeeper>> LeaseJobDirectory(
    const std::string& directory, const UniqueFd& file, bool is_locked,
    const JobLockHolder& runner, const LeaseKeeper::Hooks& hooks) {
  const std::string path = directory + "/.ssi-owner";
  (void)Open(directory, O_RDONLY | O_DIRECTORY);  // revalidates names on NFS
  // Even a local disk may be exported to the holder.
  const bool is_leased = ::access(path.c_str(), F_OK) == 0;
  if (is_locked && !is_leased && IsLockOnLocalDisk(file.get())) {
    return nullptr;
  }
  const auto holder = ReadJobLockHolder(file.get());
  if (holder && !is_leased &&
      (holder->node != runner.node ||
       (!is_locked && holder->pid > 0 && holder->pid != runner.pid &&
        ::kill(holder->pid, 0) == 0))) {
    return Fail(ErrorCode::kDenied,
                "the job of {} is already running, {}, or has died there "
                "unnoticed; if you know that it has ended: `rm {}`",
                directory, Describe(holder), ShellQuote(directory + "/lock"));
  }
  auto lease = LeaseKeeper::Acquire(path, hooks);
  if (!lease && (is_leased || lease.error().code == ErrorCode::kRetry)) {
    return lease.error().code == ErrorCode::kRetry
               ? Fail(ErrorCode::kDenied,
                      "the job of {} is already running, {}", directory,
                      Describe(holder))
               : std::unexpected(lease.error());
  }
  return std::move(lease).value_or(nullptr);
}

}  // namespace

std::optional<JobLockHolder> ParseJobLockHolder(std::string_view text) {
  auto first = text.find(' ');
  auto last = text.rfind(' ');
  if (first == std::string_view::npos || first == last ||
      !text.ends_with('\n')) {
    return std::nullopt;
  }
  auto pid =
      ParseNumber<std::int32_t>(text.substr(first + 1, last - first - 1));
  text.remove_suffix(1);
  auto started_at = ParseNumber<std::int64_t>(text.substr(last + 1));
  if (!pid || !started_at) {
    return std::nullopt;
  }
  return JobLockHolder{std::string(text.substr(0, first)), *pid, *started_at};
}

Result<JobLock> JobLock::Lock(const std::string& directory,
                              const JobLockHolder& runner,
                              const LeaseKeeper::Hooks& hooks) {
  std::string path = directory + "/lock";
  SSI_ASSIGN(UniqueFd file, Open(path, O_RDWR | O_CREAT, 0600));
  const bool is_locked = LockWithRetry(file.get(), kJobLockTimeout);
  if (!is_locked && !IsFlockUnsupported(errno)) {
    if (errno != EWOULDBLOCK) {
      return FailErrno(errno, "lock {}", path);
    }
    return Fail(ErrorCode::kDenied, "the job of {} is already running, {}",
                directory, Describe(ReadJobLockHolder(file.get())));
  }
  if (HasForeignText(file.get())) {
    return Fail(ErrorCode::kInvalid, "{} is not ssi's lock file: move it aside",
                path);
  }
  SSI_ASSIGN(auto lease,
             LeaseJobDirectory(directory, file, is_locked, runner, hooks));
  auto before = ReadJobLockHolder(file.get());
  std::string text =
      fmt::format("{} {} {}\n", runner.node, runner.pid, runner.started_at);
  if (::ftruncate(file.get(), 0) != 0) {
    return FailErrno(errno, "write {}", path);
  }
  SSI_TRY(WriteAll(file.get(), text.data(), text.size()));
  SSI_TRY(FlushFile(file.get()));  // other nodes read it
  SSI_TRY(AwaitHosts(directory, before.has_value()));
  return JobLock(std::move(file), std::move(before), std::move(lease));
}

Result<HostLock> HostLock::Lock(const std::string& directory) {
  HostLock lock;
  const std::string path = HostLockPath(directory);
  SSI_ASSIGN(lock.file_, Open(path, O_RDWR | O_CREAT, 0600));
  if (::flock(lock.file_.get(), LOCK_SH | LOCK_NB) != 0 &&
      !IsFlockUnsupported(errno)) {
    return FailErrno(errno, "lock {}", path);
  }
  lock.job_lock_ = directory + "/lock";
  SSI_ASSIGN(lock.holder_, ReadFile(lock.job_lock_));
  return lock;
}

bool HostLock::IsSuperseded() const {
  return ReadFile(job_lock_).value_or(holder_) != holder_;
}

JobLock::~JobLock() {
  if (file_.valid() && !HasForeignText(file_.get())) {
    (void)!::ftruncate(file_.get(), 0);
  }
}

}  // namespace ssi::checkpoint
