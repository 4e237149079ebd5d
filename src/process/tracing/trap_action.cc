#include "process/tracing/trap_action.h"

#include <signal.h>
#include <sys/syscall.h>

#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/signals/signal_queues.h"
#include "process/tracing/injector.h"

namespace ssi {

namespace {
constexpr std::uint64_t kRedZone = 128;  // x86-64 psABI, 3.2.2
}  // namespace

Result<TrapAction> TrapAction::Read(const Tracee& tracee,
                                    RemoteAddr syscall_instruction) {
  TrapAction action(tracee, syscall_instruction);
  auto queues = ReadSignalQueues(tracee.pid());
  if (queues && queues->Ignores(SIGTRAP)) {
    KernelSigaction ignored;
    SSI_TRY(action.Call(2, ignored));
    action.ignored_ = ignored;
  }
  return action;
}

Status TrapAction::Restore() const {
  if (!ignored_) {
    return {};
  }
  KernelSigaction ignored = *ignored_;
  return Call(1, ignored);
}

Status TrapAction::Call(std::size_t argument, KernelSigaction& action) const {
  SSI_ASSIGN(auto registers, tracee_.GetRegisters());
  // Use memory below the stack, and restore it afterwards: Go's stacks are
  // adjacent to other data.
  const RemoteAddr at{(Raw(registers.sp()) - kRedZone - sizeof action) &
                      ~std::uint64_t{7}};
  SSI_ASSIGN(auto was, ReadObject<KernelSigaction>(tracee_.pid(), at));
  SSI_TRY(WriteObject(tracee_.pid(), at, action));
  CallArgs args = {SIGTRAP, 0, 0, kSigsetSize};
  args[argument] = Raw(at);
  SSI_ASSIGN(auto injector, Injector::Begin(tracee_, instruction_));
  // Block SIGTRAP so that the Injector uses syscall stops. A single step would
  // reset the action again.
  SSI_TRY(tracee_.SetSignalMask(kAllSignals | SignalBit(SIGTRAP)));
  auto made = injector.MustCall("rt_sigaction", SYS_rt_sigaction, args);
  SSI_TRY(injector.End());
  SSI_ASSIGN(action, ReadObject<KernelSigaction>(tracee_.pid(), at));
  SSI_TRY(WriteObject(tracee_.pid(), at, was));
  return made ? Status() : std::unexpected(made.error());
}

}  // namespace ssi
