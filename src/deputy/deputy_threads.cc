// Deputy: ptrace stops of the threads at home, and threads that start or exit
// while the process is remote.
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include <spdlog/spdlog.h>

#include "deputy/deputy.h"
#include "deputy/stand_in/io_rings.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
#include "process/signals/signal_queues.h"
#include "proto/message.h"
#include "proto/session_frames.h"
#include "supervisor/waits/interrupted_calls.h"

namespace ssi {

namespace session = proto::session;

namespace {

// si_code of a PTRACE_EVENT_EXIT stop.
constexpr int kExitStop = SIGTRAP | PTRACE_EVENT_EXIT << 8;

// Distinguishes that stop from a real exit; Tracee reports both as dead.
bool IsExitStop(const Stop& stop) {
  return DecodeWaitStatus(stop.raw).kind == Stop::Kind::kExiting;
}

// Whether the leader reports an exit or an exec.
bool ConcernsAllThreads(const Tracee& leader) {
  const auto stop = leader.PeekNow().value_or(std::nullopt);
  return stop && (stop->Dead() || stop->kind == Stop::Kind::kExiting ||
                  stop->kind == Stop::Kind::kExec);
}

// The threads of an io_uring are not traced, so they vanish without a SIGCHLD,
// perhaps just after they were listed.
bool HasThreadsToReap(HostPid leader) {
  const auto threads = ThreadsOf(leader);
  return threads && std::ranges::any_of(*threads, [leader](HostPid thread) {
           return thread != leader && !IsIoRingThread(thread) &&
                  StatFields::ReadThread(thread).has_value();
         });
}

bool IsOurChild(HostPid process) {
  constexpr std::size_t kParent = 4;  // proc_pid_stat(5)
  auto stat = StatFields::Read(process);
  return stat && stat->Number(kParent) == ::getpid();
}

}  // namespace

// ---- serving ----------------------------------------------------------------

CallServer::Hooks Deputy::CallHooks() {
  CallServer::Hooks hooks;
  hooks.reply = [this](std::uint64_t id, const supervisor::CallReply& reply) {
    context_.changes->Check(&process_.open_files->reads());
    if (const auto result =
            process_.open_files->writes().Amend(id, reply.head.result);
        result != reply.head.result) {
      supervisor::CallReply told = reply;
      told.head.result = result;
      SendReply(id, told);
      return;
    }
    SendReply(id, reply);
  };
  return hooks;
}

void Deputy::SendReply(std::uint64_t id, const supervisor::CallReply& reply) {
  // The parts beyond the count may be left from an earlier call.
  auto part = [&reply](std::size_t i) {
    return i < reply.head.buffer_count ? reply.parts[i]
                                       : std::span<const std::byte>();
  };
  if (SendToRemote(session::kReply, id,
                   {reply.head.Wire(), part(0), part(1), part(2), part(3),
                    part(4), part(5), part(6), part(7)})) {
    context_.loop.Expect();  // the next call
  }
}

HomeSignals::Hooks Deputy::SignalHooks() {
  HomeSignals::Hooks hooks;
  hooks.offer = [this](const wire::SignalOffer& offer) {
    context_.changes->Check();
    Transmit(session::kSignal, offer);
  };
  hooks.taken = [this] {
    process_.threads.RetryHolds();
  };
  hooks.stopped = [this](int signal) {
    if (process_.session) {
      process_.session->channel().Send(session::kStop, 0, 0,
                                       std::span<const std::byte>());
    }
    hooks_.stopped(signal);
  };
  hooks.continued = [this] {
    context_.changes->Check();
    if (process_.session) {
      process_.session->channel().Send(session::kContinue, 0, 0,
                                       std::span<const std::byte>());
    }
    hooks_.continued();
    Feed(placement::CanLeave{});
  };
  return hooks;
}

// Natively a signal is pending when kill(2) returns, so a thread that the
// sender wakes next runs its handler first. The offer must therefore precede
// the reply.
void Deputy::OfferSentSignal(HostPid sender, HostPid receiver) {
  if (placement_.state() != State::kAway || executing_ || IsMirroringExit()) {
    return;
  }
  bool is_dequeued = false;  // spares reading /proc for the other threads
  for (const HostPid tid :
       receiver == HostPid{} ? TracedThreads() : std::vector{receiver}) {
    HomeThread* thread = process_.threads.Find(tid);
    if (thread != nullptr && tid != sender) {
      AwaitOffer(*thread, is_dequeued);
    }
  }
}

// The kernel dequeues a signal and enters the delivery stop under one lock, so
// it is seen in one place or the other. A thread in uninterruptible sleep is
// not waited for long: its own call's reply comes after the offer anyway.
void Deputy::AwaitOffer(HomeThread& thread, bool& is_dequeued) {
  constexpr int kMaxPolls = 100;
  for (int i = 0; i < kMaxPolls && !thread.home_signals.Offers() &&
                  !process_.group_stop.stopped;
       ++i) {
    bool is_pending = false;
    if (!is_dequeued) {
      const auto queues = ReadSignalQueues(thread.tid);
      is_pending = queues && queues->AnyDeliverable();
      is_dequeued = queues && queues->pending == 0;
    }
    const auto stop =
        Tracee(thread.tid)
            .WaitFor(std::chrono::milliseconds(is_pending ? 1 : 0));
    if (!stop || (*stop ? (*stop)->Dead() : !is_pending)) {
      return;
    }
    if (*stop) {
      thread.home_signals.OnStop(**stop);
      poll_agents_.Call(
          [this, tid = thread.tid] { process_.threads.Poll(tid); });
    }
  }
}

void Deputy::AddThread(const StandInThread& thread) {
  auto call_hooks = CallHooks();
  call_hooks.mask_set = [this, tid = thread.tid()] {
    if (auto* set = process_.threads.Find(tid)) {
      set->home_signals.TryToHold();
    }
  };
  call_hooks.for_thread = [this](const SignalToThread& signal, bool queued) {
    if (signal.process == process_.pid &&
        process_.threads.Find(signal.thread) != nullptr) {
      auto& origins = process_.threads.origins();
      Task to{signal.process, signal.thread};
      queued ? origins.Note(to, signal.info)
             : origins.NotQueued(to, signal.info);
    }
  };
  call_hooks.signalled = [this, tid = thread.tid()](Task receiver) {
    hooks_.signalled(tid, receiver);
  };
  call_hooks.cpu_timers = [this] {
    return process_.cpu_timers ? &*process_.cpu_timers : nullptr;
  };
  call_hooks.made_descriptor = [this](int call, int descriptor) {
    if (process_.session) {
      process_.open_files->OnFdCreated(call, descriptor,
                                       process_.NodeForFiles(context_));
    }
  };
  for (const auto& info : thread.queued) {
    process_.threads.origins().Note({process_.pid, thread.tid()}, info);
  }
  process_.threads.Add(std::make_unique<HomeThread>(
      HomeThread::Parts{process_.pid, context_.clock, context_.waiter,
                        process_.signals, process_.group_stop,
                        *process_.stand_in, process_.threads.origins(),
                        process_.threads.own_files(), context_.children},
      thread, std::move(call_hooks), SignalHooks()));
}

// ---- thread exit ------------------------------------------------------------

// Polls, because the exit of the thread group leader is not reported while
// other threads exist (delay_group_leader, include/linux/sched/signal.h).
void Deputy::AwaitLeaderExit() {
  constexpr Nanos kLook = std::chrono::milliseconds(1);
  leader_timer_.Start(kLook, [this] {
    if (!process_.fiber.IsSuspended() && HasExited(process_.pid)) {
      OnThreadEnded(process_.pid);
    } else {
      AwaitLeaderExit();
    }
  });
}

void Deputy::OnThreadEnded(HostPid thread) {
  if (process_.stand_in) {
    process_.stand_in->Forget(thread);
  }
  process_.found.Forget(thread);
  auto* home = process_.threads.Find(thread);
  if (home != nullptr) {
    auto ending = home->ending;
    process_.threads.Remove(thread);
    if (ending) {
      SendLifecycleReply(*ending, 0);
    }
  }
}

// A process can exit while the agent is creating a thread whose tid we do not
// know yet. That thread is traced from the start, so the exit cannot complete
// until we find and reap it.
void Deputy::WatchEnd() {
  constexpr int kLooks = 140;
  exit_polls_left_ = kLooks;
  if (!end_timer_.running()) {
    ReapUnknown();
  }
}

void Deputy::ReapUnknown() {
  // Such a thread usually exits at once, but later on a busy machine.
  constexpr int kRareLooks = 100;
  auto pause =
      std::chrono::milliseconds(exit_polls_left_ > kRareLooks ? 5 : 100);
  // A freeze in progress has threads that are not listed yet.
  auto there = process_.fiber.IsSuspended() && !process_.stand_in
                   ? std::vector<HostPid>()
                   : ThreadsOf(process_.pid);
  auto known = TracedThreads();
  std::ranges::sort(known);
  for (HostPid thread : there.value_or(std::vector<HostPid>())) {
    if (std::ranges::binary_search(known, thread)) {
      continue;
    }
    if (HasExited(thread)) {
      ::waitpid(Raw(thread), nullptr, __WALL | WNOHANG);
      ::kill(::getpid(), SIGCHLD);  // the leader may be reapable now
    } else if (auto info = Tracee(thread).GetSignalInfo();
               info && info->si_code == kExitStop) {
      (void)Tracee(thread).Continue();
    }
  }
  if (!Ended() && exit_polls_left_-- > 0) {
    end_timer_.Start(pause, [this] { ReapUnknown(); });
  }
}

// ---- stops ------------------------------------------------------------------

std::vector<HostPid> Deputy::TracedThreads() const {
  std::vector<HostPid> traced = {process_.pid};
  auto add = [&traced, this](HostPid thread) {
    if (thread != process_.pid) {
      traced.push_back(thread);
    }
  };
  if (process_.stand_in) {
    for (const auto& thread : process_.stand_in->threads()) {
      add(thread->tid());
    }
  }
  if (run_) {
    add(run_->thread());
  }
  for (HostPid running : process_.found.running) {
    add(running);
  }
  return traced;
}

bool Deputy::PollStops(std::optional<HostPid> thread) {
  process_.fiber.Resume();
  if (process_.fiber.IsSuspended()) {
    process_.fiber.After([] { ::kill(::getpid(), SIGCHLD); });
    return false;
  }
  if (!thread || !Away() || ConcernsAllThreads(Tracee(process_.pid))) {
    return PollThreads(TracedThreads());
  }
  // The first stop of a new thread is left for StandIn::Adopt.
  return process_.threads.Find(*thread) != nullptr && PollThreads({*thread});
}

bool Deputy::PollThreads(const std::vector<HostPid>& threads) {
  bool exits = false;
  for (HostPid thread : threads) {
    while (Traced()) {
      auto stop = Tracee(thread).WaitFor(Nanos(0));
      if (!stop || !*stop) {
        break;
      }
      if (!(*stop)->Dead()) {
        OnStop(thread, **stop);
        continue;
      }
      if (thread == process_.pid) {
        exits = IsExitStop(**stop);
        if (!exits) {
          return true;
        }
        break;
      }
      WatchEnd();
      ::waitpid(Raw(thread), nullptr, __WALL);
      OnThreadEnded(thread);
      break;
    }
  }
  if (!exits) {
    // A leader that exited before the process was adopted is neither traced nor
    // our child, so nothing reports the exit of the process itself.
    return process_.stand_in && process_.stand_in->threads().empty() &&
           !executing_ && !Tracee(process_.pid).WaitFor(Nanos(0));
  }
  const bool alone = !HasThreadsToReap(process_.pid);
  if (!alone) {  // the exit is not reported until all threads are reaped
    WatchEnd();
  }
  const auto* first = process_.threads.Find(process_.pid);
  if (executing_ || (first != nullptr && first->ending) ||
      IsOurChild(process_.pid) || (!alone && !process_.stand_in)) {
    (void)Tracee(process_.pid).Continue();
    return false;
  }
  return alone;
}

void Deputy::OnStop(HostPid thread, const Stop& stop) {
  Tracee tracee(thread);
  if (executing_ && stop.kind == Stop::Kind::kExec) {
    OnExecuted();
    return;
  }
  if (run_) {
    if (stop.kind == Stop::Kind::kGroupStop) {
      hooks_.stopped(stop.value);
    } else if (stop.kind == Stop::Kind::kInterrupted) {
      hooks_.continued();
    }
    if (process_.found.Holds(thread) && stop.kind != Stop::Kind::kExec) {
      OnHeldStop(tracee, stop);
    } else if (thread == run_->thread() || stop.kind == Stop::Kind::kExec) {
      run_->OnStop(stop);
    } else {
      ResumeTransparently(tracee, stop);
    }
    return;
  }
  auto* home = process_.threads.Find(thread);
  if (home != nullptr && !IsMirroringExit()) {
    home->home_signals.OnStop(stop);
    process_.threads.Poll(thread);
    return;
  }
  OnStopAtHome(tracee, stop);
}

// If the detach fails, the thread was killed meanwhile and we must reap it.
void Deputy::LetGo(HostPid thread, int signal) {
  if (auto status = Tracee(thread).Detach(signal); !status) {
    process_.found.running.insert(thread);
  }
}

void Deputy::OnStopAtHome(const Tracee& tracee, const Stop& stop) {
  int signal = stop.kind == Stop::Kind::kSignal ? stop.value : 0;
  if (process_.found.Holds(tracee.pid()) && !IsMirroringExit()) {
    OnHeldStop(tracee, stop);
    return;
  }
  if (stop.kind == Stop::Kind::kInterrupted && !IsMirroringExit()) {
    (void)RestartIfInterrupted(tracee);
  }
  if (process_.found.running.erase(tracee.pid()) != 0 && !IsMirroringExit()) {
    LetGo(tracee.pid(), signal);
    hooks_.changed();
    return;
  }
  if (process_.stand_in && signal == SIGSTOP && !IsMirroringExit()) {
    process_.stand_in->StopLater();
    signal = 0;
  }
  // A process that has exited remotely gets no more signals, and its handlers
  // are not mapped here. The leader unblocks only the signal that is to kill
  // it.
  const bool is_too_late =
      IsMirroringExit() && (tracee.pid() != process_.pid || signal == SIGSTOP);
  (void)tracee.Continue(is_too_late ? 0 : signal);
}

}  // namespace ssi
