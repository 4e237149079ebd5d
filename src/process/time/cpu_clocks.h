// The CPU clocks of a process that is at home and has used CPU time elsewhere.
// The kernel does not know of that time, and at home nobody is there to answer
// in its place. But C libraries read these clocks by way of the vdso, which
// only makes the system call for them; and a process's copy of the vdso is its
// own. Pure.
#ifndef SSI_PROCESS_TIME_CPU_CLOCKS_H_
#define SSI_PROCESS_TIME_CPU_CLOCKS_H_

#include <cstddef>
#include <span>

#include "base/result.h"
#include "process/image.h"

namespace ssi {

// Changes home's vdso so that it adds what process and threads of the image
// have used elsewhere, in place of what it has added so far. There is room for
// the threads that have used most. What the vdso reads by itself it reads as
// before. kUnsupported, and nothing is changed, where there is no room behind
// the code of this kernel, or the call is not found in it.
Status AddToCpuClocks(std::span<std::byte> vdso, const ProcessImage& image);

// The reverse: sets `cpu_elsewhere` of the image and of its threads to what the
// vdso adds for their ids.
void ReadCpuClocks(std::span<const std::byte> vdso, ProcessImage& image);

// What it does there is one act, which must not be left in the middle: it began
// with the kernel's answer. `at`: an offset in the vdso.
bool IsInCpuClocks(std::span<const std::byte> vdso, std::size_t at);

// Where the table of those times is. Its first word is not 0 while they are
// added.
RemoteAddr CpuClockTableIn(const Vma& vdso);

// For a vdso that goes along: away the answers are whole.
void AddNothingToCpuClocks(std::span<std::byte> vdso);

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_CPU_CLOCKS_H_
