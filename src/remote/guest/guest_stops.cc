#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "base/fault.h"
#include "migration/image_wire.h"
#include "process/cpu/cpu_features.h"
#include "process/kernel.h"
#include "process/signals/signal_queues.h"
#include "proto/message.h"
#include "remote/body/hidden_faults.h"
#include "remote/guest/guest.h"
#include "supervisor/filter.h"
#include "supervisor/shared_memory.h"

// Guest: dispatches seccomp notifications, ptrace stops and process death.

namespace ssi {

namespace {

// Returns whether `call` makes the process ignore a signal that is in flight to
// one of its threads.
bool DiscardsSignals(const Notification& call, const SignalState& signals,
                     const auto& tasks) {
  auto signal = static_cast<int>(call.args[0]);
  if (call.number != SYS_rt_sigaction || !signals.Ignored(signal)) {
    return false;
  }
  bool any = false;
  for (const auto& [here, task] : tasks) {
    any |= task->away_signals.OnIgnored(signal);
  }
  return any;
}

}  // namespace

void Guest::OnCall(const Notification& call) {
  auto* task = FindTask(call.thread);
  if (task == nullptr || life_.IsOver()) {
    return;
  }
  (void)fault::Hit("guest.call");
  files_.ring().Empty();
  task->thread.OnNotified(call);
  const Notification& taken = task->thread.notification();
  if (!places_.channel.Full()) {
    TakeCall(*task, taken);
  } else if (life_.IsLeaving()) {
    task->thread.Answer(kRestartNoIntr);  // not started
  } else {
    waiting_calls_.push_back(taken);  // until OnRoom
  }
  CheckFrozen();
}

void Guest::TakeCall(GuestTask& task, const Notification& call) {
  task.touched.clear();
  protections_.OnCall(call);
  if (supervisor::MakesReadOnly(call.number, call.args)) {
    task.thread.ContinueInKernel();
  } else {
    task.calls.OnCall(call);
  }
  if (DiscardsSignals(call, signal_state_, tasks_)) {
    task.thread.RequestStop();  // to find out which were discarded
  }
  task.away_signals.OnCallTaken();
}

void Guest::PollStops(std::optional<HostPid> thread) {
  if (!body_ || life_.IsOver()) {
    return;
  }
  std::vector<HostPid> threads = {body_->pid()};
  for (const auto& [here, task] : tasks_) {
    if (here != body_->pid() && thread.value_or(here) == here) {
      threads.push_back(here);
    }
  }
  for (HostPid here : threads) {
    while (!life_.IsOver()) {
      auto stop = Tracee(here).WaitFor(Nanos(0));
      if (!stop || !*stop) {
        break;
      }
      if ((*stop)->Dead() && here == body_->pid()) {
        OnDeath(**stop);
        return;
      }
      if ((*stop)->Dead()) {
        ::waitpid(Raw(here), nullptr, __WALL);
        OnTaskEnded(here);
        break;
      }
      if (auto* task = FindTask(here)) {
        OnStopStatus(*task, **stop);
      }
    }
  }
  // One thread's syscall or signal can discard a signal in flight to another.
  for (auto& [here, task] : tasks_) {
    task->away_signals.DropLost();
  }
}

void Guest::OnStopStatus(GuestTask& task, const Stop& stop) {
  files_.ring().Empty();
  if (task.thread.StaysTorn(stop)) {
    files_.mapper().OnThreadTorn(task.here());
    CheckFrozen();
    return;
  }
  switch (stop.kind) {
    case Stop::Kind::kInterrupted:
      OnInterrupted(task);
      return;
    case Stop::Kind::kSeccomp:
      OnSeccompStop(task);
      return;
    case Stop::Kind::kSignal:
      OnSignalStop(task, stop.value);
      return;
    case Stop::Kind::kGroupStop:
      // Stopped by a process on this node; it remains so until it gets SIGCONT.
      (void)task.thread.tracee().Listen();
      return;
    default:
      NoteStop(task);
      task.thread.GoOn();
      return;
  }
}

constexpr const char* kDumpsCore = "it dumps core";

void Guest::OnSignalStop(GuestTask& task, int signal) {
  const Tracee& tracee = task.thread.tracee();
  const bool was_at_fast_path = files_.fast_path().Leave(tracee);
  NoteStop(task);
  if ((was_at_fast_path && SuppressFault(*body_, tracee, task.signals)) ||
      (signal == SIGSEGV &&
       EmulateCpuid(*body_, tracee, tracked_image_.home_cpu, task.signals))) {
    task.thread.GoOn();
  } else if (signal == SIGILL &&
             MayRunAtHome(*body_, tracee, tracked_image_.home_cpu,
                          task.signals)) {
    ComeHomeForSignal(task, std::string(kLacksInstruction));
  } else if (signal == SIGBUS && OnRemoteAccess(task)) {
    // The thread resumes when the access is complete.
  } else if (signal == SIGBUS && MayBeInFile(*body_, tracee, task.signals)) {
    ComeHomeForSignal(task, "it reads past the former end of a mapped file");
  } else {
    task.calls.BeforeSignal();
    task.calls.files().BeforeSignal();
    using enum AwaySignals::Delivery;
    if (const auto delivery = task.away_signals.OnDeliveryStop(signal);
        delivery != kDone) {
      ComeHomeForSignal(
          task, delivery == kStopsAtHome ? "a signal stops it" : kDumpsCore);
    }
  }
  CheckFrozen();
}

// Holds the thread and requests a visit home, where the cause of its stop is
// handled.
void Guest::ComeHomeForSignal(GuestTask& task, const std::string& reason) {
  task.thread.AddHold(GuestThread::kHoldHome);
  task.thread.LeaveStop();
  wire::ComeHome come;
  come.set_number(-1);
  come.set_thread(Raw(task.tid));
  come.set_reason(reason);
  come.set_returns(reason != kLacksInstruction && reason != kDumpsCore);
  hooks_.come_home(come);
  CheckFrozen();
}

// A stop that arrives before the notification is received ends the syscall with
// ERESTARTSYS (seccomp_do_user_notification, kernel/seccomp.c), which a handler
// would turn into EINTR. The syscall never started, so force a restart.
void Guest::NoteStop(GuestTask& task) {
  const Tracee& tracee = task.thread.tracee();
  files_.fences().OnThreadSeen(task.here());
  bool answered = task.thread.OnStopped();
  auto registers = tracee.GetRegisters();
  if (answered || !registers || !registers->InCall() ||
      registers->result() != kRestartSys) {
    return;
  }
  auto nr = static_cast<int>(registers->call_number());
  auto decision = DecideHere(*registers);
  bool notified = decision.call_class != supervisor::CallClass::kLocal ||
                  supervisor::MakesReadOnly(nr, registers->args()) ||
                  supervisor::FindHomeClockCall(nr, registers->args()) ||
                  (supervisor::MayUseSharedMemory(nr) &&
                   shared_areas_.Had(registers->args()[0]));
  // A local blocking syscall can return ERESTARTSYS legitimately.
  if (notified) {
    registers->SetInterrupted(registers->call_number(), kRestartNoIntr);
    (void)tracee.SetRegisters(*registers);
  }
}

void Guest::OnInterrupted(GuestTask& task) {
  // Deliver a pending fault first. Otherwise it would arrive during an injected
  // syscall, even if blocked: when SIGTRAP is due, the kernel dequeues the
  // oldest fault (dequeue_synchronous_signal, kernel/signal.c).
  auto queues = ReadSignalQueues(task.here());
  const Tracee& tracee = task.thread.tracee();
  if (queues && queues->AnyFault()) {
    NoteStop(task);
    task.thread.RunToSignal();
    return;
  }
  files_.fast_path().Leave(tracee);
  NoteStop(task);
  auto registers = tracee.GetRegisters();
  // This kernel may still have a device under an fd that is now a file of home.
  if (registers && IsDeviceReadCutShort(tracee.pid(), *registers) &&
      (registers->call_number() == SYS_getrandom ||
       files_.table().IsHere(static_cast<int>(registers->args()[0])))) {
    registers->RewindCall(registers->call_number());
    (void)tracee.SetRegisters(*registers);
  }
  if (auto status = StopFileCalls(task); !status) {
    ComeHomeForSignal(task, status.error().message);
    return;
  }
  CloseLeftFiles(task);
  task.calls.OnThreadStopped();
  files_.mapper().OnThreadStopped(task.here());
  files_.fast_path().OnStopped(task.here());
  if (tracked_ && task.thread.Stopped()) {
    std::exchange(tracked_, nullptr)(body_->Track(tracee));
  }
  task.away_signals.OnThreadStopped();
  CheckFrozen();
  if (task.thread.Stopped()) {
    task.thread.GoOn();
  }
}

void Guest::OnSeccompStop(GuestTask& task) {
  const Tracee& tracee = task.thread.tracee();
  auto reason = tracee.GetEventMessage();
  auto registers = tracee.GetRegisters();
  if (!reason || !registers) {
    return;  // the thread is dying
  }
  if (*reason == static_cast<std::uint64_t>(supervisor::TraceReason::kFile)) {
    OnFileCall(task, *registers);
    return;
  }
  NoteStop(task);
  task.thread.StopsBeforeCall();
  // Answer waiting signal offers now: the stop requested for them will not
  // come, and home does nothing for this thread until it has the answer.
  task.away_signals.OnCallTaken();
  using supervisor::TraceReason;
  switch (static_cast<TraceReason>(*reason)) {
    case TraceReason::kLife:
      protections_.Invalidate();  // a vfork child can change the mappings
      OnLifecycleCall(task, *registers);
      return;
    case TraceReason::kAdapted:
      OnAdaptedCall(task, *registers);
      return;
    case TraceReason::kFromOwnPage:
      Fatal("it made a system call from the runtime's own page");
      return;
    default:
      OnComeHomeCall(
          task, *registers,
          static_cast<TraceReason>(*reason) == TraceReason::kUnknown);
      return;
  }
}

void Guest::OnComeHomeCall(GuestTask& task, const Registers& registers,
                           bool unknown) {
  auto nr = static_cast<int>(registers.call_number());
  if (unknown && supervisor::FindCall(nr) != nullptr) {
    // A 32-bit call: its number means something else in the table.
    constexpr int kForeign = 1 << 30;
    nr |= kForeign;
  }
  auto decision = unknown ? supervisor::Decision{} : DecideHere(registers);
  ComeHome(task, nr,
           decision.row == nullptr
               ? "unknown system call"
               : supervisor::ReasonOf(
                     decision.note,
                     supervisor::UnknownOption(decision, registers.args())));
}

// Called in the seccomp stop of a syscall that requires a return home.
void Guest::ComeHome(GuestTask& task, int nr, std::string_view reason) {
  task.in_seccomp_stop = true;
  task.thread.AddHold(GuestThread::kHoldHome);
  task.calls.CountStop(supervisor::CallClass::kComeHome, nr);
  wire::ComeHome come;
  come.set_number(nr);
  come.set_thread(Raw(task.tid));
  come.set_reason(std::string(reason));
  hooks_.come_home(come);
  CheckFrozen();
}

void Guest::EndWith(wire::Exit exit) {
  life_.Feed(Life::kEnd);
  files_.ring().Empty();
  for (const SharedFile& file : files_.Describe()) {
    if (file.awaited) {
      migration::SharedFileToWire(file, *exit.add_files());
    }
  }
  if (!exit.killed() && wake_vfork_parent_) {
    std::exchange(wake_vfork_parent_, nullptr)();  // the child never runs again
  }
  hooks_.exited(exit);
}

void Guest::OnDeath(const Stop& stop) {
  if (!life_.Lives()) {
    life_.Feed(Life::kEnd);
    return;
  }
  wire::Exit exit;
  exit.set_killed(stop.kind == Stop::Kind::kKilled);
  exit.set_code(stop.value);
  EndWith(exit);
}

void Guest::Fatal(const std::string& reason) {
  wire::Exit exit;
  exit.set_killed(true);
  exit.set_code(SIGKILL);
  exit.set_reason(reason);
  ::kill(Raw(body_->pid()), SIGKILL);
  EndWith(exit);
}

}  // namespace ssi
