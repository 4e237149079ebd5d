// What the filter of a guest does with reads, writes and seeks on some of its
// descriptors, whatever it does with all others.
//
// The kernel takes a descriptor from the low half of its argument. Where the
// high half is not 0, the call goes the way of all others: so the tracer can
// send one there.
#ifndef SSI_SUPERVISOR_FILE_FILTER_H_
#define SSI_SUPERVISOR_FILE_FILTER_H_

#include <cstddef>
#include <span>

#include "supervisor/filter.h"

namespace ssi::supervisor {

// More would make each call slower than a notification of the rare ones.
inline constexpr std::size_t kMostLetThrough = 64;

// `rest`, but that the kernel makes those calls on `numbers` natively.
FilterProgram LetThrough(std::span<const int> numbers,
                         const FilterProgram& rest);

// A further filter: those calls are TRACE kFile from now on, but at the gate.
FilterProgram StopAt(std::span<const int> numbers, RemoteAddr fast_path);

// `rest`, but for what code in the page at `fast_path` may do natively
// (files/fast_path/fast_path.h). A program can put its own there, so this is what any
// guest may do: use the files that it has been given, and with kNames what it
// reaches from those. That takes a sandbox with a root of its own.
enum class Reach : std::uint8_t { kData, kNames };
FilterProgram LetFastPathPass(RemoteAddr fast_path, Reach reach,
                          const FilterProgram& rest);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_FILE_FILTER_H_
