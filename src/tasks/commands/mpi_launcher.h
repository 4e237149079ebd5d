// Finds out whether a step's command uses MPI, and which mpirun belongs to it.
// A command can hide that, so ranks also get variables under which an MPI
// library without its launcher fails, rather than run every rank as rank 0.
#ifndef SSI_TASKS_COMMANDS_MPI_LAUNCHER_H_
#define SSI_TASKS_COMMANDS_MPI_LAUNCHER_H_

#include <optional>

#include "tasks/commands/step.h"

namespace ssi::tasks {

enum class MpiFamily : std::uint8_t {
  kNone,
  kOpenMpi,
  kMpich,  // also Intel MPI and MVAPICH
};

// Returns mpirun with its options, or nothing for a step without MPI.
Result<Words> MpiLauncherFor(const Step& step);

// Makes MPI_Init fail in all families but `launcher`. Pure.
void ForbidOtherMpi(MpiFamily launcher, Environment& environment);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_COMMANDS_MPI_LAUNCHER_H_
