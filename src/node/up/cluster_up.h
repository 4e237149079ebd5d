// Implements `ssictl up` over ssh: starts ssid here and on each host, copying
// the programs if necessary. Called by batch_job.cc; slurm_up.cc shares the
// local setup.
#ifndef SSI_NODE_UP_CLUSTER_UP_H_
#define SSI_NODE_UP_CLUSTER_UP_H_

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "node/up/daemon_options.h"
#include "node/up/host_list.h"
#include "node/up/node_choice.h"
#include "node/up/report.h"

namespace ssi::up {

struct UpOptions {
  std::vector<Host> hosts;        // in addition to the saved hosts
  std::uint16_t port = 0;         // for the hosts; 0: any free port
  std::vector<std::string> ssid;  // extra options for their ssid
  std::chrono::seconds patience{30};
  bool can_ask = false;        // a terminal is available for prompts
  std::string login_option{};  // for this machine; empty: as before

  [[nodiscard]] DaemonSettings settings() const { return {port, ssid}; }
  [[nodiscard]] DaemonSettings home_settings() const {
    return {port, WithLoginOption(ssid, login_option)};
  }
};

// Forms a cluster of this machine and the hosts, or starts its missing nodes.
// Returns true if all are up. Failures go to `report`.
Result<bool> BringUp(const UpOptions& options, Report& report);

// EnsureKey creates the cluster key if it is missing, and EnsureHome starts the
// local ssid if none runs, with those options that concern the whole cluster.
// Both report their actions.
enum class Outdated : std::uint8_t { kKeep, kReplace };
Result<proto::Key> EnsureKey(Report& report);
Result<Home> EnsureHome(const proto::Key& key, const DaemonSettings& settings,
                        OptionSource source, Outdated outdated, Report& report);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_CLUSTER_UP_H_
