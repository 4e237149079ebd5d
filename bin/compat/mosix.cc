#include "compat/mosix.h"

#include <algorithm>
#include <array>
#include <map>
#include <sstream>

#include "base/files.h"

namespace ssi::compat {

Nodes::Nodes(std::vector<Node> nodes)
    : nodes_(std::move(nodes)), home_(nodes_.empty() ? "" : nodes_[0].name) {
  std::ranges::sort(nodes_, {}, &Node::name);
}

const Node* Nodes::Find(const std::string& what) const {
  if (auto number = ParseNumber<std::size_t>(what)) {
    return *number >= 1 && *number <= nodes_.size() ? &nodes_[*number - 1]
                                                    : nullptr;
  }
  auto found = std::ranges::find_if(nodes_, [&what](const Node& node) {
    return node.name == what ||
           node.address.substr(0, node.address.rfind(':')) == what;
  });
  return found == nodes_.end() ? nullptr : &*found;
}

std::optional<std::size_t> Nodes::NumberOf(const std::string& name) const {
  auto found = std::ranges::find(nodes_, name, &Node::name);
  return found == nodes_.end() ? std::nullopt
                               : std::optional(static_cast<std::size_t>(
                                     found - nodes_.begin() + 1));
}

Result<std::vector<std::string>> Nodes::InList(const std::string& list) const {
  std::vector<std::string> names;
  std::istringstream parts(list);
  for (std::string part; std::getline(parts, part, ',');) {
    const auto dash = part.find('-');
    const Node* first = Find(part.substr(0, dash));
    const Node* last =
        dash == std::string::npos ? first : Find(part.substr(dash + 1));
    if (first == nullptr || last == nullptr || last < first) {
      return Fail(ErrorCode::kInvalid, "{} is not a list of nodes (like 1-3,5)",
                  list);
    }
    for (const Node* node = first; node <= last; ++node) {
      names.push_back(node->name);
    }
  }
  return names;
}

Result<Command> FromMigrate(const std::vector<std::string>& words,
                            const Nodes& nodes) {
  if (words.size() != 2) {
    return Fail(ErrorCode::kInvalid,
                "usage: migrate PID "
                "{{NODE|home|balance|freeze|continue|checkpoint}}");
  }
  const std::string& pid = words[0];
  const std::string& where = words[1];
  const std::map<std::string, Command> counterparts = {
      {"home", {"ssictl", "home", pid}},
      {"balance", {"ssictl", "unlock", pid}},
      {"freeze", {"ssictl", "kill", "-s", "STOP", pid}},
      {"continue", {"ssictl", "kill", "-s", "CONT", pid}},
      {"checkpoint", {"ssictl", "checkpoint", pid}},
  };
  if (auto known = counterparts.find(where); known != counterparts.end()) {
    return known->second;
  }
  const Node* node = nodes.Find(where);
  if (node == nullptr) {
    return Fail(ErrorCode::kInvalid, "no node {} (see ssictl nodes)", where);
  }
  return Command{"ssictl", "migrate", pid, node->name};
}

std::optional<Command> FromMosctl(const std::string& word) {
  constexpr std::array kSame = {"stay",  "nostay",  "lstay", "nolstay",
                                "block", "noblock", "quiet", "noquiet",
                                "expel", "bring"};
  // "-stay" is a synonym for "nostay".
  const std::string meant =
      word.starts_with('-') ? "no" + word.substr(1) : word;
  return std::ranges::find(kSame, meant) == kSame.end()
             ? std::nullopt
             : std::optional(Command{"ssictl", meant});
}

}  // namespace ssi::compat
