#include "remote/calls/away_calls.h"

#include <signal.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/procfs/thread_call.h"
#include "process/signals/signal_frame.h"

namespace ssi {

using supervisor::CallClass;
using supervisor::Decision;
using supervisor::Special;

namespace {

bool IsCall(const PendingCall& pending, const Notification& call) {
  return pending.number == static_cast<std::uint64_t>(call.number) &&
         pending.args == call.args;
}

// Returns whether the home kernel would treat the signal the same. posix_spawn
// sets every action to its current value with different flags.
bool IsSame(const KernelSigaction& before, const KernelSigaction& after) {
  const bool no_handler = after.handler == kSigDefault;
  return before == after || (no_handler && before.handler == after.handler);
}

// Returns whether the limit applies on the node that holds the memory. The
// other limits matter only at home.
bool IsMemoryLimit(std::uint64_t resource) {
  return resource == RLIMIT_AS || resource == RLIMIT_DATA ||
         resource == RLIMIT_STACK || resource == RLIMIT_MEMLOCK;
}

}  // namespace

void AwayCalls::OnCall(const Notification& call) {
  if (parts_.thread.Torn()) {
    // Restart before any side effect, so that the retry finds the same state.
    parts_.thread.Answer(kRestartNoIntr);
    return;
  }
  current_ = &not_begun_;
  missed_ = hooks_.missed_pages();
  if (files_.WaitsForFastPath(call) ||
      (parts_.shared_areas.Any() && OnSharedMemory(call))) {
    return;
  }
  if (parts_.realtime.By() == supervisor::Realtime::kNotified &&
      OnRealtime(call)) {
    return;
  }
  if (parts_.plain && OnPlain(call)) {
    return;
  }
  Decision decision =
      supervisor::Decide(call.number, call.args, parts_.followed.pid);
  current_ = &counts_[{decision.call_class, call.number}];
  ++current_->calls;
  if (files_.Take(call)) {
    return;
  }
  switch (decision.call_class) {
    case CallClass::kLocal:
      ByKernel();
      return;
    case CallClass::kLocalTold:
      LocalTold(call, decision);
      return;
    case CallClass::kBoth:
      Both(call, decision);
      return;
    case CallClass::kHome:
    case CallClass::kHomeKnown:
    case CallClass::kSharedFile:
      Home(call, decision);
      return;
    case CallClass::kLife:
    case CallClass::kAdapted:
    case CallClass::kComeHome:
      ComeHome(call, decision.note);
      return;
  }
}

void AwayCalls::ByKernel() {
  ++current_->answered_here;
  parts_.thread.ContinueInKernel();
}

void AwayCalls::Answer(std::int64_t result) {
  if (result == -EFAULT && hooks_.missed_pages() != missed_) {
    result = kRestartNoIntr;
  }
  if (result == kRestartNoIntr) {
    --current_->calls;  // not started; it will be counted on restart
  }
  parts_.signals.BeforeAnswer();
  parts_.thread.Answer(result);
}

void AwayCalls::ContinueInKernel() {
  parts_.signals.BeforeAnswer();
  parts_.thread.ContinueInKernel();
}

void AwayCalls::Count(const Notification& call, Made made) {
  if (made == Made::kHere) {
    --current_->calls;
    current_ = &counts_[{CallClass::kSharedFile, call.number}];
    ++current_->calls;
  }
  ++current_->answered_here;
}

bool AwayCalls::Ask(int nr, const CallArgs& args, Finish finish) {
  Before before;
  before.is_follow_up = nr == SYS_lseek;  // file position after a transfer
  return parts_.forwarder.Forward(*supervisor::FindCall(nr), args,
                                  std::move(finish), {}, before);
}

void AwayCalls::SendHome(const Notification& call) {
  Home(call, supervisor::Decide(call.number, call.args, parts_.followed.pid));
}

void AwayCalls::ComeHome(const Notification& call, std::string_view reason) {
  --current_->calls;
  CountStop(CallClass::kComeHome, call.number);
  // Request the stop before answering, or the restart code would leak to the
  // program.
  parts_.thread.AddHold(GuestThread::kHoldHome);
  parts_.thread.Answer(kRestartNoIntr);
  hooks_.come_home(call.number, reason);
}

void AwayCalls::Home(const Notification& call, const Decision& decision) {
  if (AnsweredHere(call, decision)) {
    return;
  }
  int nr = call.number;
  Before before;
  if (auto rest = std::exchange(rest_, std::nullopt);
      rest && IsCall(*rest, call)) {
    before.done = rest->done;
  }
  bool sent = parts_.forwarder.Forward(
      *decision.row, call.args,
      [this, nr](std::int64_t result) {
        if (result == supervisor::kExecuteRemotely) {
          files_.Map(parts_.thread.notification());
          return;
        }
        known_.Learn(nr, result);
        files_.OnHomeResult(result);
      },
      {}, before);
  if (!sent) {
    ComeHome(call, decision.note);
  }
}

void AwayCalls::LocalTold(const Notification& call, const Decision& decision) {
  switch (decision.special) {
    case Special::kSignalMask:
      SignalMask(call);
      return;
    case Special::kSignalAction:
      SignalAction(call);
      return;
    case Special::kSignalReturn:
      SignalReturn(call);
      return;
    case Special::kSleep:
      Sleep(call);
      return;
    case Special::kRestart:
      Restart(call);
      return;
    case Special::kRemap:
      files_.Map(call);
      return;
    default:  // set_tid_address, mlockall
      ByKernel();
      return;
  }
}

void AwayCalls::SignalMask(const Notification& call) {
  auto set =
      ReadObject<std::uint64_t>(parts_.thread_id, RemoteAddr{call.args[1]});
  auto after = set && call.args[3] == kSigsetSize
                   ? MaskAfter(parts_.signal_state.mask,
                               static_cast<int>(call.args[0]), *set)
                   : std::nullopt;
  if (!after) {
    ByKernel();  // the kernel rejects it
    return;
  }
  ChangeMask(*after, [] {});
}

// A change that only blocks signals is made at once and reported in order. A
// change that unblocks waits for home, which first offers the signals that
// become deliverable. They are then pending here when the kernel unblocks them,
// so their handlers run before the syscall returns, as POSIX requires. `before`
// is called once it is certain that the kernel will execute the syscall.
void AwayCalls::ChangeMask(std::uint64_t mask,
                           const std::function<void()>& before) {
  std::uint64_t old = std::exchange(parts_.signal_state.mask, mask);
  if ((old & ~mask) == 0) {
    if (old != mask) {
      Change change;
      change.kind = Change::Kind::kMask;
      change.mask = mask;
      hooks_.tell(change);
    }
    before();
    ByKernel();
    return;
  }
  parts_.signals.AwaitMask(mask);
  parts_.forwarder.ChangeMask(mask, [this, old, before](std::int64_t result) {
    parts_.signals.MaskArrived();
    // The process is about to migrate, or will stop before the local kernel has
    // applied the mask.
    if (IsRestart(result) || parts_.thread.Torn()) {
      parts_.signal_state.mask = old;
      --current_->calls;
      parts_.thread.Answer(kRestartNoIntr);
      return;
    }
    before();
    parts_.thread.ContinueInKernel();
  });
}

void AwayCalls::SignalReturn(const Notification& call) {
  auto here = ReadThreadCall(parts_.thread_id);
  if (here && here->running) {
    // Receiving the notification wakes the thread briefly, so its stack pointer
    // is unavailable. Restart the syscall: simply continuing it would hide the
    // new mask from home.
    --current_->calls;
    parts_.thread.RequestStop();
    parts_.thread.Answer(kRestartNoIntr);
    return;
  }
  auto mask = here ? ReadObject<std::uint64_t>(parts_.thread_id,
                                               here->sp + kContextMask)
                   : Result<std::uint64_t>(Fail(ErrorCode::kGone, ""));
  if (!mask) {
    ByKernel();  // a bad frame: the kernel sends SIGSEGV
    return;
  }
  const auto ip =
      ReadObject<RemoteAddr>(parts_.thread_id, here->sp + kContextIp);
  if (ip && hooks_.is_in_home_vdso(*ip)) {
    ComeHome(call, "its signal handler returns into the home node's vdso");
    return;
  }
  ChangeMask(*mask & ~kNeverBlocked, [this] {
    if (starvation_.OnReturn(parts_.clock.Monotonic(),
                             !parts_.signals.Undelivered().empty())) {
      hooks_.recall("its signals arrive faster than they can be forwarded");
    }
  });
}

void AwayCalls::SignalAction(const Notification& call) {
  auto action =
      ReadObject<KernelSigaction>(parts_.thread_id, RemoteAddr{call.args[1]});
  auto signal = static_cast<int>(call.args[0]);
  SignalState& known = parts_.signal_state.process;
  const SignalActions before = known.actions();
  if (action && call.args[3] == kSigsetSize &&
      known.SetAction(signal, *action)) {
    const auto at = static_cast<std::size_t>(signal - 1);
    // Always report SIG_IGN: setting it again discards a blocked pending
    // signal.
    if (known.Ignored(signal) || !IsSame(before[at], known.actions()[at])) {
      Change change;
      change.kind = Change::Kind::kAction;
      change.signal = signal;
      change.action = known.actions()[at];
      hooks_.tell(change);
    }
  }
  ByKernel();
}

void AwayCalls::Both(const Notification& call, const Decision& decision) {
  if (decision.special == Special::kMapFile) {
    files_.Map(call);
    return;
  }
  if (decision.special == Special::kCpuTime) {
    CpuClock(call, decision);
    return;
  }
  Notification made = call;
  Special special = decision.special;
  bool sent = parts_.forwarder.Forward(
      *decision.row, call.args,
      [this, made, special](auto result) { AfterBoth(made, special, result); });
  if (!sent) {
    ComeHome(call, decision.note);
  }
}

void AwayCalls::AfterBoth(const Notification& call, Special special,
                          std::int64_t result) {
  if (result < 0) {
    Answer(result);
    return;
  }
  switch (special) {
    case Special::kCredentials:
      known_.Forget();
      parts_.files.fast_path().ClearCachedResults();
      break;
    case Special::kUmask:
      break;
    case Special::kLimits:
      ApplyLimits(call);
      files_.OnHomeResult(result);
      return;
    case Special::kPriority:
      ApplyPriority(call);
      break;
    default:
      // Thread name, personality, prctl state: repeat the syscall locally.
      ContinueInKernel();
      return;
  }
  Answer(result);
}

void AwayCalls::ApplyLimits(const Notification& call) {
  bool plain = call.number == SYS_setrlimit;
  std::uint64_t resource = plain ? call.args[0] : call.args[1];
  RemoteAddr at{plain ? call.args[1] : call.args[2]};
  auto pid = static_cast<pid_t>(call.args[0]);
  bool own = plain || pid == 0 || pid == Raw(parts_.followed.pid);
  auto limit = ReadObject<rlimit>(parts_.thread_id, at);
  if (!own || !limit || resource >= kLimitCount) {
    return;
  }
  parts_.followed.limits[resource] = {limit->rlim_cur, limit->rlim_max};
  if (IsMemoryLimit(resource)) {
    (void)::prlimit(Raw(parts_.guest), static_cast<__rlimit_resource>(resource),
                    &*limit, nullptr);
  }
}

// On Linux the nice value is per thread (setpriority(2), NOTES).
void AwayCalls::ApplyPriority(const Notification& call) {
  if (call.number != SYS_setpriority || call.args[0] != PRIO_PROCESS) {
    return;
  }
  auto who = static_cast<pid_t>(call.args[1]);
  auto thread = who == 0 ? std::optional(parts_.thread_id)
                         : hooks_.thread_of(HomePid{who});
  if (thread) {
    (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(Raw(*thread)),
                        static_cast<int>(call.args[2]));
  }
}

}  // namespace ssi
