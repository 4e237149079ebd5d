// Patches the XSAVE mask in a guest's dynamic linker, through /proc/PID/mem, so
// that it can run on a CPU whose extra registers would overflow the linker's
// save area (linker_save_area.h). Called by remote/body/body.cc.
#ifndef SSI_PROCESS_CPU_LINKER_SAVE_MASK_H_
#define SSI_PROCESS_CPU_LINKER_SAVE_MASK_H_

#include "base/result.h"
#include "process/image.h"

namespace ssi {

// The linker's trampolines load a constant mask into EAX for XSAVE and XRSTOR.
// This narrows the mask, in the process's private copy of that code, to home's
// registers, which are all that the C library will use.
//
// `pid` has the memory of `image` and is not running yet. Returns kUnsupported,
// with a message for the user, if the trampolines are not found or a signal
// stack is too small.
Status NarrowSaveMasks(HostPid pid, ProcessImage& image);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_LINKER_SAVE_MASK_H_
