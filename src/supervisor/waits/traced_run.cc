#include "supervisor/waits/traced_run.h"

#include <elf.h>
#include <sched.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <utility>

#include <spdlog/spdlog.h>

#include "process/memory/memory.h"
#include "process/memory/vmas.h"
#include "process/procfs/auxiliary_vector.h"
#include "process/procfs/proc_files.h"
#include "process/signals/signal_queues.h"
#include "process/tracing/injector.h"
#include "supervisor/waits/interrupted_calls.h"

namespace ssi {

namespace {

constexpr std::uint64_t kBreakpoint = 0xcc;  // int3

// A child forked before the entry point inherits the breakpoint.
constexpr unsigned long kEntryOptions = kHomeOptions | PTRACE_O_TRACEFORK;

// At syscall entry, clears CLONE_PTRACE: as far as the program knows, it has no
// tracer for the child to inherit.
void ClearClonePtrace(const Tracee& tracee) {
  constexpr std::uint64_t kTraced = CLONE_PTRACE;
  auto registers = tracee.GetRegisters();
  if (!registers) {
    return;
  }
  auto args = registers->args();
  if (registers->call_number() == SYS_clone && (args[0] & kTraced) != 0) {
    args[0] &= ~kTraced;
    registers->SetArgs(args);
    (void)tracee.SetRegisters(*registers);
  } else if (registers->call_number() == SYS_clone3) {
    RemoteAddr at{args[0]};  // struct clone_args begins with the flags
    auto flags = ReadObject<std::uint64_t>(tracee.pid(), at);
    if (flags && (*flags & kTraced) != 0) {
      *flags &= ~kTraced;
      (void)WriteMemory(tracee.pid(), at, std::as_bytes(std::span(&*flags, 1)));
    }
  }
}

void Report(const Status& status) {
  if (!status && status.error().code != ErrorCode::kGone) {
    spdlog::error("cannot resume a process at home: {}",
                  status.error().message);
  }
}

// Whether executing the program of this process gives it privilege that a
// tracer takes away: set-uid or set-gid for somebody else, or file
// capabilities.
bool GainsPrivilege(HostPid pid) {
  std::string exe = ProcPath(pid, "exe");
  struct stat info {};
  if (::stat(exe.c_str(), &info) != 0) {
    return false;
  }
  bool set_uid = (info.st_mode & S_ISUID) != 0 && info.st_uid != ::geteuid();
  constexpr mode_t kSetGid = S_ISGID | S_IXGRP;
  bool set_gid =
      (info.st_mode & kSetGid) == kSetGid && info.st_gid != ::getegid();
  bool capable = ::getxattr(exe.c_str(), "security.capability", nullptr, 0) > 0;
  // Root has nothing to gain, and its tracer takes nothing away.
  return ::geteuid() != 0 && (set_uid || set_gid || capable);
}

// Returns the signal to resume with, and undoes any effect of the stop on the
// current syscall.
int SignalAfter(const Tracee& tracee, const Stop& stop) {
  int signal = stop.kind == Stop::Kind::kSignal ? stop.value : 0;
  bool unseen = stop.kind == Stop::Kind::kInterrupted ||
                (signal != 0 && Ignores(tracee.pid(), signal));
  if (unseen) {
    (void)RestartIfInterrupted(tracee);
  }
  return signal;
}

void RemoveBreakpoint(HostPid process, std::uint64_t entry,
                      std::uint64_t word) {
  if (auto memory = MemoryFile::Open(process)) {
    (void)memory->Write(RemoteAddr{entry}, std::as_bytes(std::span(&word, 1)));
  }
}

// Removes the entry breakpoint, if any, from a stopped tracee.
void LeaveEntry(const Tracee& tracee, std::uint64_t entry, std::uint64_t word) {
  if (entry != 0) {
    RemoveBreakpoint(tracee.pid(), entry, word);
    (void)tracee.SetOptions(kHomeOptions);
  }
}

// Removes the breakpoint from a child forked before the entry point, and
// detaches it at its first stop. A child killed before then must be reaped.
void DetachChild(const Tracee& tracee, std::uint64_t entry,
                 std::uint64_t word) {
  auto made = tracee.GetEventMessage();
  if (!made) {
    return;
  }
  Tracee child(HostPid{static_cast<pid_t>(*made)});
  auto stop = child.Wait();
  if (stop && stop->Dead()) {
    ::waitpid(Raw(child.pid()), nullptr, __WALL);
  } else if (stop) {
    RemoveBreakpoint(child.pid(), entry, word);
    (void)child.Detach();
  }
}

// Makes the process execute its program again and detaches, so that the kernel
// grants the privilege.
Status ExecuteAgainUntraced(const Tracee& tracee) {
  // Finish the current execve first; its result would overwrite our registers.
  SSI_TRY(tracee.StepToSyscall());
  SSI_ASSIGN(Stop stop, tracee.Wait());
  if (stop.kind != Stop::Kind::kSyscall) {
    return Fail(ErrorCode::kGone, "process {}: {}", Raw(tracee.pid()),
                stop.Describe());
  }
  // The new stack: argc, argv..., NULL, environ..., NULL (System V ABI).
  SSI_ASSIGN(auto registers, tracee.GetRegisters());
  std::uint64_t stack = Raw(registers.sp());
  SSI_ASSIGN(auto count,
             ReadObject<std::uint64_t>(tracee.pid(), RemoteAddr{stack}));
  std::uint64_t arguments = stack + 8;
  std::uint64_t environment = arguments + (count + 1) * 8;
  SSI_ASSIGN(auto vmas, ReadVmaRanges(tracee.pid()));
  for (const auto& vma : vmas) {
    if (vma.kind != Vma::Kind::kVdso) {
      continue;
    }
    SSI_ASSIGN(RemoteAddr instruction,
               FindSyscallInstruction(tracee.pid(), vma.start, vma.end));
    // The path that was passed to execve is on the stack.
    std::uint64_t name = AuxiliaryVector::Read(tracee.pid()).Value(AT_EXECFN);
    SSI_TRY(tracee.SetRegisters(registers.ForCall(
        instruction, SYS_execve, {name, arguments, environment})));
    return tracee.Detach();
  }
  return Fail(ErrorCode::kUnsupported, "no vdso");
}

}  // namespace

bool LetGainPrivilege(const Tracee& tracee) {
  return GainsPrivilege(tracee.pid()) && ExecuteAgainUntraced(tracee);
}

void ResumeToSyscall(const Tracee& tracee, int signal) {
  Report(tracee.StepToSyscall(signal));
}

void ResumeTransparently(const Tracee& tracee, const Stop& stop) {
  if (stop.kind == Stop::Kind::kGroupStop) {
    (void)KeepEintr(tracee);
    (void)tracee.Listen();
    return;
  }
  (void)tracee.Continue(SignalAfter(tracee, stop));
}

void TracedRun::Begin() {
  if (until_ == Until::kEntry) {
    OnExec();
  } else {
    Resume();
  }
}

void TracedRun::Resume(int signal) {
  if (entry_ == 0) {
    ResumeToSyscall(tracee_, signal);
  } else {
    Report(tracee_.Continue(signal));
  }
}

void TracedRun::OnStop(const Stop& stop) {
  switch (stop.kind) {
    case Stop::Kind::kInterrupted:
      if (given_up_) {
        (void)RestartIfInterrupted(tracee_);
        LeaveEntry(tracee_, std::exchange(entry_, 0), saved_word_);
        done_(Result::kReached);
        return;
      }
      break;
    case Stop::Kind::kSyscall:
      if (until_ == Until::kCallOver && in_call_) {
        OnCallOver();
        return;
      }
      in_call_ = true;
      ClearClonePtrace(tracee_);
      break;
    case Stop::Kind::kExec:
      tracee_ = Tracee(pid_);
      OnExec();
      return;
    case Stop::Kind::kFork:
      DetachChild(tracee_, entry_, saved_word_);
      break;
    case Stop::Kind::kSignal:
      if (stop.value == SIGTRAP && AtEntry()) {
        LeaveEntry(tracee_, std::exchange(entry_, 0), saved_word_);
        done_(Result::kReached);
        return;
      }
      break;
    case Stop::Kind::kGroupStop:
      ResumeTransparently(tracee_, stop);
      return;
    default:
      break;
  }
  Resume(SignalAfter(tracee_, stop));
}

void TracedRun::GiveUp() {
  given_up_ = true;
  (void)tracee_.Interrupt();
}

// A signal that interrupted the syscall must go to this thread, but a migration
// could give it to another. In that case, run until after the next syscall.
void TracedRun::OnCallOver() {
  auto queues = ReadSignalQueues(tracee_.pid());
  if (!queues || !queues->AnyNative()) {
    done_(Result::kReached);
    return;
  }
  in_call_ = false;
  Resume();
}

void TracedRun::OnExec() {
  until_ = Until::kEntry;
  in_call_ = false;
  if (LetGainPrivilege(tracee_)) {
    done_(Result::kLetGo);
    return;
  }
  GoToEntry();
}

// Runs past ld.so, so that the libraries are mapped natively. Program code
// already runs before the entry point: libraries may start threads, which need
// no tracing, and processes.
void TracedRun::GoToEntry() {
  entry_ = AuxiliaryVector::Read(tracee_.pid()).Value(AT_ENTRY);
  Status status = tracee_.SetOptions(kEntryOptions);
  auto memory = MemoryFile::Open(tracee_.pid());
  if (status && !memory) {
    status = std::unexpected(memory.error());
  }
  if (status) {
    std::span word(&saved_word_, 1);
    status = memory->Read(RemoteAddr{entry_}, std::as_writable_bytes(word));
  }
  if (status) {
    std::uint64_t trap = (saved_word_ & ~std::uint64_t{0xff}) | kBreakpoint;
    status =
        memory->Write(RemoteAddr{entry_}, std::as_bytes(std::span(&trap, 1)));
  }
  if (!status) {
    spdlog::warn("no breakpoint at the entry of process {}: {}",
                 Raw(tracee_.pid()), status.error().message);
    (void)tracee_.SetOptions(kHomeOptions);
    entry_ = 0;
    done_(Result::kReached);
    return;
  }
  Resume();
}

bool TracedRun::AtEntry() {
  auto registers = tracee_.GetRegisters();
  if (entry_ == 0 || !registers || Raw(registers->ip()) != entry_ + 1) {
    return false;
  }
  registers->set_ip(RemoteAddr{entry_});
  (void)tracee_.SetRegisters(*registers);
  return true;
}

}  // namespace ssi
