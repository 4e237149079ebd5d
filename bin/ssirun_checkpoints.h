#ifndef SSI_BIN_SSIRUN_CHECKPOINTS_H_
#define SSI_BIN_SSIRUN_CHECKPOINTS_H_

#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "job/whole/checkpoint_options.h"

namespace ssi {

// What a command line says of checkpoints, as it says it.
struct CheckpointLine {
  CheckpointOptions options;
  std::string restart;  // the folder
  std::string every;
  std::string save_limit;
  std::string on_loss;
  bool roll_back = false;
  bool as_is = false;
  bool new_input = false;
  std::string engine;  // that moves the job: "home" or "criu"
};

void AddCheckpointOptions(CLI::App& app, CheckpointLine& line);
// What they say together; `has_command`: CMD was given. What is wrong with it,
// if anything.
std::optional<std::string> SettleCheckpoints(CheckpointLine& line,
                                             bool has_command);

// "90", "30s", "10m", "1.5h", "1d"; 0 is one, too.
std::optional<Nanos> ParsePeriod(std::string_view text);

}  // namespace ssi

#endif  // SSI_BIN_SSIRUN_CHECKPOINTS_H_
