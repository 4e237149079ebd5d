#include "fs/mount/control_tree.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/files.h"

namespace ssi::mfs {

namespace {

using Path = std::vector<std::string>;

Path PartsOf(const std::string& path) {
  Path parts;
  for (std::size_t at = 0; at < path.size();) {
    const std::size_t end = std::min(path.find('/', at), path.size());
    parts.push_back(path.substr(at, end - at));
    at = end + 1;
  }
  return parts;
}

std::unexpected<Error> None() {
  return FailErrno(ENOENT, "no such file");
}

struct NodeFile {
  std::string_view name;
  std::string (*text)(const wire::NodeStatus&);
};
constexpr std::array kOfNode = {
    NodeFile{"state",
             [](const auto& node) {
               return node.state();
             }},
    NodeFile{"load",
             [](const auto& node) {
               return fmt::format("{:.2f}", node.load().runnable());
             }},
    NodeFile{"speed",
             [](const auto& node) {
               return fmt::format("{:.2f}", node.load().speed());
             }},
    NodeFile{"cpus",
             [](const auto& node) {
               return std::to_string(node.info().cpus_size());
             }},
    NodeFile{"memory",
             [](const auto& node) {
               return std::to_string(node.info().memory_total());
             }},
    NodeFile{"free",
             [](const auto& node) {
               return std::to_string(node.load().memory_free());
             }},
    NodeFile{"guests", [](const auto& node) {
               return std::to_string(node.load().guests());
             }}};

constexpr std::array<std::string_view, 4> kOfProcess = {"command", "where",
                                                        "why", "goto"};

const wire::NodeStatus* Find(const wire::NodesResponse& nodes,
                             const std::string& name) {
  auto found = std::ranges::find_if(nodes.nodes(), [&name](const auto& node) {
    return node.info().name() == name;
  });
  return found == nodes.nodes().end() ? nullptr : &*found;
}

const wire::ProcessStatus* Find(const wire::ProcessesResponse& processes,
                                const std::string& name) {
  const auto pid = ParseNumber<std::int32_t>(name);
  auto found =
      std::ranges::find_if(processes.processes(), [pid](const auto& process) {
        return !process.guest() && process.pid() == pid;
      });
  return found == processes.processes().end() ? nullptr : &*found;
}

}  // namespace

Result<wire::NodesResponse> ControlTree::Nodes() const {
  wire::Request request;
  request.mutable_nodes();
  SSI_ASSIGN(auto response, ask_(request));
  return response.nodes();
}

Result<wire::ProcessesResponse> ControlTree::Processes() const {
  wire::Request request;
  request.mutable_processes();
  SSI_ASSIGN(auto response, ask_(request));
  return response.processes();
}

Result<ControlTree::Kind> ControlTree::Look(const std::string& path) const {
  const Path parts = PartsOf(path);
  if (parts.empty()) {
    return Kind::kDirectory;
  }
  // The path exists if its parent directory lists it.
  const auto slash = path.rfind('/');
  SSI_ASSIGN(auto names,
             List(slash == std::string::npos ? "" : path.substr(0, slash)));
  if (!std::ranges::contains(names, parts.back())) {
    return None();
  }
  return KindOf(path);
}

ControlTree::Kind ControlTree::KindOf(const std::string& path) {
  const Path parts = PartsOf(path);
  if (parts.size() < 3 && path != "locks") {
    return Kind::kDirectory;
  }
  return parts.back() == "goto" ? Kind::kCommand : Kind::kText;
}

Result<std::vector<std::string>> ControlTree::List(
    const std::string& path) const {
  const Path parts = PartsOf(path);
  std::vector<std::string> names;
  if (parts.empty()) {
    return std::vector<std::string>{"locks", "nodes", "processes"};
  }
  if (parts[0] == "nodes" && parts.size() <= 2) {
    SSI_ASSIGN(auto nodes, Nodes());
    if (parts.size() == 2 && Find(nodes, parts[1]) == nullptr) {
      return None();
    }
    for (const auto& node : nodes.nodes()) {
      names.push_back(node.info().name());
    }
    if (parts.size() == 2) {
      names.clear();
      for (const NodeFile& file : kOfNode) {
        names.emplace_back(file.name);
      }
    }
    return names;
  }
  if (parts[0] == "processes" && parts.size() <= 2) {
    SSI_ASSIGN(auto processes, Processes());
    if (parts.size() == 2 && Find(processes, parts[1]) == nullptr) {
      return None();
    }
    for (const auto& process : processes.processes()) {
      if (!process.guest()) {
        names.push_back(std::to_string(process.pid()));
      }
    }
    return parts.size() == 2
               ? std::vector<std::string>(kOfProcess.begin(), kOfProcess.end())
               : names;
  }
  return None();
}

Result<std::string> ControlTree::Read(const std::string& path) const {
  const Path parts = PartsOf(path);
  if (parts.size() != 3) {
    return FailErrno(EISDIR, "{} is a directory", path);
  }
  if (parts[0] == "nodes") {
    SSI_ASSIGN(auto nodes, Nodes());
    const auto* node = Find(nodes, parts[1]);
    const auto* file =
        std::ranges::find(kOfNode, std::string_view(parts[2]), &NodeFile::name);
    return node == nullptr || file == kOfNode.end()
               ? Result<std::string>(None())
               : file->text(*node) + "\n";
  }
  SSI_ASSIGN(auto processes, Processes());
  const auto* process = Find(processes, parts[1]);
  if (process == nullptr) {
    return None();
  }
  if (parts[2] == "why") {
    wire::Request request;
    request.mutable_why()->set_pid(process->pid());
    SSI_ASSIGN(auto response, ask_(request));
    return explain_(response.why());
  }
  return (parts[2] == "command" ? process->command() : process->where()) + "\n";
}

Status ControlTree::Write(const std::string& path,
                          const std::string& text) const {
  const Path parts = PartsOf(path);
  const auto first = text.find_first_not_of(" \t\n");
  const auto last = text.find_last_not_of(" \t\n");
  const auto pid = parts.size() == 3 && parts[2] == "goto"
                       ? ParseNumber<std::int32_t>(parts[1])
                       : std::nullopt;
  if (!pid) {
    return FailErrno(EACCES, "{} is read-only", path);
  }
  if (first == std::string::npos) {
    return FailErrno(EINVAL, "no node specified");
  }
  const std::string node = text.substr(first, last + 1 - first);
  wire::Request request;
  request.mutable_move()->set_pid(*pid);
  request.mutable_move()->set_node(node == "home" ? "" : node);
  request.mutable_move()->set_wait(true);
  SSI_ASSIGN(auto response, ask_(request));
  if (response.move().outcome() != wire::MoveResponse::MOVED &&
      response.code() != EALREADY) {
    return FailErrno(EBUSY, "{}", response.move().reason());
  }
  return {};
}

}  // namespace ssi::mfs
