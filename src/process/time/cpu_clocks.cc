#include "process/time/cpu_clocks.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <functional>
#include <utility>
#include <vector>

extern "C" {
extern const std::byte ssi_cpu_clocks[];       // NOLINT: assembler names
extern const std::byte ssi_cpu_clocks_back[];  // NOLINT
}

namespace ssi {

namespace {

using PageBytes = std::span<std::byte>;

// The block that we put into the zero padding at the end of the vDSO: the code
// of cpu_clocks_code.S, a copy of the call's argument moves, and the table.
constexpr std::size_t kBlockSize = 768;
constexpr std::size_t kClockTableAt = 192;
struct Entry {
  std::int32_t clock = 0;  // 0: the end of the table
  std::uint32_t nanoseconds = 0;
  std::int64_t seconds = 0;
};
constexpr std::size_t kMaxEntries =
    (kBlockSize - kClockTableAt) / sizeof(Entry) - 1;

// mov $SYS_clock_gettime, %eax
constexpr std::array kLoadNumber = {std::byte{0xb8}, std::byte{0xe4},
                                    std::byte{0}, std::byte{0}, std::byte{0}};
constexpr std::array kSyscallInstruction = {std::byte{0x0f}, std::byte{0x05}};
constexpr std::byte kJump{0xe9};  // jmp rel32, the same length as the `mov`

std::span<const std::byte> ClockCode() {
  return {static_cast<const std::byte*>(ssi_cpu_clocks),
          static_cast<std::size_t>(ssi_cpu_clocks_back - ssi_cpu_clocks)};
}

bool IsPatched(std::span<const std::byte> vdso) {
  return vdso.size() > kBlockSize &&
         std::ranges::equal(ClockCode(),
                            vdso.last(kBlockSize).first(ClockCode().size()));
}

// Writes the rel32 displacement at offset `at` for a jump to offset `to`.
void PutRel32(PageBytes vdso, std::size_t at, std::size_t to) {
  auto distance = static_cast<std::int32_t>(static_cast<std::int64_t>(to) -
                                            static_cast<std::int64_t>(at + 4));
  std::memcpy(&vdso[at], &distance, sizeof distance);
}

// Writes a jump at offset `at` to offset `to`.
void PutJump(PageBytes vdso, std::size_t at, std::size_t to) {
  vdso[at] = kJump;
  PutRel32(vdso, at + 1, to);
}

bool StartsWith(std::span<const std::byte> code,
                std::span<const std::byte> prefix) {
  return code.size() >= prefix.size() &&
         std::ranges::equal(code.first(prefix.size()), prefix);
}

// Returns the length of the `mov` between two registers that `code` starts
// with, or 0. It has an optional REX prefix, the opcode and a ModRM byte.
std::size_t RegisterMoveLength(std::span<const std::byte> code) {
  auto has = [code](std::size_t at, unsigned mask, unsigned bits) {
    return at < code.size() &&
           (std::to_integer<unsigned>(code[at]) & mask) == bits;
  };
  const std::size_t opcode = has(0, 0xf0, 0x40) ? 1 : 0;
  return has(opcode, 0xfd, 0x89) && has(opcode + 1, 0xc0, 0xc0) ? opcode + 2
                                                                : 0;
}

// The vDSO's fallback to the syscall. The kernel's compiler may put the two
// arguments in place between loading the number and the `syscall`.
struct ClockCall {
  std::size_t start = 0;
  std::span<const std::byte> argument_moves;
  std::size_t end = 0;
};

std::vector<ClockCall> FindClockCalls(std::span<const std::byte> vdso) {
  constexpr int kArguments = 2;
  std::vector<ClockCall> calls;
  for (std::size_t at = 0; at < vdso.size(); ++at) {
    if (!StartsWith(vdso.subspan(at), kLoadNumber)) {
      continue;
    }
    const auto rest = vdso.subspan(at + kLoadNumber.size());
    std::size_t length = 0;
    for (int i = 0; i < kArguments; ++i) {
      length += RegisterMoveLength(rest.subspan(length));
    }
    if (StartsWith(rest.subspan(length), kSyscallInstruction)) {
      calls.push_back(
          {at, rest.first(length),
           at + kLoadNumber.size() + length + kSyscallInstruction.size()});
    }
  }
  return calls;
}

// The `syscall` instruction is kept, because a signal handler may return to it.
Status Change(PageBytes vdso) {
  // A margin: the ELF file, whose size is unknown, may itself end in zeros.
  constexpr std::size_t kOfFile = 64;
  if (vdso.size() < kBlockSize + kOfFile ||
      std::ranges::any_of(vdso.last(kBlockSize + kOfFile),
                          [](std::byte byte) { return byte != std::byte{}; })) {
    return Fail(ErrorCode::kUnsupported, "no room in the vdso");
  }
  const auto calls = FindClockCalls(vdso);
  if (calls.size() != 1) {
    return Fail(ErrorCode::kUnsupported,
                "expected exactly one clock_gettime call in the vdso");
  }
  const ClockCall& call = calls.front();
  const std::size_t block = vdso.size() - kBlockSize;
  const std::size_t back = block + ClockCode().size();
  const std::size_t moves = back + sizeof(std::int32_t);
  std::ranges::copy(ClockCode(), vdso.subspan(block).begin());
  PutRel32(vdso, back, call.end);
  std::ranges::copy(call.argument_moves, vdso.subspan(moves).begin());
  PutJump(vdso, moves + call.argument_moves.size(), block);
  PutJump(vdso, call.start, moves);
  return {};
}

// The low bits of a clock id (include/linux/posix-timers.h).
enum class ClockKind : std::uint8_t {
  kUserTime = 1,
  kProcess = 2,
  kThread = 6
};

// Encodes the clock id as clock_getcpuclockid(3) and pthread_getcpuclockid(3)
// do.
Entry EntryOf(HomePid id, ClockKind kind, const CpuTime& used) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  std::int64_t sum = (used.user + used.system).count();
  std::uint32_t clock = ~static_cast<std::uint32_t>(Raw(id)) * 8 +
                        static_cast<std::uint32_t>(kind);
  return {static_cast<std::int32_t>(clock),
          static_cast<std::uint32_t>(sum % kSecond), sum / kSecond};
}

}  // namespace

