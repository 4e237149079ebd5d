// Seccomp BPF fragments that let a guest's file I/O run natively, either on
// specific fds or from the fast path handler. Guest prepends them to the main
// filter (filter.h), or stacks them on top of it.
//
// The kernel takes an fd from the low half of its argument. If the high half is
// nonzero, the per-fd rules do not match; the tracer uses this to send a call
// to the main filter.
#ifndef SSI_SUPERVISOR_FILE_FILTER_H_
#define SSI_SUPERVISOR_FILE_FILTER_H_

#include <cstddef>
#include <span>

#include "supervisor/filter.h"

namespace ssi::supervisor {

// Checking more fds would slow every call by more than it costs to notify the
// calls on the rarely used ones.
inline constexpr std::size_t kMaxLetThrough = 64;

// Returns `rest`, extended to allow reads, writes and seeks on the fds
// `fds`.
FilterProgram LetThrough(std::span<const int> fds, const FilterProgram& rest);

// Returns an additional filter that makes those calls TRACE kFile, except from
// the fast path.
FilterProgram StopAt(std::span<const int> fds, RemoteAddr fast_path);

// LetFastPathPass extends `rest` to allow the calls of the handler in the page
// at `fast_path` (fs/fast_path/fast_path.h). A program can put its own code
// there, so any guest can use the files that it was given and, with kNames, all
// paths reachable from them. kNames requires a sandbox with its own root.
enum class Reach : std::uint8_t { kData, kNames };
FilterProgram LetFastPathPass(RemoteAddr fast_path, Reach reach,
                              const FilterProgram& rest);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_FILE_FILTER_H_
