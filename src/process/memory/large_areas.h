#ifndef SSI_PROCESS_MEMORY_LARGE_AREAS_H_
#define SSI_PROCESS_MEMORY_LARGE_AREAS_H_

#include <vector>

#include "process/memory/memory.h"
#include "process/memory/vmas.h"

namespace ssi {

// The areas of a process that are worth a way of their own beside its
// image: private, without a file, to read and write, 1 MB with those that they
// touch; not the stack, on which criu needs its pages. Pure.
std::vector<Vma> LargeAreas(const std::vector<Vma>& areas);

std::vector<MemoryRun> RunsOf(const std::vector<Vma>& areas);

}  // namespace ssi

#endif  // SSI_PROCESS_MEMORY_LARGE_AREAS_H_
