#include "process/time/usage_calls.h"

#include <sys/syscall.h>
#include <sys/time.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <span>

#include "process/libc_symbols.h"
#include "process/time/added_cpu_time.h"

namespace ssi {

extern "C" {
extern const std::byte ssi_usage_getrusage[];  // NOLINT: assembler names
extern const std::byte ssi_usage_times[];      // NOLINT
extern const std::byte ssi_usage_data[];       // NOLINT
}

namespace {

struct UsageData {
  std::array<std::uint64_t, 2> return_addresses{};
  std::uint64_t clock_table = 0;
  std::int64_t pid = 0;
  std::array<timeval, 2> timevals{};
  std::array<clock_t, 2> ticks{};
};

constexpr std::uint64_t kMoveSize = 5;  // mov $NUMBER, %eax
constexpr std::uint64_t kSiteSize = kMoveSize + 2;

Status FindCallSites(const MemoryFile& memory, const Vma& libc,
                     UsageData& data) {
  std::vector<std::byte> text(libc.size());
  SSI_TRY(memory.Read(RemoteAddr{libc.start}, text));
  constexpr std::array<std::uint8_t, 2> kCalls = {SYS_getrusage, SYS_times};
  for (std::size_t i = 0; i < kCalls.size(); ++i) {
    const std::array<std::uint8_t, kSiteSize> site = {
        0xb8, kCalls.at(i), 0, 0, 0, 0x0f, 0x05};
    const auto* found = static_cast<const std::byte*>(
        ::memmem(text.data(), text.size(), site.data(), site.size()));
    if (found == nullptr) {
      return Fail(ErrorCode::kUnsupported, "unrecognized C library code");
    }
    data.return_addresses.at(i) =
        libc.start + static_cast<std::uint64_t>(found - text.data()) +
        kSiteSize;
  }
  return {};
}

// The `syscall` stays: a thread or a signal frame may point to it.
Status Divert(const MemoryFile& memory, std::uint64_t return_address,
              std::uint64_t trampoline) {
  const std::uint64_t site = return_address - kSiteSize;
  const auto distance =
      static_cast<std::uint32_t>(trampoline - site - kMoveSize);
  std::array<std::byte, kMoveSize> jump{std::byte{0xe9}};
  std::memcpy(&jump[1], &distance, sizeof distance);
  return memory.Write(RemoteAddr{site}, jump);
}

}  // namespace

Status AddToUsageCalls(const MemoryFile& memory, const ProcessImage& image,
                       RemoteAddr clock_table) {
  const Vma* libc = FindLibcCode(image);
  if (libc == nullptr) {
    return Fail(ErrorCode::kUnsupported, "it has no shared C library");
  }
  const std::span code(static_cast<const std::byte*>(ssi_usage_getrusage),
                       static_cast<const std::byte*>(ssi_usage_data));
  // The last instruction before the padding may end in zeros.
  constexpr std::size_t kMargin = 16;
  std::vector<std::byte> tail(kMargin + code.size() + sizeof(UsageData));
  SSI_TRY(memory.Read(RemoteAddr{libc->end - tail.size()}, tail));
  const auto block = std::span(tail).subspan(kMargin);
  UsageData data;
  if (std::ranges::equal(code, block.first(code.size()))) {
    std::memcpy(data.return_addresses.data(), &block[code.size()],
                sizeof data.return_addresses);
  } else if (std::ranges::count(tail, std::byte{}) == std::ssize(tail)) {
    SSI_TRY(FindCallSites(memory, *libc, data));
  } else {
    return Fail(ErrorCode::kUnsupported, "no room after the C library's code");
  }
  data.clock_table = Raw(clock_table);
  data.pid = Raw(image.pid);
  AddToRusage(std::as_writable_bytes(std::span(data.timevals)),
              image.cpu_elsewhere);
  AddToTicks(std::as_writable_bytes(std::span(data.ticks)),
             image.cpu_elsewhere);
  std::ranges::copy(code, block.begin());
  std::memcpy(&block[code.size()], &data, sizeof data);

  const std::uint64_t trampoline = libc->end - block.size();
  SSI_TRY(memory.Write(RemoteAddr{trampoline}, block));
  SSI_TRY(Divert(memory, data.return_addresses[0], trampoline));
  return Divert(
      memory, data.return_addresses[1],
      trampoline + static_cast<std::uint64_t>(ssi_usage_times - code.data()));
}

}  // namespace ssi
