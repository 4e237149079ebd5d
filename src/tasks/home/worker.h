// Home's end of one task host: gets it from the node's daemon, connects to it,
// and follows its log and lease while it cannot be reached. It reports the end
// of each start exactly once, whichever way the news comes.
#ifndef SSI_TASKS_HOME_WORKER_H_
#define SSI_TASKS_HOME_WORKER_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "job/job_link.h"
#include "proto/channel.h"
#include "proto/dial.h"
#include "tasks/home/sharing.h"
#include "tasks/lease.h"
#include "tasks/run_directory.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

// Owner:   WorkerSet, which must not destroy it from a hook.
// Threads: event loop thread only.
class Worker : public std::enable_shared_from_this<Worker> {
 public:
  enum class State : std::uint8_t {
    kAsking,
    kQueued,  // for a slot
    kConnecting,
    kReady,
    kUnreachable,  // and may be running tasks
    kEnded,
  };

  // What the workers of a batch have in common.
  struct Context {
    Loop& loop;
    // Sends a request to this node's daemon.
    std::function<void(wire::Request, JobLink::OnResponse)> ask{};
    RunDirectory run{};
    BatchSetup setup{};
    wire::TaskHostRequest request{};  // home, and the size of a slot
    Nanos silence{};                  // after which a connection counts as lost

    std::function<Result<std::shared_ptr<SharingCheck>>()> check_sharing{};
    // STARTED is reported only for the starts of an earlier ssirun.
    std::function<void(Worker&, const TaskEvent&)> on_event{};
    // For output, input, notices and usage.
    std::function<void(Worker&, const ToHome&)> on_message{};
    std::function<void(Worker&, const Welcome&)> on_ready{};
    // Its state or its number of slots has changed.
    std::function<void()> on_change{};
    // Whether its lease does not run out at present.
    std::function<bool(const Worker&)> may_be_suspended{};
  };

  // When it last became unreachable, and with how many tasks.
  struct Loss {
    Nanos at{};
    std::size_t tasks = 0;
  };

  Worker(Context& context, std::string id);

  // Call one of the two. The second is for the host of an earlier ssirun.
  void Open(const std::string& node, std::uint32_t wanted);
  void Inherit();

  void SetWanted(std::uint32_t wanted);
  Status Start(const StartTask& start);
  // Does nothing unless it is ready.
  void Send(const ToHost& message);
  // Withdraws the lease if the host is or becomes unreachable.
  void Cancel();
  void WithdrawLease() const { lease_.Cancel(); }
  // Gives up a host that has no tasks.
  void Release();

  [[nodiscard]] State state() const { return state_; }
  [[nodiscard]] Nanos TimeInState() const {
    return clock_.Monotonic() - since_;
  }
  [[nodiscard]] const std::string& id() const { return id_; }
  [[nodiscard]] const std::string& node() const { return node_; }
  [[nodiscard]] const std::map<std::uint64_t, StartId>& running() const {
    return running_;
  }
  [[nodiscard]] std::size_t slots() const { return slots_; }
  [[nodiscard]] std::size_t UsedSlots() const {
    return running_.size() - without_slot_.size();
  }
  [[nodiscard]] std::size_t FreeSlots() const;
  [[nodiscard]] const Loss& loss() const { return loss_; }
  // Known once its log has been read.
  [[nodiscard]] bool in_allocation() const { return in_allocation_; }
  // Whether running() has all of its tasks.
  [[nodiscard]] bool AreTasksKnown() const {
    return state_ == State::kEnded || origin_ != Origin::kUnread;
  }
  // An inherited host has the environment of its own ssirun, and gets no lines.
  [[nodiscard]] bool is_inherited() const { return origin_ != Origin::kOwn; }
  [[nodiscard]] const std::vector<std::string>& unshared() const {
    return sharing_.lacking;
  }
  [[nodiscard]] bool shares_tmpdir() const { return sharing_.has_tmpdir; }
  [[nodiscard]] bool needs_job_ids() const { return needs_job_ids_; }
  // Where it accepts further connections while it is ready.
  [[nodiscard]] const wire::SessionOpened& session() const { return session_; }
  // Why its node cannot save tasks despite --checkpoint, or "".
  [[nodiscard]] const std::string& cannot_save() const { return cannot_save_; }
  // Why it has ended early: kDenied if the node is of no use to this batch.
  [[nodiscard]] const std::optional<Error>& failure() const { return failure_; }

 private:
  enum class Origin : std::uint8_t {
    kOwn,
    kUnread,  // inherited, and its log may lack starts
    kRead,
  };

  void Enter(State state);
  void Ask(wire::TaskHostRequest::Mode mode);
  void OnAnswer(const Result<wire::Response>& response);
  void Connect(Result<proto::Dial::Dialed> dialed);
  void SendSetup();
  void OnMessage(const ToHome& message);
  Status OnWelcome(const Welcome& welcome);
  void OnEvent(const TaskEvent& event);
  void OnFailure(const Error& error);
  void Disconnect();
  void Poll();
  Status ReadLog();
  void EndStart(const StartId& id, TaskEvent::Kind kind);

  Context& context_;
  SystemClock clock_;
  std::string id_;
  std::string node_;
  Origin origin_ = Origin::kOwn;
  State state_ = State::kAsking;
  Nanos since_ = clock_.Monotonic();
  std::optional<Error> failure_;
  Timer timer_;

  std::uint64_t request_ = 0;  // only the answer to the newest counts
  Nanos asked_at_{};           // zero once it is answered
  wire::SessionOpened session_;
  std::unique_ptr<proto::Dial> dial_;
  std::unique_ptr<proto::Channel> channel_;
  std::shared_ptr<SharingCheck> check_;
  SharingCheck::Verdict sharing_;
  bool needs_job_ids_ = false;
  std::string cannot_save_;

  std::optional<std::uint32_t> wanted_;  // as last sent
  std::size_t slots_ = 0;
  std::map<std::uint64_t, StartId> running_;
  std::set<std::uint64_t> without_slot_;  // those whose result is held back

  Loss loss_;
  bool in_allocation_ = false;
  LeaseWatch lease_;
  Nanos lease_time_;
  bool is_cancelled_ = false;
  std::uint64_t last_record_ = 0;  // its position in the log
  std::uint64_t log_limit_ = UINT64_MAX;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_WORKER_H_
