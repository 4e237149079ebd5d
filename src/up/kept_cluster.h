#ifndef SSI_UP_KEPT_CLUSTER_H_
#define SSI_UP_KEPT_CLUSTER_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "up/host_list.h"
#include "up/report.h"

namespace ssi::up {

// What `ssictl up` remembers on the machine where it was typed, so that it can
// repair its cluster, and `ssictl down` end it.
struct KeptCluster {
  // What runs on a host.
  enum class State : std::uint8_t {
    kNothing,
    kMaybe,  // a login was under way, and its end was not seen
    kUp,
    kByHand,  // an ssid that was there before: not ours to end
  };
  struct Node {
    Host host{};
    std::string name{};  // that it had, and is to have again
    State state = State::kNothing;
  };

  bool is_up = false;  // since then `ssictl down` was not said
  std::uint16_t port = 0;
  std::vector<std::string> options{};  // for each ssid
  std::vector<Node> nodes{};

  [[nodiscard]] Node* Find(const Host& host);
  [[nodiscard]] std::vector<Host> hosts() const;
  // Adds those that it does not have; the others get new slots, if they have
  // any.
  void Add(const std::vector<Host>& more);
  // Leaves out what does not run and is none of these: a name that was mistyped
  // is not tried for ever.
  void DropFailed(const std::vector<Host>& but);
};

// Its file: a line "ssi cluster 1", then lines of words. Later releases must
// read what this one has written; what they add to it is left out here.
std::string FormatCluster(const KeptCluster& cluster);
// kUnsupported for a file of a form that only a later release knows.
Result<KeptCluster> ParseCluster(std::string_view text);

// The file of this machine: a home folder may be shared with others.
Result<std::string> ClusterPath();
// An empty one where nothing was kept.
Result<KeptCluster> LoadCluster();
// False where there is nothing to be made up again.
bool KeepsHosts();
Status SaveCluster(const KeptCluster& cluster);
// One command at a time changes it; the others wait, and say so.
Result<UniqueFd> LockCluster(Report& report);

}  // namespace ssi::up

#endif  // SSI_UP_KEPT_CLUSTER_H_
