// Implements `ssictl node start` and `ssictl node end`, which the script in
// node_script.h runs on each host. Both print NodeLine status lines and return
// an exit status. Called by bin/ssictl_up.cc.
#ifndef SSI_NODE_UP_NODE_COMMAND_H_
#define SSI_NODE_UP_NODE_COMMAND_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace ssi::up {

// Options of `ssictl node start`.

struct NodeStart {
  bool foreground = false;  // exec ssid instead of daemonizing it
  // Name of the node that runs `ssictl up`. This node is up once it sees that
  // node or, if empty, as soon as ssid is serving.
  std::string home;
  std::string home_started;  // its incarnation, since names can repeat
  // Home started this node, so it is of the same cluster even if a different
  // protocol prevents checking the key.
  bool is_known = false;
  double limit_seconds = 15;      // timeout for seeing that node
  std::vector<std::string> ssid;  // options
  // If set, this many words at the end of `ssid` are OptionSource::kSaved.
  std::optional<std::size_t> saved;
};
// Reads the key from stdin. An ssid that is already running is replaced if it
// is outdated (replace_ssid.h), and otherwise joined to home's cluster.
int RunNodeStart(NodeStart start);

int RunNodeEnd(double limit_seconds);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_NODE_COMMAND_H_
