#include "process/cpu/cpu_numbers.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <span>

#include "process/libc_symbols.h"
#include "process/memory/memory.h"

namespace ssi {
namespace {

// Linux keeps the CPU's number in the low 12 bits of the limit of segment 0x7b,
// where the vDSO reads it too.
constexpr auto kGetCpuCode = std::to_array<std::uint8_t>({
    0xb9, 0,    0,    0, 0,  // mov $COUNT, %ecx
    0xb8, 0x7b, 0,    0, 0,  // mov $0x7b, %eax
    0x0f, 0x03, 0xc0,        // lsl %eax, %eax
    0x25, 0xff, 0x0f, 0, 0,  // and $0xfff, %eax
    0x31, 0xd2,              // xor %edx, %edx
    0xf7, 0xf1,              // div %ecx
    0x89, 0xd0,              // mov %edx, %eax
    0xc3,                    // ret
});

}  // namespace

std::uint32_t ConfiguredCpus() {
  static const long kCount = std::max(1L, ::sysconf(_SC_NPROCESSORS_CONF));
  return static_cast<std::uint32_t>(kCount);
}

Status BoundCpuNumbers(HostPid pid, const ProcessImage& image) {
  SSI_ASSIGN(const auto memory, MemoryFile::Open(pid));
  SSI_ASSIGN(const auto function,
             FindLibcFunction(memory, image, "sched_getcpu"));
  if (function.size < kGetCpuCode.size() || image.home_cpu_count == 0) {
    return {};
  }
  auto code = kGetCpuCode;
  std::memcpy(&code[1], &image.home_cpu_count, sizeof image.home_cpu_count);
  auto present = code;
  const RemoteAddr start{function.address};
  SSI_TRY(memory.Read(start, std::as_writable_bytes(std::span(present))));
  if (present == code) {
    return {};
  }
  for (const ThreadImage& thread : image.threads) {
    const std::uint64_t offset = Raw(thread.registers.ip()) - function.address;
    if (offset > 0 && offset < function.size) {
      return Fail(ErrorCode::kRetry,
                  "a thread is inside sched_getcpu; try again");
    }
  }
  return memory.Write(start, std::as_bytes(std::span(code)));
}

}  // namespace ssi
