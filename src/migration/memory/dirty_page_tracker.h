// Dirty page tracking for a running process, using asynchronous userfaultfd(2)
// write protection and the PAGEMAP_SCAN ioctl (Linux 6.7). The stand-in and
// Body start a tracker; PreCopyRounds queries it.
//
// Other kernels only allow a conservative answer, which the caller refines by
// comparing hashes (page_hash_table.h). Soft-dirty bits cannot be read and
// cleared in one step, and stopping the process for that could interrupt its
// calls. So each round clears the bits and then reports all pages. The bits are
// only read after the freeze, to spare most of the last comparison.
#ifndef SSI_MIGRATION_MEMORY_DIRTY_PAGE_TRACKER_H_
#define SSI_MIGRATION_MEMORY_DIRTY_PAGE_TRACKER_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"
#include "process/tracing/injector.h"

namespace ssi {

// Detects writes by the program and by the kernel on its behalf. The first
// write to a page after each Take() costs an extra 2 us.
//
// Owner:      the code that pre-copies the process's memory.
// Threads:    Begin() on the tracer thread, with the process stopped; then any
//             thread, one at a time.
// Invariants: the process holds no fd for the userfaultfd. Destroying this
//             object removes the write protection.
// Errors:     none if the process has called exec;
//             all pages then count as dirty.
class DirtyPageTracker {
 public:
  enum class Method : std::uint8_t {
    kNone,          // no pre-copy
    kWriteProtect,  // exact
    kSoftDirty,     // all pages count as dirty, except CleanPages()
    kHashesOnly,    // all pages count as dirty
  };

  // Creates a tracker that reports all pages as dirty.
  explicit DirtyPageTracker(HostPid pid) : pid_(pid) {}
  // Starts tracking. `calls` injects syscalls into the stopped process.
  static Result<DirtyPageTracker> Begin(Injector& calls, HostPid pid);

  [[nodiscard]] HostPid pid() const { return pid_; }
  [[nodiscard]] Method method() const { return method_; }
  [[nodiscard]] bool tracks() const { return method_ != Method::kNone; }
  [[nodiscard]] bool IsExact() const {
    return method_ == Method::kWriteProtect;
  }

  // Call before each round of Take(). Returns the process's mappings.
  std::vector<Vma> BeginRound();

  // Appends, in address order, the populated pages of a private anonymous
  // mapping that are dirty since the last Take() or were never reported, and
  // write-protects them. A page written concurrently is reported by this call,
  // the next, or both. Discarded pages are not reported.
  Status Take(const Vma& area, std::vector<MemoryRun>& written);

  struct Pages {
    std::vector<MemoryRun> contents;  // all populated pages
    std::vector<MemoryRun> written;   // the subset that Take() would report
  };
  // Scans without write-protecting. Meant for a stopped process.
  Status Look(const Vma& area, Pages& pages) const;
  // Appends all pages that may be dirty, including some unpopulated ones. Ten
  // times faster than Look().
  void AddPossiblyDirty(const Vma& area, std::vector<MemoryRun>& runs) const;
  // Returns those of `taken`, the pages that the last round reported, that are
  // unchanged since then by their soft-dirty bits. Meant for a stopped process.
  [[nodiscard]] std::vector<MemoryRun> CleanPages(
      const std::vector<MemoryRun>& taken) const;

 private:
  DirtyPageTracker(HostPid pid, Method method, UniqueFd userfault = {})
      : pid_(pid), method_(method), userfault_(std::move(userfault)) {}
  [[nodiscard]] bool Register(const Vma& area) const;
  [[nodiscard]] bool ClearStaleProtection(const Vma& area);
  Status TakeAll(const Vma& area, std::vector<MemoryRun>& written) const;

  HostPid pid_;
  Method method_ = Method::kNone;
  UniqueFd userfault_;
  // For kSoftDirty, as of BeginRound().
  std::optional<std::uint64_t> marker_;
  std::size_t vma_count_ = 0;
};

}  // namespace ssi

#endif  // SSI_MIGRATION_MEMORY_DIRTY_PAGE_TRACKER_H_
