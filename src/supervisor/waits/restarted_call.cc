#include "supervisor/waits/restarted_call.h"

#include <linux/futex.h>
#include <sys/syscall.h>

#include "process/kernel.h"
#include "process/procfs/proc_files.h"

namespace ssi::waits {

namespace {

// Smaller values are not pointers (vm.mmap_min_addr is usually 64 KiB), but a
// clock id or a null pollfd array.
constexpr std::uint64_t kMinAddress = 4096;

bool IsTimedFutexWait(const CallArgs& args) {
  constexpr std::uint64_t kOptions = FUTEX_PRIVATE_FLAG | FUTEX_CLOCK_REALTIME;
  std::uint64_t command = args[1] & ~kOptions;
  return (command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET) &&
         args[3] >= kMinAddress;
}

}  // namespace

std::string ReadRestartWchan(HostPid thread, const ThreadCall& call) {
  if (call.number != SYS_restart_syscall) {
    return {};
  }
  return ReadProc(thread, "wchan").value_or("0");
}

std::uint64_t RestartedCall(const CallArgs& args, std::string_view wchan) {
  if (wchan.find("futex") != wchan.npos) {
    return SYS_futex;
  }
  if (wchan.find("poll") != wchan.npos) {
    return SYS_poll;
  }
  bool known = !wchan.empty() && wchan != "0";
  if (args[0] < kMinAddress) {
    // poll(NULL, 0, ms) has an int as its third argument.
    bool polls = !known && args[1] == 0 && args[2] < kMinAddress;
    return polls ? SYS_poll : SYS_clock_nanosleep;
  }
  if (!known && IsTimedFutexWait(args)) {
    return SYS_futex;
  }
  bool counts = args[1] != 0 && args[1] < kMinAddress;
  return !known && counts ? SYS_poll : SYS_nanosleep;
}

void RestoreOriginalCall(Registers& registers, std::string_view wchan) {
  if (registers.AboutToRestart(SYS_restart_syscall)) {
    registers.UndoRestart(kRestartBlock);
  }
  if (registers.InCall() && registers.call_number() == SYS_restart_syscall &&
      IsRestart(registers.result())) {
    registers.SetInterrupted(RestartedCall(registers.args(), wchan),
                             registers.result());
  }
}

}  // namespace ssi::waits
