// Finds Slurm's own commands, whatever else has their names in PATH.
#ifndef SSI_SLURM_FIND_COMMAND_H_
#define SSI_SLURM_FIND_COMMAND_H_

#include <string>

namespace ssi::slurm {

bool LeadsToSsi(const std::string& program);

// Returns the first `name` in `path` that does not lead back to ssi, or "". A
// site's own wrapper counts as Slurm's.
std::string FindSlurmCommand(const std::string& name, const std::string& path);

}  // namespace ssi::slurm

#endif  // SSI_SLURM_FIND_COMMAND_H_
