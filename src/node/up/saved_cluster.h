// State file in which `ssictl up` records its hosts and options on the machine
// where it ran. A later `ssictl up` reads it to repair the cluster, and `ssictl
// down` to stop it.
#ifndef SSI_NODE_UP_SAVED_CLUSTER_H_
#define SSI_NODE_UP_SAVED_CLUSTER_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "node/up/host_list.h"
#include "node/up/report.h"

namespace ssi::up {

// The values of --port and --ssid for one daemon.
struct DaemonSettings {
  std::uint16_t port = 0;  // 0: any free port
  std::vector<std::string> options{};

  bool operator==(const DaemonSettings&) const = default;
};

struct SavedCluster {
  // Whether an ssid runs on a host.
  enum class State : std::uint8_t {
    kNothing,
    kMaybe,  // a login started, but its outcome is unknown
    kUp,
    kByHand,  // an ssid was already running; never stop it
  };
  struct Node {
    Host host{};
    std::string name{};  // node name, reused on restart
    State state = State::kNothing;
    DaemonSettings settings{};
  };

  bool is_up = false;         // cleared by `ssictl down`
  DaemonSettings defaults{};  // for hosts that are added later
  DaemonSettings home{};  // of its options, only the cluster-wide ones apply
  std::vector<Node> nodes{};

  [[nodiscard]] Node* Find(const Host& host);
  [[nodiscard]] std::vector<Host> hosts() const;
  // Adds new hosts, with the default settings. For known hosts, updates the
  // slot count if one is given.
  void Add(const std::vector<Host>& more);
  // Removes hosts that are not running and not in `but`, so that a mistyped
  // name is not retried forever.
  void DropFailed(const std::vector<Host>& but);
};

// The format is the line "ssi cluster 1" followed by lines of words. Later
// releases must be able to read it. The parser ignores anything that they add.
std::string FormatCluster(const SavedCluster& cluster);
// Fails with kUnsupported if the format version is too new.
Result<SavedCluster> ParseCluster(std::string_view text);

// The path is per machine, because the home directory may be shared.
Result<std::string> ClusterPath();
// Returns an empty cluster if there is no state file.
Result<SavedCluster> LoadCluster();

Status SaveCluster(const SavedCluster& cluster);
// Locks the state file. Prints a notice if it must wait for another command.
Result<UniqueFd> LockCluster(Report& report);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_SAVED_CLUSTER_H_
