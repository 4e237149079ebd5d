// What an image brings from a node with another CPU: registers that are laid
// out as there, in the image and on the stacks of its threads.
#ifndef SSI_PROCESS_CPU_FOREIGN_STATE_H_
#define SSI_PROCESS_CPU_FOREIGN_STATE_H_

#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "process/cpu/extended_state.h"
#include "process/image.h"

namespace ssi {

// The frames of the signal handlers that are under way, by the addresses of
// their registers: what `sp`, a thread's stack pointer, has above it, and the
// stacks that were interrupted. Only `contents` are looked at, which hold
// everything that was ever written.
std::vector<std::uint64_t> FindFrameStates(
    HostPid pid, const std::vector<ImageArea>& areas,
    const std::vector<MemoryRun>& contents, std::uint64_t sp);

// Lays the registers of all threads out for `here`. An error says, in words,
// what this node has no place for; then the process must not start here.
Status AdaptRegisters(ProcessImage& image, const StateLayout& here);
// The same for the frames of handlers, in the memory of process `pid`, which
// has the contents already. Costs nothing where both nodes are alike.
Status AdaptFrames(const ProcessImage& image,
                   const std::vector<MemoryRun>& contents, HostPid pid,
                   const StateLayout& here);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_FOREIGN_STATE_H_
