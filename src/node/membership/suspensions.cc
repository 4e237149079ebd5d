#include "node/membership/suspensions.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <spdlog/spdlog.h>

#include "node/allocation/allocation_clock.h"
#include "node/allocation/slurm_job_query.h"
#include "node/control/control_server.h"
#include "node/membership/peers.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kSuspensionQueryInterval = 1min;
// After this long without its pool's reports, a worker is like any other node.
constexpr Nanos kPoolReportLifetime = 10min;
// Jobs register again this soon after a restart of the daemon, whose
// predecessor may have told them of a suspension.
constexpr Nanos kReregistrationTime = 1min;

}  // namespace

Suspensions::Suspensions(Loop& loop, const Clock& clock, Hooks hooks)
    : clock_(clock),
      hooks_(std::move(hooks)),
      started_(clock.Boot()),
      timer_(loop) {}

void Suspensions::OnAnnouncement(const wire::Suspension& suspension) {
  if (hooks_.info(suspension.node()) != nullptr) {
    const Nanos now = clock_.Boot();
    Entry& entry = Set(suspension.node(), suspension.suspended(), now);
    entry.next_query =
        std::max(entry.next_query, now + kSuspensionQueryInterval);
  }
}

void Suspensions::OnBatchSystemReport(const std::string& node, bool suspended,
                                      Nanos asked_at) {
  if (!node.empty()) {
    Set(node, suspended, asked_at).next_query = asked_at + kPoolReportLifetime;
  }
}

Suspensions::Entry& Suspensions::Set(const std::string& node, bool suspended,
                                     Nanos as_of) {
  const bool is_new = !entries_.contains(node);
  Entry& entry = entries_[node];
  if (as_of < entry.as_of) {
    return entry;
  }
  entry.as_of = as_of;
  if (const wire::NodeInfo* info = hooks_.info(node)) {
    entry.info = *info;
  }
  entry.info.set_name(node);
  const bool changed = std::exchange(entry.suspended, suspended) != suspended;
  if (changed) {
    spdlog::info("node {} is {}suspended", node, suspended ? "" : "no longer ");
  }
  if (changed || is_new) {
    entry.told.clear();
    TellJobs(entry);
  }
  if (!timer_.running()) {
    timer_.Start(1s, [this] { Tick(); });
  }
  return entry;
}

void Suspensions::TellJobs(Entry& entry) const {
  wire::Suspension suspension;
  suspension.set_node(entry.info.name());
  suspension.set_suspended(entry.suspended);
  const std::set<std::string> told = std::exchange(entry.told, {});
  for (const std::string& job : hooks_.jobs()) {
    entry.told.insert(job);
    if (!told.contains(job)) {
      hooks_.tell(job, suspension);
    }
  }
}

void Suspensions::Tick() {
  const Nanos now = clock_.Boot();
  for (auto& [node, entry] : entries_) {
    if (entry.suspended && (now - entry.as_of >= kUnconfirmedLimit ||
                            hooks_.last_heard(node) - entry.as_of >
                                AllocationClock::kFreezeLimit)) {
      Set(node, false, now);
    }
    if (entry.suspended || now - started_ < kReregistrationTime) {
      TellJobs(entry);
    }
  }
  std::erase_if(entries_, [now](const auto& named) {
    return !named.second.suspended &&
           now - named.second.as_of > kPoolReportLifetime;
  });
  QueryIfDue();
  if (!entries_.empty()) {
    timer_.Start(1s, [this] { Tick(); });
  }
}

// Batch jobs take turns, and an answer applies to all nodes of the job.
void Suspensions::QueryIfDue() {
  const Nanos now = clock_.Boot();
  Entry* due = nullptr;
  for (auto& [node, entry] : entries_) {
    if (entry.suspended && !entry.info.batch_job().empty() &&
        entry.next_query <= (due == nullptr ? now : due->next_query)) {
      due = &entry;
    }
  }
  if (due == nullptr || now < next_query_) {
    return;
  }
  next_query_ = now + kSuspensionQueryInterval;
  due->next_query = next_query_;
  const std::string job = due->info.batch_job();
  hooks_.query(job, [this, job, now](bool suspended) {
    for (const auto& [node, entry] : entries_) {
      if (entry.info.batch_job() == job) {
        Set(node, suspended, now).next_query = next_query_;
      }
    }
  });
}

void Suspensions::Mark(wire::NodesResponse& nodes) const {
  for (const auto& [node, entry] : entries_) {
    if (!entry.suspended) {
      continue;
    }
    auto& all = *nodes.mutable_nodes();
    const auto listed = std::ranges::find(
        all, node, [](const auto& status) { return status.info().name(); });
    if (listed != all.end()) {
      listed->set_suspended(true);
      continue;
    }
    wire::NodeStatus& status = *nodes.add_nodes();
    *status.mutable_info() = entry.info;
    status.set_state(NameOf(balancer::State::kDown));
    status.set_reason(NameOf(balancer::Reason::kNoAnswer));
    status.set_suspended(true);
  }
}

Suspensions::Hooks DaemonSuspensionHooks(Loop& loop, Peers& peers,
                                         ControlServer& control) {
  Suspensions::Hooks hooks;
  hooks.info = std::bind_front(&Peers::FindInfo, &peers);
  hooks.last_heard = std::bind_front(&Peers::LastHeard, &peers);
  hooks.jobs = [&control] {
    std::vector<std::string> jobs = control.jobs();
    for (const auto& [first, batch] : control.direct_batches().jobs()) {
      jobs.push_back(batch);
    }
    return jobs;
  };
  hooks.tell = [&control](const std::string& job,
                          const wire::Suspension& suspension) {
    wire::Request request;
    *request.mutable_suspension() = suspension;
    control.AskJob(job, request, [](const auto&) {});
  };
  hooks.query = [query = std::make_shared<SlurmJobQuery>(loop)](
                    const std::string& job, std::function<void(bool)> then) {
    query->Start(job, [then = std::move(then)](const auto& status) {
      if (status) {
        then(status->state == SlurmJobStatus::State::kSuspended);
      }
    });
  };
  return hooks;
}

}  // namespace ssi
