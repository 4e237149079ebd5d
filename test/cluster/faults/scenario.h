// Fault injection scenarios for FaultRun. A scenario names a migration step, a
// victim process and a kind of fault. They come from an exhaustive table or
// from a seed.
#ifndef SSI_TEST_CLUSTER_FAULTS_SCENARIO_H_
#define SSI_TEST_CLUSTER_FAULTS_SCENARIO_H_

#include <chrono>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace ssi::test {

// Home is n1, B is n2, C is n3.
enum class Route { kThere, kBack, kOnward };

// kBefore: the process is only at the source, whatever happens to the target.
// kAfter: it is only at the target, whatever happens to the source. kCommit:
// home may have, or get, all it needs to send GO before it learns of the fault.
enum class Phase { kBefore, kCommit, kAfter };

// A fault point (base/fault.h) on a route. The supervisor pauses there until
// the fault has been injected.
struct Step {
  Route route;
  std::string_view point;
  int node;       // whose supervisor passes it
  unsigned pass;  // 1: the first time since it started
  Phase phase;
};
std::span<const Step> Steps();

enum class Kind { kKill, kStop, kStopForAWhile, kMemory, kDescriptors };
enum class VictimRole { kDaemon, kSupervisor };

struct Victim {
  int node;
  VictimRole who;
};

struct Scenario {
  Step step;
  Victim victim;
  Kind kind;
  std::size_t program = 0;
  // kStopForAWhile: how long.
  std::chrono::milliseconds pause{300};
  // If not negative, the fault comes this long after the migration request
  // instead of at the step.
  std::chrono::milliseconds delay{-1};
  // Nodes to migrate to afterwards.
  std::vector<int> more{};

  [[nodiscard]] int nodes() const {
    return step.route == Route::kOnward ? 3 : 2;
  }
  [[nodiscard]] std::string Describe() const;
};

// A program that behaves the same on any node and exits at the end of its
// input.
struct FaultProgram {
  std::string name;
  std::vector<std::string> command;
};
std::span<const FaultProgram> FaultPrograms();

// Returns every step with every victim, for one route and kind.
std::vector<Scenario> TableOf(Route route, Kind kind);
Scenario RandomScenario(std::uint64_t seed);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_FAULTS_SCENARIO_H_
