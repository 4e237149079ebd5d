// Separates ssirun's own options from CMD and its arguments.
#ifndef SSI_BIN_SSIRUN_ARGUMENTS_H_
#define SSI_BIN_SSIRUN_ARGUMENTS_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

namespace ssi {

struct SplitWords {
  std::vector<std::string> own;   // ssirun's options and their values
  std::vector<std::string> rest;  // the command, or the task file
  std::set<std::string> names;    // the long names of those options
};

SplitWords SplitArguments(const CLI::App& app,
                          const std::vector<std::string>& words);

// Parses the options before CMD, or on both sides of a task file, and puts the
// other words into `command`. Returns an exit status if the program should exit
// now.
std::optional<int> ParseArguments(CLI::App& app,
                                  const std::vector<std::string>& words,
                                  std::vector<std::string>& command);

}  // namespace ssi

#endif  // SSI_BIN_SSIRUN_ARGUMENTS_H_
