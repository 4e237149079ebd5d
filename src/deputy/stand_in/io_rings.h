// Decides whether the io_uring(7) instances of a process can stay with its
// stand-in. A request refers to memory by address, so none may be in flight
// while the stand-in is empty. The guest reads a ring like any shared memory,
// and visits home to store into it or to call io_uring_enter(2).
#ifndef SSI_DEPUTY_STAND_IN_IO_RINGS_H_
#define SSI_DEPUTY_STAND_IN_IO_RINGS_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "process/memory/vmas.h"
#include "process/procfs/proc_files.h"

namespace ssi {

// The name of a ring's fd and of its mappings.
inline constexpr std::string_view kIoRingName = "anon_inode:[io_uring]";

// Whether the kernel has added this thread to the process to serve its rings.
// Such a thread never runs in user mode.
bool IsIoRingThread(HostPid thread);

// A quick check of a process that may be running. It precedes a freeze, which
// would cut a wait for completions short.
std::optional<std::string> WhyRingsAreBusy(HostPid pid, const FdLinks& links);

// The remaining checks, for a frozen process.
std::optional<std::string> WhyRingsForbid(HostPid pid,
                                          const std::vector<Vma>& vmas);

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_IO_RINGS_H_
