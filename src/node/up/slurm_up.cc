#include "node/up/slurm_up.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "base/clock.h"
#include "base/paths.h"
#include "node/control/control_client.h"
#include "node/membership/reachable_address.h"
#include "node/up/host_errors.h"
#include "node/up/programs.h"
#include "node/up/srun_step.h"
#include "node/up/start_ssid.h"
#include "proto/key_line.h"
#include "proto/states.h"

namespace ssi::up {

namespace {

using namespace std::chrono_literals;
using Word = NodeLine::Word;

// Slurm may run the administrator's prolog on each machine first.
constexpr Nanos kHelloLimit = 90s;
constexpr Nanos kInstallLimit = 120s;
// Exceeds the time that `ssictl node start` waits to see home.
constexpr Nanos kUpLimit = 30s;

// The machines of one srun that have not yet sent the expected line.
using Waiting = std::set<std::string>;

class SlurmStartup {
 public:
  SlurmStartup(const Allocation& allocation, const UpOptions& options,
               proto::Key key, Report& report)
      : allocation_(allocation),
        options_(options),
        key_(std::move(key)),
        report_(report) {}

  Result<bool> Run() {
    SSI_ASSIGN(programs_, Programs::Here());
    SSI_TRY(MakePrivateDir(RuntimeDir()));
    SSI_ASSIGN(auto running, FindSsid());
    if (running && options_.settings() != DaemonSettings()) {
      report_.Failure(
          "in a Slurm job, --ssid and --port have no effect on nodes that are "
          "up already; run `ssictl down` first to change them");
    }
    if (!allocation_.here.empty() && !running &&
        !StartNodes({allocation_.here})) {
      return false;
    }
    SSI_ASSIGN(home_,
               EnsureHome(key_, options_.home_settings(), OptionSource::kGiven,
                          Outdated::kKeep, report_));
    SSI_ASSIGN(auto missing, Missing());
    bool all = true;
    for (const auto& [component, nodes] : missing) {
      all = StartNodes(nodes) && all;
    }
    return all;
  }

 private:
  // Node names by job component. A step covers one component.
  using Components = std::map<unsigned, std::vector<std::string>>;

  Result<Components> Missing() const {
    wire::Request request;
    request.mutable_nodes();
    SSI_ASSIGN(auto answer, AskDaemon(ControlSocketPaths(), request));
    Components missing;
    for (const auto& node : allocation_.nodes) {
      bool is_up =
          std::ranges::any_of(answer.nodes().nodes(), [&](const auto& known) {
            return known.info().name() == node.name &&
                   GetState(known) == NodeState::kUp;
          });
      if (!is_up) {
        missing[node.component].push_back(node.name);
      }
    }
    return missing;
  }

  Result<SrunStep> StartStep(const std::vector<std::string>& nodes,
                             NodeScript::Task task) const {
    StepNodes place{.nodes = nodes, .is_home = !home_};
    const AllocatedNode* first = allocation_.Find(nodes.front());
    if (allocation_.has_components && first != nullptr) {
      place.component = first->component;
    }
    return SrunStep::Start(place, ScriptText({task, programs_->name()}),
                           RuntimeDir() + "/srun.log");
  }

  // Waits until each node in `open` sends `word` or a failure, which is
  // reported. Nodes that did not answer remain in `open`.
  void Await(SrunStep& step, Waiting& open, Word word, Nanos limit,
             const std::function<void(const NodeLine&)>& on_line) {
    const Nanos deadline = SystemClock().Monotonic() + limit;
    while (!open.empty()) {
      report_.Progress(fmt::format("waiting for {} of {}", open.size(),
                                   allocation_.nodes.size()));
      auto line = step.Next(deadline);
      if (!line) {
        return;
      }
      if (line->word == Word::kFailed && open.erase(line->host) > 0) {
        Fails(line->host, ExplainFailure({line, {}}));
        continue;
      }
      if (line->word == word) {
        open.erase(line->host);
      }
      on_line(*line);
    }
  }

  void Fails(const std::string& node, const std::string& why) {
    good_ = false;
    report_.Failure(fmt::format("{}: {}", node, why));
  }

  void FailAll(const Waiting& open, const std::string& why) {
    for (const auto& node : open) {
      Fails(node, why);
    }
  }

