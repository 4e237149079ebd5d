// Parses and validates ssirun's options for direct tasks.
#ifndef SSI_BIN_SSIRUN_DIRECT_H_
#define SSI_BIN_SSIRUN_DIRECT_H_

#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "job/job_options.h"
#include "ssirun_batch.h"

namespace ssi {

// Must follow the options that --direct excludes.
void AddDirectOptions(CLI::App& app, BatchFlags& flags);

// For direct tasks, gives a --checkpoint without DIR the default directory.
Result<std::vector<std::string>> ExpandCheckpoint(
    const CLI::App& app, std::vector<std::string> words);

// Adds to ssirun's `words` the options that --rehearse implies, and notes the
// command that continues the task.
std::vector<std::string> ExpandRehearsal(const CLI::App& app,
                                         std::vector<std::string> words,
                                         BatchFlags& flags);

// Chooses the executors of a batch. Returns an error message, or nullopt.
std::optional<std::string> ResolveDirectOptions(BatchFlags& flags,
                                                const JobOptions& job,
                                                bool as_is);

// Whether this is a recipe that runs where its make does: one that calls make
// again, or one of a sub-make within a task.
bool IsRecursiveMake(const BatchFlags& flags);

}  // namespace ssi

#endif  // SSI_BIN_SSIRUN_DIRECT_H_
