#include "cluster/guests/node_witness.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <random>
#include <set>

#include <catch2/catch.hpp>

namespace ssi::test {

namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

// Those that src/node/local_view.cc hides.
constexpr const char* kOwnDirectories[] = {"/tmp", "/home", "/var/tmp"};

std::string RootOf(pid_t pid) {
  return "/proc/" + std::to_string(pid) + "/root";
}

}  // namespace

pid_t SupervisorOf(pid_t daemon, pid_t body) {
  for (pid_t child : ChildrenOf(daemon)) {
    auto below = DescendantsOf(child);
    if (std::find(below.begin(), below.end(), body) != below.end()) {
      return child;
    }
  }
  return -1;
}

NodeWitness::NodeWitness(const Cluster& cluster, const std::string& node)
    : job_(cluster, {"--on", node}, {"sleep", "100000"}),
      secret_("secret-" + std::to_string(std::random_device{}())) {
  REQUIRE(cluster.WaitForBodies(node, 1, 30s));
  supervisor_ = SupervisorOf(cluster.daemon(node), cluster.Bodies(node)[0]);
  REQUIRE(supervisor_ > 0);
  for (const char* directory : kOwnDirectories) {
    std::string path = RootOf(supervisor_) + directory + "/ssi-mark-of-n2";
    std::ofstream(path) << secret_;
    REQUIRE(ReadAllOf(path) == secret_);
    REQUIRE(::chmod(path.c_str(), 0777) == 0);
    REQUIRE_FALSE(fs::exists(std::string(directory) + "/ssi-mark-of-n2"));
  }
}

std::string NodeWitness::Files() const {
  std::set<std::string> all;
  for (const char* directory : kOwnDirectories) {
    for (const auto& entry :
         fs::directory_iterator(RootOf(supervisor_) + directory)) {
      struct stat info {};
      REQUIRE(::lstat(entry.path().c_str(), &info) == 0);
      std::string line =
          entry.path().string() + " " + std::to_string(info.st_mode);
      if (S_ISREG(info.st_mode)) {
        line += " " + std::to_string(info.st_mtim.tv_nsec) + " " +
                ReadAllOf(entry.path());
      }
      all.insert(line);
    }
  }
  std::string text;
  for (const auto& line : all) {
    text += line + "\n";
  }
  return text;
}

std::string NodeWitness::HostName() const {
  Spawn spawn;
  spawn.command = {"nsenter",
                   "-t",
                   std::to_string(supervisor_),
                   "-U",
                   "--preserve-credentials",
                   "-u",
                   "uname",
                   "-n"};
  auto said = RunToEnd(spawn);
  INFO(said.err);
  REQUIRE(Describe(said.status) == "exit 0");
  return said.out;
}

std::string SandboxOf(pid_t body) {
  std::set<std::string> names;
  for (const auto& entry : fs::directory_iterator(RootOf(body))) {
    names.insert(entry.path().filename());
  }
  std::string text = "root:";
  for (const auto& name : names) {
    text += " " + name;
  }
  for (const char* table : {"unix", "tcp", "udp", "dev"}) {
    text += "\n" + ReadAllOf("/proc/" + std::to_string(body) + "/net/" + table);
  }
  return text;
}

}  // namespace ssi::test
