// The part of the library in CRIU that gets the contents of pages-N.img from
// ssi during a restore (page_request.h).
#ifndef SSI_CHECKPOINT_CRIU_SERVED_PAGES_MODULE_H_
#define SSI_CHECKPOINT_CRIU_SERVED_PAGES_MODULE_H_

#include <sys/types.h>

namespace ssi::checkpoint {

// Like pread(2), but may return less than `size` before the end of the file.
ssize_t ReadServedOrReal(int fd, void* buffer, size_t size, off64_t offset);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_SERVED_PAGES_MODULE_H_
