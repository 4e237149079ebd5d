#include "node/balancing/slot_broker.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <set>
#include <utility>

#include "balancer/slot_plan.h"
#include "balancer/switches.h"
#include "node/balancing/slot_nodes.h"
#include "node/control/job_router.h"
#include "node/hosting/guest_slots.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// An unchanged request to a node is not repeated sooner.
constexpr Nanos kSlotRenewal = 100ms;
// A job keeps an idle slot this long for its next program.
constexpr Nanos kSlotLinger = 1s;
// A node that had too few slots comes last for this long.
constexpr Nanos kExhaustedTime = 1s;
// Shorter than a lease, so that no job relies on one that has expired.
constexpr Nanos kSlotSilence = 2s;
// A shorter wait is no reason to submit a worker.
constexpr Nanos kLastingShortage = 1s;
constexpr Nanos kFreeMemoryAge = 25ms;

}  // namespace

struct SlotBroker::Lease {
  std::uint64_t pending = 0;  // number of the unanswered request, or 0
  Nanos asked_at{};
  unsigned asked = 0;
  unsigned used = 0;
  // From the latest answer.
  wire::NodeSlots grant;
  bool is_refused = false;
  std::string obstacle;
  Nanos exhausted_until{};

  [[nodiscard]] bool NeedsRequest(unsigned slots, unsigned used_now,
                                  Nanos now) const {
    const bool frees_slots = grant.slots() < used && used_now < used;
    return pending == 0 && (slots != asked || frees_slots ||
                            (slots > 0 && now - asked_at >= kSlotRenewal));
  }
};

struct SlotBroker::Job {
  explicit Job(Loop& loop) : limit(loop), later(loop) {}

  [[nodiscard]] unsigned UsedOn(const std::string& node) const {
    return request.used().count(node) == 0 ? 0 : request.used().at(node);
  }

  void TrackDemand(Nanos now) {
    demand = request.wanted();
    for (const auto& used : request.used()) {
      demand += used.second;
    }
    if (demand >= peak || demand == 0 || now - peak_at >= kSlotLinger) {
      peak = demand;
      peak_at = now;
    }
  }

  // Asks for `slots` in all; 0 ends the lease.
  [[nodiscard]] wire::Request RequestTo(const std::string& node,
                                        unsigned slots) const {
    wire::Request made;
    wire::SlotsRequest& part = *made.mutable_slots();
    part.set_job(request.job());
    part.set_home(nodes.nodes(0).info().name());
    part.set_cpus(request.cpus());
    part.set_memory(request.memory());
    const unsigned used = std::min(slots, UsedOn(node));
    (*part.mutable_used())[node] = used;
    part.set_wanted(slots - used);
    return made;
  }

  // The latest request, and the cluster at that time.
  wire::SlotsRequest request;
  Nanos heard{};
  wire::NodesResponse nodes;
  SlotNodes targets;
  Respond respond;  // empty once called
  std::set<std::string> awaited;

  std::map<std::string, Lease> leases;  // by node
  std::uint64_t requests_sent = 0;
  unsigned demand = 0;  // slots used and wanted
  unsigned peak = 0;
  Nanos peak_at{};
  std::optional<Nanos> short_since;
  std::uint64_t memory_free = 0;
  Nanos memory_valid_until{};
  Timer limit;
  Later later;
};

void SlotBroker::OnRequest(const wire::SlotsRequest& request, Respond respond) {
  const wire::RegisterJob* about = hooks_.job(request.job());
  if (about == nullptr) {
    respond(ErrorResponse("slots are only for the jobs of this node", ESRCH));
    return;
  }
  auto& entry = jobs_[request.job()];
  if (!entry) {
    entry = std::make_shared<Job>(loop_);
  }
  Job& job = *entry;
  Answer(job);
  if (!IsCurrent(job)) {
    job.leases.clear();
  }
  const Nanos now = clock_.Boot();
  job.request = request;
  job.request.set_cpus(std::max(1U, request.cpus()));
  job.heard = now;
  job.respond = std::move(respond);
  job.TrackDemand(now);
  if (now >= job.memory_valid_until) {
    job.memory_free = hooks_.memory_free(about->supervisor());
    job.memory_valid_until = now + kFreeMemoryAge;
  }
  job.nodes = hooks_.nodes();
  job.targets = balancer::KeepsOwnJobs(job.nodes.nodes(0).load().switches())
                    ? SlotNodes()
                    : NodesForSlots(job.nodes, *about, costs_);
  ReleaseClosed(job);
  job.limit.Start(kAnswerLimit, [this, &job] { Answer(job); });
  Negotiate(job);
}

