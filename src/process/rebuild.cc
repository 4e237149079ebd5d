#include "process/rebuild.h"

#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "process/capture.h"
#include "process/kernel.h"
#include "process/memory/large_areas.h"
#include "process/tracing/agent_site.h"

// Newer than Debian 12's headers.
#ifndef PR_SET_MDWE
#define PR_SET_MDWE 65  // NOLINT: the kernel's name (Linux 6.3)
#endif

namespace ssi {

namespace {

constexpr std::uint64_t kSysMseal = 462;         // Linux 6.10
constexpr std::uint64_t kMapDroppable = 8;       // Linux 6.11
constexpr std::uint64_t kPrSetVma = 0x53564d41;  // Linux 5.17
constexpr std::uint64_t kPrSetVmaAnonName = 0;
constexpr std::uint64_t kNoFile = ~std::uint64_t{0};

bool IsMapped(const ImageArea& area) {
  return area.source == ImageArea::Source::kAnonymous ||
         area.source == ImageArea::Source::kFile;
}

// Returns how many bytes of the sorted `contents` lie in [start, end).
std::uint64_t BytesWithin(const std::vector<MemoryRun>& contents,
                          std::uint64_t start, std::uint64_t end) {
  auto at = std::partition_point(
      contents.begin(), contents.end(),
      [&](const MemoryRun& run) { return run.address + run.size <= start; });
  std::uint64_t bytes = 0;
  for (; at != contents.end() && at->address < end; ++at) {
    bytes +=
        std::min(at->address + at->size, end) - std::max(at->address, start);
  }
  return bytes;
}

// Under PR_SET_MDWE, which a stand-in may already have, a mapping cannot become
// executable later. Executable mappings therefore get their final protection at
// once, and are filled through /proc/PID/mem.
int TemporaryProt(const ImageArea& area, bool has_contents) {
  if (area.source == ImageArea::Source::kKept) {
    return -1;
  }
  bool executable = (area.vma.prot & PROT_EXEC) != 0;
  return has_contents && !executable ? (PROT_READ | PROT_WRITE) : area.vma.prot;
}

std::uint64_t MapFlags(const ImageArea& area) {
  std::uint64_t flags = MAP_PRIVATE | MAP_FIXED;
  if (area.source == ImageArea::Source::kAnonymous) {
    flags |= MAP_ANONYMOUS;
  }
  if (area.vma.Has(kVmaGrowsDown)) {
    flags |= MAP_GROWSDOWN;
  }
  if (area.vma.Has(kVmaNoReserve)) {
    flags |= MAP_NORESERVE;
  }
  return flags;
}

// Returns the most to map in one mmap. Heuristic overcommit (mm/util.c) rejects
// a single request larger than the machine's memory, but allows several that
// merge into one VMA. A stack that grows down is mapped whole, as is a
// MAP_NORESERVE range, which is not counted and may span terabytes.
std::uint64_t MaxMmapSize(const Vma& vma) {
  constexpr std::uint64_t kMinChunk = std::uint64_t{64} << 20;
  struct sysinfo machine {};
  if (vma.size() <= kMinChunk || vma.Has(kVmaGrowsDown) ||
      vma.Has(kVmaNoReserve) || ::sysinfo(&machine) != 0) {
    return vma.size();
  }
  std::uint64_t half = std::uint64_t{machine.totalram} * machine.mem_unit / 2;
  return std::max(kMinChunk, half / kMinChunk * kMinChunk);
}

struct Advice {
  VmaFlag flag;
  int advice;
};
constexpr std::array kAdvices = {Advice{kVmaHuge, MADV_HUGEPAGE},
                                 Advice{kVmaNoHuge, MADV_NOHUGEPAGE},
                                 Advice{kVmaDontFork, MADV_DONTFORK},
                                 Advice{kVmaWipeOnFork, MADV_WIPEONFORK},
                                 Advice{kVmaDontDump, MADV_DONTDUMP},
                                 Advice{kVmaMergeable, MADV_MERGEABLE},
                                 Advice{kVmaRandomRead, MADV_RANDOM},
                                 Advice{kVmaSequential, MADV_SEQUENTIAL}};

void AddAdvice(CallBatch& batch, const Vma& vma) {
  for (const auto& advice : kAdvices) {
    if (vma.Has(advice.flag)) {
      // Only a hint, so tolerate EINVAL from a kernel without KSM or THP.
      batch.Add(
          "madvise", SYS_madvise,
          {vma.start, vma.size(), static_cast<std::uint64_t>(advice.advice)},
          EINVAL);
    }
  }
}

// Restores the name of an anonymous mapping (PR_SET_VMA), if the kernel
// supports names.
Status AddName(CallBatch& batch, const Vma& vma) {
  constexpr std::string_view kBefore = "[anon:";
  if (vma.kind != Vma::Kind::kAnonymous || !vma.name.starts_with(kBefore) ||
      !vma.name.ends_with(']')) {
    return {};
  }
  std::string name = vma.name.substr(kBefore.size());
  name.back() = '\0';  // the bracket
  SSI_ASSIGN(RemoteAddr at, batch.Place(std::as_bytes(std::span(name))));
  batch.Add("PR_SET_VMA_ANON_NAME", SYS_prctl,
            {kPrSetVma, kPrSetVmaAnonName, vma.start, vma.size(), Raw(at)},
            EINVAL);
  return {};
}

// Returns the protection key that the program assigned to a mapping, or 0. The
// kernel gives execute-only memory a key of its own, which pkey_alloc never
// returns (pkeys(7)). The target's kernel will do the same.
int ProgramKeyOf(const Vma& vma, const ProcessStates& states) {
  const bool is_allocated =
      (states.protection_keys >> vma.protection_key & 1) != 0;
  return vma.prot == PROT_EXEC && !is_allocated ? 0 : vma.protection_key;
}

void AddFinalProtection(CallBatch& batch, const ImageArea& area, int key,
                        bool has_contents) {
  const Vma& vma = area.vma;
  bool changed = TemporaryProt(area, has_contents) != vma.prot;
  if (key != 0) {
    batch.Add(
        "pkey_mprotect", SYS_pkey_mprotect,
        {vma.start, vma.size(), vma.prot, static_cast<std::uint64_t>(key)});
  } else if (changed) {
    batch.Add("mprotect", SYS_mprotect, {vma.start, vma.size(), vma.prot});
  }
  AddAdvice(batch, vma);
}

// Restores memory locks, ignoring failures. A remote node does not admit a
// process whose locks exceed its RLIMIT_MEMLOCK. At home the program may have
// lowered its own limit since locking; losing the locks is then better than
// losing the process.
Status RestoreMemoryLocks(CallRunner& runner, const ProcessImage& image) {
  std::vector<AgentCall> calls;
  for (const auto& area : image.areas) {
    const Vma& vma = area.vma;
    if (vma.Has(kVmaLocked) &&
        (IsMapped(area) || area.source == ImageArea::Source::kKept)) {
      std::uint64_t on_fault = vma.Has(kVmaLockOnFault) ? 1U : 0U;
      calls.push_back({SYS_mlock2, {vma.start, vma.size(), on_fault}, 0});
    }
  }
  return runner.Run(calls);
}

// Replaces the still empty ordinary mappings with MAP_DROPPABLE ones. This
// fails before Linux 6.11, where the memory is then simply never dropped.
Status MakeDroppable(CallRunner& runner, const ProcessImage& image,
                     const std::vector<MemoryRun>& contents) {
  std::vector<AgentCall> calls;
  for (const auto& area : image.areas) {
    const Vma& vma = area.vma;
    if (vma.Has(kVmaDroppable) &&
        area.source == ImageArea::Source::kAnonymous) {
      bool filled = BytesWithin(contents, vma.start, vma.end) != 0;
      auto prot = static_cast<std::uint64_t>(TemporaryProt(area, filled));
      calls.push_back({SYS_mmap,
                       {vma.start, vma.size(), prot,
                        kMapDroppable | MAP_ANONYMOUS | MAP_FIXED, kNoFile, 0},
                       0});
    }
  }
  return runner.Run(calls);
}

// pkey_alloc returns keys in ascending order, so allocate until all of the
// program's keys exist, then free the extra ones. (A stand-in still has the
// keys from when the process left.)
Status AllocateKeys(CallRunner& runner, const ProcessImage& image) {
  std::int64_t wanted = std::max<std::int64_t>(image.states.protection_keys, 0);
  for (const auto& area : image.areas) {
    if (const int key = ProgramKeyOf(area.vma, image.states); key != 0) {
      wanted |= std::int64_t{1} << key;
    }
  }
  SSI_ASSIGN(std::int64_t keys, AllocatedKeys(runner));
  keys = std::max<std::int64_t>(keys, 0);
  while ((wanted & ~keys) != 0) {
    std::array<AgentCall, 1> call = {AgentCall{SYS_pkey_alloc, {0, 0}, 0}};
    SSI_TRY(runner.Run(call));
    if (call[0].result < 0) {
      return FailErrno(static_cast<int>(-call[0].result), "pkey_alloc");
    }
    keys |= std::int64_t{1} << call[0].result;
  }
  CallBatch batch(runner);
  for (std::uint64_t key = 1; key < 16; ++key) {
    if ((keys & ~wanted) >> key & 1) {
      batch.Add("pkey_free", SYS_pkey_free, {key});
    }
  }
  return batch.Flush();
}

// prctl_mm_map (uapi/linux/prctl.h).
struct PrctlMmMap {
  std::uint64_t start_code, end_code, start_data, end_data, start_brk, brk,
      start_stack, arg_start, arg_end, env_start, env_end, auxv;
  std::uint32_t auxv_size;
  std::uint32_t exe_fd;
};
static_assert(sizeof(PrctlMmMap) == 104);

Status RestoreLayout(CallRunner& runner, const MemoryLayout& layout) {
  PrctlMmMap map{layout.start_code,
                 layout.end_code,
                 layout.start_data,
                 layout.end_data,
                 layout.start_brk,
                 layout.brk,
                 layout.start_stack,
                 layout.arg_start,
                 layout.arg_end,
                 layout.env_start,
                 layout.env_end,
                 0,
                 static_cast<std::uint32_t>(layout.auxv.size()),
                 ~std::uint32_t{0}};  // exe_fd -1 needs no privilege
  std::vector<std::byte> placed(sizeof map);
  placed.insert(placed.end(), layout.auxv.begin(), layout.auxv.end());
  map.auxv = Raw(runner.space()) + sizeof map;
  std::copy_n(reinterpret_cast<const std::byte*>(&map), sizeof map,
              placed.begin());
  CallBatch batch(runner);
  SSI_ASSIGN(RemoteAddr at, batch.Place(placed));
  batch.Add("PR_SET_MM_MAP", SYS_prctl,
            {PR_SET_MM, PR_SET_MM_MAP, Raw(at), sizeof map, 0});
  return batch.Flush();
}

}  // namespace

Status MapAreas(CallRunner& runner, const ProcessImage& image,
                const std::vector<MemoryRun>& contents,
                const FileToMapLookup& file_number) {
  // First, because mapping execute-only memory takes the lowest free key.
  SSI_TRY(AllocateKeys(runner, image));
  CallBatch batch(runner);
  // Locks are restored per mapping later. An earlier mlockall in the stand-in
  // must not lock memory that the program has since unlocked.
  batch.Add("munlockall", SYS_munlockall, {});
  for (const auto& area : image.areas) {
    if (!IsMapped(area)) {
      continue;
    }
    const Vma& vma = area.vma;
    std::uint64_t fd = kNoFile;
    std::uint64_t offset = 0;
    std::uint64_t flags = MapFlags(area);
    if (area.source == ImageArea::Source::kFile) {
      SSI_ASSIGN(FileToMap file, file_number(area.file));
      fd = static_cast<std::uint64_t>(file.number);
      offset = vma.offset;
      if (file.shared) {
        flags = (flags & ~std::uint64_t{MAP_PRIVATE}) | MAP_SHARED;
      }
    }
    std::uint64_t bytes = BytesWithin(contents, vma.start, vma.end);
    auto prot = static_cast<std::uint64_t>(TemporaryProt(area, bytes != 0));
    const std::uint64_t most = MaxMmapSize(vma);
    for (std::uint64_t done = 0; done < vma.size(); done += most) {
      batch.Add("mmap", SYS_mmap,
                {vma.start + done, std::min(most, vma.size() - done), prot,
                 flags, fd, offset + done});
    }
    if (area.source == ImageArea::Source::kAnonymous &&
        IsWorthHugePages(vma, bytes)) {
      batch.Add("madvise", SYS_madvise, {vma.start, vma.size(), MADV_HUGEPAGE},
                EINVAL);
    }
  }
  SSI_TRY(batch.Flush());
  return MakeDroppable(runner, image, contents);
}

Status FinishAreas(CallRunner& runner, const ProcessImage& image,
                   const std::vector<MemoryRun>& contents) {
  CallBatch batch(runner);
  for (const auto& area : image.areas) {
    bool kept = area.source == ImageArea::Source::kKept &&
                !area.vma.Has(kVmaSealed);  // a sealed one cannot change
    if (IsMapped(area) || kept) {
      // A kept mapping may have any protection by now, so always set it.
      AddFinalProtection(
          batch, area, ProgramKeyOf(area.vma, image.states),
          kept || BytesWithin(contents, area.vma.start, area.vma.end) != 0);
      SSI_TRY(AddName(batch, area.vma));
    }
  }
  // Before the locks: the kernel installs no guard pages in locked memory.
  for (const auto& guard : image.guards) {
    // EPERM: the memory is sealed and still has its guard pages.
    batch.Add("guard pages", SYS_madvise,
              {guard.address, guard.size, kMadvGuardInstall}, EPERM);
  }
  SSI_TRY(batch.Flush());
  SSI_TRY(RestoreMemoryLocks(runner, image));
  SSI_TRY(RestoreLayout(runner, image.layout));
  for (const auto& area : image.areas) {
    if (IsMapped(area) && area.vma.Has(kVmaSealed)) {
      batch.Add("mseal", kSysMseal, {area.vma.start, area.vma.size(), 0},
                ENOSYS);
    }
  }
  return batch.Flush();
}

namespace {

// Restores the LDT. modify_ldt(2) only accepts descriptors split into fields.
Status RestoreLdt(CallRunner& runner, const ProcessImage& image) {
  struct UserDesc {  // user_desc of asm/ldt.h, its bit fields as one word
    std::uint32_t entry;
    std::uint32_t base;
    std::uint32_t limit;
    std::uint32_t bits;
  };
  constexpr std::uint64_t kWrite = 0x11;
  CallBatch batch(runner);
  for (std::size_t i = 0; i < image.descriptors.size(); ++i) {
    std::uint64_t raw = image.descriptors[i];
    auto bit = [raw](int at) {
      return static_cast<std::uint32_t>(raw >> at & 1);
    };
    UserDesc desc{
        static_cast<std::uint32_t>(i),
        static_cast<std::uint32_t>((raw >> 16 & 0xffffff) | (raw >> 56 << 24)),
        static_cast<std::uint32_t>((raw & 0xffff) | (raw >> 48 & 0xf) << 16),
        0};
    constexpr std::uint32_t kEmpty = 0x28;  // LDT_empty
    desc.bits = raw == 0 ? kEmpty
                         : bit(54) | bit(42) << 1 | bit(43) << 2 |
                               (bit(41) ^ 1) << 3 | bit(55) << 4 |
                               (bit(47) ^ 1) << 5 | bit(52) << 6 | bit(53) << 7;
    SSI_ASSIGN(RemoteAddr at, batch.PlaceObject(desc));
    batch.Add("modify_ldt", SYS_modify_ldt, {kWrite, Raw(at), sizeof desc});
  }
  return batch.Flush();
}

}  // namespace

Status RestoreStates(CallRunner& runner, const ProcessImage& image,
                     const SignalActions& current) {
  CallBatch batch(runner);
  for (std::size_t i = 0; i < kSignalCount; ++i) {
    // One of our own traps may have reset the action for SIGTRAP.
    if (image.actions[i] != current[i] || i + 1 == SIGTRAP) {
      SSI_ASSIGN(RemoteAddr at, batch.PlaceObject(image.actions[i]));
      batch.Add("rt_sigaction", SYS_rt_sigaction,
                {i + 1, Raw(at), 0, kSigsetSize});
    }
  }
  const ProcessStates& states = image.states;
  if (states.thp_disable >= 0) {
    // Bit 0 is the setting; the other bits are the flags it was set with.
    auto state = static_cast<std::uint64_t>(states.thp_disable);
    batch.Add("PR_SET_THP_DISABLE", SYS_prctl,
              {PR_SET_THP_DISABLE, state & 1, state & ~std::uint64_t{1}, 0, 0});
  }
  if (states.timer_slack > 0) {
    batch.Add(
        "PR_SET_TIMERSLACK", SYS_prctl,
        {PR_SET_TIMERSLACK, static_cast<std::uint64_t>(states.timer_slack)});
  }
  if (states.future_locks > 0) {
    batch.Add("mlockall", SYS_mlockall,
              {static_cast<std::uint64_t>(states.future_locks)});
  }
  if (states.mdwe > 0) {
    batch.Add("PR_SET_MDWE", SYS_prctl,
              {PR_SET_MDWE, static_cast<std::uint64_t>(states.mdwe), 0, 0, 0},
              EPERM);  // already set, which is irreversible
  }
  for (int bit = 0; states.membarrier > 0 && bit < 16; ++bit) {
    if ((states.membarrier >> bit & 1) != 0) {
      batch.Add("membarrier", SYS_membarrier, {std::uint64_t{1} << bit, 0, 0},
                EINVAL);  // a command that this kernel lacks
    }
  }
  // Must precede restoring the registers. AMX (18) is so far the only XSAVE
  // component that a process has to request.
  constexpr int kTileData = 18;
  constexpr std::uint64_t kArchReqXcompPerm = 0x1023;
  if (states.extended_features > 0 &&
      (states.extended_features >> kTileData & 1) != 0) {
    batch.Add("permission to use AMX", SYS_arch_prctl,
              {kArchReqXcompPerm, kTileData});
  }
  SSI_TRY(batch.Flush());
  return RestoreLdt(runner, image);
}

Status AddThreadStates(CallBatch& batch, const ThreadImage& thread) {
  SSI_ASSIGN(RemoteAddr stack, batch.PlaceObject(thread.alternate_stack));
  batch.Add("sigaltstack", SYS_sigaltstack, {Raw(stack), 0});
  if (!thread.name.empty()) {
    std::array<char, 16> name{};
    thread.name.copy(name.data(), name.size() - 1);
    SSI_ASSIGN(RemoteAddr name_at, batch.PlaceObject(name));
    batch.Add("PR_SET_NAME", SYS_prctl, {PR_SET_NAME, Raw(name_at)});
  }
  if (thread.personality >= 0) {
    batch.Add("personality", SYS_personality,
              {static_cast<std::uint64_t>(thread.personality)});
  }
  if (thread.tsc_mode > 0) {
    batch.Add("PR_SET_TSC", SYS_prctl,
              {PR_SET_TSC, static_cast<std::uint64_t>(thread.tsc_mode)});
  }
  AddRegister(batch, thread);
  return {};
}

Status RestoreThread(const Tracee& tracee, const ThreadImage& thread) {
  SSI_TRY(tracee.SetExtendedState(thread.extended_state));
  SSI_TRY(tracee.SetRegisters(thread.registers));
  return tracee.SetSignalMask(thread.signal_mask);
}

std::vector<MemoryRun> RangesToUnmap(const std::vector<Vma>& vmas,
                                     const std::vector<MemoryRun>& keep) {
  std::vector<MemoryRun> ranges;
  auto add = [&ranges](std::uint64_t start, std::uint64_t end) {
    if (start >= end) {
      return;
    }
    if (!ranges.empty() &&
        ranges.back().address + ranges.back().size == start) {
      ranges.back().size += end - start;
    } else {
      ranges.push_back({start, end - start});
    }
  };
  for (const auto& vma : vmas) {
    if (vma.kind == Vma::Kind::kVdso || vma.kind == Vma::Kind::kVvar ||
        vma.kind == Vma::Kind::kVsyscall || vma.kind == Vma::Kind::kOther) {
      continue;
    }
    std::uint64_t at = vma.start;
    for (const auto& kept : keep) {
      std::uint64_t kept_end = kept.address + kept.size;
      if (kept_end <= at || kept.address >= vma.end) {
        continue;
      }
      add(at, kept.address);
      at = std::max(at, kept_end);
    }
    add(at, vma.end);
  }
  return ranges;
}

Status UnmapRanges(CallRunner& runner, const std::vector<MemoryRun>& ranges) {
  CallBatch batch(runner);
  for (const auto& range : ranges) {
    batch.Add("munmap", SYS_munmap, {range.address, range.size});
  }
  return batch.Flush();
}

}  // namespace ssi
