// Finds the populated private pages of a process, which a migration must send.
// Reads /proc/PID/pagemap, with PAGEMAP_SCAN (Linux 6.7) or entry by entry.
// Used when capturing a process, by DirtyPageTracker and by checkpoints.
#ifndef SSI_PROCESS_MEMORY_PAGE_SCAN_H_
#define SSI_PROCESS_MEMORY_PAGE_SCAN_H_

#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"

namespace ssi {

struct ScannedPages {
  std::vector<MemoryRun> contents;  // private pages, present or swapped
  std::vector<MemoryRun> guards;    // lightweight guard pages (Linux 6.13)
};

// Threads: any. The process may be running, but the result only stays valid if
//          it is stopped.
class PageScanner {
 public:
  enum class Method { kBest, kPagemapRead };
  static Result<PageScanner> Open(HostPid pid, Method method = Method::kBest);

  // Appends the private pages of `vma`: all touched pages of an anonymous
  // mapping, or the modified pages of a private file mapping. Skips pages that
  // map the kernel's zero page. If `enough` is nonzero, may stop after that
  // many pages.
  Status Scan(const Vma& vma, ScannedPages& pages,
              std::uint64_t enough = 0) const;

 private:
  PageScanner(UniqueFd fd, HostPid pid, Method method)
      : fd_(std::move(fd)), pid_(pid), method_(method) {}
  Status ScanByIoctl(const Vma& vma, ScannedPages& pages,
                     std::uint64_t enough) const;
  Status ScanByRead(const Vma& vma, ScannedPages& pages) const;
  // Returns true if a large mapping has no resident or swapped page. Reading
  // its entries would take seconds per terabyte, and programs reserve many.
  [[nodiscard]] bool LargeAndEmpty(const Vma& vma) const;

  UniqueFd fd_;
  HostPid pid_;
  Method method_;
};

}  // namespace ssi

#endif  // SSI_PROCESS_MEMORY_PAGE_SCAN_H_
