#include "balancer/policy.h"

#include <algorithm>
#include <limits>
#include <map>
#include <string_view>
#include <tuple>
#include <unordered_map>

#include <spdlog/fmt/fmt.h>

#include "balancer/rater.h"

namespace ssi::balancer {

namespace {

// Nodes whose costs differ by less than this factor are tied.
constexpr double kTieFactor = 1.05;

// Returns one of the cheapest candidates, selected by `chance`, or nullptr if
// there are none.
const Candidate* Cheapest(const std::vector<const Candidate*>& candidates,
                          std::size_t chance) {
  if (candidates.empty()) {
    return nullptr;
  }
  double least =
      (*std::ranges::min_element(candidates, {}, &Candidate::cost))->cost;
  auto near = candidates;
  std::erase_if(near, [least](const Candidate* one) {
    return one->cost > least * kTieFactor;
  });
  return near[chance % near.size()];
}

// Draws one random number per decision, so that the result does not depend on
// how many processes are evaluated.
std::size_t Draw(const Random& random) {
  constexpr std::size_t kMany = 1 << 20;
  return random(kMany);
}

bool WaitsForData(const ProcessView& process) {
  return process.data && process.data->name != process.where;
}

// Evaluates the processes in turn and keeps the best migration.
class Chooser {
 public:
  Chooser(const std::vector<NodeView>& nodes, const std::string& home,
          const Settings& settings, const Random& random)
      : nodes_(nodes),
        home_(home),
        settings_(settings),
        chance_(Draw(random)),
        rater_(nodes, home, settings) {
    for (const auto& node : nodes) {
      named_.emplace(node.name, &node);
    }
  }

  Decision Decide(const std::vector<ProcessView>& processes);
  std::optional<Choice> Choose(const std::vector<ProcessView>& processes);

 private:
  [[nodiscard]] const NodeView* FindNode(const std::string& name) const;
  // Returns whether the process spends much of its time waiting for home.
  [[nodiscard]] bool WaitsForHome(const ProcessView& process) const;
  [[nodiscard]] double SecondsSaved(const ProcessView& process,
                                    const Candidate& here,
                                    const Candidate& there) const;
  // Returns the time needed to transfer the process's memory.
  [[nodiscard]] Nanos Sending(const ProcessView& process,
                              const Candidate& there) const {
    return CostsTo(process, there).TransferTime(process.memory);
  }
  [[nodiscard]] const Costs& CostsTo(const ProcessView& process,
                                     const Candidate& there) const;
  // Returns the longest transfer that the process's age justifies.
  [[nodiscard]] Nanos AllowedTransfer(const ProcessView& process,
                                      double speed) const;
  [[nodiscard]] bool IsTooEarly(const ProcessView& process,
                                const Candidate& here,
                                const Candidate& there) const;
  // The speedup required for any migration, and the extra factor for `there`.
  [[nodiscard]] double MinGain(const ProcessView& process) const;
  [[nodiscard]] double RiskOf(const ProcessView& process,
                              const Candidate& there) const;
  [[nodiscard]] std::vector<Candidate> RateNodes(
      const ProcessView& process) const;
  double SpeedBound(const ProcessView& process);
  double ValueBound(const ProcessView& process, const NodeView& here,
                    const Costs& best_link);
  Finding Judge(const ProcessView& process, const NodeView& here);
  void JudgeByMemory(const ProcessView& process, const NodeView& here,
                     Finding& finding);
  // Returns whether it has proposed to move the process off its node.
  bool LeaveLoginNode(const ProcessView& process, Finding& finding);
  void JudgeBySpeed(const ProcessView& process, Finding& finding);
  [[nodiscard]] std::string WhyThere(const ProcessView& process,
                                     const Candidate& here,
                                     const Candidate& there) const;
  [[nodiscard]] std::string WhyHere(const ProcessView& process,
                                    const Candidate& here,
                                    const Candidate* fastest) const;
  void Propose(Finding& finding, const ProcessView& process,
               const Candidate& there, std::string why, double worth);

