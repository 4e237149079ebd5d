#include "node/monitor/model.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/strings.h"
#include "proto/states.h"

namespace ssi::monitor {

namespace {

constexpr std::array<const char*, 6> kOrders = {"CPU",  "memory", "calls",
                                                "hops", "place",  "pid"};

bool MatchesFilter(const wire::ProcessStatus& process,
                   const std::string& filter) {
  std::string words = fmt::format(
      "{} {} {} {} {}", process.pid(), process.home(), process.where(),
      process.guest() ? "guest" : process.state(), process.command());
  return LowerCase(std::move(words)).find(LowerCase(filter)) !=
         std::string::npos;
}

bool ComesBefore(const wire::ProcessStatus& one,
                 const wire::ProcessStatus& other, Order order) {
  switch (order) {
    case Order::kCpu:
      return one.cpu() > other.cpu();
    case Order::kMemory:
      return one.memory() > other.memory();
    case Order::kCalls:
      return one.calls_per_second() > other.calls_per_second();
    case Order::kHops:
      return one.hops() > other.hops();
    case Order::kPlace:
      return one.where() < other.where();
    case Order::kPid:
      return false;  // already sorted by pid
  }
  return false;
}

// Returns the index after `key` moves the cursor from `at` in a list of `size`.
std::size_t Moved(std::size_t at, std::size_t size, Key::Kind key,
                  std::size_t page) {
  std::size_t last = size == 0 ? 0 : size - 1;
  switch (key) {
    case Key::Kind::kUp:
      return at - std::min<std::size_t>(at, 1);
    case Key::Kind::kDown:
      return std::min(at + 1, last);
    case Key::Kind::kPageUp:
      return at - std::min(at, page);
    case Key::Kind::kPageDown:
      return std::min(at + page, last);
    case Key::Kind::kFirst:
      return 0;
    case Key::Kind::kLast:
      return last;
    default:
      return at;
  }
}

void MoveInProcesses(Model& model, Key key, std::size_t page) {
  auto listed = Listed(model);
  auto at = std::ranges::find(listed, SelectedProcess(model));
  if (at != listed.end()) {
    auto index = static_cast<std::size_t>(at - listed.begin());
    model.chosen = IdOf(*listed[Moved(index, listed.size(), key.kind, page)]);
  }
}

std::size_t ChosenNode(const Model& model) {
  for (int i = 0; i < model.nodes.nodes_size(); ++i) {
    if (model.nodes.nodes(i).info().name() == model.chosen_node) {
      return static_cast<std::size_t>(i);
    }
  }
  return 0;
}

void MoveInNodes(Model& model, Key key, std::size_t page) {
  auto size = static_cast<std::size_t>(model.nodes.nodes_size());
  if (size > 0) {
    auto at = Moved(ChosenNode(model), size, key.kind, page);
    model.chosen_node = model.nodes.nodes(static_cast<int>(at)).info().name();
  }
}

// Selects the first node whose name starts with the typed prefix.
void TypeNode(Model& model, Key key) {
  if (key.kind == Key::Kind::kErase && !model.typed.empty()) {
    model.typed.pop_back();
  } else if (key.kind == Key::Kind::kCharacter) {
    model.typed += key.character;
  } else {
    return;
  }
  for (const auto& node : model.nodes.nodes()) {
    if (node.info().name().starts_with(model.typed)) {
      model.chosen_node = node.info().name();
      return;
    }
  }
  if (key.kind == Key::Kind::kCharacter) {
    model.typed.pop_back();  // no node matches
  }
}

// Returns a request addressed to the process's home node. The local daemon
// forwards it if necessary.
wire::Request RequestFor(const Model& model,
                         const wire::ProcessStatus& process) {
  wire::Request request;
  if (!model.nodes.nodes().empty() &&
      model.nodes.nodes(0).info().name() != process.home()) {
    request.set_at(process.home());
  }
  return request;
}

wire::Request MoveTo(wire::Request request, std::int32_t pid,
                     const std::string& node) {
  request.mutable_move()->set_pid(pid);
  request.mutable_move()->set_node(node);
  request.mutable_move()->set_wait(true);
  return request;
}

wire::Request Lock(wire::Request request, std::int32_t pid, bool locked) {
  request.mutable_steer()->set_pid(pid);
  request.mutable_steer()->set_locked(locked);
  return request;
}

// Handles the keys that act on the selected process.
std::optional<wire::Request> Steer(Model& model, char key) {
  const wire::ProcessStatus* process = SelectedProcess(model);
  if (process == nullptr) {
    model.message = "no process selected";
    return std::nullopt;
  }
  std::int32_t pid = process->pid();
  if (process->guest()) {
    model.message =
        fmt::format("process {} is a guest: its home node, {}, controls it",
                    pid, process->home());
    return std::nullopt;
  }
  switch (key) {
    case 'm':
      model.mode = Mode::kMove;
      model.typed.clear();
      for (const auto& node : model.nodes.nodes()) {
        if (GetState(node) == NodeState::kUp &&
            node.info().name() != process->where()) {
          model.chosen_node = node.info().name();
          break;
        }
      }
      return std::nullopt;
    case 'h':
      model.message = fmt::format("bringing process {} home ...", pid);
      return MoveTo(RequestFor(model, *process), pid, "");
    default:
      return Lock(RequestFor(model, *process), pid, key == 'l');
  }
}

std::optional<wire::Request> PressInMove(Model& model, Key key,
                                         std::size_t page) {
  switch (key.kind) {
    case Key::Kind::kEscape:
      model.mode = Mode::kProcesses;
      return std::nullopt;
    case Key::Kind::kEnter: {
      // Not null: FixSelection() leaves this mode if the process disappears.
      const wire::ProcessStatus& process = *SelectedProcess(model);
      std::int32_t pid = process.pid();
      model.mode = Mode::kProcesses;
      model.message =
          fmt::format("moving process {} to {} ...", pid, model.chosen_node);
      return MoveTo(RequestFor(model, process), pid, model.chosen_node);
    }
    case Key::Kind::kErase:
    case Key::Kind::kCharacter:
      TypeNode(model, key);
      return std::nullopt;
    default:
      MoveInNodes(model, key, page);
      return std::nullopt;
  }
}

void PressInFilter(Model& model, Key key) {
  if (key.kind == Key::Kind::kCharacter) {
    model.filter += key.character;
  } else if (key.kind == Key::Kind::kErase && !model.filter.empty()) {
    model.filter.pop_back();
  } else if (key.kind == Key::Kind::kEnter || key.kind == Key::Kind::kEscape) {
    model.mode = Mode::kProcesses;
    if (key.kind == Key::Kind::kEscape) {
      model.filter.clear();
    }
  }
  FixSelection(model);
}

std::optional<wire::Request> PressCharacter(Model& model, char key) {
  switch (key) {
    case 'q':
      model.quit = true;
      return std::nullopt;
    case '?':
      model.mode = Mode::kHelp;
      return std::nullopt;
    case '/':
      model.mode = Mode::kFilter;
      return std::nullopt;
    case 'a':
      model.all = !model.all;
      return std::nullopt;
    case 's':
      model.order = static_cast<Order>(
          (static_cast<std::size_t>(model.order) + 1) % kOrders.size());
      return std::nullopt;
    case 'b': {
      model.message = "bringing all processes home ...";
      wire::Request request;
      request.mutable_bring();
      return request;
    }
    case 'm':
    case 'h':
    case 'l':
    case 'u':
      return Steer(model, key);
    default:
      return std::nullopt;
  }
}

std::string DescribeMigration(const wire::MoveRequest& request,
                              const wire::MoveResponse& move) {
  return move.outcome() == wire::MoveResponse::MOVED
             ? fmt::format("process {} is on {} ({:.1f} ms)", request.pid(),
                           move.node(), move.milliseconds())
             : fmt::format("process {} was not moved: {}", request.pid(),
                           move.reason());
}

}  // namespace

const char* NameOf(Order order) {
  return kOrders.at(static_cast<std::size_t>(order));
}

std::string IdOf(const wire::ProcessStatus& process) {
  return fmt::format("{} {}", process.home(), process.pid());
}

const wire::ProcessStatus* SelectedProcess(const Model& model) {
  for (const auto& process : model.processes.processes()) {
    if (IdOf(process) == model.chosen) {
      return &process;
    }
  }
  return nullptr;
}

std::vector<const wire::ProcessStatus*> Listed(const Model& model) {
  std::vector<const wire::ProcessStatus*> listed;
  for (const auto& process : model.processes.processes()) {
    if (MatchesFilter(process, model.filter)) {
      listed.push_back(&process);
    }
  }
  std::ranges::sort(listed, {}, &wire::ProcessStatus::pid);
  std::ranges::stable_sort(listed,
                           [&model](const auto* one, const auto* other) {
                             return ComesBefore(*one, *other, model.order);
                           });
  return listed;
}

void FixSelection(Model& model) {
  auto listed = Listed(model);
  if (!std::ranges::contains(listed, SelectedProcess(model))) {
    model.chosen = listed.empty() ? "" : IdOf(*listed.front());
    // Cancel the choice of a target, which was meant for another process.
    model.mode = model.mode == Mode::kMove ? Mode::kProcesses : model.mode;
  }
}

std::optional<wire::Request> Press(Model& model, Key key, std::size_t page) {
  model.message.clear();
  switch (model.mode) {
    case Mode::kHelp:
      model.mode = Mode::kProcesses;
      return std::nullopt;
    case Mode::kFilter:
      PressInFilter(model, key);
      return std::nullopt;
    case Mode::kMove:
      return PressInMove(model, key, page);
    case Mode::kProcesses:
    case Mode::kNodes:
      break;
  }
  bool in_nodes = model.mode == Mode::kNodes;
  if (key.kind == Key::Kind::kCharacter) {
    return PressCharacter(model, key.character);
  }
  if (key.kind == Key::Kind::kTab) {
    model.mode = in_nodes ? Mode::kProcesses : Mode::kNodes;
  } else if (in_nodes) {
    MoveInNodes(model, key, page);
  } else {
    MoveInProcesses(model, key, page);
  }
  return std::nullopt;
}

std::optional<wire::Request> Click(Model& model, ScreenItem spot) {
  model.message.clear();
  if (spot.kind == ScreenItem::Kind::kNode && model.mode == Mode::kMove) {
    model.chosen_node =
        model.nodes.nodes(static_cast<int>(spot.index)).info().name();
    return PressInMove(model, {Key::Kind::kEnter}, 1);
  }
  model.mode = Mode::kProcesses;
  if (spot.kind != ScreenItem::Kind::kProcess) {
    return std::nullopt;
  }
  model.chosen = IdOf(*Listed(model).at(spot.index));
  return Steer(model, 'm');
}

std::string DescribeOutcome(const wire::Request& request,
                            const wire::Response& response) {
  switch (request.what_case()) {
    case wire::Request::kMove:
      return DescribeMigration(request.move(), response.move());
    case wire::Request::kSteer:
      return fmt::format("process {} {}", request.steer().pid(),
                         request.steer().locked()
                             ? "stays where it is"
                             : "may be moved by the balancer");
    case wire::Request::kBring: {
      const auto& left = response.departure();
      std::string text =
          fmt::format("{} of {} came home", left.gone(), left.all());
      for (const auto& why : left.stayed()) {
        text += "; " + why;
      }
      return text;
    }
    default:
      return "";
  }
}

}  // namespace ssi::monitor
