// Mutants of the migration state machines, each with one bug. mutation_test.cc
// checks that the simulator finds them all.
#ifndef SSI_TEST_UNIT_MIGRATION_MUTATIONS_H_
#define SSI_TEST_UNIT_MIGRATION_MUTATIONS_H_

#include <string>
#include <vector>

#include "unit/migration/world.h"

namespace ssi::migration::sim {

struct Mutant {
  Mutation mutation;
  std::string caught_by;  // the violation that it must lead to
};

[[nodiscard]] std::vector<Mutant> AllMutants();

}  // namespace ssi::migration::sim

#endif  // SSI_TEST_UNIT_MIGRATION_MUTATIONS_H_