  const std::vector<NodeView>& nodes_;
  std::unordered_map<std::string_view, const NodeView*> named_;
  const std::string& home_;
  const Settings& settings_;
  std::size_t chance_;
  Rater rater_;
  Decision decision_;
  double best_value_ = 0;  // value of the best choice so far
  std::map<std::tuple<double, double, int>, double> speed_bounds_;
};

const NodeView* Chooser::FindNode(const std::string& name) const {
  const auto found = named_.find(name);
  return found == named_.end() ? nullptr : found->second;
}

bool Chooser::WaitsForHome(const ProcessView& process) const {
  return process.where != home_ && process.waiting > settings_.max_waiting;
}

// Returns how many seconds earlier the process would finish on `there`, net of
// the migration.
double Chooser::SecondsSaved(const ProcessView& process, const Candidate& here,
                             const Candidate& there) const {
  // A process that has mostly waited has used little CPU time, but will use
  // more.
  Nanos left = process.expected.value_or(process.used);
  double expected = InSeconds(WaitsForHome(process) || WaitsForData(process)
                                  ? std::max(left, settings_.min_cpu_time)
                                  : left);
  // The processes left behind gain as much again. For a known program, they
  // belong to the same job.
  const double gainers = process.expected ? 2 : 1;
  return gainers * (expected / here.speed - expected / there.speed) -
         InSeconds(CostsTo(process, there).MigrationTime(process.memory)) -
         (process.whole ? InSeconds(settings_.min_whole_job_downtime) : 0);
}

// Returns the link costs of the target, or of the source if the target is home.
const Costs& Chooser::CostsTo(const ProcessView& process,
                              const Candidate& there) const {
  return FindNode(there.node == home_ ? process.where : there.node)->costs;
}

Nanos Chooser::AllowedTransfer(const ProcessView& process, double speed) const {
  const double lived = InSeconds(process.used) / speed;
  return std::max(settings_.always_allowed_transfer,
                  InNanos(settings_.max_transfer_fraction * lived));
}

bool Chooser::IsTooEarly(const ProcessView& process, const Candidate& here,
                         const Candidate& there) const {
  return !process.expected && !WaitsForHome(process) &&
         Sending(process, there) > AllowedTransfer(process, here.speed);
}

double Chooser::MinGain(const ProcessView& process) const {
  return WaitsForHome(process) ? settings_.min_gain_when_waiting
                               : settings_.min_gain;
}

double Chooser::RiskOf(const ProcessView& process,
                       const Candidate& there) const {
  return FindNode(there.node)->has_extra_cpu_features &&
                 !FindNode(process.where)->has_extra_cpu_features
             ? settings_.extra_features_penalty
             : 1;
}

void Chooser::Propose(Finding& finding, const ProcessView& process,
                      const Candidate& there, std::string why, double worth) {
  finding.kind = Finding::Kind::kShouldMigrate;
  finding.to = there.node;
  finding.why = std::move(why);
  if (!decision_.choice || worth > best_value_) {
    best_value_ = worth;
    decision_.choice =
        Choice{process.pid, process.where, there.node, finding.why,
               rater_.IsShortOfMemory(process, *FindNode(process.where))};
  }
}

// The largest process goes first. It also outranks migrations for speed,
// because its value is in bytes and theirs in seconds.
void Chooser::JudgeByMemory(const ProcessView& process, const NodeView& here,
                            Finding& finding) {
  std::vector<const Candidate*> open;
  for (const auto& one : finding.nodes) {
    if (one.closed.empty() && one.node != process.where) {
      open.push_back(&one);
    }
  }
  const Candidate* there = Cheapest(open, chance_);
  if (there == nullptr) {
    finding.why =
        fmt::format("{} is short of memory, as are all others", here.name);
    return;
  }
  Propose(
      finding, process, *there, fmt::format("{} is short of memory", here.name),
      static_cast<double>(process.Needs()) +
          std::max(0.0, process.growth) * InSeconds(settings_.memory_horizon));
}

bool Chooser::LeaveLoginNode(const ProcessView& process, Finding& finding) {
  constexpr std::chrono::milliseconds kComputes{250};
  // Jobs with queues of programs may never leave a CPU free for it.
  constexpr std::chrono::seconds kSharesCpuAfter{5};
  const Candidate* there = nullptr;
  for (const Candidate& one : finding.nodes) {
    const NodeView& node = *FindNode(one.node);
    // A process that would wait for home would soon be brought back.
    if (node.is_login || !one.closed.empty() ||
        rater_.Overhead(process, node) >= settings_.max_waiting_for_login / 3 ||
        process.used < kComputes + Sending(process, one)) {
      continue;
    }
    if (HasFreeCpus(node, process.work)) {
      there = &one;
      break;
    }
    if (there == nullptr && process.used >= kSharesCpuAfter) {
      there = &one;
    }
  }
  if (there != nullptr) {
    Propose(finding, process, *there,
            fmt::format("{} is a login node", process.where),
            InSeconds(process.used));
  }
  return there != nullptr;
}

void Chooser::JudgeBySpeed(const ProcessView& process, Finding& finding) {
  const Candidate& here =
      *std::ranges::find(finding.nodes, process.where, &Candidate::node);
  bool waits = WaitsForHome(process);
  std::vector<const Candidate*> better;
  const Candidate* fastest = nullptr;
  for (const auto& one : finding.nodes) {
    if (!one.closed.empty() || &one == &here) {
      continue;
    }
    if (fastest == nullptr || one.speed > fastest->speed) {
      fastest = &one;
    }
    if (one.speed >= here.speed * MinGain(process) * RiskOf(process, one) &&
        SecondsSaved(process, here, one) > 0 &&
        !IsTooEarly(process, here, one)) {
      better.push_back(&one);
    }
  }
  const Candidate* there = Cheapest(better, chance_);
  if (there == nullptr) {
    finding.why = WhyHere(process, here, fastest);
    return;
  }
  // Outranks the migrations that only gain speed.
  constexpr double kUrgencyBonus = 1e6;
  Propose(finding, process, *there, WhyThere(process, here, *there),
          SecondsSaved(process, here, *there) + (waits ? kUrgencyBonus : 0));
}

std::string Chooser::WhyThere(const ProcessView& process, const Candidate& here,
                              const Candidate& there) const {
  if (process.data && process.data->name == there.node) {
    return fmt::format(
        "its files are on {}, and it spends {:.0f} % of its time waiting for "
        "them",
        there.node, 100 * process.data->wait / (1 + process.data->wait));
  }
  return WaitsForHome(process)
             ? fmt::format(
                   "it spends {:.0f} % of its time waiting for its home node",
                   100 * std::min(1.0, process.waiting))
             : fmt::format("balance: {:.2f} of a CPU there, {:.2f} here",
                           there.speed, here.speed);
}

std::string Chooser::WhyHere(const ProcessView& process, const Candidate& here,
                             const Candidate* fastest) const {
  if (fastest == nullptr) {
    return "no other node can take it";
  }
  double least = here.speed * MinGain(process);
  std::string text =
      fmt::format("{:.2f} of a CPU here, {:.2f} on {}, {}", here.speed,
                  fastest->speed, fastest->node,
                  fastest->speed < least ? "the best alternative"
                  : fastest->speed < least * RiskOf(process, *fastest)
                      ? "whose CPU has features that the home node lacks"
                      : "too little gain to migrate");
  std::string why = rater_.Obstacle(process, *FindNode(fastest->node));
  if (why.empty() && fastest->speed >= least &&
      IsTooEarly(process, here, *fastest)) {
    why = fmt::format("its memory would take {:.1f} s to transfer",
                      InSeconds(Sending(process, *fastest)));
  }
  return why.empty() ? text : text + ": " + why;
}

// Returns the ratings, cheapest first.
std::vector<Candidate> Chooser::RateNodes(const ProcessView& process) const {
  std::vector<Candidate> rated;
  rated.reserve(nodes_.size());
  for (const auto& node : nodes_) {
    rated.push_back(rater_.Rate(process, node));
  }
  std::ranges::stable_sort(rated, {}, &Candidate::cost);
  return rated;
}

Finding Chooser::Judge(const ProcessView& process, const NodeView& here) {
  using Kind = Finding::Kind;
  Finding finding;
  finding.pid = process.pid;
  bool crowded = rater_.IsShortOfMemory(process, here);
  bool waits = WaitsForHome(process);
  if (here.keeps || here.suspended) {
    finding.kind = Kind::kKept;
    finding.why =
        fmt::format("{} is {}", here.name,
                    here.suspended ? "suspended" : "set to keep its processes");
    return finding;
  }
  const Nanos residence =
      process.whole ? settings_.whole_job_residence : settings_.residence;
  if (!waits && process.settled < residence) {
    finding.kind = Kind::kJustArrived;
    finding.why = fmt::format("it has just arrived on {}", here.name);
    return finding;
  }
  const bool is_pressed = crowded || waits || WaitsForData(process);
  if (!is_pressed && process.work < settings_.min_work) {
    finding.kind = Kind::kIdle;
    finding.why = "it is mostly idle";
    return finding;
  }
  if (!is_pressed && !process.expected &&
      process.used < settings_.min_cpu_time) {
    finding.kind = Kind::kYoung;
    finding.why = "it has used too little CPU time so far";
    return finding;
  }
  finding.nodes = RateNodes(process);
  if (here.name != home_ && !crowded &&
      process.waiting < settings_.max_waiting_for_login) {
    for (Candidate& one : finding.nodes) {
      if (one.node == home_ && FindNode(home_)->is_login) {
        one.closed = "it is a login node";
      }
    }
  }
  if (crowded) {
    JudgeByMemory(process, here, finding);
  } else if (!here.is_login || !LeaveLoginNode(process, finding)) {
    JudgeBySpeed(process, finding);
  }
  return finding;
}

Decision Chooser::Decide(const std::vector<ProcessView>& processes) {
  for (const auto& process : processes) {
    if (const NodeView* here = FindNode(process.where)) {
      decision_.findings.push_back(Judge(process, *here));
    }
  }
  return std::move(decision_);
}

// The speed on the fastest node, if forwarded calls cost nothing.
double Chooser::SpeedBound(const ProcessView& process) {
  auto [bound, is_new] =
      speed_bounds_.try_emplace({process.work, process.waiting, process.nice});
  if (is_new) {
    const ProcessView ideal{.where = "",
                            .work = process.work,
                            .waiting = process.waiting,
                            .nice = process.nice};
    for (const auto& node : nodes_) {
      bound->second = std::max(bound->second, rater_.Speed(ideal, node));
    }
  }
  return bound->second;
}

// An upper bound on the value of migrating the process to any node.
double Chooser::ValueBound(const ProcessView& process, const NodeView& here,
                           const Costs& best_link) {
  if (WaitsForHome(process) || process.data || process.expected ||
      here.is_login || rater_.IsShortOfMemory(process, here)) {
    return std::numeric_limits<double>::infinity();
  }
  const double speed = rater_.Speed(process, here);
  const double bound = SpeedBound(process);
  if (bound < speed * MinGain(process) ||
      best_link.TransferTime(process.memory) >
          AllowedTransfer(process, speed)) {
    return 0;
  }
  const double left = InSeconds(process.used);
  return left / speed - left / bound -
         InSeconds(best_link.MigrationTime(process.memory));
}

// Branch and bound: evaluates the most promising processes first. Of two with
// exactly the same value, it may pick another one than Decide.
std::optional<Choice> Chooser::Choose(
    const std::vector<ProcessView>& processes) {
  Costs best_link = nodes_.empty() ? Costs() : nodes_.front().costs;
  for (const auto& node : nodes_) {
    best_link.move = std::min(best_link.move, node.costs.move);
    best_link.bytes_per_second =
        std::max(best_link.bytes_per_second, node.costs.bytes_per_second);
  }
  using Bounded = std::pair<double, const ProcessView*>;
  std::vector<Bounded> promising;
  for (const auto& process : processes) {
    const NodeView* here = FindNode(process.where);
    const double bound =
        here == nullptr ? 0 : ValueBound(process, *here, best_link);
    if (bound > 0) {
      promising.emplace_back(bound, &process);
    }
  }
  std::ranges::stable_sort(promising, std::greater(), &Bounded::first);
  for (const auto& [bound, process] : promising) {
    if (bound <= best_value_) {
      break;
    }
    (void)Judge(*process, *FindNode(process->where));
  }
  return std::move(decision_.choice);
}

}  // namespace

Decision Decide(const std::vector<NodeView>& nodes,
                const std::vector<ProcessView>& processes,
                const std::string& home, const Settings& settings,
                const Random& random) {
  return Chooser(nodes, home, settings, random).Decide(processes);
}

std::optional<Choice> Choose(const std::vector<NodeView>& nodes,
                             const std::vector<ProcessView>& processes,
                             const std::string& home, const Settings& settings,
                             const Random& random) {
  return Chooser(nodes, home, settings, random).Choose(processes);
}

std::string Place(const std::vector<NodeView>& nodes,
                  const ProcessView& process, const std::string& home,
                  const Settings& settings, const Random& random) {
  Rater rater(nodes, home, settings);
  std::vector<Candidate> rated;
  rated.reserve(nodes.size());
  for (const auto& node : nodes) {
    if (!node.is_login) {
      rated.push_back(rater.Rate(process, node));
    }
  }
  std::vector<const Candidate*> open;
  const Candidate* at_home = nullptr;
  for (const auto& one : rated) {
    if (one.closed.empty()) {
      open.push_back(&one);
      at_home = one.node == home ? &one : at_home;
    }
  }
  const Candidate* best = Cheapest(open, Draw(random));
  bool home_too = best == nullptr || (at_home != nullptr &&
                                      at_home->cost <= best->cost * kTieFactor);
  return home_too ? home : best->node;
}

}  // namespace ssi::balancer
