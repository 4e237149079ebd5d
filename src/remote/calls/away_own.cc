// AwayCalls: home-class syscalls that are answered locally, because they
// concern the process's own memory or state that only it can change.
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <cerrno>

#include "process/kernel.h"
#include "remote/calls/away_calls.h"
#include "remote/memory/process_vm_copy.h"

namespace ssi {

using supervisor::Decision;
using supervisor::Special;

bool AwayCalls::AnsweredHere(const Notification& call,
                             const Decision& decision) {
  switch (decision.special) {
    case Special::kDumpable:
      Dumpable(call);
      return true;
    case Special::kOwnMemory:
      // For process_madvise, only home knows which process the pidfd refers to.
      if (call.number == SYS_process_madvise ||
          !hooks_.thread_of(HomePid{static_cast<pid_t>(call.args[0])})) {
        return CopiedHere(call);
      }
      ByKernel();
      return true;
    case Special::kTimer:
      hooks_.tell_cpu_time();
      return false;
    default:
      break;
  }
  auto known = known_.Find(call.number);
  if (known) {
    if (parts_.files.guest().HasOneThread()) {  // credentials are per thread
      parts_.files.fast_path().CacheResult(call.number, *known);
    }
    ++current_->answered_here;
    parts_.thread.Answer(*known);
  }
  return known.has_value();
}

bool AwayCalls::CopiedHere(const Notification& call) {
  const bool copies = call.number == SYS_process_vm_readv ||
                      call.number == SYS_process_vm_writev;
  const HomePid pid{static_cast<pid_t>(call.args[0])};
  SharedMemoryUser* other = copies && parts_.shared_areas.Any()
                                ? parts_.shared_areas.job_memory().FindUser(pid)
                                : nullptr;
  if (other == nullptr) {
    return false;
  }
  // The copy bypasses home, so both sides' write-behind must be complete.
  parts_.files.fences().ExposeMemory();
  if (!other->ExposeMemory() || !parts_.files.fences().MayShareMemory()) {
    Answer(kRestartNoIntr);
    return true;
  }
  const auto copied = EmulateProcessVmCopy(call, *other->ThreadIfPid(pid));
  if (copied) {
    ++current_->answered_here;
    Answer(*copied);
  }
  return copied.has_value();
}

void AwayCalls::Dumpable(const Notification& call) {
  ++current_->answered_here;
  std::int64_t& dumpable = parts_.followed.states.dumpable;
  if (call.args[0] == PR_GET_DUMPABLE) {
    parts_.thread.Answer(dumpable < 0 ? 1 : dumpable);
  } else if (call.args[1] > 1) {
    parts_.thread.Answer(-EINVAL);
  } else {
    dumpable = static_cast<std::int64_t>(call.args[1]);
    parts_.thread.Answer(0);
  }
}

}  // namespace ssi