Status AddToCpuClocks(PageBytes vdso, const ProcessImage& image) {
  if (!IsPatched(vdso)) {
    SSI_TRY(Change(vdso));
  }
  std::vector<Entry> table;
  for (const auto& thread : image.threads) {
    table.push_back(
        EntryOf(thread.tid, ClockKind::kThread, thread.cpu_elsewhere));
  }
  std::ranges::sort(table, std::greater(), [](const Entry& entry) {
    return std::pair(entry.seconds, entry.nanoseconds);
  });
  table.insert(table.begin(),
               {EntryOf(image.pid, ClockKind::kProcess, image.cpu_elsewhere),
                EntryOf(image.pid, ClockKind::kUserTime,
                        {image.cpu_elsewhere.user, {}})});
  table.resize(std::min(table.size(), kMaxEntries));
  ClearCpuClockOffsets(vdso);
  std::ranges::copy(std::as_bytes(std::span(table)),
                    vdso.last(kBlockSize - kClockTableAt).begin());
  return {};
}

void ReadCpuClocks(std::span<const std::byte> vdso, ProcessImage& image) {
  std::array<Entry, kMaxEntries> table{};
  if (IsPatched(vdso)) {
    std::memcpy(table.data(), vdso.last(kBlockSize - kClockTableAt).data(),
                sizeof table);
  }
  auto added = [&table](HomePid id, ClockKind kind) {
    const auto* entry =
        std::ranges::find(table, EntryOf(id, kind, {}).clock, &Entry::clock);
    return entry == table.end()
               ? std::chrono::nanoseconds(0)
               : std::chrono::seconds(entry->seconds) +
                     std::chrono::nanoseconds(entry->nanoseconds);
  };
  const auto user = added(image.pid, ClockKind::kUserTime);
  image.cpu_elsewhere = {user, added(image.pid, ClockKind::kProcess) - user};
  for (auto& thread : image.threads) {
    thread.cpu_elsewhere = {added(thread.tid, ClockKind::kThread), {}};
  }
}

bool IsInCpuClocks(std::span<const std::byte> vdso, std::size_t at) {
  return IsPatched(vdso) && at < vdso.size() && vdso.size() - at <= kBlockSize;
}

RemoteAddr CpuClockTableIn(const Vma& vdso) {
  return RemoteAddr{vdso.end - kBlockSize + kClockTableAt};
}

void ClearCpuClockOffsets(PageBytes vdso) {
  if (IsPatched(vdso)) {
    std::ranges::fill(vdso.last(kBlockSize - kClockTableAt), std::byte{});
  }
}

}  // namespace ssi
