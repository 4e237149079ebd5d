#include "remote/guest/traced_guest.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <spdlog/spdlog.h>

#include "process/memory/memory.h"
#include "process/procfs/stat_fields.h"
#include "process/signals/signal_frame.h"

namespace ssi {

std::optional<SignalQueues> TracedGuest::Queues() const {
  HostPid here = thread_.tracee().pid();
  auto queues = ReadSignalQueues(here);
  // Read the state after the queues: a signal that was dequeued meanwhile shows
  // as a delivery stop.
  auto stat = StatFields::Read(here);
  bool arrives = !thread_.Stopped() && stat && stat->state() == 't';
  return stat && !arrives ? queues : std::nullopt;
}

void TracedGuest::Send(int signal) {
  thread_.BeforeSignal(signal);
  ::syscall(SYS_tgkill, Raw(process_), Raw(thread_.tracee().pid()), signal);
}

std::optional<std::uint64_t> TracedGuest::Mask() const {
  if (thread_.Stopped()) {
    auto mask = thread_.tracee().GetSignalMask();
    return mask ? std::optional(*mask) : std::nullopt;
  }
  auto queues = ReadSignalQueues(thread_.tracee().pid());
  return queues ? std::optional(queues->blocked) : std::nullopt;
}

void TracedGuest::SetMask(std::uint64_t mask) {
  (void)thread_.tracee().SetSignalMask(mask);
}

std::optional<siginfo_t> TracedGuest::Info() const {
  auto info = thread_.tracee().GetSignalInfo();
  return info ? std::optional(*info) : std::nullopt;
}

void TracedGuest::SetInfo(const siginfo_t& info) {
  (void)thread_.tracee().SetSignalInfo(info);
}

void TracedGuest::SetMaskAfterHandler(std::uint64_t mask) {
  auto registers = thread_.tracee().GetRegisters();
  if (!registers) {
    return;  // the thread is dying
  }
  auto status =
      WriteObject(thread_.tracee().pid(),
                  registers->sp() + kFrameContext + kContextMask, mask);
  if (!status) {
    spdlog::error("guest: mask of a signal frame: {}", status.error().message);
  }
}

}  // namespace ssi
