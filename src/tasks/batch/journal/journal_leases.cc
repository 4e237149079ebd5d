#include "tasks/batch/journal/journal_leases.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <thread>

#include "base/exit_status.h"
#include "base/files.h"
#include "base/text_format.h"

namespace ssi::batch {

namespace {

bool IsFlocked(const std::string& path) {
  const auto file = Open(path, O_RDWR);
  return file && ::flock(file->get(), LOCK_EX | LOCK_NB) != 0 &&
         errno == EWOULDBLOCK;
}

// Leaves the former owner with a file that nobody reads, and with its flock.
Status ReplaceByCopy(const std::string& path) {
  struct stat info {};
  if (::lstat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode) ||
      info.st_uid != ::geteuid()) {
    return {};
  }
  SSI_ASSIGN(const std::string contents, ReadFile(path, SIZE_MAX));
  return WriteFileAtomically(path, contents, info.st_mode & ACCESSPERMS);
}

// The batch reads signals in its loop, which does not run yet.
Result<std::unique_ptr<OwnerLease>> AcquireInterruptibly(
    const std::string& path, const OwnerLease::Claim& claim) {
  constexpr int kMaxTries = 30;  // for an owner that has just been killed
  sigset_t mask;
  ::pthread_sigmask(SIG_BLOCK, nullptr, &mask);
  bool has_waited = false;
  const auto on_other_host = [&](const std::string& owner) {
    sigset_t waiting = mask;
    for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
      sigdelset(&waiting, signal);
    }
    ::pthread_sigmask(SIG_SETMASK, &waiting, nullptr);
    has_waited = true;
    return claim.on_other_host(owner);
  };
  for (int tries = 1;; ++tries) {
    auto lease = OwnerLease::Acquire(path, {on_other_host});
    ::pthread_sigmask(SIG_SETMASK, &mask, nullptr);
    if (lease || lease.error().code != ErrorCode::kRetry || has_waited ||
        tries == kMaxTries) {
      return lease;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
}

}  // namespace

Status JournalLeases::Acquire(const std::string& journal,
                              const std::string& list) {
  if (leases_.contains(journal)) {
    return {};
  }
  std::string other;
  const auto on_other_host = [&](const std::string& owner) {
    other = owner;
    if (!is_direct_ && IsFlocked(journal)) {
      return false;
    }
    say_(fmt::format(
        "{} has run this batch; waiting up to {} to see whether it still does",
        owner, FormatDuration(OwnerLease::kTime)));
    return true;
  };
  auto lease = AcquireInterruptibly(journal + ".owner", {on_other_host});
  if (!lease && lease.error().code == ErrorCode::kRetry) {
    return Fail(
        other.empty() ? ErrorCode::kRetry : ErrorCode::kDenied,
        "another ssirun is using {}: these lines are already running under {}",
        list.empty() ? journal : list, lease.error().message);
  }
  if (lease) {
    leases_[journal] = *std::move(lease);
  }
  if (other.empty()) {
    return {};
  }
  say_(fmt::format("taking over from {}", other));
  SSI_TRY(ReplaceByCopy(journal));
  return ReplaceByCopy(list);
}

void JournalLeases::ExitIfLost() {
  for (const auto& [journal, lease] : leases_) {
    if (const Status held = lease->Confirm(); !held) {
      say_(fmt::format("{} this batch while this ssirun did not respond",
                       held.error().message));
      ::_exit(kOwnFailure);
    }
  }
}

}  // namespace ssi::batch
