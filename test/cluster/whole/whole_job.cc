#include "cluster/whole/whole_job.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>

#include <catch2/catch.hpp>

namespace ssi::test {

namespace {

using namespace std::chrono_literals;

constexpr auto kMoveLimit = 60s;

std::vector<std::string> WithShared(std::vector<std::string> options,
                                    const std::string& directory) {
  options.insert(options.end(), {"--shared", directory});
  // A whole job starts its programs from the node's file system, and local
  // nodes hide /home and /tmp.
  if (const char* tools = std::getenv("SSI_TEST_TOOLS")) {
    options.insert(options.end(), {"--shared", tools});
  }
  return options;
}

Spawn AsWhole(const Cluster& cluster, Spawn spawn,
              const std::vector<std::string>& options) {
  std::vector<std::string> line = {std::string(SSI_BIN_DIR) + "/ssirun",
                                   "--engine", "criu"};
  line.insert(line.end(), options.begin(), options.end());
  line.insert(line.end(), spawn.command.begin(), spawn.command.end());
  spawn.command = std::move(line);
  spawn.environment.merge(cluster.environment());
  return spawn;
}

}  // namespace

SharedCluster::SharedCluster(unsigned nodes, std::vector<std::string> options)
    : cluster_(nodes, WithShared(std::move(options), shared_.path())) {}

WholeJob::WholeJob(const Cluster& cluster, Spawn spawn,
                   const std::vector<std::string>& options)
    : cluster_(cluster), front_(AsWhole(cluster, std::move(spawn), options)) {}

bool WholeJob::MoveTo(const std::string& node) {
  Output moved;
  do {
    moved = cluster_.Ssictl({"migrate", number(), node}, kMoveLimit);
    // Its node hears of it soon.
  } while (moved.err.find("does not belong to ") != std::string::npos &&
           front_.Runs());
  INFO("ssictl migrate " << node << ": " << Describe(moved.status) << "; "
                         << moved.out << moved.err);
  if (!front_.Runs()) {
    return false;
  }
  // It may end just then.
  const bool ended = Describe(moved.status) != "exit 0" &&
                     Eventually([this] { return !front_.Runs(); }, 5s);
  CHECK((ended || Describe(moved.status) == "exit 0"));
  return !ended;
}

std::vector<std::string> WholeJob::NamesOn(const std::string& node) const {
  std::vector<std::string> names;
  for (pid_t pid :
       DescendantsOf(node == "n1" ? front_.pid() : cluster_.daemon(node))) {
    if (std::string name = NameOf(pid);
        !name.starts_with("ssi") && StateOf(pid) != 'Z') {
      names.push_back(std::move(name));
    }
  }
  return names;
}

bool WholeJob::IsOn(const std::string& node, const std::string& name) const {
  // What it has left behind is stopped, and killed just then.
  return Eventually(
      [&] {
        const auto there = NamesOn(node);
        return std::find(there.begin(), there.end(), name) != there.end() &&
               (node == "n1" || NamesOn("n1").empty());
      },
      5s);
}

std::vector<pid_t> Named(const std::string& name, pid_t below) {
  auto found = DescendantsOf(below);
  std::erase_if(found, [&](pid_t pid) { return NameOf(pid) != name; });
  return found;
}

}  // namespace ssi::test
