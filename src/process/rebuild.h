// Restores a process from an image (CRIU's "restore") by having it execute
// mmap(2), prctl(2) and other syscalls itself. Called by Body for an empty
// process in a remote sandbox, and by the stand-in at home.
#ifndef SSI_PROCESS_REBUILD_H_
#define SSI_PROCESS_REBUILD_H_

#include <functional>
#include <vector>

#include "base/result.h"
#include "process/image.h"
#include "process/signals/signal_state.h"
#include "process/tracing/call_runner.h"
#include "process/tracing/tracee.h"

namespace ssi {

// The fd of a mapped file in the process being rebuilt, and how to map it. The
// caller opens the fd and closes it after MapAreas.
struct FileToMap {
  int number = -1;
  bool shared = false;
};
using FileToMapLookup = std::function<Result<FileToMap>(std::uint32_t file_id)>;

// Creates all mappings except the vDSO, vvar and kKept ones. They are left
// writable where `contents`, the sorted runs still to be written, requires it.
Status MapAreas(CallRunner& runner, const ProcessImage& image,
                const std::vector<MemoryRun>& contents,
                const FileToMapLookup& file_number);

// Call after writing the contents. Applies the final protections, madvise
// flags, guard pages and locks, then brk and the layout that /proc shows, and
// finally the seals.
Status FinishAreas(CallRunner& runner, const ProcessImage& image,
                   const std::vector<MemoryRun>& contents);

// Restores the signal actions and prctl settings. Skips actions that equal
// `current`, because even a redundant sigaction can discard a pending signal.
Status RestoreStates(CallRunner& runner, const ProcessImage& image,
                     const SignalActions& current);

// Appends the syscalls with which a thread restores its own alternate stack,
// tid address, robust list, rseq area and name.
Status AddThreadStates(CallBatch& batch, const ThreadImage& thread);

// Restores the registers, XSAVE state and signal mask of a stopped thread,
// which is then ready to run.
Status RestoreThread(const Tracee& tracee, const ThreadImage& thread);

// Returns the ranges of `vmas` to unmap before a rebuild: everything except the
// kernel's special mappings and `keep`, which must be sorted by address.
std::vector<MemoryRun> RangesToUnmap(const std::vector<Vma>& vmas,
                                     const std::vector<MemoryRun>& keep);
Status UnmapRanges(CallRunner& runner, const std::vector<MemoryRun>& ranges);

}  // namespace ssi

#endif  // SSI_PROCESS_REBUILD_H_
