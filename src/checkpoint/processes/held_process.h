// Attaches with ptrace(2) to a process that is stopped by SIGSTOP, and injects
// system calls into it. Used throughout src/checkpoint to adjust mappings, fds,
// signals and interrupted calls before and after CRIU runs.
#ifndef SSI_CHECKPOINT_PROCESSES_HELD_PROCESS_H_
#define SSI_CHECKPOINT_PROCESSES_HELD_PROCESS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "process/tracing/injector.h"
#include "process/tracing/stepped_calls.h"
#include "process/tracing/tracee.h"

namespace ssi::checkpoint {

// Attached for the lifetime of the object.
//
// Owner:      the caller's stack.
// Threads:    one, which is the tracer.
// Invariants: no instruction of the program is executed. After destruction the
//             process is untraced and, unless ResumeSilently was called,
//             stopped again.
// Errors:     kGone if the process died.
class HeldProcess {
 public:
  static Result<std::unique_ptr<HeldProcess>> Hold(HostPid pid);
  // Attaches to a specific thread.
  static Result<std::unique_ptr<HeldProcess>> HoldThread(HostPid thread);
  ~HeldProcess();
  HeldProcess(const HeldProcess&) = delete;
  HeldProcess& operator=(const HeldProcess&) = delete;
  HeldProcess(HeldProcess&&) = delete;
  HeldProcess& operator=(HeldProcess&&) = delete;

  // The program's registers at the time of attachment.
  [[nodiscard]] const Registers& registers() const { return injector_.saved(); }
  // Copies `data` to a scratch page in the process. Valid until the next call.
  Result<RemoteAddr> Place(std::span<const std::byte> data);

  Result<int> Open(const std::string& path, int flags);
  Result<int> MakeMemFd();
  Status Close(int fd);
  // mmap(2); `address` 0: anywhere.
  Result<RemoteAddr> Map(RemoteAddr address, std::uint64_t length,
                         int protection, int flags, int fd,
                         std::uint64_t offset);
  // Sets the protection of the memory at `from`, then atomically moves it over
  // `to`.
  Status Replace(RemoteAddr from, std::uint64_t length, int protection,
                 RemoteAddr to);
  // Makes the thread resume waiting in its interrupted system call `nr`.
  // `args` are the original arguments with an updated timeout.
  Status WaitIn(std::uint64_t nr, const CallArgs& args);
  // Like WaitIn, for a call that the kernel does not restart: it is executed
  // again from the beginning.
  void CallAgain(std::uint64_t nr, const CallArgs& args);

  // Resumes the whole process on destruction, without running the program's
  // SIGCONT handler.
  Status ResumeSilently();

  // For system calls that have no wrapper here.
  [[nodiscard]] Injector& calls() { return injector_; }
  Status Inject(const CallSequence& calls);
  // Injects a call through the `syscall` instruction at `instruction`. A child
  // that the call creates continues after that instruction.
  Result<std::uint64_t> MustCallAt(RemoteAddr instruction, const char* what,
                                   std::uint64_t nr, const CallArgs& args);

 private:
  HeldProcess(const Tracee& tracee, const Injector& injector)
      : tracee_(tracee), injector_(injector) {}
  Result<RemoteAddr> PlaceText(const std::string& text);

  Tracee tracee_;
  Injector injector_;
  RemoteAddr scratch_page_{};       // scratch page; 0 if not mapped yet
  std::optional<Registers> after_;  // replace the saved registers
  bool resumes_ = false;
};

// Duplicates an fd of a process that is stopped, and not held.
Result<UniqueFd> CopyFdOfStopped(HostPid process, int fd);

// Waits for a thread that should be stopped or stopping. Interrupts it if it is
// not, because somebody has continued it.
Result<Stop> AwaitStopOfSeized(const Tracee& thread);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_HELD_PROCESS_H_
