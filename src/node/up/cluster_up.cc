#include "node/up/cluster_up.h"

#include <map>
#include <memory>
#include <optional>
#include <set>

#include "base/clock.h"
#include "base/paths.h"
#include "base/this_machine.h"
#include "node/control/control_client.h"
#include "node/membership/reachable_address.h"
#include "node/membership/self.h"
#include "node/up/cluster_plan.h"
#include "node/up/fan_out.h"
#include "node/up/host_errors.h"
#include "node/up/placements.h"
#include "node/up/programs.h"
#include "node/up/start_ssid.h"
#include "proto/control_link.h"
#include "proto/states.h"

namespace ssi::up {

namespace {

// Returns the names of nodes that may be alive. Another host may reuse the name
// of a node that is down.
std::set<std::string> NamesTaken() {
  wire::Request request;
  request.mutable_nodes();
  std::set<std::string> names;
  if (auto answer = AskDaemon(ControlSocketPaths(), request)) {
    for (const auto& node : answer->nodes().nodes()) {
      if (GetState(node) != NodeState::kDown &&
          GetState(node) != NodeState::kNeverUp) {
        names.insert(node.info().name());
      }
    }
  }
  return names;
}

// Whether the host has tried the options of its ssid, and they have failed.
bool RejectsOptions(const Outcome& outcome) {
  return outcome.line && !outcome.line->rest.empty() &&
         (outcome.line->rest[0] == "start" || outcome.line->rest[0] == "kept" ||
          outcome.line->rest[0] == "replace");
}

// The part of `ssictl up` that logs in to the hosts.
//
// Owner:   BringUp.
// Threads: the thread that runs its event loop.
class ClusterStartup {
 public:
  ClusterStartup(const UpOptions& options, const proto::Key& key, Home home,
                 ClusterPlan& plan, Report& report)
      : options_(options),
        key_(key),
        home_(std::move(home)),
        plan_(plan),
        cluster_(plan.cluster()),
        report_(report),
        taken_(NamesTaken()),
        link_(loop_, ControlSocketPaths()),
        show_(loop_) {}

  // Returns the number of hosts that are not up.
  Result<std::size_t> Run() {
    SSI_ASSIGN(programs_, Programs::Here());
    HostTask task;
    task.script = {NodeScript::Task::kStart, programs_->name()};
    task.patience = options_.patience;
    task.first_line = [this](const Host& host, const NodeLine& hello) {
      return AnswerTo(host, hello);
    };
    task.parcel = [this] {
      auto parcel = programs_->Archive();
      if (parcel) {
        report_.Copying((*parcel)->size());
      }
      return parcel;
    };
    task.on_seen = [this](const Host&, const NodeLine& hello,
                          const NodeLine& seen) {
      JoinThere(hello, seen);
    };
    FanOut::Hooks hooks;
    hooks.on_done = [this](const Host& host, const Outcome& outcome) {
      OnDone(host, outcome);
    };
    hooks.on_ask = [this] {
      report_.Progress("");
    };
    hooks.on_end = [this] {
      loop_.stop();
    };
    fan_out_.emplace(loop_, cluster_.hosts(), std::move(task),
                     options_.can_ask ? &passwords_ : nullptr,
                     std::move(hooks));
    Show();
    loop_.run();
    ReportInstallPaths();
    return failed_;
  }

 private:
  std::string AnswerTo(const Host& host, const NodeLine& hello) {
    SavedCluster::Node& node = *cluster_.Find(host);
    if (node.name.empty()) {
      node.name = ChooseNodeName(hello, host, NamesOfOthers(host));
    }
    taken_.insert(node.name);
    return FirstLine(key_,
                     OptionsFor(node, plan_.SourceFor(host), hello, home_));
  }

  // Reserves the user-given names of the other hosts, whichever answers first.
  [[nodiscard]] std::set<std::string> NamesOfOthers(const Host& host) const {
    std::set<std::string> names = taken_;
    for (const auto& node : cluster_.nodes) {
      if (!node.host.SameAs(host)) {
        names.insert(node.host.name);
      }
    }
    return names;
  }

  // The remote ssid runs but does not see this node. Connections may work in
  // only one direction, so join from here.
  void JoinThere(const NodeLine& hello, const NodeLine& seen) {
    const LoginEndpoints endpoints = EndpointsOf(hello);
    if (seen.rest.size() < 2 || endpoints.to.empty()) {
      return;
    }
    wire::Request request;
    request.mutable_join()->set_address(Reachable(seen.rest[1], endpoints.to));
    link_.Ask(std::move(request), [](const auto&) {});  // the node reports back
  }

