// Reads options as sbatch(1) does: from a script's #SBATCH lines, then from
// SBATCH_* variables, then from the command line. ssi's own options begin with
// --ssi-, or stand on #SSI lines. No I/O.
#ifndef SSI_SLURM_SBATCH_OPTIONS_H_
#define SSI_SLURM_SBATCH_OPTIONS_H_

#include <string>

#include "slurm/options.h"

namespace ssi::slurm {

// The operands are the script and its arguments.
Result<Options> ReadCommandLine(const Words& words);
// For a job that exists. Operands may stand anywhere. `further` has options as
// for ParseOptions(), each after a blank.
Result<Options> ReadChanges(const Words& words, const std::string& further);
Options ReadVariables(const Words& environment);
// Also refuses the scripts that sbatch refuses.
Result<Options> ReadScript(const std::string& script, bool ignores_pbs = false);

// These skip what they do not understand, for options that ssi only passes on
// or looks at.
Options SkimCommandLine(const Words& words);
Options SkimScript(const std::string& script);

}  // namespace ssi::slurm

#endif  // SSI_SLURM_SBATCH_OPTIONS_H_
