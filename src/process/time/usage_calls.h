// Patches getrusage(RUSAGE_SELF) and times(2) in the shared C library of a
// process that has returned home, so that they include the CPU time used on
// other nodes. Writes through /proc/PID/mem. Called by cpu_offsets.cc.
#ifndef SSI_PROCESS_TIME_USAGE_CALLS_H_
#define SSI_PROCESS_TIME_USAGE_CALLS_H_

#include "base/ids.h"
#include "base/result.h"
#include "process/image.h"
#include "process/memory/memory.h"

namespace ssi {

// The kernel cannot be told of that time, and nothing is traced at home, so
// both call sites are redirected to a trampoline in the padding after the
// library's code.
//
// `clock_table` is the address of the table that AddToCpuClocks has filled. All
// threads must be stopped. Returns kUnsupported, and changes nothing, if there
// is no such library or no room in it.
Status AddToUsageCalls(const MemoryFile& memory, const ProcessImage& image,
                       RemoteAddr clock_table);

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_USAGE_CALLS_H_
