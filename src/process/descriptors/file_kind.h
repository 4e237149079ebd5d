// Determines the file type of another process's fd with stat(2) on
// /proc/TID/fd. Used by deputy/calls/call_descriptor.cc and
// supervisor/waits/interrupted_calls.cc.
#ifndef SSI_PROCESS_DESCRIPTORS_FILE_KIND_H_
#define SSI_PROCESS_DESCRIPTORS_FILE_KIND_H_

#include <sys/stat.h>

#include "base/ids.h"

namespace ssi {

// Returns the st_mode of a thread's fd, for S_ISSOCK and similar macros
// (inode(7)), or 0 if it is not open. Does not open the file, which could
// block.
mode_t FileKind(HostPid thread, int fd);

// Returns true if a read never waits for more data: the fd is a regular file, a
// block device, or a memory device such as /dev/zero or /dev/urandom.
bool NeverWaits(HostPid thread, int fd);

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_FILE_KIND_H_
