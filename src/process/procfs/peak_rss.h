// Reads and raises a process's peak resident set size (VmHWM), so that it
// survives migration. The guest supervisor reads it;
// deputy/stand_in/stand_in_end.cc raises the stand-in's with injected syscalls.
#ifndef SSI_PROCESS_PROCFS_PEAK_RSS_H_
#define SSI_PROCESS_PROCFS_PEAK_RSS_H_

#include <cstdint>

#include "base/ids.h"
#include "base/result.h"
#include "process/tracing/injector.h"

namespace ssi {

// Returns the peak RSS in bytes, or 0 if the process has exited.
std::uint64_t PeakRssOf(HostPid pid);

// Raises the peak RSS to `peak`, so that getrusage, wait4 and /proc include the
// usage on other nodes. No syscall sets it, but a page counts once per mapping,
// so a few megabytes are briefly mapped many times over. Capped at this node's
// memory size.
Status RaisePeakRss(Injector& injector, HostPid pid, std::uint64_t peak);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_PEAK_RSS_H_