void SlotBroker::OnJobEnded(const std::string& id) {
  if (const auto entry = jobs_.extract(id)) {
    Job& job = *entry.mapped();
    job.targets = {};
    ReleaseClosed(job);
    Answer(job);
  }
}

void SlotBroker::ReleaseClosed(Job& job) const {
  std::set<std::string_view> open;
  for (const auto& node : job.targets.open) {
    open.insert(node.name);
  }
  std::erase_if(job.leases, [&](const auto& entry) {
    const bool is_closed = !open.contains(entry.first);
    if (is_closed && entry.second.asked > 0) {
      hooks_.ask(entry.first, job.RequestTo(entry.first, 0),
                 [](const auto&) {});
    }
    return is_closed;
  });
}

// One round of requests. The next asks other nodes for what is still missing.
void SlotBroker::Negotiate(Job& job) {
  if (!job.respond || !job.awaited.empty()) {
    return;
  }
  const Nanos now = clock_.Boot();
  std::vector<balancer::SlotHolding> holdings;
  for (const auto& node : job.targets.open) {
    Lease& lease = job.leases[node.name];
    if (lease.pending != 0 && now - lease.asked_at >= kSlotSilence) {
      lease.grant.Clear();
      lease.is_refused = true;
      lease.obstacle = "it does not answer";
    } else if (lease.pending == 0 && lease.asked == 0 &&
               now >= lease.exhausted_until) {
      lease = {};
    }
    holdings.push_back(
        {std::max(1U, static_cast<unsigned>(node.cpus) / job.request.cpus()),
         job.UsedOn(node.name), lease.grant.slots(),
         lease.pending != 0 || now < lease.exhausted_until});
  }
  const auto plan = balancer::PlanSlots(holdings, job.request.wanted(),
                                        job.peak - job.demand);
  bool has_asked = false;
  for (std::size_t i = 0; i < plan.size(); ++i) {
    const std::string& node = job.targets.open[i].name;
    if (job.leases[node].NeedsRequest(plan[i], holdings[i].used, now)) {
      Ask(job, node, plan[i]);
      has_asked = true;
    }
  }
  if (!has_asked) {
    Answer(job);
  }
}

void SlotBroker::Ask(Job& job, const std::string& node, unsigned slots) {
  Lease& lease = job.leases[node];
  lease.pending = ++job.requests_sent;
  lease.asked_at = clock_.Boot();
  lease.asked = slots;
  lease.used = job.UsedOn(node);
  lease.grant.set_slots(std::min(slots, lease.grant.slots()));
  job.awaited.insert(node);
  hooks_.ask(node, job.RequestTo(node, slots),
             [this, node, number = lease.pending,
              weak = std::weak_ptr(jobs_.at(job.request.job()))](
                 const Result<wire::Response>& answer) {
               const auto asker = weak.lock();
               if (asker && asker->leases[node].pending == number) {
                 OnGrant(*asker, node, answer);
               }
             });
}

void SlotBroker::OnGrant(Job& job, const std::string& node,
                         const Result<wire::Response>& answer) {
  Lease& lease = job.leases[node];
  lease.pending = 0;
  lease.is_refused = !answer || answer->slots().nodes().empty();
  lease.grant = lease.is_refused ? wire::NodeSlots() : answer->slots().nodes(0);
  lease.grant.set_slots(std::min(lease.asked, lease.grant.slots()));
  lease.obstacle = !answer ? answer.error().message
                   : answer->has_slots()
                       ? answer->slots().waits_for()
                       : "its ssid is too old; `ssictl up` upgrades it";
  if (lease.grant.slots() < lease.asked) {
    lease.exhausted_until = clock_.Boot() + kExhaustedTime;
  }
  if (job.awaited.erase(node) > 0 && job.awaited.empty()) {
    job.later.Call([this, &job] { Negotiate(job); });  // it may be the caller
  }
}

