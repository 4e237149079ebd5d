#include "deputy/calls/lifecycle_jobs.h"

#include <linux/sched.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/fault.h"
#include "process/kernel.h"
#include "process/tracing/tracee.h"

namespace ssi {

namespace {

// The full mask and the thread's own, for blocking signals around a syscall.
struct Masks {
  std::uint64_t all;
  std::uint64_t before;
};

AgentCall SetMask(std::uint64_t at) {
  return {SYS_rt_sigprocmask, {SIG_SETMASK, at, 0, sizeof kAllSignals}, 0};
}

class NewTask final : public AgentJob {
 public:
  NewTask(const NewTaskCall& call, const ThreadSignals& signals,
          NewTaskDone made)
      : call_(call), signals_(signals), made_(std::move(made)) {}
  NewTask(const NewTask&) = delete;
  NewTask& operator=(const NewTask&) = delete;
  NewTask(NewTask&&) = delete;
  NewTask& operator=(NewTask&&) = delete;

  // A thread that is killed inside clone3 reports neither a ptrace event nor a
  // result, but the kernel has stored the pid of its child.
  ~NewTask() override {
    if (running_in_ != nullptr && (call_.flags & CLONE_THREAD) == 0) {
      if (const pid_t child = DataIn(*running_in_).child; child > 0) {
        DiscardNewChild(HostPid{child});
      }
    }
  }

  // No stack is needed: the new task stops before its first instruction, and
  // the agent uses none.
  std::size_t Prepare(AgentWindow& window) override {
    const std::uint64_t at = Raw(window.remote_data());
    Data placed;
    placed.masks = {kAllSignals, signals_.mask};
    placed.args.flags = call_.flags | CLONE_PARENT_SETTID;
    placed.args.parent_tid = at + offsetof(Data, child);
    placed.args.exit_signal = static_cast<unsigned>(call_.exit_signal);
    if ((call_.flags & CLONE_PIDFD) != 0) {
      placed.args.pidfd = at + offsetof(Data, pid_fd);
    }
    std::memcpy(window.data().data(), &placed, sizeof placed);
    auto calls = window.calls();
    calls[0] = SetMask(at + offsetof(Data, masks));
    calls[1] = {SYS_clone3, {at + offsetof(Data, args), sizeof placed.args}, 0};
    calls[2] = SetMask(at + offsetof(Data, masks) + offsetof(Masks, before));
    running_in_ = &window;
    return 3;
  }

  void Posted() override {
    const bool is_thread = (call_.flags & CLONE_THREAD) != 0;
    (void)fault::Hit(is_thread ? "home.new_thread" : "home.cloning");
  }

  void Finished(AgentWindow& window) override {
    running_in_ = nullptr;
    auto made = std::move(made_);  // may destroy this
    made(window.calls()[1].result, DataIn(window).pid_fd);
  }

 private:
  struct Data {
    Masks masks{};
    clone_args args{};
    int pid_fd = -1;
    pid_t child = 0;
  };

  static Data DataIn(AgentWindow& window) {
    Data data{};
    std::memcpy(&data, window.data().data(), sizeof data);
    return data;
  }

  AgentWindow* running_in_ = nullptr;
  NewTaskCall call_;
  const ThreadSignals& signals_;
  NewTaskDone made_;
};

class Calls final : public AgentJob {
 public:
  Calls(std::vector<AgentCall> calls, CallsMade made)
      : calls_(std::move(calls)), made_(std::move(made)) {}

  std::size_t Prepare(AgentWindow& window) override {
    std::ranges::copy(calls_, window.calls().begin());
    return calls_.size();
  }
  void Finished(AgentWindow& window) override {
    auto calls = std::move(calls_);
    std::copy_n(window.calls().begin(), calls.size(), calls.begin());
    auto made = std::move(made_);  // may destroy this
    made(calls);
  }

 private:
  std::vector<AgentCall> calls_;
  CallsMade made_;
};

class EndThread final : public AgentJob {
 public:
  explicit EndThread(int code) : code_(code) {}

  std::size_t Prepare(AgentWindow& window) override {
    window.calls()[0] = {SYS_exit, {static_cast<std::uint64_t>(code_)}, 0};
    return 1;
  }
  void Finished(AgentWindow& /*window*/) override {}

 private:
  int code_;
};

// Window layout: masks, argv and envp pointers, strings, path.
class Execute final : public AgentJob {
 public:
  Execute(wire::Execute call, const ThreadSignals& signals,
          LifecycleDone failed)
      : call_(std::move(call)), signals_(signals), failed_(std::move(failed)) {}

  // Returns the number of argv and envp pointers, with both terminating nulls.
  [[nodiscard]] static std::size_t Pointers(const wire::Execute& call) {
    return std::size_t{call.arguments()} + call.environment() + 2;
  }
  [[nodiscard]] static std::size_t SizeOf(const wire::Execute& call) {
    return sizeof(Masks) + Pointers(call) * sizeof(std::uint64_t) +
           call.strings().size() + call.path().size() + 1;
  }

