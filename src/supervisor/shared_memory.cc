#include "supervisor/shared_memory.h"

#include <linux/audit.h>
#include <linux/futex.h>
#include <linux/seccomp.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <vector>

#include "supervisor/calls/rows.h"

namespace ssi::supervisor {

namespace {

constexpr std::uint32_t kFutexWaitv = 449;
constexpr std::uint32_t kFutexWake = 454;
constexpr std::uint32_t kFutexWait = 455;
constexpr std::uint32_t kFutexRequeue = 456;
constexpr std::array<std::uint32_t, 10> kOnMemory = {
    SYS_futex,     SYS_msync,   SYS_madvise,          SYS_mlock,  SYS_mlock2,
    SYS_getrandom, SYS_mincore, SYS_remap_file_pages, kFutexWake, kFutexWait};

// Merges the ranges until they are few enough for a filter, and widens any that
// cross a 4 GiB boundary so that the address halves can be tested separately.
std::vector<MemoryRun> CoalesceRanges(std::span<const MemoryRun> areas) {
  constexpr std::size_t kMaxRanges = 32;
  constexpr std::uint64_t kHalf = std::uint64_t{1} << 32;
  std::vector<MemoryRun> runs;
  for (std::uint64_t gap = 0; gap == 0 || runs.size() > kMaxRanges;
       gap = gap * 16 + 4096) {
    runs.clear();
    for (const MemoryRun& area : areas) {
      if (!runs.empty() &&
          area.address - runs.back().address - runs.back().size <= gap) {
        runs.back().size = area.address + area.size - runs.back().address;
      } else {
        runs.push_back(area);
      }
    }
  }
  for (MemoryRun& run : runs) {
    const std::uint64_t last = run.address + run.size - 1;
    if (run.address / kHalf != last / kHalf) {
      run.address -= run.address % kHalf;
      run.size = (last | (kHalf - 1)) + 1 - run.address;
    }
  }
  return runs;
}

}  // namespace

bool TakesFutexList(int nr) {
  const auto number = static_cast<std::uint32_t>(nr);
  return number == kFutexWaitv || number == kFutexRequeue;
}

bool MayUseSharedMemory(int nr) {
  return std::ranges::contains(kOnMemory, static_cast<std::uint32_t>(nr)) ||
         TakesFutexList(nr);
}

FilterProgram NotifyOnMemory(std::span<const MemoryRun> areas,
                             RemoteAddr own_page, const FilterProgram& rest) {
  if (areas.empty()) {
    return rest;
  }
  constexpr std::uint16_t kLoad = BPF_LD | BPF_W | BPF_ABS;
  constexpr std::uint16_t kEqual = BPF_JMP | BPF_JEQ | BPF_K;
  constexpr std::uint16_t kFrom = BPF_JMP | BPF_JGE | BPF_K;
  constexpr std::uint16_t kAbove = BPF_JMP | BPF_JGT | BPF_K;
  constexpr std::uint32_t kFirst = offsetof(seccomp_data, args);
  constexpr sock_filter kNotify{BPF_RET | BPF_K, 0, 0, SECCOMP_RET_USER_NOTIF};
  FilterProgram ranges;
  for (const MemoryRun& run : CoalesceRanges(areas)) {
    const std::uint64_t last = run.address + run.size - 1;
    ranges.insert(ranges.end(),
                  {{kLoad, 0, 0, kFirst + 4},
                   {kFrom, 0, 5, static_cast<std::uint32_t>(run.address >> 32)},
                   {kAbove, 4, 0, static_cast<std::uint32_t>(last >> 32)},
                   {kLoad, 0, 0, kFirst},
                   {kFrom, 0, 2, static_cast<std::uint32_t>(run.address)},
                   {kAbove, 1, 0, static_cast<std::uint32_t>(last)},
                   kNotify});
  }
  // The supervisor waits for the calls that it injects, and so could not answer
  // them. Their memory may lie in a gap that CoalesceRanges has closed.
  constexpr std::uint32_t kIp = offsetof(seccomp_data, instruction_pointer);
  const auto page = static_cast<std::uint32_t>(Raw(own_page));
  ranges.insert(
      ranges.begin(),
      {{kLoad, 0, 0, kIp + 4},
       {kEqual, 0, 4, static_cast<std::uint32_t>(Raw(own_page) >> 32)},
       {kLoad, 0, 0, kIp},
       {kFrom, 0, 2, page},
       {kAbove, 1, 0, page + std::uint32_t{kOwnPageSize - 1}},
       {BPF_JMP | BPF_JA, 0, 0, static_cast<std::uint32_t>(ranges.size())}});
  // futex_waitv and futex_requeue pass their addresses in memory.
  FilterProgram program = {{kLoad, 0, 0, offsetof(seccomp_data, arch)},
                           {kEqual, 0, kOnMemory.size() + 4, AUDIT_ARCH_X86_64},
                           {kLoad, 0, 0, offsetof(seccomp_data, nr)},
                           {kEqual, 1, 0, kFutexWaitv},
                           {kEqual, 0, 1, kFutexRequeue},
                           kNotify};
  auto left = static_cast<std::uint8_t>(kOnMemory.size());
  for (const std::uint32_t number : kOnMemory) {
    program.push_back({kEqual, left--, 0, number});
  }
  program.push_back(
      {BPF_JMP | BPF_JA, 0, 0, static_cast<std::uint32_t>(ranges.size())});
  program.insert(program.end(), ranges.begin(), ranges.end());
  program.insert(program.end(), rest.begin(), rest.end());
  return program;
}

const CallRow* FindHomeMemoryCall(int nr, const CallArgs& args) {
  static constexpr CallRow kWait = rows::Home(
      SYS_futex, "futex", {kInt, kInt32, kInt32, In(16), kInt32, kInt32});
  static constexpr CallRow kWake = rows::Home(
      SYS_futex, "futex", {kInt, kInt32, kInt32, kInt32, kInt32, kInt32});
  static constexpr CallRow kSync =
      rows::Home(SYS_msync, "msync", {kInt, kInt, kFlags});
  if (nr != SYS_futex) {
    return nr == SYS_msync ? &kSync : nullptr;
  }
  switch (static_cast<int>(args[1]) & FUTEX_CMD_MASK) {
    case FUTEX_WAIT:  // the rest of a relative timeout would be unknown
      return args[3] == 0 ? &kWait : nullptr;
    case FUTEX_WAIT_BITSET:
      return &kWait;
    case FUTEX_WAKE:
    case FUTEX_WAKE_BITSET:
      return &kWake;
    default:
      return nullptr;
  }
}

}  // namespace ssi::supervisor
