#include "process/cpu/cpu_table.h"

#include <cpuid.h>
#include <sys/auxv.h>

#include <algorithm>
#include <array>
#include <optional>

#include "base/files.h"

namespace ssi {

namespace {

// CPUID leaves come in ranges; the first leaf of each reports the last.
constexpr std::array kRanges = {0U, 0x4000'0000U, 0x8000'0000U};
constexpr std::uint32_t kMaxLeavesPerRange = 0xff;

// How many sub-leaves a leaf has (Intel SDM volume 2, CPUID; AMD APM volume 3,
// appendix E).
enum class Subleaves : std::uint8_t {
  kNone,
  kCounted,  // EAX of subleaf 0 is the last subleaf
  kTyped,    // until one whose type, in EAX bits 0 to 4, is 0
  kLevels,   // until one whose type, in ECX bits 8 to 15, is 0
  kBits,     // one for each bit of a mask: 64 at most
  kFew,      // not reported; never more than four
};
struct LeafRule {
  std::uint32_t leaf;
  Subleaves subleaves;
};
constexpr std::array kLeafRules = {LeafRule{0x4, Subleaves::kTyped},
                                   LeafRule{0x7, Subleaves::kCounted},
                                   LeafRule{0xb, Subleaves::kLevels},
                                   LeafRule{0xd, Subleaves::kBits},
                                   LeafRule{0xf, Subleaves::kFew},
                                   LeafRule{0x10, Subleaves::kFew},
                                   LeafRule{0x12, Subleaves::kFew},
                                   LeafRule{0x14, Subleaves::kCounted},
                                   LeafRule{0x17, Subleaves::kCounted},
                                   LeafRule{0x18, Subleaves::kCounted},
                                   LeafRule{0x1d, Subleaves::kCounted},
                                   LeafRule{0x1e, Subleaves::kFew},
                                   LeafRule{0x1f, Subleaves::kLevels},
                                   LeafRule{0x20, Subleaves::kCounted},
                                   LeafRule{0x23, Subleaves::kFew},
                                   LeafRule{0x24, Subleaves::kCounted},
                                   LeafRule{0x8000'001d, Subleaves::kTyped},
                                   LeafRule{0x8000'0020, Subleaves::kFew},
                                   LeafRule{0x8000'0026, Subleaves::kLevels}};

Subleaves SubleavesOf(std::uint32_t leaf) {
  const auto* rule =
      std::ranges::find(kLeafRules, leaf, [](auto& one) { return one.leaf; });
  return rule == kLeafRules.end() ? Subleaves::kNone : rule->subleaves;
}

bool IsEmpty(const CpuidRow& row) {
  return (row.eax | row.ebx | row.ecx | row.edx) == 0;
}

// Whether `row` is the last one of its leaf.
bool IsLast(const CpuidRow& first, const CpuidRow& row) {
  constexpr std::uint32_t kMaxCounted = 32;
  constexpr std::uint32_t kMaxBits = 64;
  constexpr std::uint32_t kMaxFew = 4;
  switch (SubleavesOf(row.leaf)) {
    case Subleaves::kNone:
      return true;
    case Subleaves::kCounted:
      return row.subleaf >= std::min(first.eax, kMaxCounted);
    case Subleaves::kTyped:
      return (row.eax & 0x1f) == 0 || row.subleaf == kMaxCounted;
    case Subleaves::kLevels:
      return (row.ecx >> 8 & 0xff) == 0 || row.subleaf == kMaxCounted;
    case Subleaves::kBits:
      return row.subleaf + 1 == kMaxBits;
    case Subleaves::kFew:
      return row.subleaf + 1 == kMaxFew;
  }
  return true;
}

void ReadLeaf(const Cpuid& cpuid, std::uint32_t leaf,
              std::vector<CpuidRow>& rows) {
  CpuidRow first = cpuid(leaf, 0);
  CpuidRow row = first;
  for (;;) {
    if (!IsEmpty(row)) {
      rows.push_back(row);
    }
    if (IsLast(first, row)) {
      return;
    }
    row = cpuid(leaf, row.subleaf + 1);
  }
}

CpuidRow ExecuteCpuid(std::uint32_t leaf, std::uint32_t subleaf) {
  CpuidRow row{leaf, subleaf};
  __cpuid_count(leaf, subleaf, row.eax, row.ebx, row.ecx, row.edx);
  return row;
}

CpuTable ReadThisCpu() {
  CpuTable table;
  table.rows = ReadCpuid(ExecuteCpuid);
  table.hwcap2 = ::getauxval(AT_HWCAP2);
  constexpr std::uint32_t kOsxsave = 1U << 27;  // XGETBV works
  if ((table.Answer(1, 0).ecx & kOsxsave) != 0) {
    std::uint32_t low = 0;
    std::uint32_t high = 0;
    asm volatile("xgetbv" : "=a"(low), "=d"(high) : "c"(0));
    table.xcr0 = std::uint64_t{high} << 32 | low;
  }
  return table;
}

// ---- text format: commas between numbers, semicolons after rows -------------

template <typename T>
std::optional<T> TakeNumber(std::string_view& text, char end) {
  auto at = text.find(end);
  auto number = ParseNumber<T>(text.substr(0, at), 16);
  text.remove_prefix(at == std::string_view::npos ? text.size() : at + 1);
  return number;
}

}  // namespace

std::vector<CpuidRow> ReadCpuid(const Cpuid& cpuid) {
  std::vector<CpuidRow> rows;
  for (std::uint32_t first : kRanges) {
    std::uint32_t last = cpuid(first, 0).eax;
    // An unimplemented range returns the data of another leaf.
    if (last < first || last - first > kMaxLeavesPerRange) {
      continue;
    }
    for (std::uint32_t leaf = first; leaf <= last; ++leaf) {
      ReadLeaf(cpuid, leaf, rows);
    }
  }
  return rows;
}

CpuidRow CpuTable::Answer(std::uint32_t leaf, std::uint32_t subleaf) const {
  std::uint32_t wanted = SubleavesOf(leaf) == Subleaves::kNone ? 0 : subleaf;
  for (const auto& row : rows) {
    if (row.leaf == leaf && row.subleaf == wanted) {
      return row;
    }
  }
  CpuidRow answer{leaf, subleaf};
  if (SubleavesOf(leaf) == Subleaves::kLevels) {
    // Even beyond the last level, ECX echoes the requested level and EDX
    // identifies the CPU.
    const auto first = std::ranges::find(
        rows, leaf, [](const CpuidRow& row) { return row.leaf; });
    answer.ecx = first == rows.end() ? 0 : subleaf & 0xff;
    answer.edx = first == rows.end() ? 0 : first->edx;
  }
  return answer;
}

const CpuTable& ThisCpu() {
  static const CpuTable kTable = ReadThisCpu();
  return kTable;
}

std::string ToText(const CpuTable& table) {
  std::string text = fmt::format("{:x},{:x};", table.xcr0, table.hwcap2);
  for (const auto& row : table.rows) {
    text += fmt::format("{:x},{:x},{:x},{:x},{:x},{:x};", row.leaf, row.subleaf,
                        row.eax, row.ebx, row.ecx, row.edx);
  }
  return text;
}

Result<CpuTable> CpuTableFrom(std::string_view text) {
  auto bad = [] {
    return Fail(ErrorCode::kProtocol, "malformed CPUID table");
  };
  if (text.size() > kMaxCpuText) {
    return bad();
  }
  CpuTable table;
  auto xcr0 = TakeNumber<std::uint64_t>(text, ',');
  auto hwcap2 = TakeNumber<std::uint64_t>(text, ';');
  if (!xcr0 || !hwcap2) {
    return bad();
  }
  table.xcr0 = *xcr0;
  table.hwcap2 = *hwcap2;
  while (!text.empty()) {
    std::array<std::uint32_t, 6> numbers{};
    for (auto& number : numbers) {
      auto taken = TakeNumber<std::uint32_t>(
          text, &number == &numbers.back() ? ';' : ',');
      if (!taken) {
        return bad();
      }
      number = *taken;
    }
    const auto& [leaf, subleaf, eax, ebx, ecx, edx] = numbers;
    table.rows.push_back({leaf, subleaf, eax, ebx, ecx, edx});
  }
  return table.rows.size() <= kMaxCpuRows ? Result<CpuTable>(std::move(table))
                                          : bad();
}

}  // namespace ssi
