// What the tests of shared memory have in common.
#ifndef SSI_TEST_CLUSTER_MEMORY_SHARING_H_
#define SSI_TEST_CLUSTER_MEMORY_SHARING_H_

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>

#include <catch2/catch.hpp>

#include "cluster/signals/subject.h"

namespace ssi::test {

inline const std::string kTouches =
    std::string(SSI_GUEST_DIR) + "/shared_touches";
inline const std::string kLitmus =
    std::string(SSI_GUEST_DIR) + "/shared_litmus";
inline constexpr const char* kPython = "/usr/bin/python3";
// What a node maps for memory that is shared at home.
inline constexpr const char* kFollowed = "/memfd:ssi-shared";

// Its program has as long as it takes to say so by this file.
struct Until {
  Until() { spawn.environment["GUEST_UNTIL"] = directory.path() + "/until"; }
  void Now() const { std::ofstream(directory.path() + "/until") << "\n"; }
  TemporaryDirectory directory;
  Spawn spawn;
};

inline void CheckPassed(Subject& subject) {
  CHECK(Describe(subject.End(std::chrono::seconds(100))) == "exit 0");
  CHECK(subject.err() == "");
  CHECK_THAT(subject.out(), Catch::EndsWith("PASS\n"));
}

// By the kernel's word: how many guests of a node have pages of such a file.
inline long GuestsWithPagesOf(const Cluster& cluster, const std::string& node,
                              const std::string& file) {
  return std::ranges::count_if(cluster.Bodies(node), [&](pid_t body) {
    std::istringstream lines(
        ReadAllOf("/proc/" + std::to_string(body) + "/smaps"));
    bool is_meant = false;
    for (std::string line; std::getline(lines, line);) {
      is_meant |= line.contains(file);
      if (line.starts_with("Rss:") && std::exchange(is_meant, false) &&
          !line.ends_with(" 0 kB")) {
        return true;
      }
    }
    return false;
  });
}

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_MEMORY_SHARING_H_
