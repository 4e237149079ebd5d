#include "node/balancing/beginnings.h"

#include <time.h>

#include <algorithm>
#include <utility>

#include "balancer/several.h"
#include "node/balancing/home_counters.h"
#include "node/balancing/job_hints.h"
#include "process/private_memory.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kBeginningsEvery = 50ms;
// A look takes a hundredth of a CPU at most.
constexpr int kPartOfLooks = 100;
// Moves that begin at one look.
constexpr std::size_t kMovesAtOnce = 8;
// Reads and writes with which a program begins: its libraries and modules.
constexpr std::uint64_t kTransfersOfBeginning = 500;
// By how much more work there must be than CPUs: loads are measured.
constexpr double kLeastMore = 0.25;

// Of this thread.
Nanos CpuTimeNow() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return InNanos(time);
}

bool IsOpen(const balancer::NodeView& node) {
  return node.closed.empty();
}

// By what is seen now, which the loads do not tell yet.
void CorrectLoads(const std::map<std::string, double>& work,
                  std::vector<balancer::NodeView>& nodes) {
  auto of = [&work](const std::string& node) {
    auto found = work.find(node);
    return found == work.end() ? 0 : found->second;
  };
  auto& home = nodes.front();
  home.runnable = home.owner + home.guests + of("");
  for (std::size_t i = 1; i < nodes.size(); ++i) {
    nodes[i].runnable =
        std::max(nodes[i].runnable, nodes[i].owner + of(nodes[i].name));
  }
}

}  // namespace

Beginnings::Beginnings(Loop& loop, const Clock& clock, Hooks hooks)
    : hooks_(std::move(hooks)), trees_(clock), timer_(loop) {}

void Beginnings::Consider() {
  if (!timer_.running()) {
    Look();
  }
}

void Beginnings::Look() {
  auto nodes = hooks_.nodes();
  double away = 0;
  for (const auto& [node, work] : trees_.Work()) {
    away += node.empty() ? 0 : work;
  }
  const auto& home = nodes.front();
  if (std::none_of(nodes.begin() + 1, nodes.end(), IsOpen) || home.keeps ||
      (home.runnable + away < home.cpus + kLeastMore &&
       !hooks_.is_newly_crowded())) {
    return;
  }
  Nanos before = CpuTimeNow();
  if (trees_.Look(hooks_.jobs())) {
    Decide(std::move(nodes));
  }
  timer_.Start(
      std::max(kBeginningsEvery, kPartOfLooks * (CpuTimeNow() - before)),
      [this] { Look(); });
}

balancer::ProcessView Beginnings::View(
    std::int32_t pid, const balancer::JobTree::Member& member,
    const balancer::ProgramBook& programs) const {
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
  constexpr double kLeastUsed = 0.01;
  const double used = std::max(kLeastUsed, InSeconds(member.used));
  const auto counters = HomeCounters::Read(pid, hooks_.shared);
  const double home = 1 - counters.shared;
  const std::uint64_t transfers =
      counters.transfers - std::min(counters.transfers, kTransfersOfBeginning);
  view.home_calls = std::max(programs.HomeCalls(member.program),
                             home * static_cast<double>(transfers) / used);
  view.home_bytes = home * static_cast<double>(counters.bytes) / used;
  view.nice = NiceOf(pid);
  return view;
}

void Beginnings::Decide(std::vector<balancer::NodeView> nodes) {
  CorrectLoads(trees_.Work(), nodes);
  const std::string home = nodes.front().name;
  std::vector<balancer::ProcessView> views;
  for (const auto& [job, tree] : trees_.trees()) {
    for (std::int32_t pid : tree.Beginners()) {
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
}

}  // namespace ssi
