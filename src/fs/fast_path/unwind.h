// Unwinds a ptrace-stopped thread out of the fast path handler without running
// it, by recovering the program's registers from the handler's stack frame.
// Used by FastPath.
#ifndef SSI_FS_FAST_PATH_UNWIND_H_
#define SSI_FS_FAST_PATH_UNWIND_H_

#include <cstddef>
#include <optional>
#include <span>

#include "base/ids.h"
#include "fs/fast_path/shared_page.h"
#include "process/tracing/registers.h"

namespace ssi::fast_path {

// Returns the handler's machine code, ready to be copied into a guest.
std::span<const std::byte> Code();

// Returns the program's registers for a thread stopped in the handler, which is
// mapped at `code`. The ip is before the program's own `syscall`, or after it
// if the call has taken effect. Returns nullopt if the program has corrupted
// the frame. `page` is null in a child that has no page of its own.
std::optional<Registers> Unwind(HostPid thread, const Registers& registers,
                                RemoteAddr code, Page* page);

}  // namespace ssi::fast_path

#endif  // SSI_FS_FAST_PATH_UNWIND_H_
