// `ssictl cancel` for what ssirun runs: direct tasks, lines and jobs.
#ifndef SSI_BIN_SSICTL_CANCEL_H_
#define SSI_BIN_SSICTL_CANCEL_H_

#include <string>

namespace ssi {

// `id` is from `ssictl tasks`, or is the PID or PID@NODE of a job. Returns the
// exit status.
int CancelWorkOfSsirun(const std::string& id);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_CANCEL_H_
