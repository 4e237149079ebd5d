#ifndef SSI_HOME_CALLS_CALL_SERVER_H_
#define SSI_HOME_CALLS_CALL_SERVER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "home_calls/agent_jobs.h"
#include "home_calls/child_usage.h"
#include "home_calls/cpu_timer_watch.h"
#include "home_calls/open_job.h"
#include "home_calls/own_file_calls.h"
#include "home_calls/sent_signals.h"
#include "home_calls/timer_calls.h"
#include "home_calls/remote_access_job.h"
#include "process/change.h"
#include "process/image.h"
#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/tracing/registers.h"
#include "process/signals/signal_state.h"
#include "supervisor/args.h"

namespace ssi {

// Executes at home what one thread of a remote sends: calls, and changes that
// it tells.
//
// Owner:      the deputy, while its process is away. Borrows the agent.
// Threads:    the loop's.
// Invariants: one call at a time (its thread waits for it); everything runs in
//             the order of arrival.
// Errors:     kProtocol for what a remote must not send: the deputy then ends
//             the session.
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
    // A reply: its head, then the parts.
    std::function<void(std::uint64_t id, const supervisor::CallReply& reply)>
        reply;
    // A mask that the remote waits for has been set.
    std::function<void()> mask_set;
    SentSignals::Tell for_thread;
    // A call has sent a signal (ReceiverOf); its reply is next.
    std::function<void(Task receiver)> signalled = [](Task) {
    };
    // A call that has just made this descriptor; its reply is next.
    std::function<void(int call, int descriptor)> made_descriptor;
    // The process's timers on CPU time; nullptr where it is about to end.
    std::function<CpuTimerWatch*()> cpu_timers;
  };

  CallServer(const Parts& parts, Hooks hooks);
  CallServer(const CallServer&) = delete;
  CallServer& operator=(const CallServer&) = delete;
  CallServer(CallServer&&) = delete;
  CallServer& operator=(CallServer&&) = delete;
  ~CallServer() = default;

  // `following`: carries on what an earlier call began.
  Status OnCall(std::uint64_t id, bool following,
                std::span<const std::byte> payload);
  void Open(OpenJob::Wanted wanted);
  // It is made and answered also while calls are held: it never waits.
  Status OnRemoteAccess(std::uint64_t id, std::span<const std::byte> payload);
  // The thread has stopped for this signal. If that is a touch's fault: with
  // which registers it goes on, without the signal.
  std::optional<Registers> OnFault(int signal, const Registers& registers);
  Status OnChange(std::uint64_t id, bool answer,
                  std::span<const std::byte> payload);

  // The call `id` is in the agent, or waits to be.
  [[nodiscard]] bool HasCall(std::uint64_t id) const {
    return call_.busy && call_.id == id;
  }
  [[nodiscard]] bool Busy() const { return call_.busy; }
  // The agent has been given the call; else it waits behind what was told.
  [[nodiscard]] bool InAgent() const { return agent_.Runs(call_); }
  // The call in the agent has waited, and is about to be made again.
  void NoteWaited(std::int64_t restart_code) { call_.waited = restart_code; }
  // What an interrupted call answers that is not begun: it is made again,
  // whatever handler runs before, unless it has waited already.
  [[nodiscard]] std::int64_t ResultIfNotBegun() const {
    return call_.restart ? kRestartBlock
                         : call_.waited.value_or(kRestartNoIntr);
  }
  // The call in the agent was interrupted for nothing that the program sees,
  // and is about to be made again: with what is left of its time. Over where
  // only its socket knows that: the remote learns how long that was. False
  // where `registers` are as they were.
  bool KeepTime(Registers& registers);
  // The call that waits is not made, and answers so.
  void EndWaiting() { call_.ended = true; }
  // A mask that the remote waits for is still to be set.
  [[nodiscard]] bool SettingMask() const;

  // From Hold to Release every signal is blocked here, because the process is
  // about to come home: what a call raises now would reach the process too
  // late. So it gets no answer that would let it go on: calls wait unmade, and
  // answers wait, each until the remote takes its call back.
  void Hold() { held_ = true; }
  void Release();
  // The remote takes the call `id` back: true where it gets its answer now,
  // that it was made, or that it was not.
  bool AnswerHeld(std::uint64_t id);

  // The temporary signal mask with which the call waits, if it has one.
  [[nodiscard]] std::optional<std::uint64_t> TemporaryMask() const;
  // How many calls of each number were made.
  [[nodiscard]] const std::map<int, std::uint64_t>& counts() const {
    return counts_;
  }

  // The pollfds of a poll that the stand-in finishes by restart_syscall lie in
  // its own memory, at the process's addresses.
  void SetWaitedOn(std::optional<MemoryRun> memory) { waited_on_ = memory; }

 private:
  struct CallJob final : AgentJob {
    explicit CallJob(CallServer& owner) : server(owner) {}
    std::size_t Prepare(AgentWindow& window) override;
    void Finished(AgentWindow& window) override;

    CallServer& server;
    bool busy = false;
    bool ended = false;  // before the agent was given it
    std::uint64_t id = 0;
    Nanos begun{};  // with the time limit that it has now
    std::span<const std::byte> payload;
    std::vector<std::byte> copy;  // of it, where it has to wait
    supervisor::LaidOutCall call;
    std::optional<std::int64_t> refused;  // instead of making it
    std::optional<std::int64_t> waited;   // and with which code it ended
    std::optional<std::uint64_t> mask;    // its temporary one
    std::optional<AskedOwnFile> asked;    // made where it computes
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
  void SendKept();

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
  std::unique_ptr<OpenJob> open_;
  bool held_ = false;
  bool waits_unmade_ = false;  // call_ came while held
  std::optional<std::uint64_t> taken_back_;
  struct Kept {
    std::uint64_t id = 0;
    supervisor::CallReply reply;
    std::vector<std::byte> bytes;  // of its parts
  };
  std::optional<Kept> kept_;
  std::optional<MemoryRun> waited_on_;
  std::map<int, std::uint64_t> counts_;
};

}  // namespace ssi

#endif  // SSI_HOME_CALLS_CALL_SERVER_H_
