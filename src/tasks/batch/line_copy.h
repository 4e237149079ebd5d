// Opens a file into which a batch copies the text of its lines: the list of
// failed lines, or the job log. Lines may hold secrets, so a copy is never
// readable by anyone who cannot read the task file.
#ifndef SSI_TASKS_BATCH_LINE_COPY_H_
#define SSI_TASKS_BATCH_LINE_COPY_H_

#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::batch {

// Opens or creates `path` for appending, and removes permissions from it if
// need be. `source` is the task file, "-" for standard input, or "" for a
// command line, which ps(1) shows to all. Lines from a pipe get a private file,
// but an existing one keeps its mode.
Result<UniqueFd> OpenLineCopy(const std::string& path,
                              const std::string& source);

// Whether `path` is like /dev/stderr, which names a file that the caller of
// ssirun has opened.
bool NamesDescriptor(const std::string& path);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_LINE_COPY_H_
