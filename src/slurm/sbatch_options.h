// Reads options as sbatch(1) does: from a script's #SBATCH lines, then from
// SBATCH_* variables, then from the command line. ssi's own options begin with
// --ssi-, or stand on #SSI lines. No I/O, but not thread-safe.
#ifndef SSI_SLURM_SBATCH_OPTIONS_H_
#define SSI_SLURM_SBATCH_OPTIONS_H_

#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace ssi::queue {

using Words = std::vector<std::string>;

struct SbatchOptions {
  struct Given {
    std::string value;
    std::string source;  // "line 3", a variable, or "" for the command line
    bool needs_value = false;
  };

  [[nodiscard]] bool Has(const std::string& name) const {
    return by_name.contains(name);
  }
  [[nodiscard]] std::string Value(const std::string& name) const {
    return Has(name) ? by_name.at(name).value : "";
  }
  // "--name=value"
  [[nodiscard]] std::string Word(const std::string& name) const;
  // Returns an error that names the option and its source.
  [[nodiscard]] std::unexpected<Error> Reject(const std::string& name,
                                              const std::string& why) const;
  void Override(const SbatchOptions& stronger);

  std::map<std::string, Given> by_name;  // long names
  Words operands;                        // the script and its arguments
};

Result<SbatchOptions> ReadCommandLine(const Words& words);
SbatchOptions ReadVariables(const Words& environment);
// Also refuses the scripts that sbatch refuses.
Result<SbatchOptions> ReadScript(const std::string& script,
                                 bool ignores_pbs = false);

}  // namespace ssi::queue

#endif  // SSI_SLURM_SBATCH_OPTIONS_H_
