// What a CPU says of itself, as a value: so that another node can compare it,
// answer for it, and lay registers out as it does.
#ifndef SSI_PROCESS_CPU_CPU_TABLE_H_
#define SSI_PROCESS_CPU_CPU_TABLE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi {

// What the CPUID instruction gives for one pair of EAX and ECX.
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
  std::vector<CpuidRow> rows;  // in order; without those that are all zero
  std::uint64_t xcr0 = 0;    // which extended registers the kernel has enabled
  std::uint64_t hwcap2 = 0;  // AT_HWCAP2: what it lets programs do besides

  // What the instruction gives a program, also for a leaf that is not there.
  [[nodiscard]] CpuidRow Answer(std::uint32_t leaf,
                                std::uint32_t subleaf) const;

  bool operator==(const CpuTable&) const = default;
};

// Of one pair of EAX and ECX.
using Cpuid =
    std::function<CpuidRow(std::uint32_t leaf, std::uint32_t subleaf)>;
// All rows that `cpuid` has.
std::vector<CpuidRow> ReadCpuid(const Cpuid& cpuid);

// Of this machine; read once, since each of some hundred instructions can be a
// trap into a hypervisor.
const CpuTable& ThisCpu();

// As text, for a message to another node.
std::string ToText(const CpuTable& table);
// kProtocol where it is none, or longer than any is.
Result<CpuTable> CpuTableFrom(std::string_view text);
// Of each row 9 bytes for each of its six numbers; the largest CPUs known have
// less than 150.
constexpr std::size_t kMostCpuRows = 512;
constexpr std::size_t kMostCpuText = (kMostCpuRows + 1) * 6 * 9;

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_CPU_TABLE_H_
