#include "cluster/adopt/unmanaged_process.h"

#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

#include <catch2/catch.hpp>

namespace ssi::test {

namespace {

Spawn InDirectory(const Cluster& cluster, std::vector<std::string> command,
                  const std::string& directory) {
  Spawn spawn = cluster.Ours(std::move(command));
  spawn.directory = directory;
  spawn.out = directory + "/out";
  spawn.err = directory + "/err";
  return spawn;
}

}  // namespace

UnmanagedProcess::UnmanagedProcess(const Cluster& cluster,
                                   std::vector<std::string> command)
    : cluster_(cluster),
      child_(InDirectory(cluster, std::move(command), directory_.path())) {}

Output UnmanagedProcess::Ssictl(const std::string& command,
                                const std::string& more) const {
  std::vector<std::string> words = {command, std::to_string(pid())};
  if (!more.empty()) {
    words.push_back(more);
  }
  return cluster_.Ssictl(words);
}

bool UnmanagedProcess::GoesTo(const std::string& node) const {
  const Output moved = Ssictl("migrate", node);
  UNSCOPED_INFO(moved.out << moved.err);
  return moved.status == 0 && cluster_.SeenComputing(node);
}

std::string UnmanagedProcess::End() {
  std::ofstream(directory_.path() + "/soon") << "now\n";
  std::filesystem::rename(directory_.path() + "/soon",
                          directory_.path() + "/go");
  const std::string status = Describe(child_.Wait(std::chrono::seconds(30)));
  return status + "\n" + ReadAllOf(directory_.path() + "/out") +
         ReadAllOf(directory_.path() + "/err");
}

std::string NativeEnd(const Cluster& cluster) {
  UnmanagedProcess native(cluster);
  REQUIRE(Eventually([&] { return UserTicks(native.pid()) > 1; },
                     std::chrono::seconds(20)));
  std::string end = native.End();
  REQUIRE(end == "exit 7\n299995 now\n");
  return end;
}

std::vector<pid_t> AdoptersOf(const Cluster& cluster) {
  auto found = ChildrenOf(cluster.daemon("n1"));
  std::erase_if(found, [](pid_t pid) { return NameOf(pid) != "ssi-home"; });
  return found;
}

int RowsOf(const Cluster& cluster, pid_t pid) {
  std::istringstream lines(cluster.Ssictl({"ps"}).out);
  int rows = 0;
  for (std::string line; std::getline(lines, line);) {
    pid_t first = 0;
    std::istringstream(line) >> first;
    rows += first == pid ? 1 : 0;
  }
  return rows;
}

}  // namespace ssi::test
