// The single-threaded event loop of an ssi process: a wrapper of Asio's
// io_context, with fd watches, timers, deferred calls and signals
// (signalfd(2)). Used by the daemon, the supervisors and the relay, among
// others.
#ifndef SSI_BASE_LOOP_H_
#define SSI_BASE_LOOP_H_

#include <signal.h>
#include <sys/signalfd.h>

#include <chrono>
#include <functional>
#include <initializer_list>
#include <memory>

#include "base/busy_poll.h"
#include "base/clock.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace boost::asio {
class io_context;  // NOLINT: Asio's name
}

namespace ssi {

// Hides Asio's headers, which add seconds of compile time to every file that
// includes them.
class Loop {
 public:
  // Keeps the loop from returning for lack of work while this object exists.
  class Work {
   public:
    explicit Work(Loop& loop);
    ~Work();
    Work(const Work&) = delete;
    Work& operator=(const Work&) = delete;
    Work(Work&&) = delete;
    Work& operator=(Work&&) = delete;

   private:
    boost::asio::io_context& context_;
  };

  Loop();
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;
  Loop(Loop&&) = delete;
  Loop& operator=(Loop&&) = delete;

  // Queues `action` to run on the loop. Thread-safe.
  void Post(std::move_only_function<void()> action);

  // These forward to io_context.
  std::size_t run();
  std::size_t run_one();
  std::size_t run_for(Nanos limit);
  std::size_t run_one_for(Nanos limit);
  std::size_t poll();
  std::size_t poll_one();
  void stop();
  [[nodiscard]] bool stopped() const;
  void restart();
  // For Asio's own objects (base/asio.h).
  boost::asio::io_context& context() { return *context_; }

  // Mark the start and the end of a wait for an event that may arrive soon.
  void Expect() { polling_.Begin(clock_.Monotonic()); }
  void EventArrived() { polling_.End(clock_.Monotonic()); }
  // Like run(), but busy-polls when the expected event is likely to arrive
  // sooner than a wake-up would take (busy_poll.h).
  void RunWithBusyPoll();

 private:
  std::unique_ptr<boost::asio::io_context> context_;
  SystemClock clock_;
  BusyPoll polling_;
};

// Calls `on_ready` each time an fd is readable. Does not own the fd. The
// callback may destroy the watch.
//
// Owner:   the owner of the fd, which must destroy or Stop() the watch before
//          closing it.
// Threads: event loop thread only.
class ReadWatch {
 public:
  ReadWatch(Loop& loop, int fd, std::function<void()> on_ready);
  ~ReadWatch();
  ReadWatch(const ReadWatch&) = delete;
  ReadWatch& operator=(const ReadWatch&) = delete;
  ReadWatch(ReadWatch&&) = delete;
  ReadWatch& operator=(ReadWatch&&) = delete;

  // Calls `on_writable` once, when the descriptor can be written.
  void OnceWritable(std::function<void()> on_writable);
  void Stop();

 private:
  struct State;
  static void Arm(const std::shared_ptr<State>& state);
  std::shared_ptr<State> state_;
};

// Calls `action` once after `delay`, unless destroyed or restarted first.
class Timer {
 public:
  explicit Timer(Loop& loop);
  ~Timer();
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;
  Timer(Timer&&) = delete;
  Timer& operator=(Timer&&) = delete;
  void Start(std::chrono::nanoseconds delay, std::function<void()> action);
  void Stop();
  [[nodiscard]] bool running() const { return running_ && *running_; }

 private:
  struct Alarm;
  std::unique_ptr<Alarm> alarm_;
  std::shared_ptr<bool> running_;  // false once stopped or fired
};

// Defers actions to the event loop, in order, for work that must not run on the
// caller's stack. Destruction cancels the pending actions.
class Later {
 public:
  explicit Later(Loop& loop) : loop_(loop) {}
  ~Later() { *alive_ = false; }
  Later(const Later&) = delete;
  Later& operator=(const Later&) = delete;
  Later(Later&&) = delete;
  Later& operator=(Later&&) = delete;
  void Call(std::function<void()> action);

 private:
  Loop& loop_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// Delivers this process's signals as loop events. It does not block them: call
// BlockSignals at the start of main, before any thread exists.
class SignalSource {
 public:
  static Result<std::unique_ptr<SignalSource>> Make(
      Loop& loop, std::initializer_list<int> signals,
      std::function<void(const signalfd_siginfo&)> on_signal);

 private:
  SignalSource(Loop& loop, UniqueFd fd,
               std::function<void(const signalfd_siginfo&)> on_signal);
  void Drain();

  UniqueFd fd_;
  std::function<void(const signalfd_siginfo&)> on_signal_;
  ReadWatch watch_;
};

// Blocks `signals` in this thread and returns the previous mask.
sigset_t BlockSignals(std::initializer_list<int> signals);

}  // namespace ssi

#endif  // SSI_BASE_LOOP_H_
