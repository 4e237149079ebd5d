#ifndef SSI_PROCESS_CPU_LINKER_SAVE_MASK_H_
#define SSI_PROCESS_CPU_LINKER_SAVE_MASK_H_

#include "base/result.h"
#include "process/image.h"

namespace ssi {

// Lets a process run on a CPU whose further registers would overflow the
// dynamic linker's save area (linker_save_area.h). The linker's trampolines
// load a constant mask into EAX for XSAVE and XRSTOR; in the process's private
// copy of that code it is narrowed to the registers of home, which are all that
// the C library will use.
//
// `pid` has the memory of `image`, and does not run yet. kUnsupported, in words
// for the user, where the trampolines are not found or a signal stack is too
// small.
Status NarrowSaveMasks(HostPid pid, ProcessImage& image);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_LINKER_SAVE_MASK_H_
