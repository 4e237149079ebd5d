// Turns a line of a batch into a `sh -c` invocation: picks the shell and builds
// the script argument.
#ifndef SSI_TASKS_BATCH_SCRIPT_H_
#define SSI_TASKS_BATCH_SCRIPT_H_

#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::batch {

// Returns the path of bash, which users write and test their lines with, or
// /bin/sh if there is none.
std::string ShellForLines();

// Returns the `-c` argument that runs `line`. A trailing & is removed, so that
// the job lasts until its commands have exited.
//
// The kernel limits an argument to 128 KiB (MAX_ARG_STRLEN), but a shell reads
// lines of any length. A long line is therefore put into the memfd `file`,
// which the caller must keep open until the job exits. The shell sources it,
// with the same $0 and no extra fds.
Result<std::string> ScriptFor(const std::string& line, UniqueFd& file);

// Returns the line that runs `words` as they are.
std::string LineOfCommand(const std::vector<std::string>& words);

// Returns `line` for a message; a long one is truncated and its size added.
std::string Shortened(const std::string& line);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_SCRIPT_H_
