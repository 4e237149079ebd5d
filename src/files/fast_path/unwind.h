// How a stopped thread is taken out of the gate, without running it.
#ifndef SSI_FILES_FAST_PATH_UNWIND_H_
#define SSI_FILES_FAST_PATH_UNWIND_H_

#include <cstddef>
#include <optional>
#include <span>

#include "base/ids.h"
#include "files/fast_path/shared_page.h"
#include "process/tracing/registers.h"

namespace ssi::fast_path {

// As it is to be in a guest.
std::span<const std::byte> Code();

// The registers of a thread that stands in that code, at `code`, as the program
// has them: before its own `syscall`, or behind it where the call has had its
// effect. Nothing where the program has wrecked the frame. `page` is null in a
// child that has none of its own.
std::optional<Registers> Unwind(HostPid thread, const Registers& registers,
                                RemoteAddr code, Page* page);

}  // namespace ssi::fast_path

#endif  // SSI_FILES_FAST_PATH_UNWIND_H_
