#include "checkpoint/processes/held_process.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <array>
#include <chrono>
#include <span>
#include <thread>

#include "checkpoint/processes/stopped_job.h"
#include "process/descriptors/copy_fd.h"
#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

constexpr std::uint64_t kScratchPageSize = 4096;
// Longer than the kernel needs. Bounded, since another process may send
// SIGCONT.
constexpr std::chrono::seconds kRestopTimeout{1};
// Sleeping beats yielding, which on a busy machine waits for other tasks.
constexpr std::chrono::microseconds kHeldPollInterval{20};

std::uint64_t AsArgument(int value) {
  return static_cast<std::uint64_t>(value);
}

}  // namespace

Result<Stop> AwaitStopOfSeized(const Tracee& thread) {
  SSI_ASSIGN(const auto stop, thread.WaitFor(std::chrono::seconds(5)));
  if (stop) {
    return *stop;
  }
  SSI_TRY(thread.Interrupt());
  return thread.Wait();
}

Result<std::unique_ptr<HeldProcess>> HeldProcess::Hold(HostPid pid) {
  return HoldThread(LivingThread(pid));
}

Result<std::unique_ptr<HeldProcess>> HeldProcess::HoldThread(HostPid thread) {
  Tracee tracee(thread);
  SSI_ASSIGN(RemoteAddr instruction, FindSyscallInstruction(tracee.pid()));
  SSI_TRY(tracee.Seize(PTRACE_O_TRACESYSGOOD));
  auto stop = AwaitStopOfSeized(tracee);
  // CRIU detaches from a restored process with its SIGSTOP still pending.
  if (stop && stop->kind == Stop::Kind::kSignal && stop->value == SIGSTOP) {
    SSI_TRY(tracee.Continue(SIGSTOP));
    stop = AwaitStopOfSeized(tracee);
  }
  if (stop && stop->kind != Stop::Kind::kGroupStop) {
    (void)tracee.Detach(stop->kind == Stop::Kind::kSignal ? stop->value : 0);
    return Fail(stop->Dead() ? ErrorCode::kGone : ErrorCode::kSystem,
                "process {} is not stopped: {}", Raw(thread), stop->Describe());
  }
  auto injector = stop ? Injector::Begin(tracee, instruction)
                       : std::unexpected(stop.error());
  if (!injector) {
    (void)tracee.Detach();
    return std::unexpected(injector.error());
  }
  return std::unique_ptr<HeldProcess>(new HeldProcess(tracee, *injector));
}

HeldProcess::~HeldProcess() {
  if (Raw(scratch_page_) != 0) {
    (void)injector_.Call(SYS_munmap, {Raw(scratch_page_), kScratchPageSize});
  }
  if (resumes_) {
    // Drop any pending SIGSTOP that the injector has held back.
    (void)tracee_.SetRegisters(injector_.saved());
    (void)tracee_.SetSignalMask(injector_.saved_mask());
  } else {
    (void)injector_.End();
  }
  if (after_) {
    (void)tracee_.SetRegisters(*after_);
  }
  (void)tracee_.Detach();
  // The thread re-enters the group stop by itself before its next instruction
  // (kernel/ptrace.c, __ptrace_unlink). Wait for that, or an immediate check
  // such as CRIU's would see it running.
  auto end = std::chrono::steady_clock::now() + kRestopTimeout;
  while (!resumes_ && !IsStoppedOrGone(tracee_.pid()) &&
         std::chrono::steady_clock::now() < end) {
    std::this_thread::sleep_for(kHeldPollInterval);
  }
}

