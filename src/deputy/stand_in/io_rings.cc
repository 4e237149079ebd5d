#include "deputy/stand_in/io_rings.h"

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <set>
#include <span>

#include "base/fiber.h"
#include "base/unique_fd.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"
#include "process/procfs/thread_call.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

// From uapi/linux/io_uring.h, which the oldest supported headers lack.
constexpr off_t kRingEntriesOffset = 0x1000'0000;  // IORING_OFF_SQES
constexpr unsigned kRegisterBufferStatus = 26;     // Linux 6.8
constexpr unsigned kRegisterMemoryRegion = 34;     // Linux 6.13
struct SubmissionEntry {
  std::uint8_t opcode;
  std::array<std::uint8_t, 63> rest;
};

constexpr const char* kRingIsBusy =
    "it has an io_uring with requests in flight";
constexpr const char* kRingPinsMemory =
    "it has an io_uring with registered buffers";
constexpr const char* kRingIsOpaque =
    "it has an io_uring that is not known to be idle; turn io_uring off in the "
    "program (Julia: UV_USE_IO_URING=0)";

// `info` is the ring's fdinfo, which has the counters since Linux 5.16.
std::optional<std::string> WhyCountersForbid(std::string_view info) {
  const auto submitted = StatusNumber(info, "SqTail");
  if (!submitted) {
    return kRingIsOpaque;
  }
  if (StatusNumber(info, "UserBufs") != 0U) {
    return kRingPinsMemory;
  }
  const bool polls = info.contains("\n  op=");
  if (polls || StatusNumber(info, "SqHead") != submitted ||
      StatusNumber(info, "CqTail") != submitted) {
    return kRingIsBusy;
  }
  return std::nullopt;
}

bool WaitsForCompletions(HostPid thread) {
  const auto call = ReadThreadCall(thread);
  if (!call || call->number != SYS_io_uring_enter || IsIoRingThread(thread)) {
    return false;
  }
  const auto stat = StatFields::ReadThread(thread);
  return stat && stat->state() != 't';
}

// Equal counters prove nothing if a request can complete several times.
bool CompletesOnce(const SubmissionEntry& entry) {
  // NOP, READV, WRITEV, FSYNC; FALLOCATE, OPENAT, CLOSE; STATX, READ, WRITE;
  // EPOLL_CTL; RENAMEAT to LINKAT; FTRUNCATE.
  constexpr std::array kOpcodes = {0,  1,  2,  3,  17, 18, 19, 21, 22,
                                   23, 29, 35, 36, 37, 38, 39, 55};
  return std::ranges::contains(kOpcodes, entry.opcode);
}

// Also false for a ring in the program's own memory (IORING_SETUP_NO_MMAP).
bool AllEntriesCompleteOnce(const UniqueFd& ring, std::size_t entries) {
  const std::size_t size = entries * sizeof(SubmissionEntry);
  void* mapped = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, ring.get(),
                        kRingEntriesOffset);
  if (mapped == MAP_FAILED) {
    return false;
  }
  const bool all = std::ranges::all_of(
      std::span(static_cast<const SubmissionEntry*>(mapped), entries),
      CompletesOnce);
  ::munmap(mapped, size);
  return all;
}

// Buffer rings and wait regions pin pages that a migration would replace, and
// fdinfo lists neither. Returns nullopt if the kernel does not tell: before
// Linux 6.8, and under IORING_SETUP_SINGLE_ISSUER.
std::optional<bool> PinsUnlistedMemory(const UniqueFd& ring) {
  const auto error_of = [&ring](unsigned opcode, void* argument) {
    return ::syscall(SYS_io_uring_register, ring.get(), opcode, argument, 1) < 0
               ? errno
               : 0;
  };
  for (std::uint32_t group = 0; group <= UINT16_MAX; ++group) {
    Fiber::YieldIfDue();
    std::array<std::uint32_t, 10> status = {group};  // io_uring_buf_status
    const int error = error_of(kRegisterBufferStatus, status.data());
    if (error != ENOENT) {
      return error == 0 ? std::optional(true) : std::nullopt;
    }
  }
  // With a bad address, this registers nothing.
  return error_of(kRegisterMemoryRegion, MAP_FAILED) == EBUSY;
}

// libuv has rings of two sizes. It registers nothing, and each of its requests
// completes once.
bool IsLibuvRing(std::uint64_t entries, const std::vector<Vma>& vmas) {
  const auto has_libuv = [](const Vma& vma) {
    return vma.name.contains("/libuv.so") || vma.name.ends_with("/node");
  };
  const auto has_liburing = [](const Vma& vma) {
    return vma.name.contains("/liburing");
  };
  return (entries == 64 || entries == 256) &&
         std::ranges::any_of(vmas, has_libuv) &&
         std::ranges::none_of(vmas, has_liburing);
}

std::optional<std::string> WhyRingForbids(HostPid pid, int fd,
                                          std::string_view info,
                                          const std::vector<Vma>& vmas) {
  const auto process = PidFdOpen(Raw(pid));
  const auto ring = PidFdGetFd(process ? process->get() : -1, fd);
  const std::uint64_t entries =
      std::strtoull(std::string(StatusField(info, "SqMask")).c_str(), nullptr,
                    16) +
      1;
  const bool is_libuvs = IsLibuvRing(entries, vmas);
  const bool has_wrapped = StatusNumber(info, "SqTail") > entries;
  if (!ring || (has_wrapped && !is_libuvs) ||
      !AllEntriesCompleteOnce(*ring, entries)) {
    return kRingIsOpaque;
  }
  const auto pins = PinsUnlistedMemory(*ring);
  if (pins.value_or(!is_libuvs)) {
    return pins.has_value() ? kRingPinsMemory : kRingIsOpaque;
  }
  return std::nullopt;
}

}  // namespace

bool IsIoRingThread(HostPid thread) {
  constexpr std::uint64_t kIoWorker = 0x10;  // PF_IO_WORKER
  const auto stat = StatFields::ReadThread(thread);
  return stat && stat->HasFlag(kIoWorker);
}

std::optional<std::string> WhyRingsAreBusy(HostPid pid, const FdLinks& links) {
  bool has_ring = false;
  for (const auto& [fd, name] : links) {
    if (name != kIoRingName) {
      continue;
    }
    has_ring = true;
    if (auto why = WhyCountersForbid(FdInfo::Read(pid, fd).text)) {
      return why;
    }
  }
  if (has_ring &&
      std::ranges::any_of(ThreadsOf(pid).value_or(std::vector<HostPid>()),
                          WaitsForCompletions)) {
    return kRingIsBusy;
  }
  return std::nullopt;
}

std::optional<std::string> WhyRingsForbid(HostPid pid,
                                          const std::vector<Vma>& vmas) {
  std::set<std::uint64_t> checked;
  for (const auto& [fd, name] : FdLinksOf(pid).value_or(FdLinks())) {
    if (name != kIoRingName) {
      continue;
    }
    const FdInfo info = FdInfo::Read(pid, fd);
    if (auto why = WhyRingForbids(pid, fd, info.text, vmas)) {
      return why;
    }
    checked.insert(info.inode.value_or(0));
  }
  const auto lacks_fd = [&checked](const Vma& vma) {
    return vma.name == kIoRingName && !checked.contains(vma.inode);
  };
  if (std::ranges::any_of(vmas, lacks_fd)) {
    return kRingIsOpaque;
  }
  return std::nullopt;
}

}  // namespace ssi
