// Parses and validates ssirun's options for task files, and those that also
// apply to a single command: --retries, --timeout and --joblog.
#ifndef SSI_BIN_SSIRUN_BATCH_H_
#define SSI_BIN_SSIRUN_BATCH_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "tasks/batch/batch.h"

namespace ssi {

struct BatchFlags {
  batch::Options options;
  std::string timeout;
  unsigned cpus = 0;
  unsigned ranks = 0;
  unsigned gpus = 0;
  std::string requeue;
  unsigned max_runs = 0;
  std::string rehearsal;
  std::string port;
  std::string idle;
  bool admits_any_user = false;
  bool keeps_worker_job = false;
  bool from_checkpoint = false;
  bool start_over = false;
  std::set<const CLI::Option*> own;  // not passed on to the jobs

  [[nodiscard]] bool has_file() const {
    return options.most > 0 || options.fill;
  }
  // True if batch::Run() is to run it.
  [[nodiscard]] bool is_batch() const { return has_file() || options.direct; }
  // Otherwise, true if RunAttempts() is.
  [[nodiscard]] bool has_attempts() const {
    return options.retries > 0 || options.timeout > Nanos(0) ||
           !options.joblog.empty();
  }
};

void AddBatchOptions(CLI::App& app, BatchFlags& flags);
// Cross-checks the options and completes `flags.options`. `words` follow the
// options on the command line. Returns an error message, or nullopt.
std::optional<std::string> ResolveBatchOptions(
    BatchFlags& flags, const std::vector<std::string>& words);
// Returns the given options without those above. Each job is an ssirun with
// these options.
std::vector<std::string> OptionsOfJobs(const CLI::App& app,
                                       const BatchFlags& flags);

}  // namespace ssi

#endif  // SSI_BIN_SSIRUN_BATCH_H_
