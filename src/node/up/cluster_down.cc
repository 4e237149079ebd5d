#include "node/up/cluster_down.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>

#include "node/local_cluster.h"
#include "node/up/fan_out.h"
#include "node/up/host_errors.h"
#include "node/up/leave_all.h"
#include "node/up/programs.h"
#include "node/up/saved_cluster.h"
#include "node/up/start_ssid.h"

namespace ssi::up {

namespace {

// The steps of `ssictl down`.
//
// Owner:   BringDown.
// Threads: the thread that runs its event loop.
class ClusterShutdown {
 public:
  ClusterShutdown(const DownOptions& options, Report& report)
      : options_(options), report_(report), show_(loop_) {}

  // Asks the nodes to leave, through the local ssid. Returns the hosts that
  // still need an ssh login.
  std::vector<Host> RequestLeave(const std::vector<SavedCluster::Node>& nodes) {
    std::set<std::string> names;
    for (const auto& node : nodes) {
      if (node.state == SavedCluster::State::kUp) {
        names.insert(node.name);
      }
    }
    std::set<std::string> stayed;
    LeaveAll::Hooks hooks;
    hooks.on_left = [this](const std::string& node, const auto& lost) {
      report_.Line(fmt::format("node {} has left", node));
      for (const auto& one : lost) {
        report_.Failure("did not go home: " + one);
        all_went_home_ = false;
      }
    };
    hooks.on_end = [this, &stayed](const std::set<std::string>& these) {
      stayed = these;
      loop_.stop();
    };
    LeaveAll leave(loop_, names, options_.limit_seconds, std::move(hooks));
    Run([&leave] { return leave.Progress(); });
    std::vector<Host> left;
    for (const auto& node : nodes) {
      if (node.state == SavedCluster::State::kMaybe ||
          (node.state == SavedCluster::State::kUp &&
           stayed.contains(node.name))) {
        left.push_back(node.host);
      }
    }
    return left;
  }

  // Runs `task` on `hosts`. Reports and returns the hosts where it failed.
  Result<std::vector<Host>> SendTo(const std::vector<Host>& hosts,
                                   NodeScript::Task task) {
    SSI_ASSIGN(Programs programs, Programs::Here());
    HostTask host_task;
    host_task.script = {task, programs.name()};
    host_task.patience =
        options_.patience +
        std::chrono::seconds(static_cast<long>(options_.limit_seconds));
    host_task.first_line = [this](const Host&, const NodeLine&) {
      return FirstLine({"--limit", fmt::format("{}", options_.limit_seconds)});
    };
    host_task.parcel = [&programs] {
      return programs.Archive();
    };
    std::vector<Host> failed;
    FanOut::Hooks hooks;
    hooks.on_done = [&](const Host& host, const Outcome& outcome) {
      if (outcome.line && outcome.line->word == NodeLine::Word::kEnded) {
        ReportStopped(host, task, *outcome.line);
        return;
      }
      failed.push_back(host);
      report_.Failure(
          fmt::format("{}: {}", FormatHost(host), ExplainFailure(outcome)));
    };
    hooks.on_ask = [this] {
      report_.Progress("");
    };
    hooks.on_end = [this] {
      loop_.stop();
    };
    FanOut fan_out(loop_, hosts, std::move(host_task),
                   options_.can_ask ? &passwords_ : nullptr, std::move(hooks));
    Run([&fan_out] { return fan_out.Progress(); });
    return failed;
  }

  [[nodiscard]] bool all_went_home() const { return all_went_home_; }

 private:
  void ReportStopped(const Host& host, NodeScript::Task task,
                     const NodeLine& line) {
    const char* what =
        task == NodeScript::Task::kPurge ? "the programs were removed"
        : line.rest.empty()
            ? "stopped over ssh"
            : "its ssid was started manually, and is left running";
    report_.Line(fmt::format("{}: {}", FormatHost(host), what));
  }

  void Run(const std::function<std::string()>& progress) {
    Show(progress);
    loop_.restart();
    loop_.run();
    show_.Stop();
    report_.Progress("");
  }

  void Show(const std::function<std::string()>& progress) {
    report_.Progress(progress());
    show_.Start(Report::kShowEvery, [this, progress] { Show(progress); });
  }

