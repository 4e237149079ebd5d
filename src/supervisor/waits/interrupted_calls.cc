#include "supervisor/waits/interrupted_calls.h"

#include <algorithm>
#include <cerrno>

#include "process/descriptors/devices.h"
#include "process/descriptors/file_kind.h"
#include "process/descriptors/socket_state.h"
#include "process/kernel.h"
#include "process/memory/memory.h"
#include "supervisor/call_table.h"
#include "supervisor/process_memory.h"
#include "supervisor/transfers.h"

namespace ssi {

namespace {

// Once the kernel or CRIU has set a call up to restart, its number looks like a
// result. But the thread is then at its `syscall`, not past it.
bool IsRewound(HostPid thread, const Registers& registers) {
  constexpr std::uint16_t kSyscall = 0x050f;
  return registers.AboutToRestart(registers.call_number()) &&
         ReadObject<std::uint16_t>(thread, registers.ip()).value_or(0) ==
             kSyscall;
}

}  // namespace

bool WasInterruptedByStop(HostPid thread, const Registers& registers) {
  if (!registers.InCall()) {
    return false;
  }
  const auto* row =
      supervisor::FindCall(static_cast<int>(registers.call_number()));
  return (IsDeviceReadCutShort(thread, registers) &&
          !IsRewound(thread, registers)) ||
         (registers.result() == -EINTR && row != nullptr &&
          row->Has(supervisor::kEintrAtFreeze));
}

Status RestartIfInterrupted(const Tracee& tracee) {
  SSI_ASSIGN(auto registers, tracee.GetRegisters());
  if (!WasInterruptedByStop(tracee.pid(), registers)) {
    return {};
  }
  registers.SetInterrupted(registers.call_number(), kRestartNoHand);
  return tracee.SetRegisters(registers);
}

Status KeepEintr(const Tracee& tracee) {
  SSI_ASSIGN(auto registers, tracee.GetRegisters());
  if (!registers.InCall() || registers.result() != -EINTR) {
    return {};
  }
  registers.FinishCall(-EINTR);
  return tracee.SetRegisters(registers);
}

std::optional<PendingCall> FindPartialTransfer(HostPid thread,
                                               const Registers& registers) {
  if (!registers.InCall() || registers.result() <= 0 ||
      IsRewound(thread, registers)) {
    return std::nullopt;
  }
  ProcessMemory memory(thread);
  auto nr = static_cast<int>(registers.call_number());
  auto args = registers.args();
  auto done = static_cast<std::uint64_t>(registers.result());
  std::uint64_t total = 0;
  for (const auto& range : supervisor::RangesOfTransfer(nr, args, memory)) {
    total += range.length;
  }
  if (done >= total) {
    return std::nullopt;
  }
  auto fd = static_cast<int>(args[0]);
  mode_t kind = FileKind(thread, fd);
  bool waits = supervisor::ReceivesAll(nr, args)
                   ? IsStreamSocket(thread, fd)
                   : S_ISFIFO(kind) || S_ISSOCK(kind) || S_ISCHR(kind);
  return waits ? std::optional(PendingCall{registers.call_number(), args,
                                           std::chrono::nanoseconds(-1), done})
               : std::nullopt;
}

std::vector<supervisor::PartOfTransfer> RemainingParts(HostPid thread,
                                                       const PendingCall& cut) {
  ProcessMemory memory(thread);
  const auto nr = static_cast<int>(cut.number);
  std::vector<supervisor::PartOfTransfer> parts;
  std::uint64_t skip = cut.done;
  for (const auto& range : supervisor::RangesOfTransfer(nr, cut.args, memory)) {
    if (skip < range.length) {
      parts.push_back(supervisor::ContinuationCall(
          nr, cut.args, {range.address + skip, range.length - skip}));
    }
    skip -= std::min<std::uint64_t>(skip, range.length);
  }
  return parts;
}

}  // namespace ssi
