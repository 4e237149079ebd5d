// Recovers the contents of a privately mapped file that cannot be reopened,
// e.g. because it is deleted, by reading the mapping through /proc/PID/mem.
// Such a mapping is "kept" in the stand-in during a migration. Used by
// StandIn::Capture; MappedFiles stores the result.
#ifndef SSI_FS_MAPPED_KEPT_FILE_H_
#define SSI_FS_MAPPED_KEPT_FILE_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"
#include "process/tracing/call_runner.h"

namespace ssi {

// A file that is reachable only through a private mapping.
struct KeptFile {
  std::uint64_t end = 0;  // end of the readable part, as a file offset
  UniqueFd bytes;         // a copy, if the mapping cannot serve as the source
  std::optional<std::uint64_t> digest;  // for a data file
};

// Reads the file from `pid`, which must be stopped or in its agent. The private
// pages in `changed` are briefly dropped to expose the file's data, and then
// rewritten. Fails, with memory unchanged, if the kernel will not drop them
// (sealed memory).
Result<KeptFile> ReadKeptFile(HostPid pid, CallRunner& runner, const Vma& vma,
                              const std::vector<MemoryRun>& changed);

// A deleted file may still be written by a descriptor or another hard link, and
// only its contents can show that. Fails if it is too large to be compared.
Status AddDigest(HostPid pid, const Vma& vma, KeptFile& kept);

// Adds calls that drop the private pages of a mapping, exposing its file.
void AddDropPrivatePages(CallBatch& batch, const MemoryRun& run);

}  // namespace ssi

#endif  // SSI_FS_MAPPED_KEPT_FILE_H_
