// Calls of a guest whose shared memory is at home (process/tracing/remote_access.h). Guests
// without any know nothing of this.
#ifndef SSI_SUPERVISOR_SHARED_MEMORY_H_
#define SSI_SUPERVISOR_SHARED_MEMORY_H_

#include <span>

#include "process/memory/memory.h"
#include "supervisor/call_table.h"
#include "supervisor/filter.h"

namespace ssi::supervisor {

// Where calls are counted, the number of a touch.
inline constexpr int kRemoteAccessNumber = 1 << 29;

// A local call that is notified if its first argument may lie in such memory.
bool IsOnMemory(int nr);
// Of those one that always is: the filter cannot see its addresses.
bool IsOnListOfFutexes(int nr);
// `rest`, but that such calls are notified. `areas`: in order of address.
FilterProgram NotifyOnMemory(std::span<const MemoryRun> areas,
                             RemoteAddr own_page, const FilterProgram& rest);
// The row by which home makes such a call, with that address as it is: the
// waits and wakes of futexes, and msync. nullptr for all others.
const CallRow* FindHomeMemoryCall(int nr, const CallArgs& args);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_SHARED_MEMORY_H_
