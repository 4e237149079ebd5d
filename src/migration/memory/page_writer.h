// Writes received pages into a process that is being rebuilt, using
// process_vm_writev(2) or /proc/PID/mem. Used by the receivers of
// images and of pre-copied pages.
#ifndef SSI_MIGRATION_MEMORY_PAGE_WRITER_H_
#define SSI_MIGRATION_MEMORY_PAGE_WRITER_H_

#include <optional>
#include <span>

#include "base/ids.h"
#include "base/result.h"
#include "process/memory/memory.h"

namespace ssi {

// Threads: any single thread.
class PageWriter {
 public:
  explicit PageWriter(HostPid pid) : pid_(pid) {}
  // Writes directly into writable mappings, and into others through
  // /proc/PID/mem, which copies file pages on write as it does for a debugger.
  Status Write(std::span<const MemoryRun> runs,
               std::span<const std::byte> data);

 private:
  HostPid pid_;
  std::optional<MemoryFile> forced_;
};

}  // namespace ssi

#endif  // SSI_MIGRATION_MEMORY_PAGE_WRITER_H_
