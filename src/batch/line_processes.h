// Finds all processes of one line of a batch, through /proc, so that a timeout
// or a cancellation reaches those that have left its process group.
#ifndef SSI_BATCH_LINE_PROCESSES_H_
#define SSI_BATCH_LINE_PROCESSES_H_

#include <sys/types.h>

#include <string_view>
#include <vector>

namespace ssi::batch {

// The caller must be a child subreaper, and have started the line as `leader`
// of a process group or session. An orphan that has left both is recognized by
// `marker`, a NAME=VALUE that only this line has in its environment.
// Returns parents first.
std::vector<pid_t> ProcessesOfLine(pid_t leader, std::string_view marker);

}  // namespace ssi::batch

#endif  // SSI_BATCH_LINE_PROCESSES_H_
