#ifndef SSI_PROCESS_DESCRIPTORS_FILE_KIND_H_
#define SSI_PROCESS_DESCRIPTORS_FILE_KIND_H_

#include <sys/stat.h>

#include "base/ids.h"

namespace ssi {

// What a descriptor of another process, or of a thread of one, is of: its
// st_mode, for S_ISSOCK and its like (inode(7)). 0 where there is none. Opens
// nothing, so it never waits.
mode_t FileKind(HostPid thread, int fd);

// Whether a read of it never waits for more: a regular file, a disk, or one of
// the kernel's memory devices (/dev/zero, /dev/urandom).
bool NeverWaits(HostPid thread, int fd);

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_FILE_KIND_H_