  void OnDone(const Host& host, const Outcome& outcome) {
    const bool is_up = outcome.line &&
                       outcome.line->word == NodeLine::Word::kUp &&
                       outcome.line->rest.size() >= 3;
    SavedCluster::Node& node = *cluster_.Find(host);
    if (!is_up) {
      ++failed_;
      // A script that reports failure has left nothing new running.
      if (outcome.began && !outcome.line) {
        node.state = SavedCluster::State::kMaybe;
      } else if (RejectsOptions(outcome)) {
        plan_.Reject(host);
      }
      report_.Failure(
          fmt::format("{}: {}", FormatHost(host), ExplainFailure(outcome)));
      return;
    }
    const std::string& name = outcome.line->rest[0];
    const std::string& how = outcome.line->rest[2];
    node.name = name;
    node.state = how == "by-hand" ? SavedCluster::State::kByHand
                                  : SavedCluster::State::kUp;
    auto [first, is_new] = hosts_of_.try_emplace(name, FormatHost(host));
    const bool is_started = how != "running" && how != "by-hand";
    std::string what =
        how == "upgraded"    ? "is up; it replaced an ssid of another release"
        : how == "restarted" ? "is up; it replaced an ssid with other options"
        : is_started         ? "is up"
                             : "is up already";
    if (name == home_.name) {
      what = "is this machine";
    } else if (!is_new) {
      what = "is up; it is the same machine as " + first->second;
    }
    report_.Line(fmt::format("{}: node {} {}", FormatHost(host), name, what));
    if (how == "by-hand" && plan_.SourceFor(host) == OptionSource::kGiven) {
      report_.Failure(
          fmt::format("{}: --ssid has no effect on an ssid that was started by "
                      "hand; stop it there first (`{} leave`)",
                      FormatHost(host), outcome.ssictl));
    }
    if (const auto lack = outcome.line->Rest(3); !lack.empty()) {
      report_.Failure(
          fmt::format("{}: it takes no guests, because it lacks: {}; run `{} "
                      "check` there for advice",
                      FormatHost(host), lack, outcome.ssictl));
    }
    if (is_started && outcome.ssictl != Outcome().ssictl) {
      install_paths_[outcome.ssictl].push_back(host);
    }
  }

  void ReportInstallPaths() {
    for (const auto& [place, hosts] : install_paths_) {
      report_.Line(fmt::format(
          "on {}{} ssictl is {}", FormatHost(hosts.front()),
          hosts.size() > 1 ? fmt::format(" and {} more", hosts.size() - 1) : "",
          place));
    }
  }

  void Show() {
    report_.Progress(fan_out_->Progress());
    show_.Start(Report::kShowEvery, [this] { Show(); });
  }

  const UpOptions& options_;
  const proto::Key& key_;
  const Home home_;
  ClusterPlan& plan_;
  SavedCluster& cluster_;
  Report& report_;
  std::set<std::string> taken_;
  std::map<std::string, std::string> hosts_of_;  // by node name
  // Hosts by the path of their ssictl, if that is not in PATH.
  std::map<std::string, std::vector<Host>> install_paths_;
  std::optional<Programs> programs_;
  std::size_t failed_ = 0;
  Passwords passwords_;
  Loop loop_;
  proto::ControlLink link_;
  Timer show_;
  std::optional<FanOut> fan_out_;
};

// Starts or replaces the ssid of each host. Returns true if all are up.
Result<bool> StartHosts(const UpOptions& options, const proto::Key& key,
                        const Home& home, ClusterPlan& plan, Report& report) {
  std::size_t failed = 0;
  if (plan.cluster().nodes.empty()) {
    report.Line(
        fmt::format("add hosts with `ssictl up HOST...`, or join from another "
                    "machine with `ssid --join {}`",
                    Reachable(home.address, HostName())));
    if (ClusterWideOptions(options.ssid) != options.ssid) {
      report.Failure(
          "some options of --ssid have no effect on this machine, only on "
          "hosts that you add; see ssictl(1)");
    }
  } else {
    SSI_TRY(SaveCluster(plan.Provisional()));
    SSI_ASSIGN(failed, ClusterStartup(options, key, home, plan, report).Run());
  }
  SSI_TRY(SaveCluster(plan.cluster()));
  if (plan.LeavesHomeBehind()) {
    report.Failure(
        "--ssid has no effect on this machine, because it is for some hosts "
        "only; without hosts, `ssictl up --ssid` changes all nodes");
  }
  return failed == 0;
}

std::optional<pid_t> PidOfSsid() {
  const auto ssid = FindSsid();
  return ssid && *ssid ? std::optional((*ssid)->pid) : std::nullopt;
}

Result<bool> StartAll(const UpOptions& options, const SavedCluster& saved,
                      Report& report) {
  ClusterPlan plan(saved, options.hosts, options.settings());
  // Being a login node is a property of this machine, whatever the hosts are.
  auto& own = plan.cluster().home.options;
  own = WithLoginOption(own, options.login_option.empty()
                                 ? LoginOptionOf(saved.home.options)
                                 : options.login_option);
  SSI_ASSIGN(const proto::Key key, EnsureKey(report));
  SSI_ASSIGN(const Home home,
             EnsureHome(key, plan.cluster().home, plan.source_for_home(),
                        Outdated::kReplace, report));
  return StartHosts(options, key, home, plan, report);
}

}  // namespace

Result<bool> BringUp(const UpOptions& options, Report& report) {
  SSI_ASSIGN(UniqueFd lock, LockCluster(report));
  SSI_ASSIGN(const SavedCluster saved, LoadCluster());
  const Placements placements = Placements::Record();
  const auto ssid_before = PidOfSsid();
  auto all_up = StartAll(options, saved, report);
  if (const auto ssid = PidOfSsid();
      !all_up && ssid_before && ssid && ssid != ssid_before) {
    // The local ssid was started again as before, and the hosts must rejoin it.
    (void)StartAll({.hosts = {},
                    .ssid = {},
                    .patience = options.patience,
                    .can_ask = options.can_ask},
                   saved, report);
  }
  placements.Restore(report);
  return all_up;
}

}  // namespace ssi::up
