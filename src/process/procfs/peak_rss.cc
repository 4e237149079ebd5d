#include "process/procfs/peak_rss.h"

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>

#include "process/kernel.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"

namespace ssi {
namespace {

std::uint64_t StatusBytes(HostPid pid, std::string_view name) {
  return StatusNumber(ReadStatus(pid), name).value_or(0) << 10;
}

Status FillWithAliases(Injector& injector, std::uint64_t start,
                       std::uint64_t size) {
  const std::uint64_t chunk = std::min(
      size, std::clamp<std::uint64_t>(PageUp(size / 64), 256 << 10, 16 << 20));
  SSI_TRY(injector.MustCall(
      "mmap", SYS_mmap,
      {start, chunk, PROT_READ | PROT_WRITE,
       MAP_SHARED | MAP_ANONYMOUS | MAP_FIXED, ~std::uint64_t{0}, 0}));
  for (std::uint64_t at = chunk; at < size; at += chunk) {
    // With an old size of 0, mremap maps the same pages again.
    SSI_TRY(injector.MustCall("mremap", SYS_mremap,
                              {start, 0, std::min(chunk, size - at),
                               MREMAP_MAYMOVE | MREMAP_FIXED, start + at}));
  }
  SSI_TRY(injector.MustCall("madvise", SYS_madvise,
                            {start, size, MADV_POPULATE_READ}));
  return {};
}

}  // namespace

std::uint64_t PeakRssOf(HostPid pid) {
  return StatusBytes(pid, "VmHWM");
}

Status RaisePeakRss(Injector& injector, HostPid pid, std::uint64_t peak) {
  // The kernel's per-CPU counters are no more precise than this.
  constexpr std::uint64_t kTolerance = 1 << 20;
  peak = std::min(
      peak, static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * kPageSize);
  if (peak <= kTolerance || peak <= PeakRssOf(pid) + kTolerance) {
    return {};
  }
  const std::uint64_t size = PageUp(peak - StatusBytes(pid, "VmRSS"));
  SSI_ASSIGN(const std::uint64_t start,
             injector.MustCall("mmap", SYS_mmap,
                               {0, size, PROT_NONE,
                                MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE,
                                ~std::uint64_t{0}, 0}));
  Status filled = FillWithAliases(injector, start, size);
  if (filled || filled.error().code != ErrorCode::kGone) {
    SSI_TRY(injector.MustCall("munmap", SYS_munmap, {start, size}));
  }
  return filled;
}

}  // namespace ssi
