#ifndef SSI_STAND_IN_KEPT_FILE_H_
#define SSI_STAND_IN_KEPT_FILE_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "process/tracing/call_runner.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"

namespace ssi {

// The file of a private mapping that only the mapping still has: its name is
// gone and nobody holds it open.
struct KeptFile {
  std::uint64_t end = 0;  // of what can be read, in the file
  UniqueFd bytes;         // a copy, where the memory cannot be read for it
  std::optional<std::uint64_t> digest;  // of a data file
};

// What can be had of it from `pid`, which is stopped or in its agent. Below
// the pages that the process has `changed` the file shows when they are given
// up for a moment; they are put back at once. Fails, with the memory as it was,
// where the kernel does not let them go (sealed memory).
Result<KeptFile> ReadKeptFile(HostPid pid, CallRunner& runner, const Vma& vma,
                              const std::vector<MemoryRun>& changed);

// A deleted file may still be written by a descriptor or another hard link, and
// only its contents can show that. Fails if it is too large to be compared.
Status AddDigest(HostPid pid, const Vma& vma, KeptFile& kept);

// Gives up the process's own pages of a private mapping: it shows its file.
void AddGiveUp(CallBatch& batch, const MemoryRun& run);

}  // namespace ssi

#endif  // SSI_STAND_IN_KEPT_FILE_H_
