#include "remote/memory/process_vm_copy.h"

#include <sys/syscall.h>

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "process/memory/memory.h"

namespace ssi {

namespace {

// Bounded, because the copy blocks the supervisor's event loop.
constexpr std::uint64_t kMaxVmCopyBytes = 1 << 30;
constexpr std::uint64_t kPiece = 256 << 10;

struct Side {
  HostPid thread{};
  std::vector<MemoryRun> parts;  // the iovecs, in reverse order
};

std::optional<Side> SideOf(const Notification& call, std::size_t at,
                           HostPid thread) {
  constexpr std::uint64_t kMaxVmCopyVectors = 1024;  // UIO_MAXIOV
  if (call.args.at(at + 1) > kMaxVmCopyVectors) {
    return std::nullopt;
  }
  Side side{thread, std::vector<MemoryRun>(call.args.at(at + 1))};
  if (!ReadMemory(call.thread, RemoteAddr{call.args.at(at)},
                  std::as_writable_bytes(std::span(side.parts))) ||
      std::ranges::any_of(
          side.parts, [](auto& part) { return part.size > kMaxVmCopyBytes; })) {
    return std::nullopt;
  }
  std::ranges::reverse(side.parts);
  return side;
}

}  // namespace

std::optional<std::int64_t> EmulateProcessVmCopy(const Notification& call,
                                                 HostPid other) {
  auto to = SideOf(call, 1, call.thread);
  auto from = SideOf(call, 3, other);
  if (!to || !from || call.args[5] != 0) {
    return std::nullopt;
  }
  if (call.number == SYS_process_vm_writev) {
    std::swap(to, from);
  }
  std::uint64_t done = 0;
  std::vector<std::byte> piece;
  while (!to->parts.empty() && !from->parts.empty()) {
    piece.resize(
        std::min({kPiece, to->parts.back().size, from->parts.back().size}));
    done += piece.size();
    if (done > kMaxVmCopyBytes ||
        !ReadMemory(from->thread, RemoteAddr{from->parts.back().address},
                    piece) ||
        !WriteMemory(to->thread, RemoteAddr{to->parts.back().address}, piece)) {
      return std::nullopt;
    }
    for (Side* side : {&*to, &*from}) {
      side->parts.back().address += piece.size();
      side->parts.back().size -= piece.size();
      if (side->parts.back().size == 0) {
        side->parts.pop_back();
      }
    }
  }
  return static_cast<std::int64_t>(done);
}

}  // namespace ssi
