#include "unit/deputy/calls/fake_stand_in.h"

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <stdexcept>
#include <utility>

#include "process/kernel.h"
#include "process/signals/signal_state.h"

namespace ssi::test {

namespace {

constexpr std::uint64_t kNoCall = ~std::uint64_t{0};

// Of a memfd, as the window of a real agent is: pages of it can be renewed.
std::byte* MapWindow() {
  int fd = ::memfd_create("window", MFD_CLOEXEC);
  if (fd < 0 || ::ftruncate(fd, kWindowSize) != 0) {
    throw std::runtime_error("no memory for a window");
  }
  void* at =
      ::mmap(nullptr, kWindowSize, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  ::close(fd);
  return static_cast<std::byte*>(at);
}

}  // namespace

siginfo_t InfoOf(int signal, int value) {
  siginfo_t info{};
  info.si_signo = signal;
  info.si_code = SI_QUEUE;
  info.si_pid = 1;
  info.si_value.sival_int = value;
  return info;
}

FakeStandIn::FakeStandIn()
    : memory_(MapWindow()),
      window_(memory_, RemoteAddr{reinterpret_cast<std::uint64_t>(memory_)},
              alarm_, RemoteAddr{reinterpret_cast<std::uint64_t>(&alarm_)}) {}

FakeStandIn::~FakeStandIn() {
  ::munmap(memory_, kWindowSize);
}

WindowHead& FakeStandIn::head() const {
  return *reinterpret_cast<WindowHead*>(memory_);
}

// ---- the agent --------------------------------------------------------------

void FakeStandIn::Submit(AgentJob& job) {
  jobs_.push_back(&job);
  StartNext();
}

void FakeStandIn::StartNext() {
  if (starting_) {
    return;
  }
  starting_ = true;
  while (current_ == nullptr && !jobs_.empty()) {
    current_ = jobs_.front();
    jobs_.pop_front();
    std::size_t count = current_->Prepare(window_);
    if (count == 0) {
      std::exchange(current_, nullptr)->Finished(window_);
    } else {
      window_.Post(count);
      at_ = At::kBefore;
      interrupted_ = kRestartSys;
    }
  }
  starting_ = false;
}

void FakeStandIn::Begin(std::int64_t interrupted,
                        std::optional<std::uint64_t> mask) {
  if (!CanBegin()) {
    throw std::logic_error("it cannot begin a call");
  }
  at_ = At::kInCall;
  interrupted_ = interrupted;
  temporary_ = mask;
  if (mask) {
    saved_ = std::exchange(mask_, *mask);
  }
}

void FakeStandIn::LeaveForCall() {
  if (at_ != At::kInCall || state_ != State::kRuns) {
    throw std::logic_error("it is in no call");
  }
  at_ = At::kBefore;
}

void FakeStandIn::Finish(std::int64_t result) {
  interrupted_ = result;
  if (Call().number == SYS_rt_sigprocmask && result == 0) {
    std::memcpy(&mask_, window_.data().data(), sizeof mask_);
  }
}

void FakeStandIn::Return(std::int64_t result) {
  if (at_ != At::kInCall || state_ != State::kRuns) {
    throw std::logic_error("it is in no call");
  }
  if (interrupted_ != result) {
    Finish(result);
  }
  window_.calls()[0].result = result;
  at_ = At::kBehind;
  mask_ = saved_.value_or(mask_);
  saved_.reset();
  temporary_.reset();
}

// Behind the signals that wait when the call ends: the kernel delivers them
// before the agent runs on.
bool FakeStandIn::TakeEnd() {
  bool runs = state_ == State::kRuns && !Queues()->AnyDeliverable();
  if (at_ != At::kBehind || !runs) {
    return false;
  }
  at_ = At::kWaiting;
  head().done.store(head().posted.load());
  std::exchange(current_, nullptr)->Finished(window_);
  StartNext();
  return true;
}

// ---- signals ----------------------------------------------------------------

void FakeStandIn::Send(const siginfo_t& info, bool of_thread) {
  queue_.push_back({info, of_thread});
  if (info.si_signo == SIGCONT && state_ == State::kListens) {
    state_ = State::kRuns;
    interrupt_ = true;
  }
}

bool FakeStandIn::IsPending(int signal) const {
  return !Queued(signal).empty();
}

std::vector<int> FakeStandIn::Queued(int signal) const {
  std::vector<int> values;
  for (const Waiting& one : queue_) {
    if (one.info.si_signo == signal) {
      values.push_back(one.info.si_value.sival_int);
    }
  }
  return values;
}

// The thread's own first, then the lowest number, then the oldest.
std::optional<FakeStandIn::Waiting> FakeStandIn::Dequeue() {
  auto order = [](const Waiting& one) {
    return std::pair(!one.of_thread, one.info.si_signo);
  };
  auto next = queue_.end();
  for (auto one = queue_.begin(); one != queue_.end(); ++one) {
    bool blocked =
        (mask_ & ~kNeverBlocked & SignalBit(one->info.si_signo)) != 0;
    if (!blocked && (next == queue_.end() || order(*one) < order(*next))) {
      next = one;
    }
  }
  if (next == queue_.end()) {
    return std::nullopt;
  }
  Waiting taken = *next;
  queue_.erase(next);
  return taken;
}

// Interrupts come before signals (get_signal, kernel/signal.c), and any stop
// takes back one that was asked for.
std::optional<Stop> FakeStandIn::TakeStop() {
  if (state_ == State::kListens && interrupt_) {
    interrupt_ = false;
    state_ = State::kStopped;
    return Stop{Stop::Kind::kGroupStop, SIGSTOP, 0};
  }
  if (state_ != State::kRuns) {
    return std::nullopt;
  }
  Stop stop{Stop::Kind::kInterrupted, SIGTRAP, 0};
  bool enters = to_syscall_ && at_ == At::kBefore;
  bool leaves = to_syscall_ && at_ == At::kInCall && interrupt_ && !at_exit_;
  if (enters || leaves) {
    stop = {Stop::Kind::kSyscall, SIGTRAP, 0};
    at_ = enters ? At::kAtEntry : at_;
  } else if (group_stop_ != 0) {
    stop = {Stop::Kind::kGroupStop, std::exchange(group_stop_, 0), 0};
  } else if (!interrupt_) {
    in_hand_ = Dequeue();
    if (!in_hand_) {
      return std::nullopt;
    }
    stop = {Stop::Kind::kSignal, in_hand_->info.si_signo, 0};
  }
  interrupt_ = false;
  to_syscall_ = false;
  at_exit_ = leaves;
  state_ = State::kStopped;
  registers_ = AsStopped();
  return stop;
}

Registers FakeStandIn::AsStopped() const {
  user_regs_struct raw{};
  bool taken = at_ != At::kWaiting && at_ != At::kBefore;
  raw.r12 = head().posted - (at_ == At::kBefore ? 1 : 0);
  raw.rip = Raw(kAgentCode) + (taken ? AgentInCallOffset() : 4);
  raw.orig_rax = kNoCall;
  if (at_ == At::kInCall || at_ == At::kAtEntry) {
    const AgentCall& call = Call();
    raw.orig_rax = call.number;
    raw.rax = static_cast<std::uint64_t>(at_ == At::kAtEntry ? -ENOSYS
                                                             : interrupted_);
    Registers registers(raw);
    registers.SetArgs(call.args);
    return registers;
  }
  return Registers(raw);
}

// The kernel makes an interrupted call again, or it is over, with what the
// tracer has left in its registers.
void FakeStandIn::Resume() {
  state_ = State::kRuns;
  in_hand_.reset();
  mask_ = saved_.value_or(mask_);
  saved_.reset();
  bool in_call = Raw(registers_.ip()) == Raw(kAgentCode) + AgentInCallOffset();
  if (!in_call || at_ == At::kWaiting || at_ == At::kBehind) {
    return;
  }
  bool enters = std::exchange(at_, At::kInCall) == At::kAtEntry;
  if (registers_.InCall() && (enters || IsRestart(registers_.result()))) {
    window_.calls()[0].args = registers_.args();
    if (temporary_) {
      saved_ = std::exchange(mask_, *temporary_);
    }
  } else {
    Return(registers_.result());
  }
}

// ---- as the tracer sees it --------------------------------------------------

HostPid FakeStandIn::tid() const {
  return HostPid{::getpid()};
}

std::optional<SignalQueues> FakeStandIn::Queues() const {
  SignalQueues queues;
  queues.blocked = mask_;
  for (const Waiting& one : queue_) {
    queues.pending |= SignalBit(one.info.si_signo);
  }
  return queues;
}

Status FakeStandIn::Interrupt() {
  interrupt_ = true;
  return {};
}

void FakeStandIn::StopAgain() {
  ++stops_again;
}

Result<Registers> FakeStandIn::GetRegisters() const {
  return state_ == State::kStopped
             ? Result<Registers>(registers_)
             : Result<Registers>(Fail(ErrorCode::kGone, "it runs"));
}

Status FakeStandIn::SetRegisters(const Registers& registers) {
  if (state_ != State::kStopped) {
    return Fail(ErrorCode::kGone, "it runs");
  }
  registers_ = registers;
  return {};
}

Result<siginfo_t> FakeStandIn::GetSignalInfo() const {
  if (!in_hand_) {
    return Fail(ErrorCode::kGone, "no signal");
  }
  return in_hand_->info;
}

Status FakeStandIn::SetSignalInfo(const siginfo_t& info) {
  in_hand_->info = info;
  return {};
}

Status FakeStandIn::SetSignalMask(std::uint64_t mask) {
  if (state_ != State::kStopped) {
    return Fail(ErrorCode::kGone, "it runs");
  }
  mask_ = mask & ~kNeverBlocked;
  saved_.reset();
  return {};
}

Status FakeStandIn::Listen() {
  state_ = State::kListens;
  return {};
}

// One that is blocked by now goes back to its queue, as the last
// (ptrace_signal, kernel/signal.c).
Status FakeStandIn::Continue(int signal) {
  if (state_ != State::kStopped) {
    return Fail(ErrorCode::kGone, "it runs");
  }
  if (signal != 0 && (mask_ & SignalBit(signal)) != 0) {
    queue_.push_back(in_hand_.value());
  } else if (DefaultActionOf(signal) == DefaultAction::kStop) {
    group_stop_ = signal;
  } else if (signal != 0) {
    delivered.push_back(signal);
  }
  Resume();
  return {};
}

Status FakeStandIn::StepToSyscall(int signal) {
  to_syscall_ = true;
  return Continue(signal);
}

Status FakeStandIn::RequeueInFront(int) {
  queue_.push_front(in_hand_.value());
  return {};
}

}  // namespace ssi::test
