// Emulates the MOSIX and openMosix commands. mosrun, mosctl, migrate, mon and
// mps are links to ssi-compat, which executes ssirun, ssictl or ssimon.
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <random>

#include "base/paths.h"
#include "base/spawn.h"
#include "base/standard_streams.h"
#include "command_line.h"
#include "compat/mosix.h"
#include "links.h"
#include "node/control/control_client.h"
#include "proto/states.h"

namespace {

namespace compat = ssi::compat;

constexpr const char* kCompatUsage =
    "ssi-compat: MOSIX and openMosix commands for ssi.\nUsage: ssi-compat "
    "{mosrun|mosctl|migrate|mon|mps} [ARGUMENTS]\nor use the links with these "
    "names: PATH=PREFIX/lib/ssi/compat:$PATH\n";

int ComplainAs(const std::string& name, const std::string& text) {
  (void)std::fprintf(stderr, "%s: %s\n", name.c_str(), text.c_str());
  return 1;
}

// Executes another ssi program from this program's directory.
int ExecuteAs(const std::string& name, compat::Command command) {
  const std::string path = ssi::ProgramDirectory() + "/" + command[0];
  auto words = ssi::ArgumentsOf(command);
  ::execv(path.c_str(), words.data());
  return ComplainAs(name, path + ": " + std::strerror(errno));
}

int ExecuteAs(const std::string& name, ssi::Result<compat::Command> command) {
  return command ? ExecuteAs(name, *std::move(command))
                 : ComplainAs(name, command.error().message);
}

ssi::Result<ssi::wire::NodesResponse> AskNodes() {
  ssi::wire::Request request;
  request.mutable_nodes();
  SSI_ASSIGN(auto response, ssi::AskDaemon(ssi::ControlSocketPaths(), request,
                                           std::chrono::seconds(10)));
  return response.nodes();
}

compat::Nodes NodesOf(const ssi::wire::NodesResponse& response) {
  std::vector<compat::Node> nodes;
  for (const auto& node : response.nodes()) {
    nodes.push_back({node.info().name(), node.info().address(),
                     ssi::GetState(node) == ssi::NodeState::kUp});
  }
  return compat::Nodes(std::move(nodes));
}

// Answers a mosctl query such as "getload" for `node`.
std::optional<std::string> FigureOf(const std::string& what,
                                    const ssi::wire::NodeStatus& node) {
  constexpr double kMegabyte = 1 << 20;
  const auto& load = node.load();
  const double cpus = std::max(1, node.info().cpus_size());
  if (what == "getload") {
    return fmt::format("{:.2f}", load.runnable());
  }
  if (what == "getspeed") {
    return fmt::format("{:.2f}", load.speed());
  }
  if (what == "getutil") {
    return fmt::format("{:.0f}%", 100 * std::min(1.0, load.runnable() / cpus));
  }
  if (what == "getmem") {
    return fmt::format(
        "{:.0f} MB",
        static_cast<double>(node.info().memory_total()) / kMegabyte);
  }
  if (what == "getfree") {
    return fmt::format("{:.0f} MB",
                       static_cast<double>(load.memory_free()) / kMegabyte);
  }
  if (what == "isup") {
    return ssi::GetState(node) == ssi::NodeState::kUp ? "yes" : "no";
  }
  if (what == "status") {
    return node.state() + (node.reason().empty() ? "" : ": " + node.reason());
  }
  return std::nullopt;
}

int Mosctl(const std::vector<std::string>& words) {
  if (words.empty()) {
    return ComplainAs("mosctl",
                      "missing command: stay, block, expel, getload ...");
  }
  if (auto command = compat::FromMosctl(words[0])) {
    return ExecuteAs("mosctl", *std::move(command));
  }
  auto response = AskNodes();
  if (!response) {
    return ComplainAs("mosctl", response.error().message);
  }
  const compat::Nodes nodes = NodesOf(*response);
  const std::string which = words.size() > 1 ? words[1] : nodes.home();
  const compat::Node* node = nodes.Find(which);
  if (node == nullptr) {
    return ComplainAs("mosctl", "no node " + which + " (see ssictl nodes)");
  }
  if (words[0] == "whois") {
    return ssi::PrintText(
               "mosctl",
               fmt::format("{} {} {}\n", nodes.NumberOf(node->name).value_or(0),
                           node->name, node->address))
               ? 0
               : 1;
  }
  for (const auto& status : response->nodes()) {
    auto figure = status.info().name() == node->name
                      ? FigureOf(words[0], status)
                      : std::nullopt;
    if (figure) {
      return ssi::PrintText("mosctl", *figure + "\n") ? 0 : 1;
    }
  }
  return ComplainAs("mosctl", words[0] + " has no counterpart in ssi");
}

int RunMosixCommand(const std::string& name,
                    const std::vector<std::string>& words) {
  if (name == "mosctl") {
    return Mosctl(words);
  }
  if (name == "mon") {
    return ExecuteAs(name, compat::Command{"ssimon"});
  }
  if (name == "mps") {
    return ExecuteAs(name, compat::Command{"ssictl", "ps"});
  }
  if (name != "mosrun" && name != "migrate") {
    (void)std::fputs(kCompatUsage, stderr);
    return ssi::kUsageStatus;
  }
  // Without a daemon there is only one node; leave it to ssirun to report that.
  const compat::Nodes nodes =
      NodesOf(AskNodes().value_or(ssi::wire::NodesResponse()));
  return ExecuteAs(
      name, name == "migrate"
                ? compat::FromMigrate(words, nodes)
                : compat::FromMosrun(words, nodes, std::random_device()()));
}

}  // namespace

int ssi::RunCompat(int argc, char** argv) {
  std::vector<std::string> words(argv, argv + argc);
  std::string name =
      words.empty() ? "" : std::filesystem::path(words[0]).filename().string();
  words.erase(words.begin(), words.begin() + std::min(argc, 1));
  if (name == "ssi-compat") {
    name = words.empty() ? "" : words[0];
    words.erase(words.begin(), words.begin() + (words.empty() ? 0 : 1));
    if (name == "-h" || name == "--help") {
      return ssi::PrintText("ssi-compat", kCompatUsage) ? 0 : 1;
    }
    if (name == "--version") {
      return ssi::PrintText("ssi-compat", ssi::VersionLine("ssi-compat") + "\n")
                 ? 0
                 : 1;
    }
  }
  return RunMosixCommand(name, words);
}
