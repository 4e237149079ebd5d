// Body: creates threads from an image, and threads and children for the guest.
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <cerrno>
#include <span>
#include <thread>
#include <utility>

#include "process/capture.h"
#include "process/cpu/cpuid_trap.h"
#include "process/cpu/foreign_state.h"
#include "process/kernel.h"
#include "process/procfs/threads.h"
#include "process/tracing/call_runner.h"
#include "remote/body/body.h"
#include "remote/missing_feature.h"

namespace ssi {

namespace {

constexpr std::uint64_t kThreadFlags = CLONE_VM | CLONE_FS | CLONE_FILES |
                                       CLONE_SIGHAND | CLONE_THREAD |
                                       CLONE_SYSVSEM;

// The clone3 arguments, as written to the process.
struct Placed {
  clone_args args{};
  pid_t tid = 0;
};

// With these flags the kernel stores its own tid in user memory.
constexpr std::uint64_t kSetTidFlags = CLONE_PARENT_SETTID | CLONE_CHILD_SETTID;

Result<Stop> NextStop(const Tracee& tracee) {
  SSI_ASSIGN(Stop stop, tracee.Wait());
  if (stop.Dead()) {
    return Fail(ErrorCode::kGone, "thread {} died: {}", Raw(tracee.pid()),
                stop.Describe());
  }
  return stop;
}

}  // namespace

std::optional<HostPid> Body::Find(HomePid tid) const {
  auto found = threads_.find(tid);
  if (found != threads_.end()) {
    return found->second;
  }
  return leader_exited_ ? std::nullopt : std::optional(pid());
}

void Body::SetRseqSize(HostPid thread, std::uint32_t size) {
  if (size <= kRseqOriginalSize) {
    rseq_sizes_.erase(thread);
  } else {
    rseq_sizes_[thread] = size;
  }
}

void Body::Forget(HomePid tid) {
  rseq_sizes_.erase(Find(tid).value_or(HostPid{}));
  if (threads_.erase(tid) == 0) {
    leader_exited_ = true;
  }
}

// Choosing the tid requires namespaces and clone3. Otherwise prefer clone if it
// supports the flags: containers allow it, and no other thread can modify its
// arguments.
Result<Body::CloneCall> Body::PrepareClone(RemoteAddr at, clone_args args,
                                           HomePid tid) const {
  if (HasNamespaces(sandbox_)) {
    args.set_tid = Raw(at) + offsetof(Placed, tid);
    args.set_tid_size = 1;
  } else {
    args.flags &= ~kSetTidFlags;
  }
  if (!HasNamespaces(sandbox_) && args.flags >> 32 == 0) {
    const std::uint64_t top =
        args.stack == 0 ? 0 : args.stack + args.stack_size;
    return CloneCall{SYS_clone,
                     {args.flags | args.exit_signal, top, args.parent_tid,
                      args.child_tid, args.tls}};
  }
  SSI_TRY(WriteObject(living(), at, Placed{args, Raw(tid)}));
  return CloneCall{SYS_clone3, {Raw(at), sizeof args}};
}

// Emulates CLONE_*_SETTID with the home tid, before either thread resumes. Like
// the kernel, ignores bad addresses.
void Body::WriteTid(const clone_args& args, HostPid made, HomePid tid) const {
  if ((args.flags & CLONE_PARENT_SETTID) != 0) {
    (void)WriteObject(living(), RemoteAddr{args.parent_tid}, Raw(tid));
  }
  if ((args.flags & CLONE_CHILD_SETTID) != 0) {
    (void)WriteObject(made, RemoteAddr{args.child_tid}, Raw(tid));
  }
}

// ---- from an image ----------------------------------------------------------

Status Body::MakeThreads(Injector& injector) {
  SSI_TRY(AdaptFrames(incoming_.image, incoming_.memory.contents, pid(),
                      XsaveLayout::Of(ThisCpu())));
  if (auto trap = CpuidTrap::For(incoming_.image.home_cpu)) {
    SSI_TRY(trap->Arm(injector));
  }
  const AgentWindow& window = site_->window(0);
  RemoteAddr at = window.remote_data();
  SSI_ASSIGN(RemoteAddr instruction, OwnSyscall());
  for (const auto& thread : incoming_.image.threads) {
    if (thread.tid == incoming_.image.pid) {
      continue;
    }
    clone_args args{};
    args.flags = kThreadFlags;
    SSI_ASSIGN(const CloneCall call, PrepareClone(at, args, thread.tid));
    auto made = injector.CloneThread(call.number, call.args);
    if (!made) {
      return std::unexpected(WithCheckHint("set_tid", made.error()));
    }
    threads_[thread.tid] = *made;
    Tracee tracee(*made);
    SSI_TRY(NextStop(tracee));
    SSI_TRY(RestoreThreadStates(tracee, instruction, thread));
  }
  return {};
}

// Linux 7 advertises time slice extension in the rseq flags. An older kernel
// treats those bits as a program error; a newer one sets them itself.
void Body::AdaptRseq(HostPid here, const RseqConfiguration& rseq) {
  if (rseq.area == 0) {
    return;
  }
  SetRseqSize(here, rseq.size);
  constexpr std::uint32_t kSliceExtensionFlags = 3U << 4;
  const RemoteAddr at{rseq.area + 16};  // flags in uapi/linux/rseq.h
  auto flags = ReadObject<std::uint32_t>(here, at);
  if (flags && (*flags & kSliceExtensionFlags) != 0) {
    (void)WriteObject(here, at, *flags & ~kSliceExtensionFlags);
  }
}

Status Body::RestoreThreadStates(const Tracee& tracee, RemoteAddr instruction,
                                 const ThreadImage& thread) {
  const AgentWindow& window = site_->window(0);
  SSI_ASSIGN(auto injector, Injector::Begin(tracee, instruction));
  InjectingRunner runner(injector, tracee.pid(), window.remote_data(),
                         window.data().size());
  AdaptRseq(tracee.pid(), thread.rseq);
  CallBatch batch(runner);
  SSI_TRY(AddThreadStates(batch, thread));
  SSI_TRY(batch.Flush());
  (void)injector.KeepBlocked();
  return {};
}

// Exits the leader, which had already exited at the source but was needed to
// create the other threads.
Status Body::ExitLeader() {
  SSI_ASSIGN(RemoteAddr instruction, OwnSyscall());
  SSI_ASSIGN(auto registers, tracee_.GetRegisters());
  SSI_TRY(tracee_.SetRegisters(registers.ForCall(instruction, SYS_exit, {0})));
  SSI_TRY(tracee_.Continue());
  // The filter stops a syscall from the runtime's page once.
  SSI_ASSIGN(Stop stop, NextStop(tracee_));
  if (stop.kind != Stop::Kind::kSeccomp) {
    return Fail(ErrorCode::kSystem, "the main thread of {} does not exit",
                Raw(pid()));
  }
  SSI_TRY(tracee_.Continue());
  while (!HasExited(pid())) {
    std::this_thread::yield();
  }
  leader_exited_ = true;
  return {};
}

// ---- for a guest ------------------------------------------------------------

// Runs a clone to its syscall exit, starting at its entry (`entered`) or before
// it. Returns the new thread's local tid.
Result<HostPid> Body::RunClone(const Tracee& tracee, bool entered) {
  HostPid made{};
  for (;;) {
    SSI_TRY(tracee.StepToSyscall());
    SSI_ASSIGN(Stop stop, NextStop(tracee));
    switch (stop.kind) {
      case Stop::Kind::kSyscall:
        if (std::exchange(entered, true)) {
          return made;
        }
        break;
      case Stop::Kind::kClone: {
        SSI_ASSIGN(std::uint64_t message, tracee.GetEventMessage());
        made = HostPid{static_cast<pid_t>(message)};
        break;
      }
      case Stop::Kind::kSeccomp:
      case Stop::Kind::kInterrupted:
        break;
      default:
        return Fail(ErrorCode::kProtocol,
                    "it created a process instead of a thread");
    }
  }
}

// Executes `call` and returns its result. Stores the new local tid in `made`.
Result<std::int64_t> Body::MakeClone(const Tracee& tracee,
                                     const Registers& before,
                                     const CloneCall& call, HostPid& made) {
  Registers registers = before;
  registers.ReplaceCall(call.number, call.args);
  SSI_TRY(tracee.SetRegisters(registers));
  for (bool entered = true;; entered = false) {
    SSI_ASSIGN(made, RunClone(tracee, entered));
    SSI_ASSIGN(registers, tracee.GetRegisters());
    if (registers.result() != kRestartNoIntr) {
      return registers.result();
    }
    // An interrupt requested during the stop aborted the clone (copy_process,
    // kernel/fork.c). It has been consumed now, so retry.
    registers.RewindCall(call.number);
    SSI_TRY(tracee.SetRegisters(registers));
  }
}

Result<HostPid> Body::Clone(const Tracee& tracee, const Registers& before,
                            const clone_args& args, HomePid tid) {
  SSI_TRY(OwnSyscall());  // verifies the runtime's code page
  SSI_ASSIGN(const CloneCall call, PrepareClone(scratch_page(), args, tid));
  SSI_TRY(tracee.SetSignalMask(kAllSignals));
  HostPid made{};
  SSI_ASSIGN(std::int64_t result, MakeClone(tracee, before, call, made));
  const bool plain = !HasNamespaces(sandbox_);
  if (plain && result == Raw(made)) {
    result = Raw(tid);
  }
  Registers back = before;
  back.ReturnTo(before);
  back.FinishCall(result);
  SSI_TRY(tracee.SetRegisters(back));
  if (result < 0) {
    return FailErrno(static_cast<int>(-result), "clone");
  }
  // Verify that the kernel created the intended kind of task.
  const HostPid process = (args.flags & CLONE_THREAD) != 0 ? pid() : made;
  bool ours = result == Raw(tid) && made != HostPid{} &&
              ::tgkill(Raw(process), Raw(made), 0) == 0;
  if (!ours) {
    return Fail(ErrorCode::kProtocol,
                "the program has changed the runtime's page");
  }
  Tracee child(made);
  SSI_TRY(NextStop(child));
  if (plain) {
    WriteTid(args, made, tid);
  }
  SSI_ASSIGN(Registers registers, child.GetRegisters());
  registers.ReturnTo(before);
  SSI_TRY(child.SetRegisters(registers));
  return made;
}

Result<HostPid> Body::CloneThread(const Tracee& tracee, const Registers& before,
                                  const std::optional<clone_args>& args,
                                  HomePid tid) {
  if (!args) {
    return FailErrno(EFAULT, "the arguments of clone3");
  }
  SSI_ASSIGN(HostPid made, Clone(tracee, before, *args, tid));
  threads_[tid] = made;
  return made;
}

// The new process is a child of the sandbox's init, like this one. So its pid
// is free as soon as the tracer has reaped it, and no SIGCHLD arrives here.
Result<Body> Body::CloneProcess(const Tracee& tracee, const Registers& before,
                                const clone_args& args, HomePid pid) {
  clone_args made_by = args;
  made_by.flags |= CLONE_PARENT;
  made_by.exit_signal = 0;
  SSI_ASSIGN(HostPid made, Clone(tracee, before, made_by, pid));
  Body child(Tracee(made), pid, own_page_, sandbox_);
  if (auto size = rseq_sizes_.find(tracee.pid());
      size != rseq_sizes_.end() && (args.flags & CLONE_VM) == 0) {
    child.SetRseqSize(made, size->second);
  }
  child.filter_ = filter_;
  child.wait_ = wait_;
  child.vdso_ = vdso_;
  child.cpuid_patches_ = cpuid_patches_;
  child.files_ = files_;
  child.shared_ = shared_;
  return child;
}

}  // namespace ssi
