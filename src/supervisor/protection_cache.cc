#include "supervisor/protection_cache.h"

#include <linux/audit.h>
#include <linux/seccomp.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>

#include "process/kernel.h"
#include "process/memory/memory_runs.h"

namespace ssi::supervisor {

namespace {

constexpr std::uint32_t kReadOrWrite = PROT_READ | PROT_WRITE;
constexpr std::uint32_t kKindOfMapping =
    MAP_ANONYMOUS | MAP_SHARED | MAP_HUGETLB;

bool IsReadOnlyProtection(std::uint64_t protection) {
  return (protection & kReadOrWrite) == PROT_READ;
}

// Bounds a guest's arguments, so that the end cannot overflow.
MemoryRun BoundedPages(std::uint64_t address, std::uint64_t size) {
  constexpr std::uint64_t kLimit = std::uint64_t{1} << 62;
  return {std::min(address, kLimit),
          PageUp(std::clamp<std::uint64_t>(size, 1, kLimit))};
}

}  // namespace

bool NeedsProtectionCache() {
  static const bool kIsNeeded =
      !VmaFinder().Query(HostPid{::getpid()}, 0).has_value();
  return kIsNeeded;
}

bool MakesReadOnly(int nr, const CallArgs& args) {
  return IsReadOnlyProtection(args[2]) &&
         (nr == SYS_mprotect || nr == SYS_pkey_mprotect ||
          (nr == SYS_mmap && (args[3] & kKindOfMapping) == MAP_ANONYMOUS));
}

FilterProgram NotifyOnReadOnly(RemoteAddr own_page, const FilterProgram& rest) {
  constexpr std::uint16_t kLoad = BPF_LD | BPF_W | BPF_ABS;
  constexpr std::uint16_t kMask = BPF_ALU | BPF_AND | BPF_K;
  constexpr std::uint16_t kEqual = BPF_JMP | BPF_JEQ | BPF_K;
  constexpr std::uint32_t kIp = offsetof(seccomp_data, instruction_pointer);
  FilterProgram program = {
      {kLoad, 0, 0, offsetof(seccomp_data, arch)},
      {kEqual, 0, 16, AUDIT_ARCH_X86_64},
      {kLoad, 0, 0, offsetof(seccomp_data, nr)},
      {kEqual, 5, 0, SYS_mprotect},
      {kEqual, 4, 0, SYS_pkey_mprotect},
      {kEqual, 0, 12, SYS_mmap},
      {kLoad, 0, 0, offsetof(seccomp_data, args[3])},
      {kMask, 0, 0, kKindOfMapping},
      {kEqual, 0, 9, MAP_ANONYMOUS},
      {kLoad, 0, 0, offsetof(seccomp_data, args[2])},
      {kMask, 0, 0, kReadOrWrite},
      {kEqual, 0, 6, PROT_READ},
      {kLoad, 0, 0, kIp + 4},
      {kEqual, 0, 3, static_cast<std::uint32_t>(Raw(own_page) >> 32)},
      {kLoad, 0, 0, kIp},
      {kMask, 0, 0, ~std::uint32_t{kOwnPageSize - 1}},
      {kEqual, 1, 0, static_cast<std::uint32_t>(Raw(own_page))},
      {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_USER_NOTIF}};
  program.insert(program.end(), rest.begin(), rest.end());
  return program;
}

bool ProtectionCache::MayBeReadOnly(const MemoryRun& run) const {
  return !is_valid_ || !IntersectRuns({run}, read_only_).empty() ||
         std::ranges::any_of(changes_, [&](const auto& change) {
           // The kernel chooses among the free addresses.
           return change.second
                      ? !IntersectRuns({run}, {*change.second}).empty()
                      : !SubtractRuns({run}, writable_).empty();
         });
}

bool ProtectionCache::IsWritableIfReadable(const MemoryRun& run) const {
  return run.address + run.size > run.address && !MayBeReadOnly(run);
}

void ProtectionCache::Update(const std::vector<Vma>& vmas) {
  read_only_.clear();
  writable_.clear();
  for (const Vma& vma : vmas) {
    if (IsReadOnlyProtection(vma.prot)) {
      read_only_.push_back({vma.start, vma.size()});
    } else if ((vma.prot & PROT_WRITE) != 0) {
      writable_.push_back({vma.start, vma.size()});
    }
  }
  read_only_ = UniteRuns(read_only_, {});
  is_valid_ = !vmas.empty();
}

void ProtectionCache::OnCall(const Notification& call) {
  OnCallEnded(call.thread);
  const CallArgs& args = call.args;
  std::optional<MemoryRun> range = BoundedPages(args[0], args[1]);
  if (call.number == SYS_mremap && MayBeReadOnly(*range)) {
    range = (args[3] & MREMAP_FIXED) != 0
                ? std::optional(BoundedPages(args[4], args[2]))
                : std::nullopt;
  } else if (call.number == SYS_mmap && IsReadOnlyProtection(args[2])) {
    range = (args[3] & MAP_FIXED) != 0 ? range : std::nullopt;
  } else if (!MakesReadOnly(call.number, args)) {
    return;
  } else if ((args[2] & PROT_GROWSDOWN) != 0) {
    range = MemoryRun{0, range->address + range->size};
  }
  changes_[call.thread] = range;
  if (!range) {
    Invalidate();
  }
}

void ProtectionCache::OnCallEnded(HostPid thread) {
  constexpr std::size_t kMaxRanges = 1U << 16;  // the default vm.max_map_count
  const auto change = changes_.extract(thread);
  if (change.empty()) {
    return;
  }
  if (is_valid_ && change.mapped() && read_only_.size() < kMaxRanges) {
    read_only_ = UniteRuns(read_only_, {*change.mapped()});
  } else {
    Invalidate();
  }
}

}  // namespace ssi::supervisor
