#include "node/up/batch_job.h"

#include <algorithm>

#include "node/up/allocation.h"
#include "node/up/saved_cluster.h"
#include "node/up/slurm_up.h"
#include "node/up/start_ssid.h"

namespace ssi::up {

namespace {

// Spells out the allocation in `options`, because ssh is unaware of the job.
UpOptions ForHosts(const Allocation& allocation, UpOptions options) {
  for (const auto& node : allocation.nodes) {
    if (node.name != allocation.here) {
      options.hosts.push_back({{}, node.name, 0, node.cpus});
    }
  }
  // A repeated command without --ssid keeps the options of the first.
  const auto saved = LoadCluster();
  if (options.ssid.empty() && saved && saved->is_up &&
      std::ranges::contains(saved->defaults.options, "--ends-with")) {
    return options;
  }
  options.ssid.insert(options.ssid.begin(),
                      {"--owner", "share", "--ends-with", allocation.Names()});
  return options;
}

// Handles a job whose only machine is this one.
Result<bool> BringUpAlone(const UpOptions& options, Report& report) {
  SSI_ASSIGN(proto::Key key, EnsureKey(report));
  SSI_TRY(EnsureHome(
      key, options.home_settings(),
      options.ssid.empty() ? OptionSource::kSaved : OptionSource::kGiven,
      Outdated::kReplace, report));
  SavedCluster cluster;
  cluster.is_up = true;
  SSI_TRY(SaveCluster(cluster));  // for BringDown
  return true;
}

}  // namespace

Result<bool> BringUpHere(const UpOptions& options, Report& report) {
  if (!options.ssid.empty()) {
    if (auto valid = CheckSsidOptions(WithoutConfigFile(options.ssid));
        !valid) {
      return std::unexpected(
          valid.error().WithContext("nothing was changed: --ssid"));
    }
  }
  SSI_ASSIGN(auto allocation, FindAllocation(CurrentBatchEnvironment()));
  if (!allocation || !options.hosts.empty()) {
    return BringUp(options, report);
  }
  report.Line(fmt::format("job {} of {}: {} machine{}", allocation->job,
                          NameOf(allocation->system), allocation->nodes.size(),
                          allocation->nodes.size() == 1 ? "" : "s"));
  if (allocation->system == Allocation::System::kSlurm) {
    return BringUpInSlurm(*allocation, options, report);
  }
  const UpOptions by_ssh = ForHosts(*allocation, options);
  return by_ssh.hosts.empty() ? BringUpAlone(options, report)
                              : BringUp(by_ssh, report);
}

Result<bool> BringDownHere(const DownOptions& options, Report& report) {
  SSI_ASSIGN(auto allocation, FindAllocation(CurrentBatchEnvironment()));
  bool in_slurm =
      allocation && allocation->system == Allocation::System::kSlurm;
  return in_slurm && options.hosts.empty()
             ? BringDownInSlurm(*allocation, options, report)
             : BringDown(options, report);
}

}  // namespace ssi::up
