// Separates ssirun's own options from CMD and its arguments.
#ifndef SSI_BIN_SSIRUN_ARGUMENTS_H_
#define SSI_BIN_SSIRUN_ARGUMENTS_H_

#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

namespace ssi {

// Parses the options before CMD, or on both sides of a task file, and puts the
// other words into `command`. Returns an exit status if the program should exit
// now.
std::optional<int> ParseArguments(CLI::App& app, std::vector<std::string> words,
                                  std::vector<std::string>& command);

}  // namespace ssi

#endif  // SSI_BIN_SSIRUN_ARGUMENTS_H_
