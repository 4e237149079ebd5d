#ifndef SSI_UP_NODE_COMMAND_H_
#define SSI_UP_NODE_COMMAND_H_

#include <string>
#include <vector>

namespace ssi::up {

// What `ssictl node` does on a machine that is to be a node, started there by
// the script of node_script.h. Each prints its lines, and returns an exit
// status.

struct NodeStart {
  bool foreground = false;  // this program becomes ssid
  // Of the node that has asked for it: up is who sees it. Empty: who serves.
  std::string home;
  std::string home_started;       // its incarnation: others may have its name
  double limit_seconds = 15;      // until they see each other
  std::vector<std::string> ssid;  // options
};
// The key comes by standard input. An ssid that runs already is taken into the
// cluster of the home, and left as it is.
int RunNodeStart(NodeStart start);

int RunNodeEnd(double limit_seconds);

}  // namespace ssi::up

#endif  // SSI_UP_NODE_COMMAND_H_
