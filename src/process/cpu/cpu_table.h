// A snapshot of a CPU's CPUID leaves, XCR0 and AT_HWCAP2. Nodes exchange it to
// compare features (cpu_features.h), emulate CPUID (cpuid_trap.h) and convert
// XSAVE layouts (extended_state.h).
#ifndef SSI_PROCESS_CPU_CPU_TABLE_H_
#define SSI_PROCESS_CPU_CPU_TABLE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi {

// The output of the CPUID instruction for one leaf (EAX) and subleaf (ECX).
struct CpuidRow {
  std::uint32_t leaf = 0;
  std::uint32_t subleaf = 0;  // 0 where the leaf has none
  std::uint32_t eax = 0;
  std::uint32_t ebx = 0;
  std::uint32_t ecx = 0;
  std::uint32_t edx = 0;

  bool operator==(const CpuidRow&) const = default;
};

struct CpuTable {
  std::vector<CpuidRow> rows;  // sorted; all-zero rows are omitted
  std::uint64_t xcr0 = 0;    // which extended registers the kernel has enabled
  std::uint64_t hwcap2 = 0;  // AT_HWCAP2: other features that it has enabled

  // Returns the output of CPUID, also for a leaf that is not in the table.
  [[nodiscard]] CpuidRow Answer(std::uint32_t leaf,
                                std::uint32_t subleaf) const;

  bool operator==(const CpuTable&) const = default;
};

// Executes or simulates CPUID for one leaf and subleaf.
using Cpuid =
    std::function<CpuidRow(std::uint32_t leaf, std::uint32_t subleaf)>;
// Enumerates all leaves and subleaves of `cpuid`.
std::vector<CpuidRow> ReadCpuid(const Cpuid& cpuid);

// Returns this machine's table. It is cached, because each of the hundred or so
// CPUID instructions may trap into a hypervisor.
const CpuTable& ThisCpu();

// Serializes a table for a message to another node.
std::string ToText(const CpuTable& table);
// Parses the output of ToText(). Returns kProtocol if malformed or too long.
Result<CpuTable> CpuTableFrom(std::string_view text);
// The largest known CPUs have fewer than 150 rows. A row takes up to 9 bytes
// for each of its six numbers.
constexpr std::size_t kMaxCpuRows = 512;
constexpr std::size_t kMaxCpuText = (kMaxCpuRows + 1) * 6 * 9;

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_CPU_TABLE_H_