  std::size_t Prepare(AgentWindow& window) override {
    const std::uint64_t at = Raw(window.remote_data());
    const std::uint64_t pointers_at = at + sizeof(Masks);
    const std::uint64_t strings_at =
        pointers_at + Pointers(call_) * sizeof(std::uint64_t);
    const std::uint64_t path_at = strings_at + call_.strings().size();
    auto put = [&](std::uint64_t where, const void* from, std::size_t size) {
      std::memcpy(window.data().subspan(where - at).data(), from, size);
    };
    const Masks masks{kAllSignals, signals_.mask};
    put(at, &masks, sizeof masks);
    const auto pointers = PointersTo(strings_at);
    put(pointers_at, pointers.data(), pointers.size() * sizeof(std::uint64_t));
    put(strings_at, call_.strings().data(), call_.strings().size());
    put(path_at, call_.path().c_str(), call_.path().size() + 1);
    const std::uint64_t environment_at =
        pointers_at +
        (std::size_t{call_.arguments()} + 1) * sizeof(std::uint64_t);
    constexpr std::uint64_t kNowhere = 8;  // never mapped
    const std::array<std::uint64_t, 3> given = {
        call_.bad_path() ? kNowhere : path_at,
        call_.bad_arguments() ? kNowhere : pointers_at,
        call_.bad_environment() ? kNowhere : environment_at};
    auto calls = window.calls();
    calls[0] = SetMask(at);
    calls[1] = {SYS_execve, {given[0], given[1], given[2]}, 0};
    if (call_.at()) {
      calls[1] = {
          SYS_execveat,
          {static_cast<std::uint64_t>(call_.directory()), given[0], given[1],
           given[2], static_cast<std::uint64_t>(call_.flags())},
          0};
    }
    calls[2] = SetMask(at + offsetof(Masks, before));
    return 3;
  }

  void Finished(AgentWindow& window) override {
    auto failed = std::move(failed_);  // may destroy this
    failed(window.calls()[1].result);
  }

 private:
  [[nodiscard]] std::vector<std::uint64_t> PointersTo(std::uint64_t at) const {
    std::vector<std::uint64_t> pointers;
    pointers.reserve(Pointers(call_));
    std::string_view left = call_.strings();
    while (pointers.size() < Pointers(call_)) {
      if (pointers.size() == call_.arguments() ||
          pointers.size() + 1 == Pointers(call_)) {
        pointers.push_back(0);
        continue;
      }
      pointers.push_back(at);
      const std::size_t size = left.find('\0') + 1;
      left.remove_prefix(size);
      at += size;
    }
    return pointers;
  }

  wire::Execute call_;
  const ThreadSignals& signals_;
  LifecycleDone failed_;
};

}  // namespace

void DiscardNewChild(HostPid child) {
  const Tracee tracee(child);
  if (!tracee.WaitFor(std::chrono::nanoseconds(0))) {
    return;  // already reaped, so the pid may be in use again
  }
  ::kill(Raw(child), SIGKILL);
  // It may have inherited PTRACE_O_TRACEEXIT, and may be in that stop already.
  (void)tracee.Continue();
  int status = 0;
  while (::waitpid(Raw(child), &status, __WALL) > 0 && WIFSTOPPED(status)) {
    (void)tracee.Continue();
  }
}

std::unique_ptr<AgentJob> NewTaskJob(const NewTaskCall& call,
                                     const ThreadSignals& signals,
                                     NewTaskDone made) {
  return std::make_unique<NewTask>(call, signals, std::move(made));
}

std::unique_ptr<AgentJob> EndThreadJob(int code) {
  return std::make_unique<EndThread>(code);
}

Result<std::unique_ptr<AgentJob>> ExecuteJob(const wire::Execute& call,
                                             const ThreadSignals& signals,
                                             LifecycleDone failed) {
  const std::string& strings = call.strings();
  const auto ends = std::count(strings.begin(), strings.end(), '\0');
  const bool fits = std::size_t{call.arguments()} + call.environment() ==
                        static_cast<std::size_t>(ends) &&
                    (strings.empty() || strings.back() == '\0') &&
                    call.path().find('\0') == std::string::npos &&
                    Execute::SizeOf(call) <= kWindowSize - kWindowDataOffset;
  if (!fits) {
    return Fail(ErrorCode::kProtocol, "an execve with {} bytes of arguments",
                strings.size());
  }
  return std::make_unique<Execute>(call, signals, std::move(failed));
}

std::unique_ptr<AgentJob> CallsJob(std::vector<AgentCall> calls,
                                   CallsMade made) {
  return std::make_unique<Calls>(std::move(calls), std::move(made));
}

}  // namespace ssi
