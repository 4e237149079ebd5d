// Splits a command line into words and operators, without expanding anything.
// Good enough for warnings and for finding the paths that a line names; only
// the shell decides what a line means.
#ifndef SSI_TASKS_BATCH_SHELL_WORDS_H_
#define SSI_TASKS_BATCH_SHELL_WORDS_H_

#include <string>
#include <string_view>
#include <vector>

namespace ssi::batch {

struct ShellWord {
  std::string text;          // without quotes
  bool is_operator = false;  // such as ";", "&&", ">>" or "("
  bool operator==(const ShellWord&) const = default;
};

// Stops at a comment.
std::vector<ShellWord> SplitShellWords(std::string_view line);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_SHELL_WORDS_H_
