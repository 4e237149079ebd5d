// Saves inotify watches by path. CRIU would need the privilege to open file
// handles, so our library hides them from it, and it restores empty instances.
#ifndef SSI_CHECKPOINT_OBJECTS_INOTIFY_H_
#define SSI_CHECKPOINT_OBJECTS_INOTIFY_H_

#include "checkpoint/objects/job_fds.h"

namespace ssi::checkpoint {

// Refuses unread events, and watches whose files it cannot find.
Status SaveInotifyWatches(const JobFds& fds, KernelObjects& objects);

// A watch whose file is gone ends with IN_IGNORED.
Status RestoreInotifyWatches(const KernelObjects& objects);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBJECTS_INOTIFY_H_
