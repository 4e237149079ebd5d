// Seccomp filter prefix and table rows for calls such as futex and msync on
// shared memory that stays at home (process/tracing/remote_access.h). Used by
// Guest and by home's call server. Guests without such memory are unaffected.
#ifndef SSI_SUPERVISOR_SHARED_MEMORY_H_
#define SSI_SUPERVISOR_SHARED_MEMORY_H_

#include <span>

#include "process/memory/memory.h"
#include "supervisor/call_table.h"
#include "supervisor/filter.h"

namespace ssi::supervisor {

// Pseudo syscall number under which remote accesses are counted.
inline constexpr int kRemoteAccessNumber = 1 << 29;

// Whether this normally local call is notified when its first argument may
// point into such memory.
bool MayUseSharedMemory(int nr);
// Whether such a call is always notified, as the filter cannot see its
// addresses.
bool TakesFutexList(int nr);
// Returns `rest`, extended to notify such calls. `areas` is sorted by address.
FilterProgram NotifyOnMemory(std::span<const MemoryRun> areas,
                             RemoteAddr own_page, const FilterProgram& rest);
// Returns the row with which home executes a futex wait or wake or an msync,
// passing the address unchanged. Returns nullptr for all other calls.
const CallRow* FindHomeMemoryCall(int nr, const CallArgs& args);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_SHARED_MEMORY_H_
