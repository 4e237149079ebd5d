#include "deputy/calls/executor.h"

#include <chrono>

namespace ssi {

namespace {
using namespace std::chrono_literals;
// How long the event loop waits for a call before it hands over to the waiter.
// A non-blocking call takes 4 us; a sleep and wake-up across CPUs take 30 us.
constexpr auto kQuickCall = 20us;
}  // namespace

Executor::Executor(AgentWindow& window, Waiter& waiter)
    : window_(window), waiter_(waiter) {}

Executor::~Executor() {
  waiter_.Forget(window_.alarm_word(), on_alarm_);
}

void Executor::Submit(AgentJob& job) {
  ++submitted_;
  queue_.push_back(&job);
  if (current_ == nullptr && !starting_) {
    StartNext();
  }
}

void Executor::StartNext() {
  if (!window_.Done()) {
    return;  // the thread died in another executor's job; its exit follows
  }
  starting_ = true;
  while (current_ == nullptr && !queue_.empty()) {
    current_ = queue_.front();
    queue_.pop_front();
    std::size_t count = current_->Prepare(window_);
    if (count == 0) {
      Complete();
      continue;
    }
    window_.Post(count);
    current_->Posted();
    if (window_.WaitDone(kQuickCall)) {
      Complete();
    } else {
      SleepOn();
    }
  }
  starting_ = false;
  NotifyIfIdle();
}

void Executor::SleepOn() {
  std::uint32_t alarm = window_.alarm_word().load();
  if (window_.ArmWaiter()) {
    // The waiter drops the futex word once an agent has bumped it.
    waiter_.Watch(window_.alarm_word(), alarm, on_alarm_);
  } else {
    Complete();
  }
}

void Executor::Complete() {
  AgentJob* done = std::exchange(current_, nullptr);
  done->Finished(window_);
}

void Executor::WhenIdle(std::function<void()> then) {
  when_idle_ = std::move(then);
  NotifyIfIdle();
}

void Executor::NotifyIfIdle() {
  if (Idle() && when_idle_) {
    std::exchange(when_idle_, nullptr)();
  }
}

void Executor::Poll() {
  if (current_ == nullptr || starting_) {
    return;
  }
  if (window_.Done()) {
    Complete();
  } else {
    // A late wake-up for the previous job has consumed this job's arming, and
    // the waiter has dropped the word. Arm again.
    SleepOn();
  }
  if (current_ == nullptr) {
    StartNext();
  }
}

}  // namespace ssi
