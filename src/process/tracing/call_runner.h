// Executes batches of syscalls in another process, either through its agent
// (agent_window.h) or by ptrace injection (injector.h). Used by capture.h,
// rebuild.h and the other code that reads or restores process state.
#ifndef SSI_PROCESS_TRACING_CALL_RUNNER_H_
#define SSI_PROCESS_TRACING_CALL_RUNNER_H_

#include <cstddef>
#include <span>
#include <vector>

#include "base/result.h"
#include "process/tracing/agent_window.h"
#include "process/tracing/injector.h"
#include "process/tracing/tracee.h"

namespace ssi {

class StopStorm;

class CallRunner {
 public:
  virtual ~CallRunner() = default;
  // Executes all syscalls in order, even after a failure, and fills in their
  // results (-errno on failure). An Error means that the process is gone or out
  // of control, not that a syscall failed.
  virtual Status Run(std::span<AgentCall> calls) = 0;
  // Scratch memory in the process for the syscalls' pointer arguments.
  [[nodiscard]] virtual RemoteAddr space() const = 0;
  [[nodiscard]] virtual std::size_t space_size() const = 0;
  virtual Status Put(std::size_t offset, std::span<const std::byte> data) = 0;
  virtual Status Get(std::size_t offset, std::span<std::byte> out) = 0;
};

// Uses a running agent that has all signals blocked.
//
// Owner:   the code that captures or rebuilds. Borrows the tracee and the
//          window.
// Threads: tracer thread only.
class AgentRunner final : public CallRunner {
 public:
  AgentRunner(const Tracee& tracee, AgentWindow& window)
      : tracee_(tracee), window_(window) {}
  Status Run(std::span<AgentCall> calls) override;
  [[nodiscard]] RemoteAddr space() const override {
    return window_.remote_data();
  }
  [[nodiscard]] std::size_t space_size() const override {
    return window_.data().size();
  }
  Status Put(std::size_t offset, std::span<const std::byte> data) override;
  Status Get(std::size_t offset, std::span<std::byte> out) override;

  // The two halves of Run() for one batch, so that the agents of several
  // threads can work in parallel. If an earlier job is unfinished, the agent
  // died in it: nothing is executed and Finish() returns kGone.
  void Start(std::span<const AgentCall> calls);
  Status Finish(std::span<AgentCall> calls);

  // Returns true if a SIGSTOP arrived during a job and was suppressed.
  [[nodiscard]] bool stop_pending() const { return stop_pending_; }

 private:
  Result<bool> PollTracee(StopStorm& storm);

  Tracee tracee_;
  AgentWindow& window_;
  bool posted_ = false;
  bool stop_pending_ = false;
};

// Injects syscalls into a stopped process; `space` is writable memory there.
class InjectingRunner final : public CallRunner {
 public:
  InjectingRunner(Injector& injector, HostPid pid, RemoteAddr space,
                  std::size_t size)
      : injector_(injector), pid_(pid), space_(space), size_(size) {}
  Status Run(std::span<AgentCall> calls) override;
  [[nodiscard]] RemoteAddr space() const override { return space_; }
  [[nodiscard]] std::size_t space_size() const override { return size_; }
  Status Put(std::size_t offset, std::span<const std::byte> data) override;
  Status Get(std::size_t offset, std::span<std::byte> out) override;

 private:
  Injector& injector_;
  HostPid pid_;
  RemoteAddr space_;
  std::size_t size_;
};

// Collects calls that must all succeed and runs them as batches.
class CallBatch {
 public:
  explicit CallBatch(CallRunner& runner) : runner_(runner) {}
  // `what` is for the error text; a literal. `tolerated` is an errno (positive)
  // that does not count as a failure, 0 for none.
  void Add(const char* what, std::uint64_t nr, const CallArgs& args,
           int tolerated = 0);
  // Copies `data` into the scratch memory and returns its address there.
  // Flushes first if that is full, so all data of one syscall must be placed in
  // one piece.
  Result<RemoteAddr> Place(std::span<const std::byte> data);
  template <typename T>
  Result<RemoteAddr> PlaceObject(const T& value) {
    return Place(std::as_bytes(std::span(&value, 1)));
  }
  // Runs the collected syscalls and returns the first failure.
  Status Flush();
  // For callers that run the syscalls themselves: CheckResults() checks the
  // results.
  [[nodiscard]] std::span<AgentCall> calls() { return calls_; }
  [[nodiscard]] Status CheckResults() const;

 private:
  struct Entry {
    const char* what;
    int tolerated;
  };
  CallRunner& runner_;
  std::vector<AgentCall> calls_;
  std::vector<Entry> entries_;
  std::size_t used_ = 0;
};

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_CALL_RUNNER_H_
