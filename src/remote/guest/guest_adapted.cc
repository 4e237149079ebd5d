// Guest: syscalls that the local kernel executes with rewritten arguments,
// because it has other tids or clocks, or an older rseq. The program sees its
// registers and memory unchanged.
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>

#include "base/disabled_features.h"
#include "process/kernel.h"
#include "process/memory/memory.h"
#include "remote/calls/sleeper.h"
#include "remote/guest/guest.h"

namespace ssi {

supervisor::Decision Guest::DecideHere(const Registers& registers) const {
  const auto nr = static_cast<int>(registers.call_number());
  auto plain =
      IsPlain() ? supervisor::DecidePlain(nr, registers.args()) : std::nullopt;
  return plain ? *plain
               : supervisor::Decide(nr, registers.args(), tracked_image_.pid);
}

// Called in the seccomp stop. Afterwards the thread is handled as if it had
// been interrupted during the syscall.
void Guest::OnAdaptedCall(GuestTask& task, const Registers& registers) {
  const auto nr = static_cast<int>(registers.call_number());
  const auto args = Adapt(registers);
  if (!args) {
    ComeHome(task, nr, "it has changed the runtime's page");
    return;
  }
  task.calls.CountStop(supervisor::CallClass::kAdapted, nr);
  const Tracee& tracee = task.thread.tracee();
  Registers adapted = registers;
  adapted.SetArgs(*args);
  (void)tracee.SetRegisters(adapted);
  auto after = RunToStop(task);
  if (!after) {
    return;  // the thread is dying
  }
  after->SetArgs(registers.args());
  if (!IsRestart(after->result())) {
    after->FinishCall(AdaptResult(task, registers, after->result()));
  }
  (void)tracee.SetRegisters(*after);
  OnInterrupted(task);
}

// Returns nullopt if the program has removed the scratch page.
std::optional<CallArgs> Guest::Adapt(const Registers& registers) const {
  CallArgs args = registers.args();
  if (registers.call_number() == SYS_rseq &&
      IsFeatureDisabled("rseq_lengths")) {
    args[1] = 0;  // rejected like an unsupported length
  }
  // The kernel will reject a timeout that cannot be read here.
  const auto until = registers.call_number() == SYS_futex
                         ? ReadTimeout(body_->living(), RemoteAddr{args[3]})
                         : std::nullopt;
  if (until) {
    // The kernel copies the deadline before the next stop, so the scratch page
    // can be reused afterwards.
    const Nanos limit = std::max(Nanos(0), *until - shift_.monotonic);
    if (!WriteObject(body_->living(), body_->scratch_page(),
                     InTimespec(limit))) {
      return std::nullopt;
    }
    args[3] = Raw(body_->scratch_page());
  }
  return args;
}

std::int64_t Guest::AdaptResult(GuestTask& task, const Registers& before,
                                std::int64_t result) {
  if (before.call_number() == SYS_set_tid_address) {
    return Raw(task.tid);
  }
  if (before.call_number() != SYS_rseq) {
    return result;
  }
  CallArgs args = before.args();
  const auto size = static_cast<std::uint32_t>(args[1]);
  const bool ends = (args[2] & kRseqFlagUnregister) != 0;
  if (result == -EINVAL && size > kRseqOriginalSize) {
    constexpr std::uint64_t kSlicesOn = 2;  // only a hint; since Linux 7
    args[1] = kRseqOriginalSize;
    args[2] &= ~kSlicesOn;
    result =
        body_->Inject(task.thread.tracee(), SYS_rseq, args).value_or(result);
  }
  if (result == 0) {
    body_->SetRseqSize(task.here(), ends ? 0 : size);
  }
  return result;
}

}  // namespace ssi