  // Returns true if all `nodes` are up. If home_ is unset, starts the home
  // node.
  bool StartNodes(const std::vector<std::string>& nodes) {
    good_ = true;
    auto begun = Begin(nodes);
    if (!begun) {
      FailAll({nodes.begin(), nodes.end()}, begun.error().message);
      return false;
    }
    if (!missing_.empty()) {
      begun->End();
      if (!Install()) {
        return false;
      }
      begun = Begin(nodes);
      if (!begun) {
        FailAll({nodes.begin(), nodes.end()}, begun.error().message);
        return false;
      }
    }
    Finish(*begun);
    return good_;
  }

  // Starts the step and records which nodes lack the programs.
  Result<SrunStep> Begin(const std::vector<std::string>& nodes) {
    SSI_ASSIGN(SrunStep step,
               StartStep(nodes, NodeScript::Task::kStartForeground));
    missing_.clear();
    greeted_.clear();
    Waiting open(nodes.begin(), nodes.end());
    Await(step, open, Word::kHello, kHelloLimit, [this](const NodeLine& line) {
      if (line.word != Word::kHello || line.rest.empty()) {
        return;
      }
      if (line.rest[0] == "missing") {
        missing_.push_back(line.host);
      }
      greeted_.insert(line.host);
      home_address_ = EndpointsOf(line).from;
    });
    FailAll(open, step.Trouble());
    return step;
  }

  // Ignores write errors; the nodes report any failure.
  void Copy(std::string_view bytes, SrunStep& step) {
    constexpr std::size_t kPart = std::size_t{1} << 18;
    report_.Copying(bytes.size());
    for (std::size_t sent = 0;
         sent < bytes.size() && step.Send(bytes.substr(sent, kPart));
         sent += kPart) {
      report_.Progress(fmt::format("copying the programs ({} %)",
                                   100 * sent / bytes.size()));
    }
  }

  bool Install() {
    auto parcel = programs_->Archive();
    auto step = StartStep(missing_, NodeScript::Task::kInstall);
    if (!parcel || !step) {
      FailAll({missing_.begin(), missing_.end()},
              parcel ? step.error().message : parcel.error().message);
      return false;
    }
    Copy(FirstLine({}) + **parcel, *step);
    step->EndInput();
    Waiting open(missing_.begin(), missing_.end());
    Await(*step, open, Word::kEnded, kInstallLimit, [](const auto&) {});
    FailAll(open, step->Trouble());
    step->End();
    return good_;
  }

  void Finish(SrunStep& step) {
    if (greeted_.empty()) {
      step.End();
      return;
    }
    (void)step.Send(FirstLine(OptionsOfNodes()) + proto::KeyLine(key_));
    step.EndInput();
    Waiting open = greeted_;
    Await(step, open, Word::kUp, kUpLimit, [this](const NodeLine& line) {
      if (line.word == Word::kSeen && line.rest.size() > 1) {
        JoinThere(line);
      } else if (line.word == Word::kUp && home_) {
        report_.Line(fmt::format("node {} is up", line.host));
      }
    });
    FailAll(open, step.Trouble());
  }

  // The remote ssid runs but cannot reach home. Connections may work in only
  // one direction, so join from here.
  static void JoinThere(const NodeLine& seen) {
    wire::Request request;
    request.mutable_join()->set_address(Reachable(seen.rest[1], seen.host));
    (void)AskDaemon(ControlSocketPaths(), request);  // the node reports back
  }

  [[nodiscard]] std::vector<std::string> OptionsOfNodes() const {
    std::vector<std::string> options;
    if (home_) {
      options = {"--home", home_->name, "--home-started",
                 std::to_string(home_->incarnation)};
    }
    // The remaining options are for ssid.
    options.insert(options.end(),
                   {"--", "--listen", fmt::format("0.0.0.0:{}", options_.port),
                    "--accept-jobs"});
    if (home_) {
      options.insert(options.end(),
                     {"--join", Reachable(home_->address, home_address_)});
    }
    options.insert(options.end(), options_.ssid.begin(), options_.ssid.end());
    return options;
  }

  const Allocation& allocation_;
  const UpOptions& options_;
  proto::Key key_;
  Report& report_;
  std::optional<Programs> programs_;
  std::optional<Home> home_;
  bool good_ = true;  // no node of the current StartNodes() has failed
  std::vector<std::string> missing_;  // nodes that lack the programs
  Waiting greeted_;
  std::string home_address_;  // home's address as seen by the nodes
};

}  // namespace

Result<bool> BringUpInSlurm(const Allocation& allocation,
                            const UpOptions& options, Report& report) {
  SSI_ASSIGN(proto::Key key, EnsureKey(report));
  return SlurmStartup(allocation, options, std::move(key), report).Run();
}

}  // namespace ssi::up