Result<RemoteAddr> HeldProcess::Place(std::span<const std::byte> data) {
  if (data.size() > kScratchPageSize) {
    return Fail(ErrorCode::kInvalid, "{} bytes exceed the scratch page",
                data.size());
  }
  if (Raw(scratch_page_) == 0) {
    SSI_ASSIGN(scratch_page_,
               Map(RemoteAddr{0}, kScratchPageSize, PROT_READ | PROT_WRITE,
                   MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  }
  SSI_TRY(WriteMemory(tracee_.pid(), scratch_page_, data));
  return scratch_page_;
}

Result<RemoteAddr> HeldProcess::PlaceText(const std::string& text) {
  return Place(std::as_bytes(std::span(text.c_str(), text.size() + 1)));
}

Status HeldProcess::WaitIn(std::uint64_t nr, const CallArgs& args) {
  SSI_ASSIGN(std::int64_t result, injector_.CallAndInterrupt(nr, args));
  after_ = injector_.saved();
  if (result == kRestartBlock) {
    after_->SetInterrupted(nr, result);
  } else {
    after_->FinishCall(result);  // completed without blocking
  }
  return {};
}

void HeldProcess::CallAgain(std::uint64_t nr, const CallArgs& args) {
  after_ = injector_.saved();
  after_->SetArgs(args);
  after_->RewindCall(nr);
}

// The default action of SIGCONT only ends the stop. All signals are blocked
// here, so it stays pending, and setting SIG_DFL discards it (sigaction(2)).
Status HeldProcess::ResumeSilently() {
  struct Action {  // the kernel's struct sigaction
    std::uint64_t handler, flags, restorer, mask;
  };
  constexpr std::uint64_t kMaskSize = sizeof(Action::mask);
  const std::array<Action, 2> actions{};
  SSI_ASSIGN(RemoteAddr none, Place(std::as_bytes(std::span(actions))));
  const RemoteAddr programs = none + sizeof(Action);
  SSI_TRY(injector_.MustCall("sigaction", SYS_rt_sigaction,
                             {SIGCONT, Raw(none), Raw(programs), kMaskSize}));
  ::kill(Raw(ProcessOf(tracee_.pid())), SIGCONT);
  resumes_ = true;
  SSI_TRY(injector_.MustCall("sigaction", SYS_rt_sigaction,
                             {SIGCONT, Raw(none), 0, kMaskSize}));
  SSI_TRY(injector_.MustCall("sigaction", SYS_rt_sigaction,
                             {SIGCONT, Raw(programs), 0, kMaskSize}));
  return {};
}

Result<std::uint64_t> HeldProcess::MustCallAt(RemoteAddr instruction,
                                              const char* what,
                                              std::uint64_t nr,
                                              const CallArgs& args) {
  SSI_ASSIGN(auto calls, Injector::Begin(tracee_, instruction));
  auto result = calls.MustCall(what, nr, args);
  SSI_TRY(calls.End());
  return result;
}

Status HeldProcess::Inject(const CallSequence& calls) {
  return calls([this](std::uint64_t nr, const CallArgs& args) {
    return injector_.MustCall("an injected call", nr, args);
  });
}

Result<UniqueFd> CopyFdOfStopped(HostPid process, int fd) {
  return CopyFd(process, fd, [process](const CallSequence& calls) -> Status {
    SSI_ASSIGN(const auto held, HeldProcess::Hold(process));
    return held->Inject(calls);
  });
}

Result<int> HeldProcess::Open(const std::string& path, int flags) {
  SSI_ASSIGN(RemoteAddr name, PlaceText(path));
  SSI_ASSIGN(std::uint64_t fd,
             injector_.MustCall("open", SYS_openat,
                                {AsArgument(AT_FDCWD), Raw(name),
                                 AsArgument(flags | O_CLOEXEC)}));
  return static_cast<int>(fd);
}

Result<int> HeldProcess::MakeMemFd() {
  SSI_ASSIGN(RemoteAddr name, PlaceText("ssi"));
  SSI_ASSIGN(std::uint64_t fd,
             injector_.MustCall("memfd_create", SYS_memfd_create,
                                {Raw(name), MFD_CLOEXEC}));
  return static_cast<int>(fd);
}

Status HeldProcess::Close(int fd) {
  SSI_TRY(injector_.MustCall("close", SYS_close, {AsArgument(fd)}));
  return {};
}

Result<RemoteAddr> HeldProcess::Map(RemoteAddr address, std::uint64_t length,
                                    int protection, int flags, int fd,
                                    std::uint64_t offset) {
  SSI_ASSIGN(std::uint64_t at,
             injector_.MustCall("mmap", SYS_mmap,
                                {Raw(address), length, AsArgument(protection),
                                 AsArgument(flags), AsArgument(fd), offset}));
  return RemoteAddr{at};
}

Status HeldProcess::Replace(RemoteAddr from, std::uint64_t length,
                            int protection, RemoteAddr to) {
  SSI_TRY(injector_.MustCall("mprotect", SYS_mprotect,
                             {Raw(from), length, AsArgument(protection)}));
  SSI_TRY(injector_.MustCall(
      "mremap", SYS_mremap,
      {Raw(from), length, length, MREMAP_MAYMOVE | MREMAP_FIXED, Raw(to)}));
  return {};
}

}  // namespace ssi::checkpoint
