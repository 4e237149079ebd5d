// ssimon's UI state: the data from the daemon and the user's selections. Input
// events update the state and may yield a request for the daemon. Does no I/O
// and uses no clock. Updated by monitor.cc and feed.cc, rendered by screen.cc.
#ifndef SSI_NODE_MONITOR_MODEL_H_
#define SSI_NODE_MONITOR_MODEL_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "proto/control.pb.h"
#include "proto/direct_totals.h"

namespace ssi::monitor {

struct Key {
  enum class Kind : std::uint8_t {
    kCharacter,
    kUp,
    kDown,
    kPageUp,
    kPageDown,
    kFirst,
    kLast,
    kEnter,
    kEscape,
    kErase,
    kTab,
    kClick,  // mouse click
  };
  Kind kind = Kind::kCharacter;
  char character = 0;
  std::size_t line = 0;  // screen line, for kClick
};

// The item shown on a screen line.
struct ScreenItem {
  enum class Kind : std::uint8_t { kNothing, kNode, kProcess };
  Kind kind = Kind::kNothing;
  std::size_t index = 0;  // into the node list, or into Listed()
};

enum class Mode : std::uint8_t {
  kProcesses,  // the process list has the focus
  kNodes,      // the node list has the focus
  kFilter,     // typing a filter
  kMove,       // choosing the target node of a migration
  kHelp,
};

enum class Order : std::uint8_t { kCpu, kMemory, kCalls, kHops, kPlace, kPid };
const char* NameOf(Order order);

struct Model {
  // Data from the daemon. The local node is listed first.
  wire::NodesResponse nodes;
  wire::ProcessesResponse processes;
  proto::DirectTotals direct;
  std::string trouble;  // why the data is stale; empty if it is current
  // User input.
  bool all = false;  // show the processes of all nodes
  Mode mode = Mode::kProcesses;
  Order order = Order::kCpu;
  std::string filter;
  std::string chosen;  // IdOf() the selected process; survives sorting
  std::string chosen_node;
  std::string typed;    // node name prefix typed so far
  std::string message;  // outcome of the last request
  bool quit = false;
};

// Returns a cluster-wide id. A pid is unique only on its home node.
std::string IdOf(const wire::ProcessStatus& process);
// Returns the selected process, or nullptr.
const wire::ProcessStatus* SelectedProcess(const Model& model);
// Returns the processes that match the filter, sorted.
std::vector<const wire::ProcessStatus*> Listed(const Model& model);
// Selects the first listed process if the selected one is no longer listed.
void FixSelection(Model& model);
// Handles a key. `page` is the step of kPageUp and kPageDown. Returns the
// request to send to the daemon, if any.
std::optional<wire::Request> Press(Model& model, Key key, std::size_t page);
// Handles a click. Clicking a process and then a node migrates the process.
std::optional<wire::Request> Click(Model& model, ScreenItem spot);
// Describes the outcome of `request` for the user.
std::string DescribeOutcome(const wire::Request& request,
                            const wire::Response& response);

}  // namespace ssi::monitor

#endif  // SSI_NODE_MONITOR_MODEL_H_