  const DownOptions& options_;
  Report& report_;
  bool all_went_home_ = true;
  Passwords passwords_;
  Loop loop_;
  Timer show_;
};

// Returns the selected nodes that `ssictl up` started from this machine.
Result<std::vector<SavedCluster::Node>> NodesToEnd(const DownOptions& options,
                                                   const SavedCluster& cluster,
                                                   const std::string& home) {
  std::vector<SavedCluster::Node> nodes;
  for (const auto& node : cluster.nodes) {
    const bool is_meant =
        options.hosts.empty() ||
        std::ranges::any_of(options.hosts, [&](const Host& host) {
          return host.SameAs(node.host);
        });
    if (is_meant && node.state != SavedCluster::State::kByHand &&
        (home.empty() || node.name != home)) {
      nodes.push_back(node);
    }
  }
  for (const auto& host : options.hosts) {
    if (std::ranges::none_of(cluster.nodes, [&](const auto& node) {
          return host.SameAs(node.host);
        })) {
      return Fail(ErrorCode::kInvalid, "down: ssictl up has not started {}",
                  FormatHost(host));
    }
  }
  return nodes;
}

// Whether a node of `ssictl local up` runs.
bool IsLocalUp() {
  const auto nodes = LocalStatus();
  return nodes && std::ranges::any_of(
                      *nodes, [](const auto& node) { return node.pid > 0; });
}

Status EndHome(const RunningSsid& ssid, double limit_seconds, Report& report) {
  if (!IsStartedHere(ssid)) {
    report.Line(
        "this machine: its ssid was started manually, and is left running");
    return {};
  }
  SSI_TRY(EndSsid(ssid, limit_seconds));
  report.Line("this machine: its ssid has stopped");
  return {};
}

// Updates the saved state. Hosts that were named explicitly are removed;
// otherwise all are kept for the next `ssictl up`.
void Forget(const std::vector<Host>& hosts, const std::vector<Host>& failed,
            SavedCluster& cluster) {
  auto is_in = [](const std::vector<Host>& some, const Host& host) {
    return std::ranges::any_of(
        some, [&](const Host& one) { return one.SameAs(host); });
  };
  if (!hosts.empty()) {
    std::erase_if(cluster.nodes, [&](const auto& node) {
      return is_in(hosts, node.host) && !is_in(failed, node.host);
    });
    return;
  }
  cluster.is_up = !failed.empty();
  for (auto& node : cluster.nodes) {
    if (!is_in(failed, node.host)) {
      node.state = SavedCluster::State::kNothing;
    }
  }
}

}  // namespace

Result<bool> BringDown(const DownOptions& options, Report& report) {
  SSI_ASSIGN(UniqueFd lock, LockCluster(report));
  SSI_ASSIGN(SavedCluster cluster, LoadCluster());
  SSI_ASSIGN(auto ssid, FindSsid());
  std::string home;
  if (ssid) {
    auto info = QueryNodeInfo(*ssid);
    home = info ? info->name() : "";
  }
  SSI_ASSIGN(auto nodes, NodesToEnd(options, cluster, home));
  ClusterShutdown fall(options, report);
  std::vector<Host> failed;
  if (cluster.is_up) {
    std::vector<Host> left = fall.RequestLeave(nodes);
    SSI_ASSIGN(failed, fall.SendTo(left, NodeScript::Task::kEnd));
    if (ssid && options.hosts.empty()) {
      SSI_TRY(EndHome(*ssid, options.limit_seconds, report));
    }
  } else {
    report.Line("no cluster started by ssictl up is running here");
  }
  if (options.hosts.empty() && IsLocalUp()) {
    report.Line("a local cluster is up: stop it with `ssictl local down`");
  }
  if (options.purge) {
    std::vector<Host> hosts;
    for (const auto& node : nodes) {
      if (!node.name.empty()) {  // otherwise nothing was copied there
        hosts.push_back(node.host);
      }
    }
    SSI_ASSIGN(auto unpurged, fall.SendTo(hosts, NodeScript::Task::kPurge));
    AddHosts(unpurged, failed);
  }
  Forget(options.hosts, failed, cluster);
  for (const auto& host : options.hosts) {
    if (cluster.Find(host) == nullptr) {
      report.Line(FormatHost(host) + ": removed from this cluster");
    }
  }
  SSI_TRY(SaveCluster(cluster));
  return failed.empty() && fall.all_went_home();
}

}  // namespace ssi::up
