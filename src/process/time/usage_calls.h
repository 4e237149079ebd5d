#ifndef SSI_PROCESS_TIME_USAGE_CALLS_H_
#define SSI_PROCESS_TIME_USAGE_CALLS_H_

#include "base/ids.h"
#include "base/result.h"
#include "process/image.h"
#include "process/memory/memory.h"

namespace ssi {

// Makes getrusage(RUSAGE_SELF) and times of a process that has come home
// include the CPU time that it used on other nodes. The kernel cannot be told
// of that time, and nothing is traced at home, so both calls of the shared C
// library jump to a stub in the padding behind its code.
//
// `clock_table`: the address of the table that AddToCpuClocks has filled. No
// thread may run. kUnsupported, and nothing is changed, without such a library
// or without room in it.
Status AddToUsageCalls(const MemoryFile& memory, const ProcessImage& image,
                       RemoteAddr clock_table);

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_USAGE_CALLS_H_
