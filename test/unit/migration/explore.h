// Model checker for the migration protocol. It explores the schedules of a
// World, exhaustively with few faults or randomly with many. Used by
// simulator_test.cc and mutation_test.cc.
#ifndef SSI_TEST_UNIT_MIGRATION_EXPLORE_H_
#define SSI_TEST_UNIT_MIGRATION_EXPLORE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "unit/migration/world.h"

namespace ssi::migration::sim {

struct Report {
  std::size_t states = 0;                   // distinct states
  std::size_t ends = 0;                     // distinct terminal states
  std::map<Outcome, std::size_t> outcomes;  // home's, in those states
  std::string violation;                    // the first, or ""
  std::string trace;                        // the steps that led to it
};

struct Options {
  int faults = 0;
  const Mutation* mutation = nullptr;
  World::Met* met = nullptr;
  std::string wanted;  // ignore other violations
};

// Tries every order of events with up to `options.faults` faults at any points.
// Stops at the first violation.
[[nodiscard]] Report ExploreAll(Direction direction, const Options& options);

// `walks` random schedules with up to `faults` faults each; walk number n has
// the seed `seed` + n, which the trace names.
[[nodiscard]] Report ExploreRandomly(Direction direction, int faults,
                                     std::uint64_t seed, std::size_t walks,
                                     const Mutation* mutation = nullptr);

}  // namespace ssi::migration::sim

#endif  // SSI_TEST_UNIT_MIGRATION_EXPLORE_H_
