// Handles files that are open under a removed name but have another hard link,
// as after link(2) and unlink(2), or O_TMPFILE and linkat(2). CRIU needs a path
// for them. Called by TakeCheckpoint and by the search for a whole job's files.
#ifndef SSI_CHECKPOINT_OBJECTS_RELINKED_FILES_H_
#define SSI_CHECKPOINT_OBJECTS_RELINKED_FILES_H_

#include <optional>
#include <string>

#include "base/result.h"
#include "checkpoint/objects/job_fds.h"

namespace ssi::checkpoint {

// Returns another link of such a file, from below its former directory or the
// process's working directory. Returns nullopt for any other file.
std::optional<std::string> FindRemainingLink(HostPid pid, const OpenFile& file);

// Reopens these files under their remaining links. The stopped job can tell
// only from /proc/self/fd.
Status ReopenRelinkedFiles(const JobFds& fds, const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBJECTS_RELINKED_FILES_H_
