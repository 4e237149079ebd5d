// Patches the vDSO so that the CPU clocks of a process at home include the time
// that it used on other nodes. Pure; used by cpu_offsets.cc and the stand-in.
//
// The kernel does not know of that time, and no supervisor intercepts syscalls
// at home. But C libraries read these clocks through the vDSO, which falls back
// to the syscall for them, and each process can have a private copy of the
// vDSO.
#ifndef SSI_PROCESS_TIME_CPU_CLOCKS_H_
#define SSI_PROCESS_TIME_CPU_CLOCKS_H_

#include <cstddef>
#include <span>

#include "base/result.h"
#include "process/image.h"

namespace ssi {

// Patches a copy of home's vDSO to add the `cpu_elsewhere` of the image and of
// its threads, replacing any previous offsets. If the table is too small, the
// threads with the most time are kept. Clocks that the vDSO reads itself are
// unaffected. Returns kUnsupported, and changes nothing, if this kernel's vDSO
// has no free space at its end or the syscall is not found in it.
Status AddToCpuClocks(std::span<std::byte> vdso, const ProcessImage& image);

// The reverse: sets `cpu_elsewhere` of the image and of its threads to what the
// vdso adds for their ids.
void ReadCpuClocks(std::span<const std::byte> vdso, ProcessImage& image);

// Returns true if offset `at` of the vDSO is in the added code. A thread must
// not migrate from there, because it holds a result of the local kernel.
bool IsInCpuClocks(std::span<const std::byte> vdso, std::size_t at);

// Returns the address of the offset table. Its first word is nonzero while the
// offsets apply.
RemoteAddr CpuClockTableIn(const Vma& vdso);

// Clears the table in a vDSO that migrates with its process. On a remote node
// the syscall's result is already complete.
void ClearCpuClockOffsets(std::span<std::byte> vdso);

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_CPU_CLOCKS_H_
