// Parses a signal as Slurm's commands do. Pure.
#ifndef SSI_TASKS_JOB_SIGNAL_NAMES_H_
#define SSI_TASKS_JOB_SIGNAL_NAMES_H_

#include <string>

#include "base/result.h"

namespace ssi::tasks {

// Takes a number, or a name with or without "SIG".
Result<int> SignalNamed(std::string name);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_JOB_SIGNAL_NAMES_H_
