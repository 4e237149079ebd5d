#ifndef SSI_PROCESS_PROCFS_PEAK_RSS_H_
#define SSI_PROCESS_PROCFS_PEAK_RSS_H_

#include <cstdint>

#include "base/ids.h"
#include "base/result.h"
#include "process/tracing/injector.h"

namespace ssi {

// The peak resident set size of a process (VmHWM), in bytes; 0 if it has ended.
std::uint64_t PeakRssOf(HostPid pid);

// Raises that figure to `peak`, so that getrusage, wait4 and /proc report what
// the process has used on other nodes. No call sets it, but a page counts once
// for each mapping: a few megabytes are mapped many times over for a moment.
// Stops at this node's memory size.
Status RaisePeakRss(Injector& injector, HostPid pid, std::uint64_t peak);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_PEAK_RSS_H_
