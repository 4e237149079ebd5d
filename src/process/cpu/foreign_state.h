// Adapts a process that arrives from a CPU with another XSAVE layout: converts
// the registers in the image and in the signal frames on its stacks. Called on
// the target by migration/image_stream.cc, Body and the stand-in.
#ifndef SSI_PROCESS_CPU_FOREIGN_STATE_H_
#define SSI_PROCESS_CPU_FOREIGN_STATE_H_

#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "process/cpu/extended_state.h"
#include "process/image.h"

namespace ssi {

// Returns the addresses of the XSAVE areas of a thread's active signal frames.
// Scans the stack above `sp`, and the stacks that those handlers interrupted.
// Only reads `contents`, which covers every page that was ever written.
std::vector<std::uint64_t> FindFrameStates(
    HostPid pid, const std::vector<ImageArea>& areas,
    const std::vector<MemoryRun>& contents, std::uint64_t sp);

// Converts the XSAVE state of all threads to the layout `here`. On failure the
// message names the state that does not fit, and the process must not start on
// this node.
Status AdaptRegisters(ProcessImage& image, const XsaveLayout& here);
// Converts the signal frames in process `pid`, whose memory must already be
// filled. No-op if both nodes have the same layout.
Status AdaptFrames(const ProcessImage& image,
                   const std::vector<MemoryRun>& contents, HostPid pid,
                   const XsaveLayout& here);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_FOREIGN_STATE_H_