void SlotBroker::Answer(Job& job) {
  if (!job.respond) {
    return;
  }
  job.limit.Stop();
  job.awaited.clear();
  wire::Response response;
  wire::SlotsResponse& all = *response.mutable_slots();
  unsigned idle = 0;
  for (const auto& node : job.targets.open) {
    const Lease& lease = job.leases[node.name];
    if (!lease.obstacle.empty()) {
      job.targets.obstacles[node.name] = lease.obstacle;
    }
    if (lease.is_refused) {
      continue;
    }
    wire::NodeSlots& one = *all.add_nodes() = lease.grant;
    if (one.node().empty()) {  // it has not been asked
      one.set_memory_free(node.memory_free);
    }
    one.set_node(node.name);
    one.set_call_seconds(InSeconds(node.costs.call));
    one.set_move_seconds(InSeconds(node.costs.move));
    one.set_bytes_per_second(node.costs.bytes_per_second);
    idle += one.slots() - std::min(one.slots(), job.UsedOn(node.name));
  }
  const std::uint32_t switches = job.nodes.nodes(0).load().switches();
  all.set_home_cpus(HomeShareOf(job));
  all.set_home_memory_free(job.memory_free);
  all.set_login_node((switches & balancer::kLoginNode) != 0);
  all.set_disabled(balancer::KeepsOwnJobs(switches));
  if (idle < job.request.wanted() && !all.disabled()) {
    all.set_waits_for(
        WhyNoSlot(job.nodes, !all.nodes().empty(), job.targets.obstacles));
    job.short_since = job.short_since.value_or(job.heard);
  } else {
    job.short_since.reset();
  }
  std::exchange(job.respond, {})(std::move(response));
}

bool SlotBroker::IsCurrent(const Job& job) const {
  return clock_.Boot() - job.heard < GuestSlots::kLeaseTime;
}

unsigned SlotBroker::HomeShareOf(const Job& job) const {
  std::vector<unsigned> others;
  for (const auto& [id, other] : jobs_) {
    const wire::SlotsRequest& request = other->request;
    if (other.get() != &job && IsCurrent(*other) &&
        (request.used_at_home() > 0 || request.wanted() > 0)) {
      others.push_back(request.used_at_home());
    }
  }
  return balancer::ShareOfHome(hooks_.home_cpus(), others);
}

bool SlotBroker::IsPlacing(const std::string& id) const {
  const auto job = jobs_.find(id);
  return job != jobs_.end() && IsCurrent(*job->second);
}

std::map<std::string, double> SlotBroker::UsedCpus() const {
  std::map<std::string, double> cpus;
  for (const auto& [id, job] : jobs_) {
    if (!IsCurrent(*job)) {
      continue;
    }
    // Waiting programs fill their slots before the job's next request tells.
    unsigned wanted = job->request.wanted();
    for (const auto& node : job->targets.open) {
      const unsigned used = job->UsedOn(node.name);
      const unsigned granted = job->leases.at(node.name).grant.slots();
      const unsigned more = std::min(wanted, granted - std::min(granted, used));
      wanted -= more;
      cpus[node.name] += static_cast<double>(used + more) * job->request.cpus();
    }
  }
  return cpus;
}

std::vector<wire::SlotsRequest> SlotBroker::Unsatisfied() const {
  std::vector<wire::SlotsRequest> requests;
  for (const auto& [id, job] : jobs_) {
    if (IsCurrent(*job) && job->short_since &&
        job->heard - *job->short_since >= kLastingShortage) {
      requests.push_back(job->request);
    }
  }
  return requests;
}

}  // namespace ssi
