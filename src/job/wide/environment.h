// Builds the environment of a job under --wide or --cpus. Pure.
#ifndef SSI_JOB_WIDE_ENVIRONMENT_H_
#define SSI_JOB_WIDE_ENVIRONMENT_H_

#include <string>

#include "base/environment.h"

namespace ssi::wide {

// Sets the variables of thread pools that the user has not set.
void SizeThreadPools(Environment& environment, unsigned cpus);

// Makes programs start `width` tasks of `cpus` threads. `library` is the result
// of InstallLibrary().
void Widen(Environment& environment, unsigned width, unsigned cpus,
           const std::string& library);

// Takes back what the functions above have done for an enclosing job.
void RemoveDefaults(Environment& environment);

}  // namespace ssi::wide

#endif  // SSI_JOB_WIDE_ENVIRONMENT_H_
