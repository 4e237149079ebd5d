// Guest: lifecycle calls (clone, fork, exec, exit).
#include <linux/sched.h>
#include <signal.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <span>

#include <spdlog/spdlog.h>

#include "base/fd_reserve.h"
#include "process/kernel.h"
#include "process/procfs/threads.h"
#include "remote/body/robust_locks.h"
#include "remote/guest/exec_arguments.h"
#include "remote/guest/guest.h"
#include "remote/missing_feature.h"
#include "supervisor/call_table.h"
#include "supervisor/new_task.h"
#include "supervisor/process_memory.h"

namespace ssi {

namespace {

// Returns the arguments of clone3, or their equivalent for clone, fork and
// vfork (clone(2), "C library/kernel differences").
std::optional<clone_args> ArgsOf(HostPid thread, const Registers& registers) {
  CallArgs given = registers.args();
  if (registers.call_number() == SYS_fork ||
      registers.call_number() == SYS_vfork) {
    clone_args args{};
    args.flags =
        registers.call_number() == SYS_vfork ? CLONE_VM | CLONE_VFORK : 0;
    args.exit_signal = SIGCHLD;
    return args;
  }
  if (registers.call_number() == SYS_clone3) {
    clone_args args{};
    std::size_t size = std::min<std::size_t>(given[1], sizeof args);
    auto bytes = std::as_writable_bytes(std::span(&args, 1)).first(size);
    // CLONE_ARGS_SIZE_VER0
    if (given[1] < 64 || given[1] > sizeof args ||
        !ReadMemory(thread, RemoteAddr{given[0]}, bytes)) {
      return std::nullopt;
    }
    return args;
  }
  clone_args args{};
  // musl asks for CLONE_DETACHED, which clone ignores and clone3 refuses.
  args.flags = given[0] & 0xffffffff & ~std::uint64_t{CSIGNAL | CLONE_DETACHED};
  args.exit_signal = (args.flags & CLONE_THREAD) != 0 ? 0 : given[0] & CSIGNAL;
  args.parent_tid = given[2];
  args.pidfd = given[2];
  args.child_tid = given[3];
  args.tls = given[4];
  if (given[1] != 0) {
    constexpr std::uint64_t kPart = 16;  // only the stack top is known
    args.stack = given[1] - kPart;
    args.stack_size = kPart;
  }
  return args;
}

supervisor::NewTask KindOf(const std::optional<clone_args>& args) {
  using supervisor::NewTask;
  const bool plain = args && args->set_tid_size == 0 && args->cgroup == 0;
  const NewTask kind =
      plain ? supervisor::NewTaskOf(args->flags) : NewTask::kAtHome;
  const bool signal_fits = kind == NewTask::kThread
                               ? args && args->exit_signal == 0
                               : args && args->exit_signal <= CSIGNAL;
  return signal_fits ? kind : NewTask::kAtHome;
}

// Derives a child's initial tracked state from its parent's.
ProcessImage ImageOfChild(const ProcessImage& parent,
                          const SignalActions& actions, HomePid pid,
                          std::uint64_t mask, std::uint64_t flags) {
  ProcessImage image = parent;
  image.pid = pid;
  SignalState signals(actions);
  if ((flags & CLONE_CLEAR_SIGHAND) != 0) {
    signals.ResetHandlers();
  }
  image.actions = signals.actions();
  image.cpu_elsewhere = {};
  image.threads.clear();
  auto& thread = image.threads.emplace_back();
  thread.tid = pid;
  thread.signal_mask = mask;
  return image;
}

}  // namespace

// ---- lifecycle calls --------------------------------------------------------

void Guest::OnLifecycleCall(GuestTask& task, const Registers& registers) {
  std::uint64_t code = registers.args()[0];
  constexpr std::uint64_t kCodeMask = 0xff;
  switch (registers.call_number()) {
    case SYS_exit:
      task.calls.CountStop(supervisor::CallClass::kLife, SYS_exit);
      if (tasks_.size() > 1 || body_->leader_exited()) {
        BeginEndThread(task, code);
        return;
      }
      break;
    case SYS_exit_group:
      task.calls.CountStop(supervisor::CallClass::kLife, SYS_exit_group);
      break;
    case SYS_execve:
    case SYS_execveat:
      if (!WaitsForDeferred(task, registers)) {
        BeginExecution(task, registers);
      }
      return;
    default:
      if (!WaitsForDeferred(task, registers)) {
        BeginNewTask(task, registers);
      }
      return;
  }
  Hold(GuestThread::kHoldEnd);
  wire::Exit exit;
  exit.set_code(static_cast<std::int32_t>(code & kCodeMask));
  EndWith(exit);
}

// Replays deferred opens first, so that the fork or exec at home has all fds.
bool Guest::WaitsForDeferred(GuestTask& task, const Registers& registers) {
  const bool waits = files_.deferred().Any() || files_.deferred().IsReplaying();
  if (waits) {
    files_.Leave(FileTable::kNone, task.here(),
                 [this, here = task.here(), registers] {
                   OnLifecycleCall(*FindTask(here), registers);
                 });
  }
  return waits;
}

void Guest::AskHome(GuestTask& task, LifecycleCall::Kind kind,
                    wire::LifeRequest request) {
  task.life = LifecycleCall{kind, ++life_requests_, 0};
  request.set_id(task.life->request);
  hooks_.life(request);
  CheckFrozen();
}

void Guest::BeginNewTask(GuestTask& task, const Registers& registers) {
  using supervisor::NewTask;
  const auto nr = static_cast<int>(registers.call_number());
  auto args = ArgsOf(task.here(), registers);
  const NewTask kind = KindOf(args);
  const auto in_the_way = kind == NewTask::kAtHome
                              ? std::nullopt
                              : RemoteFiles::FilesToReturnForClone(args->flags);
  if (in_the_way && !files_.table().MayChange(*in_the_way)) {
    // Back out of the syscall; the thread will reissue it.
    auto status = LeaveSeccompStop(task);
    if (status) {
      status = StopFileCalls(task);
    }
    if (status) {
      task.thread.LeaveStop();
    } else {
      ComeHomeForSignal(task, status.error().message);
    }
    return;
  }
  if (in_the_way && !files_.table().FdsOf(*in_the_way).empty()) {
    files_.Leave(*in_the_way, task.here(),
                 [this, here = task.here(), registers] {
                   BeginNewTask(*FindTask(here), registers);
                 });
    return;
  }
  if (kind == NewTask::kAtHome || made_at_home_.contains(kind)) {
    ComeHome(task, nr, supervisor::kCloneAtHomeReason);
    return;
  }
  if (kind == NewTask::kProcess && !CheckDescriptorHeadroom()) {
    ComeHome(task, nr, "the node is near its limit of open files");
    return;
  }
  task.calls.CountStop(supervisor::CallClass::kLife, nr);
  files_.BeforeClone(args->flags);
  wire::LifeRequest request;
  request.set_thread(Raw(task.tid));
  if (kind == NewTask::kThread) {
    request.mutable_new_thread()->set_flags(args->flags &
                                            supervisor::kThreadShares);
  } else {
    auto& process = *request.mutable_new_process();
    process.set_flags(args->flags & supervisor::kProcessShares);
    process.set_exit_signal(static_cast<std::int32_t>(args->exit_signal));
  }
  AskHome(task,
          kind == NewTask::kThread ? LifecycleCall::Kind::kNewThread
                                   : LifecycleCall::Kind::kNewProcess,
          std::move(request));
  task.life->number = registers.call_number();
}

// Home executes the exec and has all signals afterwards, so signals in flight
// here must be delivered first.
void Guest::BeginExecution(GuestTask& task, const Registers& registers) {
  const bool signalled = std::ranges::any_of(tasks_, [](const auto& entry) {
    return !entry.second->away_signals.Undelivered().empty();
  });
  if (signalled) {
    FinishLifecycleCall(task, registers.call_number(), kRestartNoIntr);
    return;
  }
  ProcessMemory memory(task.here());
  auto call = ReadExecArguments(memory, registers);
  if (!call) {
    ComeHome(task, static_cast<int>(registers.call_number()),
             "its arguments are very long");
    return;
  }
  task.calls.CountStop(supervisor::CallClass::kLife,
                       static_cast<int>(registers.call_number()));
  files_.SendOffsets();
  wire::LifeRequest request;
  request.set_thread(Raw(task.tid));
  *request.mutable_execute() = *std::move(call);
  AskHome(task, LifecycleCall::Kind::kExecute, std::move(request));
  task.life->number = registers.call_number();
}

void Guest::BeginEndThread(GuestTask& task, std::uint64_t code) {
  wire::LifeRequest request;
  request.set_thread(Raw(task.tid));
  request.mutable_end_thread()->set_code(static_cast<std::int32_t>(code));
  AskHome(task, LifecycleCall::Kind::kEndThread, std::move(request));
}

Status Guest::OnLifecycleReply(const wire::LifeReply& reply) {
  auto found =
      std::find_if(tasks_.begin(), tasks_.end(), [&reply](const auto& entry) {
        const auto& life = entry.second->life;
        return life && life->request == reply.id();
      });
  if (found == tasks_.end() || life_.IsOver()) {
    return {};  // the thread has exited
  }
  GuestTask& task = *found->second;
  LifecycleCall life = *std::exchange(task.life, std::nullopt);
  if (life.kind == LifecycleCall::Kind::kEndThread) {
    EndTask(task);
  } else if (life.kind == LifecycleCall::Kind::kNewThread &&
             reply.result() > 0) {
    MakeThread(task, HomePid{static_cast<pid_t>(reply.result())});
  } else if (!reply.come_home().empty()) {
    ComeHome(task, static_cast<int>(life.number), reply.come_home());
  } else {
    FinishLifecycleCall(
        task, life.number,
        life.kind == LifecycleCall::Kind::kUndo ? life.result : reply.result());
  }
  CheckFrozen();
  return {};
}

// Completes the syscall in its seccomp stop. kRestartNoIntr restarts it: a
// pending stop aborts a clone before it starts (copy_process, kernel/fork.c).
void Guest::FinishLifecycleCall(GuestTask& task, std::uint64_t nr,
                                std::int64_t result) {
  if (auto registers = task.thread.tracee().GetRegisters()) {
    if (result == kRestartNoIntr) {
      registers->RewindCall(nr);
    } else {
      registers->SkipCall(result);
    }
    (void)task.thread.tracee().SetRegisters(*registers);
  }
  task.thread.LeaveStop();
}

// ---- new threads ------------------------------------------------------------

// In the seccomp stop of `task`, executes its clone with the tid that home has
// assigned. All signals are blocked meanwhile, since a pending one would abort
// the syscall.
void Guest::MakeThread(GuestTask& task, HomePid tid) {
  const Tracee& tracee = task.thread.tracee();
  auto before = tracee.GetRegisters();
  auto mask = tracee.GetSignalMask();
  if (!before || !mask) {
    return;  // the thread is dying
  }
  // For tests: the kernel rejects tid 0 just like a tid above pid_max.
  auto made = body_->CloneThread(
      tracee, *before, ArgsOf(task.here(), *before),
      !IsPlain() && ExceedsSimulatedPidMax(tid) ? HomePid{0} : tid);
  (void)tracee.SetSignalMask(*mask);
  if (!made) {
    if (made.error().code == ErrorCode::kProtocol) {
      Fatal(made.error().message);
      return;
    }
    // Undo the clone at home before the program sees the failure. If the tid is
    // above this node's pid_max, repeat the syscall at home.
    int error = made.error().sys_errno > 0 ? made.error().sys_errno : EAGAIN;
    std::int64_t result = -error;
    if (error == EINVAL && Raw(tid) >= PidMax()) {
      made_at_home_.insert(supervisor::NewTask::kThread);
      result = kRestartNoIntr;
    }
    wire::LifeRequest request;
    request.set_thread(Raw(tid));
    request.mutable_end_thread();
    AskHome(task, LifecycleCall::Kind::kUndo, std::move(request));
    task.life->result = result;
    task.life->number = before->call_number();
    return;
  }
  Tracee child(*made);
  (void)child.SetSignalMask(*mask);
  auto& added = AddTask(tid, child, task.signals.mask);
  for (const auto hold : {GuestThread::kHoldJobStop, GuestThread::kHoldOwner,
                          GuestThread::kHoldFiles, GuestThread::kHoldMemory}) {
    if ((process_holds_ & hold) != 0) {
      added.thread.AddHold(hold);
    }
  }
  if (!life_.IsLeaving()) {
    added.thread.DropHold(GuestThread::kHoldMove);
  }
  task.thread.LeaveStop();
}

// ---- new processes ----------------------------------------------------------

Result<Guest::Child> Guest::MakeChild(const wire::Born& born) {
  auto found = std::ranges::find_if(tasks_, [&born](const auto& entry) {
    const auto& life = entry.second->life;
    return life && life->request == born.request();
  });
  if (found == tasks_.end() || life_.IsOver()) {
    return ssi::Fail(ErrorCode::kGone, "its parent has ended");
  }
  GuestTask& task = *found->second;
  const LifecycleCall life = *std::exchange(task.life, std::nullopt);
  const HomePid pid{born.pid()};
  const Tracee& tracee = task.thread.tracee();
  SSI_ASSIGN(auto before, tracee.GetRegisters());
  SSI_ASSIGN(auto mask, tracee.GetSignalMask());
  auto args = ArgsOf(task.here(), before);
  clone_args made_here = args.value_or(clone_args{});
  made_here.flags &= supervisor::kRemoteCloneFlags | CLONE_VM |
                     std::uint64_t{CLONE_CLEAR_SIGHAND};
  made_here.pidfd = 0;
  auto body = body_->CloneProcess(tracee, before, made_here, pid);
  (void)tracee.SetSignalMask(mask);
  if (!body && body.error().sys_errno != 0 &&
      body.error().code != ErrorCode::kGone) {
    UndoChild(task, life, pid, body.error());
    return ssi::Fail(ErrorCode::kRetry, "{}", body.error().message);
  }
  if (!body) {
    if (body.error().code == ErrorCode::kProtocol) {
      Fatal(body.error().message);
    }
    return std::unexpected(body.error());
  }
  (void)body->tracee().SetSignalMask(mask);
  if ((args->flags & CLONE_PIDFD) != 0) {
    const int fd = born.pid_fd();
    (void)WriteObject(task.here(), RemoteAddr{args->pidfd}, fd);
  }
  Child child{*std::move(body),
              ImageOfChild(tracked_image_, signal_state_.actions(), pid,
                           task.signals.mask, args->flags),
              shift_,
              calls_,
              (process_holds_ & GuestThread::kHoldOwner) != 0,
              files_.ForChild(args->flags),
              nullptr};
  if ((args->flags & CLONE_VFORK) != 0) {
    child.over = AwaitChild(task);
  }
  task.thread.LeaveStop();
  CheckFrozen();
  return child;
}

// Emulates vfork: holds the thread until the returned function is called.
std::function<void()> Guest::AwaitChild(GuestTask& task) {
  task.thread.AddHold(GuestThread::kHoldVfork);
  task.vfork = std::make_shared<HostPid>(task.here());
  return [this, weak = std::weak_ptr(task.vfork)] {
    auto waits = weak.lock();
    auto* there = waits ? FindTask(*waits) : nullptr;
    if (there != nullptr) {
      there->vfork.reset();
      there->thread.DropHold(GuestThread::kHoldVfork);
      CheckFrozen();
    }
  };
}

// The fork failed on this node. Has home remove its child, then repeats the
// syscall at home.
void Guest::UndoChild(GuestTask& task, const LifecycleCall& life, HomePid pid,
                      const Error& error) {
  spdlog::info("process {}: cannot create a child here: {}",
               Raw(tracked_image_.pid), error.message);
  made_at_home_.insert(supervisor::NewTask::kProcess);
  wire::LifeRequest request;
  request.set_thread(Raw(task.tid));
  request.mutable_end_unborn()->set_pid(Raw(pid));
  AskHome(task, LifecycleCall::Kind::kUndo, std::move(request));
  task.life->result = kRestartNoIntr;
  task.life->number = life.number;
}

void Guest::Begin(Child child) {
  shift_ = child.shift;
  tracked_image_ = std::move(child.followed);
  tracked_image_.peak_rss = 0;
  PinMappedFiles();
  (void)shared_areas_.Join(tracked_image_, *this);  // the objects already exist
  calls_ = std::move(child.calls);
  wake_vfork_parent_ = std::move(child.over);
  body_.emplace(std::move(child.body));
  files_.Inherit(std::move(child.files));
  life_.Feed(Life::kStart);
  MakeParts();
  if (child.owner_first) {
    Hold(GuestThread::kHoldOwner);
  }
  if (shared_areas_.AnyInTransit()) {
    HoldForMemory();
  }
  RecallIfStale();
  Drop(GuestThread::kHoldMove);
}

// ---- thread exit ------------------------------------------------------------

// Called in the seccomp stop, after the stand-in's thread has exited. Lets the
// exit proceed despite any holds; the local kernel clears the tid and wakes
// joiners.
void Guest::EndTask(GuestTask& task) {
  if (IsPlain()) {
    RenumberRobustLocks(task.here(), task.tid);
  }
  task.thread.RunToEnd();
  if (task.here() == body_->pid()) {
    AwaitLeaderExit();
  }
}

// Polls, because wait(2) does not report the leader's exit while other threads
// exist.
void Guest::AwaitLeaderExit() {
  constexpr Nanos kLook = std::chrono::milliseconds(1);
  leader_timer_.Start(kLook, [this] {
    if (!body_ || life_.IsOver()) {
      return;
    }
    if (HasExited(body_->pid())) {
      OnTaskEnded(body_->pid());
    } else {
      AwaitLeaderExit();
    }
  });
}

void Guest::OnTaskEnded(HostPid here) {
  auto found = tasks_.find(here);
  if (found == tasks_.end()) {
    return;
  }
  files_.mapper().OnThreadGone(found->first);
  protections_.OnCallEnded(here);
  for (const auto& [key, counted] : found->second->calls.counts()) {
    exited_thread_counts_[key] += counted;
  }
  auto undelivered = found->second->away_signals.Undelivered();
  body_->Forget(found->second->tid);
  calls_->Leave(here);
  tasks_.erase(found);
  // Pass process-directed signals on to another thread.
  for (const auto& signal : undelivered) {
    if (!signal.of_thread && !tasks_.empty()) {
      tasks_.begin()->second->away_signals.TakeOver(signal.info);
    }
  }
  CheckFrozen();
}

}  // namespace ssi
