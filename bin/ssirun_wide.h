// Parses, validates and applies ssirun's --wide, and --cpus without --direct.
#ifndef SSI_BIN_SSIRUN_WIDE_H_
#define SSI_BIN_SSIRUN_WIDE_H_

#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "base/result.h"
#include "job/job_options.h"
#include "ssirun_batch.h"

namespace ssi {

// Must follow the options that --wide excludes.
void AddWideOption(CLI::App& app);

// Completes `job`. Returns an error message, or nullopt.
std::optional<std::string> ResolveWideOptions(const CLI::App& app,
                                              const BatchFlags& flags,
                                              JobOptions& job);

// Changes the environment of this process, which CMD inherits.
Status ApplyWideOptions(const CLI::App& app, const BatchFlags& flags,
                        const JobOptions& job);

}  // namespace ssi

#endif  // SSI_BIN_SSIRUN_WIDE_H_
