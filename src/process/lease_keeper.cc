#include "process/lease_keeper.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/unix_socket.h"
#include "process/owner_lease.h"

namespace ssi {

namespace {

enum class LeaseAnswer : std::uint8_t { kAcquired, kTaken, kFailed };

void CloseAllFdsBut(int one, int other) {
  unsigned first = 0;
  for (const int kept : {std::min(one, other), std::max(one, other)}) {
    if (kept < 0) {
      continue;
    }
    if (first < static_cast<unsigned>(kept)) {
      ::close_range(first, static_cast<unsigned>(kept) - 1, 0);
    }
    first = static_cast<unsigned>(kept) + 1;
  }
  ::close_range(first, ~0U, 0);
}

// Returns, and so releases the lease, only if `parent` asks for that.
void KeepLease(const std::string& path, const LeaseKeeper::Hooks& hooks,
               pid_t parent, int socket) {
  const auto on_other_host = [&hooks](const std::string& owner) {
    if (hooks.on_wait) {
      hooks.on_wait(owner);
    }
    return true;
  };
  const auto lease = OwnerLease::Acquire(path, {on_other_host});
  LeaseAnswer answer = LeaseAnswer::kAcquired;
  if (!lease) {
    answer = lease.error().code == ErrorCode::kRetry ? LeaseAnswer::kTaken
                                                     : LeaseAnswer::kFailed;
  }
  if (!WriteAll(socket, &answer, sizeof answer) || !lease) {
    return;
  }
  constexpr int kLookEveryMs = 1000;
  for (pollfd asked{socket, POLLIN, 0}; ::poll(&asked, 1, kLookEveryMs) <= 0;) {
    if (const Status held = (*lease)->Confirm(); !held) {
      if (hooks.on_lost) {
        hooks.on_lost(held.error().message);
      }
      ::kill(parent, SIGKILL);
      ::_exit(1);
    }
  }
  if (char request = 0; !ReadAll(socket, &request, sizeof request)) {
    ::_exit(1);
  }
}

}  // namespace

Result<std::unique_ptr<LeaseKeeper>> LeaseKeeper::Acquire(
    const std::string& path, const Hooks& hooks) {
  SSI_ASSIGN(auto sockets, MakeSocketPair(SOCK_STREAM));
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) {
    return Fail(ErrorCode::kSystem, "fork: {}", ErrnoName(errno));
  }
  if (child == 0) {
    // A job that is stopped or is being terminated still owns its directory.
    sigset_t all;
    sigfillset(&all);
    ::sigprocmask(SIG_SETMASK, &all, nullptr);
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::prctl(PR_SET_NAME, "ssi-lease");
    CloseAllFdsBut(sockets.second.get(), hooks.fd);
    if (::getppid() == parent) {
      KeepLease(path, hooks, parent, sockets.second.get());
    }
    ::_exit(0);
  }
  sockets.second.Reset();
  std::unique_ptr<LeaseKeeper> keeper(
      new LeaseKeeper(child, std::move(sockets.first)));
  LeaseAnswer answer = LeaseAnswer::kFailed;
  (void)ReadAll(keeper->socket_.get(), &answer, sizeof answer);
  if (answer == LeaseAnswer::kAcquired) {
    return keeper;
  }
  return Fail(
      answer == LeaseAnswer::kTaken ? ErrorCode::kRetry : ErrorCode::kSystem,
      "cannot acquire {}", path);
}

LeaseKeeper::~LeaseKeeper() {
  (void)::send(socket_.get(), "", 1, MSG_NOSIGNAL);
  while (::waitpid(child_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

}  // namespace ssi
