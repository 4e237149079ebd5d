// Reads the scripts that a line runs, for their #SBATCH options and the paths
// that they name. This is a guess; only the shell decides what a line does.
#ifndef SSI_TASKS_JOB_JOB_SCRIPT_H_
#define SSI_TASKS_JOB_JOB_SCRIPT_H_

#include <set>
#include <string>
#include <vector>

#include "base/environment.h"
#include "slurm/sbatch_options.h"

namespace ssi::tasks {

struct JobScript {
  // Whether `word` occurs outside of comments.
  [[nodiscard]] bool Mentions(std::string_view word) const;

  std::string file;  // the path of the first script; empty if there is none
  slurm::Options options;          // its own #SBATCH lines
  std::vector<std::string> words;  // of the line and all scripts
  bool may_reset_path = false;
};

// Follows scripts that call other scripts, up to a limit.
JobScript ReadJobScript(const std::string& line,
                        const Environment& environment);

// For a script of any size and language, which runs with `arguments`.
JobScript ReadSubmittedScript(const std::string& path, const std::string& text,
                              const std::string& arguments,
                              const Environment& environment);

// Substitutes variables, also those that `words` assign. Unknown ones stay.
// Pure.
std::set<std::string> ExpandWords(const std::vector<std::string>& words,
                                  const Environment& environment);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_JOB_JOB_SCRIPT_H_
