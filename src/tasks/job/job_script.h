// Reads the scripts that a line runs, for their #SBATCH options and the paths
// that they name. This is a guess; only the shell decides what a line does.
#ifndef SSI_TASKS_JOB_JOB_SCRIPT_H_
#define SSI_TASKS_JOB_JOB_SCRIPT_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/environment.h"

namespace ssi::tasks {

struct JobScript {
  // Whether `word` occurs outside of comments.
  [[nodiscard]] bool Mentions(std::string_view word) const;
  // Returns "" if the option is not given.
  [[nodiscard]] std::string Option(const std::string& name) const;

  std::string file;  // the path of the first script; empty if there is none
  std::map<std::string, std::string> options;  // its own, by their long names
  std::vector<std::string> words;              // of the line and all scripts
  bool may_reset_path = false;
};

// Follows scripts that call other scripts, up to a limit.
JobScript ReadJobScript(const std::string& line,
                        const Environment& environment);

// Reads the #SBATCH lines before the first command. Pure.
std::map<std::string, std::string> SbatchOptionsIn(const std::string& text);

// Substitutes variables, also those that `words` assign. Unknown ones stay.
// Pure.
std::set<std::string> ExpandWords(const std::vector<std::string>& words,
                                  const Environment& environment);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_JOB_JOB_SCRIPT_H_
