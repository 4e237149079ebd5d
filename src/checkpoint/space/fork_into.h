// Processes of this program inside a job's space.
#ifndef SSI_CHECKPOINT_SPACE_FORK_INTO_H_
#define SSI_CHECKPOINT_SPACE_FORK_INTO_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

inline constexpr HostPid kInit{1};  // of the space, to all who live in it

// The numbers that processes get in a space.
enum class Numbers : std::uint8_t {
  kNext,  // as the kernel gives them
  // Far from those of the job, for criu and the helpers that it makes: a job
  // that is restored needs its own. No signal is blocked there. When `main` has
  // ended, the job's go on where they were.
  kApart,
};

// Forks a process of this program into the space whose init is `init`: for a
// caller that lives in it, HostPid{1}. It runs `main`, ends with what that
// returns, and is a child of the caller, who waits for it. It has the caller's
// descriptors and working folder, and all capabilities in the space. What it
// executes has none of them with kNext, and with kApart those that criu needs.
// `taken`: with kApart, numbers to keep away from besides those that are in
// use, for a job that is to be restored.
//
// Threads: to be called where there are no others.
// Errors:  kGone where the space has ended; else the step that failed.
Result<HostPid> ForkInto(HostPid init, Numbers numbers,
                         const std::function<int()>& main,
                         const std::vector<pid_t>& taken = {});

// Programs name scratch files by their pids, so each job's start at a random
// place. Chosen outside of the space, whose own pid_max may be higher than
// other nodes allow.
pid_t RandomFirstPid();
// Inside a space: the next process gets the first free id after `last`.
Status ContinuePidsAfter(pid_t last);

// The middle of the largest gap between `taken`; `limit`: the kernel's pid_max.
pid_t NumberApart(std::vector<pid_t> taken, pid_t limit);

// The number that a process inside a space has there.
Result<HomePid> NumberInside(HostPid pid);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_FORK_INTO_H_
