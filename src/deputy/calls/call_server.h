// Home side of syscall forwarding, one instance per thread. Unmarshals a
// request from the remote into the agent's window, has the agent execute it in
// the stand-in, and builds the reply. The deputy passes it the frames of the
// syscall channel; HomeSignals interrupts its calls.
#ifndef SSI_DEPUTY_CALLS_CALL_SERVER_H_
#define SSI_DEPUTY_CALLS_CALL_SERVER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "deputy/calls/agent_jobs.h"
#include "deputy/calls/child_usage.h"
#include "deputy/calls/cpu_timer_watch.h"
#include "deputy/calls/open_job.h"
#include "deputy/calls/own_file_calls.h"
#include "deputy/calls/remote_access_job.h"
#include "deputy/calls/sent_signals.h"
#include "deputy/calls/timer_calls.h"
#include "process/change.h"
#include "process/image.h"
#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/signals/signal_state.h"
#include "process/tracing/registers.h"
#include "supervisor/args.h"

namespace ssi {

// Executes one remote thread's syscalls, and applies the state changes that it
// reports (struct Change).
//
// Owner:      HomeThread, while the process is remote. Borrows the agent.
// Threads:    event loop thread only.
// Invariants: one call at a time (the remote thread waits for it); everything
//             runs in order of arrival.
// Errors:     kProtocol for an invalid request; the deputy then drops the link.
class CallServer {
 public:
  struct Parts {
    HostPid process;
    HostPid thread;
    const Clock& clock;
    AgentJobs& agent;
    ThreadSignals& signals;
    OwnFileCalls& own_files;
    ChildUsage& children;
    RemoteAddr agent_code;
  };
  struct Hooks {
    // Sends a reply: the head, then the parts.
    std::function<void(std::uint64_t id, const supervisor::CallReply& reply)>
        reply;
    // A signal mask change that the remote waits for has been applied.
    std::function<void()> mask_set;
    SentSignals::Tell for_thread;
    // A call has sent a signal (ReceiverOf). Runs before the reply.
    std::function<void(Task receiver)> signalled = [](Task) {
    };
    // A call has created this fd. Runs before the reply.
    std::function<void(int call, int descriptor)> made_descriptor;
    // Returns the process's CPU-time timers; nullptr if it is about to exit.
    std::function<CpuTimerWatch*()> cpu_timers;
  };

  CallServer(const Parts& parts, Hooks hooks);
  CallServer(const CallServer&) = delete;
  CallServer& operator=(const CallServer&) = delete;
  CallServer(CallServer&&) = delete;
  CallServer& operator=(CallServer&&) = delete;
  ~CallServer() = default;

  // `following` marks a call that continues an earlier one.
  Status OnCall(std::uint64_t id, bool following,
                std::span<const std::byte> payload);
  void Open(OpenJob::Wanted wanted);
  // Calls `then`, possibly at once, when no asynchronous close is pending.
  void AfterCloses(std::function<void()> then);
  // A remote access never blocks, so it is served even during Hold().
  Status OnRemoteAccess(std::uint64_t id, std::span<const std::byte> payload);
  // Call when the thread has stopped for `signal`. If a remote access caused
  // the fault, returns the registers to resume with; the caller suppresses the
  // signal.
  std::optional<Registers> OnFault(int signal, const Registers& registers);
  Status OnChange(std::uint64_t id, bool answer,
                  std::span<const std::byte> payload);

  // Returns whether call `id` is running or queued.
  [[nodiscard]] bool HasCall(std::uint64_t id) const {
    return call_.busy && call_.id == id;
  }
  [[nodiscard]] bool Busy() const { return call_.busy; }
  // Returns whether the agent has the call, rather than it being queued behind
  // state changes.
  [[nodiscard]] bool InAgent() const { return agent_.Runs(call_); }
  // Records that the running call has blocked and is about to be restarted.
  void NoteWaited(std::int64_t restart_code) { call_.waited = restart_code; }
  // Returns the result for a call that is interrupted before it enters the
  // kernel. It is restarted whichever handler runs first, unless it has already
  // blocked once.
  [[nodiscard]] std::int64_t ResultIfNotBegun() const {
    return call_.restart ? kRestartBlock
                         : call_.waited.value_or(kRestartNoIntr);
  }
  // Call when the running call is about to be restarted after an interruption
  // that the program must not see. Reduces its timeout to the remaining time.
  // If the timeout is a socket option, finishes the call instead; the reply
  // gives the remote that timeout. Returns whether `registers` were changed.
  bool AdjustTimeout(Registers& registers);
  // Cancels the queued call. Its reply says that it was not executed.
  void CancelQueued() { call_.ended = true; }
  // Returns whether a mask change that the remote waits for is pending.
  [[nodiscard]] bool SettingMask() const;

