#include "process/signals/signal_queues.h"

#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"

namespace ssi {

std::optional<SignalQueues> ReadSignalQueues(HostPid thread) {
  const std::string status = ReadStatus(thread);
  constexpr int kHexadecimal = 16;
  auto own = StatusNumber(status, "SigPnd", kHexadecimal);
  auto shared = StatusNumber(status, "ShdPnd", kHexadecimal);
  auto blocked = StatusNumber(status, "SigBlk", kHexadecimal);
  auto ignored = StatusNumber(status, "SigIgn", kHexadecimal);
  auto caught = StatusNumber(status, "SigCgt", kHexadecimal);
  if (!own || !shared || !blocked || !ignored || !caught) {
    return std::nullopt;
  }
  // Signals that are ignored by default (signal(7)).
  constexpr std::uint64_t kByDefault = SignalBit(SIGCHLD) | SignalBit(SIGURG) |
                                       SignalBit(SIGWINCH) | SignalBit(SIGCONT);
  return SignalQueues{*own | *shared, *blocked,
                      *ignored | (kByDefault & ~*caught), *caught};
}

bool Ignores(HostPid thread, int signal) {
  auto queues = ReadSignalQueues(thread);
  return queues && queues->Ignores(signal);
}

}  // namespace ssi
