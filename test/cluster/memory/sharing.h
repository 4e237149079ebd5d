// Helpers for the shared memory tests in cluster/memory: guest paths, a stop
// file, and a check for resident pages through /proc/PID/smaps.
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
inline constexpr const char* kPython = "python3";
// The file that a remote node maps in place of home's shared memory.
inline constexpr const char* kFollowed = "/memfd:ssi-shared";

// The program runs until Now() creates the file that GUEST_UNTIL names.
struct StopFile {
  StopFile() { spawn.environment["GUEST_UNTIL"] = directory.path() + "/until"; }
  void Now() const { std::ofstream(directory.path() + "/until") << "\n"; }
  TemporaryDirectory directory;
  Spawn spawn;
};

inline void CheckPassed(Subject& subject) {
  CHECK(Describe(subject.End(std::chrono::seconds(100))) == "exit 0");
  CHECK(subject.err() == "");
  CHECK_THAT(subject.out(), Catch::EndsWith("PASS\n"));
}

// Returns how many guests of `node` have resident pages of `file`.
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
