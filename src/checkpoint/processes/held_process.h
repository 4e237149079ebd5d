#ifndef SSI_CHECKPOINT_PROCESSES_HELD_PROCESS_H_
#define SSI_CHECKPOINT_PROCESSES_HELD_PROCESS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "process/tracing/injector.h"
#include "process/tracing/tracee.h"

namespace ssi::checkpoint {

// A process that a SIGSTOP has stopped, made to change its own memory.
//
// Owner:      on the stack of whoever changes it.
// Threads:    one, the tracer's as long as it exists.
// Invariants: no instruction of the program is executed. When it goes, the
//             process is stopped and untraced, as it was, if it is not to go
//             on.
// Errors:     kGone where the process died.
class HeldProcess {
 public:
  static Result<std::unique_ptr<HeldProcess>> Hold(HostPid pid);
  // This thread of it.
  static Result<std::unique_ptr<HeldProcess>> HoldThread(HostPid thread);
  ~HeldProcess();
  HeldProcess(const HeldProcess&) = delete;
  HeldProcess& operator=(const HeldProcess&) = delete;
  HeldProcess(HeldProcess&&) = delete;
  HeldProcess& operator=(HeldProcess&&) = delete;

  // Of the program.
  [[nodiscard]] const Registers& registers() const { return injector_.saved(); }
  // Puts `data` where the process can read it, until the next.
  Result<RemoteAddr> Place(std::span<const std::byte> data);

  Result<int> Open(const std::string& path, int flags);
  Result<int> MakeMemFd();
  Status Close(int fd);
  // mmap(2); `address` 0: anywhere.
  Result<RemoteAddr> Map(RemoteAddr address, std::uint64_t length,
                         int protection, int flags, int fd,
                         std::uint64_t offset);
  // Gives memory its protection and puts it in the place of what is at `to`, in
  // one step.
  Status Replace(RemoteAddr from, std::uint64_t length, int protection,
                 RemoteAddr to);
  // The thread, whose registers are after a call of this number that was
  // interrupted, goes on to wait in it. `args`: its own, but for the time.
  Status WaitIn(std::uint64_t number, const CallArgs& args);
  // The same for a call that the kernel gives up when it is interrupted: it is
  // made again from its beginning.
  void CallAgain(std::uint64_t number, const CallArgs& args);

  // All of the process goes on when this object goes. Its program, which has a
  // handler for SIGCONT, does not hear of it.
  Status GoOn();

  // For calls that have no name here.
  [[nodiscard]] Injector& calls() { return injector_; }
  // The same by another `syscall` than the usual one: a process that the call
  // makes goes on behind it.
  Result<std::uint64_t> MustCallAt(RemoteAddr instruction, const char* what,
                                   std::uint64_t number, const CallArgs& args);

 private:
  HeldProcess(const Tracee& tracee, const Injector& injector)
      : tracee_(tracee), injector_(injector) {}
  Result<RemoteAddr> PlaceText(const std::string& text);

  Tracee tracee_;
  Injector injector_;
  RemoteAddr space_{};              // a page for arguments; 0: not made yet
  std::optional<Registers> after_;  // in the place of those that it had
  bool goes_on_ = false;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_HELD_PROCESS_H_
