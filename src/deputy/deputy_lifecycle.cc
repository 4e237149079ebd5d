// Deputy: lifecycle calls (clone, exec, thread exit). The stand-in executes
// each of them before the remote does.
//
// A child of the stand-in stops before its first instruction and gets its own
// agent (deputy/stand_in/stand_in_fork.cc). On the remote node it inherits its
// parent's memory (copy-on-write), seccomp filter and clocks. A vfork child
// shares the memory, and the calling thread is suspended until the child execs
// or exits; until then the parent cannot migrate. A child's remote CPU time is
// added to the usage that the home kernel reports to the parent, if the parent
// is remote when it asks (deputy/calls/child_usage.h).
//
// During an execve, signals stay queued at home.
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <cerrno>

#include <spdlog/spdlog.h>

#include "base/fd_reserve.h"
#include "deputy/calls/lifecycle_jobs.h"
#include "deputy/deputy.h"
#include "process/kernel.h"
#include "process/procfs/stat_fields.h"
#include "process/tracing/signal_requeue.h"
#include "proto/message.h"
#include "proto/session_frames.h"
#include "supervisor/new_task.h"

namespace ssi {

namespace session = proto::session;

namespace {

// Kills the child that `parent` has just created. The returned agent job reaps
// it and closes its pidfd, so that the program sees neither.
std::unique_ptr<AgentJob> UndoFork(HomeThread& parent, HostPid child,
                                   const LifecycleDone& done) {
  ::kill(Raw(child), SIGKILL);
  return CallsJob(
      {{SYS_wait4, {static_cast<std::uint64_t>(Raw(child)), 0, __WALL, 0}, 0},
       {SYS_close, {static_cast<std::uint64_t>(parent.child_pid_fd)}, 0}},
      [&parent, done](std::span<const AgentCall> made) {
        parent.life.reset();
        done(made[0].result);
      });
}

}  // namespace

Status Deputy::OnLifecycleRequest(std::span<const std::byte> payload) {
  wire::LifeRequest request;
  SSI_TRY(proto::DecodeMessage(payload, request));
  auto* thread = process_.threads.Find(HostPid{request.thread()});
  if (thread == nullptr || thread->life || Ended()) {
    SendLifecycleReply(request.id(), -ESRCH);
    return {};
  }
  switch (request.what_case()) {
    case wire::LifeRequest::kEndThread:
      thread->ending = request.id();
      thread->life = EndThreadJob(request.end_thread().code());
      if (thread->tid == process_.pid) {
        AwaitLeaderExit();
      }
      break;
    case wire::LifeRequest::kNewThread:
      return BeginThread(*thread, request);
    case wire::LifeRequest::kNewProcess:
      if (const Status room = CheckDescriptorHeadroom(); !room) {
        AnswerComeHome(request.id(), room.error().message);
        return {};
      }
      return BeginProcess(*thread, request);
    case wire::LifeRequest::kEndUnborn:
      SSI_TRY(EndUnborn(*thread, request));
      break;
    case wire::LifeRequest::kExecute:
      return Execute(*thread, request);
    default:
      return Fail(ErrorCode::kProtocol, "unknown kind of lifecycle call");
  }
  thread->executor.Submit(*thread->life);
  return {};
}

void Deputy::AnswerComeHome(std::uint64_t request, const std::string& reason) {
  wire::LifeReply reply;
  reply.set_id(request);
  reply.set_come_home(reason);
  Transmit(session::kLifeReply, reply);
}

void Deputy::SendLifecycleReply(std::uint64_t request, std::int64_t result) {
  wire::LifeReply reply;
  reply.set_id(request);
  reply.set_result(result);
  Transmit(session::kLifeReply, reply);
}

// ---- threads ----------------------------------------------------------------

Status Deputy::BeginThread(HomeThread& by, const wire::LifeRequest& request) {
  const std::uint64_t flags = request.new_thread().flags();
  if (supervisor::NewTaskOf(flags) != supervisor::NewTask::kThread) {
    return Fail(ErrorCode::kProtocol, "a thread with flags {:#x}", flags);
  }
  auto made = [this, id = request.id(), tid = by.tid](auto result, int) {
    HomeThread& maker = *process_.threads.Find(tid);
    maker.life.reset();
    OnThreadCreated(id, result, maker.signals.mask);
  };
  by.life = NewTaskJob({flags, 0}, by.signals, std::move(made));
  by.executor.Submit(*by.life);
  return {};
}

void Deputy::OnThreadCreated(std::uint64_t request, std::int64_t result,
                             std::uint64_t mask) {
  if (result > 0) {
    HostPid made{static_cast<pid_t>(result)};
    auto adopted = process_.stand_in->Adopt(made, mask);
    if (adopted) {
      AddThread(**adopted);
    } else if (adopted.error().code == ErrorCode::kGone) {
      return;  // the process is dying
    } else {
      spdlog::error("process {}: thread {}: {}", Raw(process_.pid), result,
                    adopted.error().message);
      process_.stand_in->ExitNewThread(made);
      WatchEnd();  // reaps it
      result = -EAGAIN;
    }
  }
  SendLifecycleReply(request, result);
}

// ---- processes --------------------------------------------------------------

Status Deputy::BeginProcess(HomeThread& by, const wire::LifeRequest& request) {
  const auto& wanted = request.new_process();
  if ((wanted.flags() & ~supervisor::kProcessShares) != 0) {
    return Fail(ErrorCode::kProtocol, "a process with flags {:#x}",
                wanted.flags());
  }
  auto made = [this, id = request.id(), tid = by.tid, flags = wanted.flags()](
                  std::int64_t result, int pid_fd) {
    HomeThread& parent = *process_.threads.Find(tid);
    parent.life.reset();
    if (result <= 0) {
      SendLifecycleReply(id, result);
      return;
    }
    const HostPid child{static_cast<pid_t>(result)};
    if (placement_.IsOver() || !process_.session || !process_.session->Open()) {
      DiscardNewChild(child);  // the guest is gone, and cannot fork any more
      return;
    }
    parent.child_pid_fd = pid_fd;
    const Status born = hooks_.born(child).InitAsChild(
        *this, {id, flags, parent.signals.mask, pid_fd});
    if (!born) {
      parent.life = UndoFork(parent, child, [this, id, born](std::int64_t) {
        AnswerComeHome(id, born.error().message);
      });
      parent.executor.Submit(*parent.life);
    }
  };
  by.life = NewTaskJob({wanted.flags(), wanted.exit_signal()}, by.signals,
                       std::move(made));
  by.executor.Submit(*by.life);
  return {};
}

// The parent's agent has just forked this process. The node is notified only
// once the child has its own agent, so that a failure can still be undone.
Status Deputy::InitAsChild(const Deputy& parent, const ForkInfo& birth) {
  auto forked = parent.process_.stand_in->Forked(process_.pid, birth.mask);
  if (!forked) {
    process_.found.running.insert(process_.pid);  // ours to reap
    if (forked.error().code != ErrorCode::kGone) {
      return std::unexpected(forked.error());
    }
  }
  const std::string node = parent.Where();
  process_.session = std::make_unique<RemoteLink>(*context_.remote_jobs,
                                                  *parent.process_.session,
                                                  HooksOf(node, [](Status) {}));
  wire::Enter enter;
  enter.set_pid(Raw(process_.pid));
  context_.remote_jobs->DescribeTo(enter);
  wire::Born born;
  born.set_parent(parent.process_.session->channel().stream());
  born.set_request(birth.request);
  born.set_pid(Raw(process_.pid));
  born.set_node_pid(enter.pid());
  born.set_pid_fd(birth.pid_fd);
  if (auto bytes = proto::EncodeMessage(born)) {
    process_.session->SendToRemoteJob(
        session::kBorn, process_.session->channel().stream(), *bytes);
  }
  if (!forked) {  // it was killed
    process_.session.reset();
    return {};
  }
  process_.stand_in.emplace(*std::move(forked));
  process_.files = parent.process_.files;
  process_.signals = parent.process_.signals;
  if ((birth.flags & CLONE_CLEAR_SIGHAND) != 0) {
    process_.signals.ResetHandlers();
  }
  AddThread(*process_.stand_in->threads()[0]);
  usage_.Begin();
  process_.open_files->InheritFrom(*parent.process_.open_files);
  MonitorFiles();
  Feed(placement::Born{node});
  return {};
}

// Undoes a fork that failed on the remote node. The program has not seen the
// child yet.
Status Deputy::EndUnborn(HomeThread& by, const wire::LifeRequest& request) {
  const HostPid child{request.end_unborn().pid()};
  auto stat = StatFields::Read(child);
  constexpr std::size_t kParent = 4;  // proc_pid_stat(5)
  if (!stat || stat->Number(kParent) != Raw(process_.pid)) {
    return Fail(ErrorCode::kProtocol, "{} is not its child", Raw(child));
  }
  by.life = UndoFork(by, child, [this, id = request.id()](std::int64_t result) {
    SendLifecycleReply(id, result);
  });
  return {};
}

// ---- exec -------------------------------------------------------------------

Status Deputy::Execute(HomeThread& by, const wire::LifeRequest& request) {
  const std::uint64_t id = request.id();
  if (process_.cpu_timers && !process_.cpu_timers->Left().empty()) {
    // The timers survive exec, so they must first be restored to the process.
    AnswerComeHome(id, "it has CPU-time timers");
    return {};
  }
  if (placement_.state() != State::kAway || process_.threads.Offers()) {
    // The process is about to migrate, or must handle a signal first.
    MarkUrgent();
    SendLifecycleReply(id, kRestartNoIntr);
    return {};
  }
  SSI_ASSIGN(by.life,
             ExecuteJob(request.execute(), by.signals, [this, id](auto result) {
               OnNotExecuted(id, result);
             }));
  executing_ = by.tid;
  process_.threads.KeepSignals();
  Feed(placement::Executing{});
  by.executor.Submit(*by.life);
  return {};
}

void Deputy::OnNotExecuted(std::uint64_t request, std::int64_t result) {
  process_.threads.Find(*std::exchange(executing_, std::nullopt))->life.reset();
  process_.threads.OfferAgain();
  SendLifecycleReply(request, result);
  Feed(placement::NotExecuted{});
}

// The stand-in is in its exec stop and single-threaded. The remote is obsolete;
// dropping the link kills it.
void Deputy::OnExecuted() {
  const std::uint64_t mask =
      process_.threads.MaskOf(*std::exchange(executing_, std::nullopt));
  const bool stop_later = process_.threads.StopLater();
  leader_timer_.Stop();
  const Nanos away = usage_.SinceArrival();
  SettleUsage();
  process_.history.CountHomeCalls(process_.threads.Counts());
  process_.threads.Clear();
  process_.cpu_timers.reset();
  process_.stand_in.reset();
  process_.session.reset();
  ReportDeferred(process_.open_files->OnBack());
  (void)Tracee(process_.pid).SetSignalMask(mask);
  if (stop_later) {
    StopAgain(process_.pid);
  }
  Feed(placement::Executed{away});
  hooks_.changed();
}

}  // namespace ssi
