// What ssimon knows, and what its user has chosen. Keys change it, and may make
// a request to the daemon; no time passes in here, and nothing waits.
#ifndef SSI_MONITOR_MODEL_H_
#define SSI_MONITOR_MODEL_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "proto/control.pb.h"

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
    kClick,  // of the mouse
  };
  Kind kind = Kind::kCharacter;
  char character = 0;
  std::size_t line = 0;  // of the screen, for kClick
};

// What a line of the screen shows.
struct Spot {
  enum class Kind : std::uint8_t { kNothing, kNode, kProcess };
  Kind kind = Kind::kNothing;
  std::size_t index = 0;  // among the nodes, or the Listed
};

enum class Mode : std::uint8_t {
  kProcesses,  // keys are for the list of processes
  kNodes,      // or for that of the nodes
  kFilter,     // a filter is typed
  kMove,       // the node is chosen to which a process goes
  kHelp,
};

enum class Order : std::uint8_t { kCpu, kMemory, kCalls, kHops, kPlace, kPid };
const char* NameOf(Order order);

struct Model {
  // From the daemon. Nodes: the one that was asked is the first.
  wire::NodesResponse nodes;
  wire::ProcessesResponse processes;
  std::string trouble;  // why there is nothing newer; empty: there is
  // From the user.
  bool all = false;  // the processes of all nodes, not only this one's
  Mode mode = Mode::kProcesses;
  Order order = Order::kCpu;
  std::string filter;
  std::string chosen;  // IdOf a process: it stays so wherever the list has it
  std::string chosen_node;
  std::string typed;    // the beginning of its name
  std::string message;  // what came of the last request
  bool quit = false;
};

// Process ids are those of a process's home.
std::string IdOf(const wire::ProcessStatus& process);
// nullptr: there is none.
const wire::ProcessStatus* ChosenOf(const Model& model);
// The processes that the filter lets through, in their order.
std::vector<const wire::ProcessStatus*> Listed(const Model& model);
// After news: what is chosen exists, if anything does.
void Settle(Model& model);
// `page`: how far kPageUp and kPageDown go. What the daemon is to be asked.
std::optional<wire::Request> Press(Model& model, Key key, std::size_t page);
// One on a process and then one on a node move it there.
std::optional<wire::Request> Click(Model& model, Spot spot);
// What has come of it.
std::string Told(const wire::Request& request, const wire::Response& response);

}  // namespace ssi::monitor

#endif  // SSI_MONITOR_MODEL_H_
