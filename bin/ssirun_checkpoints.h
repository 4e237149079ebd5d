// Parses and validates ssirun's checkpoint options (--checkpoint, --restart,
// --engine and related ones). Used by ssi-job.cc.
#ifndef SSI_BIN_SSIRUN_CHECKPOINTS_H_
#define SSI_BIN_SSIRUN_CHECKPOINTS_H_

#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "checkpoint/checkpoint_options.h"
#include "period.h"

namespace ssi {

// The checkpoint options as given on the command line.
struct CheckpointFlags {
  CheckpointOptions options;
  std::string restart;  // checkpoint directory
  std::string every;
  std::string save_limit;
  std::string on_loss;
  bool roll_back = false;
  bool as_is = false;
  bool new_input = false;
  std::string engine;  // migration engine: "home" or "criu"
};

void AddCheckpointOptions(CLI::App& app, CheckpointFlags& line);
// Cross-checks the options and completes `line.options`. `has_command` is true
// if CMD was given. Returns an error message, or nullopt.
std::optional<std::string> ResolveCheckpointOptions(CheckpointFlags& line,
                                                    bool has_command,
                                                    bool is_direct);

}  // namespace ssi

#endif  // SSI_BIN_SSIRUN_CHECKPOINTS_H_
