#include "node/balancing/exec_placement.h"

#include <time.h>

#include <algorithm>
#include <span>
#include <utility>

#include "balancer/call_rates.h"
#include "balancer/decide_several.h"
#include "node/balancing/home_counters.h"
#include "node/balancing/job_hints.h"
#include "process/procfs/private_memory.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kExecPlacementInterval = 50ms;
constexpr Nanos kEagerScanInterval = 2ms;
// Scans use at most a twentieth of a CPU, averaged over kBurst.
constexpr int kScanBudgetFactor = 20;
constexpr Nanos kBurst = 100ms;
// Maximum number of migrations started per scan.
constexpr std::size_t kMovesAtOnce = 8;
// Margin by which the load must exceed the CPU count, since loads are noisy.
constexpr double kOverloadMargin = 0.25;

// Returns the CPU time of the calling thread.
Nanos CpuTimeNow() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return InNanos(time);
}

bool IsOpen(const balancer::NodeView& node) {
  return node.closed.empty();
}

}  // namespace

ExecPlacement::ExecPlacement(Loop& loop, const Clock& clock, Hooks hooks)
    : clock_(clock), hooks_(std::move(hooks)), trees_(clock), timer_(loop) {}

void ExecPlacement::Consider() {
  if (!timer_.running()) {
    Look();
  }
}

void ExecPlacement::OnRemoteExit() {
  eager_until_ = clock_.Boot() + kExecPlacementInterval;
  ScheduleScan();
}

void ExecPlacement::ScheduleScan() {
  const Nanos now = clock_.Boot();
  timer_.Start(
      std::max(now < eager_until_ ? kEagerScanInterval : kExecPlacementInterval,
               not_before_ - now),
      [this] { Look(); });
}

// The home node's load is corrected for the processes that left, but not for
// those that started in their place.
bool ExecPlacement::ShouldScan(
    const std::vector<balancer::NodeView>& nodes) const {
  const auto& home = nodes.front();
  auto work = trees_.Work();
  work[""] = std::max(work[""], home.runnable);
  double all = 0;
  for (const auto& [node, threads] : work) {
    all += threads;
  }
  return std::any_of(nodes.begin() + 1, nodes.end(), IsOpen) && !home.keeps &&
         (all >= home.cpus + kOverloadMargin || clock_.Boot() < eager_until_ ||
          hooks_.is_newly_overloaded());
}

void ExecPlacement::Look() {
  const Nanos before = CpuTimeNow();
  auto nodes = hooks_.nodes();
  if (!ShouldScan(nodes)) {
    return;
  }
  if (trees_.Look(hooks_.jobs()) && Decide(std::move(nodes))) {
    eager_until_ = {};
  }
  not_before_ = std::max(not_before_, clock_.Boot() - kBurst) +
                kScanBudgetFactor * (CpuTimeNow() - before);
  ScheduleScan();
}

balancer::ProcessView ExecPlacement::View(
    std::int32_t pid, const balancer::JobTree::Member& member,
    const balancer::ProgramStats& programs) const {
  balancer::ProcessView view;
  view.pid = pid;
  view.work = member.work;
  view.used = member.Used();
  auto expected = programs.Expect(member.program, view.used);
  if (expected.runs > 0) {
    view.expected = expected.left;
  }
  view.memory = PrivateMemoryOf(HostPid{pid});
  view.settled = Nanos::max();
  const auto asks = balancer::CallRates::OfNewProcess(
      Since({}, HomeCounters::Read(pid, hooks_.shared), member.used, 0),
      view.expected.has_value());
  view.home_calls = std::max(programs.HomeCalls(member.program), asks.calls);
  view.home_bytes = asks.bytes;
  view.returns = asks.returns;
  view.nice = NiceOf(pid);
  return view;
}

// Applies the latest scan, which the reported loads do not reflect yet.
void ExecPlacement::CorrectLoads(std::vector<balancer::NodeView>& nodes) const {
  auto work = trees_.Work();
  auto& home = nodes.front();
  home.runnable = home.owner + home.guests + work[""];
  for (auto& node : std::span(nodes).subspan(1)) {
    const double known = node.owner + work[node.name];
    node.runnable = hooks_.hosts_only_our_jobs(node)
                        ? known
                        : std::max(node.runnable, known);
  }
}

bool ExecPlacement::Decide(std::vector<balancer::NodeView> nodes) {
  CorrectLoads(nodes);
  const std::string home = nodes.front().name;
  std::vector<balancer::ProcessView> views;
  for (const auto& [job, tree] : trees_.trees()) {
    for (std::int32_t pid : tree.PlacementCandidates()) {
      if (hooks_.is_free(pid)) {
        auto& view =
            views.emplace_back(View(pid, *tree.Find(pid), tree.programs()));
        view.where = home;
        if (const auto* about = hooks_.job(job)) {
          ApplyHints(*about, view);
        }
      }
    }
  }
  auto moves =
      balancer::DecideSeveral(nodes, views, home, kMovesAtOnce, hooks_.random);
  auto view_of = [&views](std::int32_t pid) -> const balancer::ProcessView& {
    return *std::ranges::find(views, pid, &balancer::ProcessView::pid);
  };
  for (const auto& finding : moves.findings) {
    hooks_.found(finding, view_of(finding.pid));
  }
  for (const auto& choice : moves.choices) {
    hooks_.move(choice, view_of(choice.pid));
  }
  return !moves.choices.empty();
}

}  // namespace ssi
