#include "tasks/home/suggestion.h"

#include <unistd.h>

#include <algorithm>
#include <memory>

#include "balancer/switches.h"
#include "base/paths.h"
#include "process/procfs/processes.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
#include "proto/control_link.h"
#include "proto/states.h"
#include "tasks/home/worker.h"

namespace ssi::tasks {

namespace {

// Half a second apart. The balancer needs less to move what it can.
constexpr int kLooksBeforeSuggestion = 10;

constexpr double kMinCpusOfLines = 0.5;

// What this batch has used at home. The node's load would miss short lines, and
// count other users' programs.
struct BatchCpuTime {
  static BatchCpuTime Read() {
    BatchCpuTime time{SystemClock().Monotonic()};
    for (const pid_t pid : WithDescendants({::getpid()})) {
      if (const auto stat = StatFields::Read(HostPid{pid})) {
        // Fields 16 and 17 are for the children that it has reaped.
        time.used += stat->user_time() + stat->system_time() + stat->Time(16) +
                     stat->Time(17);
      }
    }
    return time;
  }

  Nanos at{};
  Nanos used{};
};

class Suggestion {
 public:
  Suggestion(std::vector<std::string> near, Loop& loop,
             batch::Executor::Client& client)
      : near_(std::move(near)),
        client_(client),
        link_(loop, ControlSocketPaths()),
        context_{.loop = loop} {
    context_.request.set_cpus(1);
    context_.silence = std::chrono::seconds(15);
    context_.ask = std::bind_front(&proto::ControlLink::Ask, &link_);
    context_.check_sharing = []() -> Result<std::shared_ptr<SharingCheck>> {
      SSI_ASSIGN(const CallerPaths caller, CallerPaths::Read());
      return SharingCheck::Begin(caller, caller.working_directory);
    };
    context_.on_message = [](const auto&, const auto&) {
    };
    context_.on_change = [] {
    };
    context_.on_ready = [this](Worker& worker, const Welcome& /*welcome*/) {
      client_.Say(fmt::format(
          "these lines keep this node busy while {} is idle and shares the "
          "directory; with --direct they would start there",
          worker.node()));
      probes_left_ = 0;
      worker.Release();
    };
  }

  void Look(const wire::NodesResponse& nodes) {
    if (probes_left_ == 0 ||
        (probe_ && probe_->state() != Worker::State::kEnded)) {
      return;
    }
    std::vector<std::string> idle = IdleOtherNodes(nodes);
    std::erase_if(idle, [this](const std::string& node) {
      return std::ranges::contains(probed_, node) ||
             (!near_.empty() && !std::ranges::contains(near_, node));
    });
    looks_ = idle.empty() ? std::max(looks_ - 1, 0) : looks_ + 1;
    if (!idle.empty() && looks_ >= kLooksBeforeSuggestion && AreLinesBusy()) {
      --probes_left_;
      probed_.push_back(idle.front());
      context_.request.set_home(nodes.nodes(0).info().name());
      probe_ = std::make_shared<Worker>(context_,
                                        fmt::format("{:016x}", RandomId()));
      probe_->Open(idle.front(), 1);
    }
  }

 private:
  // Judges the time since the last call.
  bool AreLinesBusy() {
    looks_ = 0;
    const BatchCpuTime before = std::exchange(cpu_time_, BatchCpuTime::Read());
    return InSeconds(cpu_time_.used - before.used) >=
           kMinCpusOfLines * InSeconds(cpu_time_.at - before.at);
  }

  std::vector<std::string> near_;
  batch::Executor::Client& client_;
  proto::ControlLink link_;
  Worker::Context context_;
  BatchCpuTime cpu_time_{SystemClock().Monotonic()};
  int looks_ = 0;
  int probes_left_ = 3;
  std::vector<std::string> probed_;
  std::shared_ptr<Worker> probe_;
};

}  // namespace

std::vector<std::string> IdleOtherNodes(const wire::NodesResponse& nodes) {
  std::vector<std::string> idle;
  for (int i = 1; i < nodes.nodes_size(); ++i) {
    const wire::NodeStatus& node = nodes.nodes(i);
    if (GetState(node) == NodeState::kUp &&
        balancer::WhyClosed(node.load().switches()).empty() &&
        std::max<double>(node.load().runnable(), node.load().guests()) <
            0.5 * node.info().cpus_size()) {
      idle.push_back(node.info().name());
    }
  }
  return idle;
}

batch::NodeObserver MakeSuggestion(const std::vector<std::string>& near,
                                   Loop& loop,
                                   batch::Executor::Client& client) {
  return std::bind_front(&Suggestion::Look,
                         std::make_shared<Suggestion>(near, loop, client));
}

}  // namespace ssi::tasks