  // Between Hold() and Release() all signals are blocked in the stand-in,
  // because the process is about to return home. A signal raised by a call
  // would then arrive too late, so the process must not continue: new calls and
  // finished replies are held back until the remote cancels the call.
  void Hold() { held_ = true; }
  void Release();
  // Handles the cancellation of call `id` during Hold(). Returns true if the
  // call is answered now, with its result or as not executed.
  bool AnswerHeld(std::uint64_t id);

  // Returns the call's temporary signal mask (as in ppoll(2)), if any.
  [[nodiscard]] std::optional<std::uint64_t> TemporaryMask() const;
  // Number of executed calls, by syscall number.
  [[nodiscard]] const std::map<int, std::uint64_t>& counts() const {
    return counts_;
  }

  // Sets the output buffer of a wait that the stand-in finishes with
  // restart_syscall(2), such as the pollfds of a poll. It is in the stand-in's
  // own memory, at the original address.
  void SetRestartBuffer(std::optional<MemoryRun> memory) {
    restart_buffer_ = memory;
  }

 private:
  struct CallJob final : AgentJob {
    explicit CallJob(CallServer& owner) : server(owner) {}
    std::size_t Prepare(AgentWindow& window) override;
    void Finished(AgentWindow& window) override;

    CallServer& server;
    bool busy = false;
    bool ended = false;  // cancelled while queued
    std::uint64_t id = 0;
    Nanos begun{};  // start of the current timeout
    std::span<const std::byte> payload;
    std::vector<std::byte> copy;  // owns the payload while queued
    supervisor::LaidOutCall call;
    std::optional<std::int64_t> refused;  // result, if not executed
    std::optional<std::int64_t> waited;   // restart code, if it blocked
    std::optional<std::uint64_t> mask;    // temporary signal mask
    std::optional<OwnFileRequest> asked;  // the remote completes it
    bool restart = false;
    supervisor::CallReply reply;
    std::vector<std::byte> restart_bytes;
  };
  struct ChangeJob final : AgentJob {
    ChangeJob(CallServer& owner, const Change& what)
        : server(owner), change(what) {}
    std::size_t Prepare(AgentWindow& window) override;
    void Finished(AgentWindow& window) override;

    CallServer& server;
    Change change;
    std::uint64_t id = 0;
    bool answer = false;
  };

  void FinishRestart(std::int64_t result);
  void FinishOwnFile(AgentWindow& window);
  void Reply(std::uint64_t id, const supervisor::CallReply& reply);
  void SendHeldReply();

  HostPid process_;
  HostPid thread_;
  TimerCalls timer_calls_;
  SentSignals sent_signals_;
  const Clock& clock_;
  AgentJobs& agent_;
  ThreadSignals& signals_;
  OwnFileCalls& own_files_;
  ChildUsage& children_;
  Hooks hooks_;
  CallJob call_;
  RemoteAccessJob remote_access_;
  std::vector<std::unique_ptr<ChangeJob>> changes_;
  std::vector<std::function<void()>> after_closes_;
  std::unique_ptr<OpenJob> open_;
  bool held_ = false;
  bool call_deferred_ = false;  // call_ arrived during Hold()
  std::optional<std::uint64_t> cancelled_id_;
  struct Kept {
    std::uint64_t id = 0;
    supervisor::CallReply reply;
    std::vector<std::byte> bytes;  // storage for reply.parts
  };
  std::optional<Kept> kept_;
  std::optional<MemoryRun> restart_buffer_;
  std::map<int, std::uint64_t> counts_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_CALL_SERVER_H_
