// The life of a node in a batch job: learns its end, refuses work that could
// not stay, evacuates in time, and announces suspensions. The decisions are
// those of AllocationClock and WorkerLifetime.
#ifndef SSI_NODE_ALLOCATION_ALLOCATION_WATCH_H_
#define SSI_NODE_ALLOCATION_ALLOCATION_WATCH_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/loop.h"
#include "node/allocation/allocation_clock.h"
#include "node/allocation/home_finder.h"
#include "node/allocation/slurm_job_query.h"
#include "node/allocation/suspension_announcer.h"
#include "node/allocation/worker_lifetime.h"
#include "node/hosting/node_work.h"
#include "node/log_deduplicator.h"
#include "node/options.h"

namespace ssi {

// Work whose home is in the same allocation has nowhere to go. It is saved at
// the leave time, and is admitted and runs until the end.
//
// Outside an allocation, this refuses nothing and handles no signal.
//
// Owner:   the daemon.
// Threads: event loop thread only.
class AllocationWatch {
 public:
  struct Hooks {
    std::function<void()> leave;  // the cluster; the daemon then exits
    std::function<bool()> is_leaving;
    std::function<void(const wire::Suspension&)> on_suspension;
  };

  AllocationWatch(Loop& loop, const Clock& clock, const DaemonOptions& options,
                  Peers& peers, NodeWork& work, Hooks hooks);
  Status Start();

  // Handles SIGTERM in an allocation.
  void OnNotice();
  // Asks all work to go, since this node is leaving the cluster. `reason`
  // applies unless the allocation is the cause.
  void Evacuate(const std::string& reason);

  // Returns why this node takes no such work from `home`, or "". `seconds` is
  // the expected transfer time, or 0 if that is not known.
  [[nodiscard]] std::string WhyRefused(const std::string& home,
                                       std::uint64_t memory = 0,
                                       double seconds = 0) const;
  // Returns the value for wire::NodeLoad.
  [[nodiscard]] double TimeLeft() const;

 private:
  enum class Cause : std::uint8_t { kNone, kTimeLimit, kNotice };

  void Tick();
  void QueryIfDue();
  void OnStatus(const Result<SlurmJobStatus>& status);
  void OnLeaveTime();
  void TickWorker();
  void RepeatEviction();
  void OnSignal(const signalfd_siginfo& info);
  void Continue();
  void Announce(bool suspended);
  [[nodiscard]] bool EndsWithThisNode(const std::string& home) const;
  [[nodiscard]] wire::GuestsLeave FinalLeave(Cause cause) const;

  Loop& loop_;
  const Clock& clock_;
  const DaemonOptions& options_;
  Peers& peers_;
  NodeWork& work_;
  Hooks hooks_;
  AllocationClock time_;
  WorkerLifetime lifetime_;
  Cause cause_ = Cause::kNone;  // of leaving the cluster
  std::uint64_t ticks_ = 0;
  std::optional<HomeFinder> home_;  // of a worker
  SlurmJobQuery query_;
  SuspensionAnnouncer announcer_;
  LogDeduplicator repeats_;
  std::unique_ptr<SignalSource> signals_;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_NODE_ALLOCATION_ALLOCATION_WATCH_H_
