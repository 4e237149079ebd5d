#include "process/cpu/cpu_features.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "base/disabled_features.h"
#include "base/files.h"

namespace ssi {

namespace {

constexpr std::string_view kShowsHome = "+";

// Where a word of features comes from.
enum class Source : std::uint8_t { kEax, kEbx, kEcx, kEdx, kXcr0, kHwcap2 };
struct Word {
  std::uint32_t leaf;
  std::uint32_t subleaf;
  Source source;
  // Bits that count although the table below has no name for them, because
  // future CPUs will use them for new instructions.
  std::uint32_t nameless;
};
constexpr std::uint32_t kAvx10Leaf = 0x24;
constexpr std::array<Word, CpuFeatureSet::kWords> kWordTable = {{
    {0x1, 0, Source::kEcx, 0},
    {0x1, 0, Source::kEdx, 0},
    {0x7, 0, Source::kEbx, 0},
    {0x7, 0, Source::kEcx, 0},
    {0x7, 0, Source::kEdx, 0},
    // Excluded as kernel-only: LASS, the performance counters, FRED, LKGS,
    // WRMSRNS, NMI sources, HRESET, LAM, MSRLIST, INVD. Excluded as speedups:
    // fast string moves.
    {0x7, 1, Source::kEax, 0x3301'e200},
    // Excluded as kernel-only: UINTR timers, user MSRs, CET. Excluded as a
    // speedup: PREFETCHI.
    {0x7, 1, Source::kEdx, 0xfe00'02cf},
    {0xd, 1, Source::kEax, 0},
    {0x1e, 1, Source::kEax, 0xffff'ffff},  // kinds of AMX
    {0x8000'0001, 0, Source::kEcx, 0},
    {0x8000'0001, 0, Source::kEdx, 0},
    {0x8000'0008, 0, Source::kEbx, 0},
    {0, 0, Source::kXcr0, 0},
    {0, 0, Source::kHwcap2, 0},
    {kAvx10Leaf, 0, Source::kEbx, 0xfffc},
}};

// The names are those of /proc/cpuinfo, where it has one.
struct Feature {
  std::uint8_t word;
  std::uint8_t bit;
  std::string_view name;
};
constexpr std::array kFeatures = {
    // Leaf 1, ECX.
    Feature{0, 0, "pni"}, Feature{0, 1, "pclmulqdq"}, Feature{0, 9, "ssse3"},
    Feature{0, 12, "fma"}, Feature{0, 13, "cx16"}, Feature{0, 19, "sse4_1"},
    Feature{0, 20, "sse4_2"}, Feature{0, 22, "movbe"}, Feature{0, 23, "popcnt"},
    Feature{0, 25, "aes"}, Feature{0, 27, "xsave"}, Feature{0, 28, "avx"},
    Feature{0, 29, "f16c"}, Feature{0, 30, "rdrand"},
    // Leaf 1, EDX.
    Feature{1, 0, "fpu"}, Feature{1, 4, "tsc"}, Feature{1, 8, "cx8"},
    Feature{1, 15, "cmov"}, Feature{1, 19, "clflush"}, Feature{1, 23, "mmx"},
    Feature{1, 24, "fxsr"}, Feature{1, 25, "sse"}, Feature{1, 26, "sse2"},
    // Leaf 7, EBX.
    Feature{2, 3, "bmi1"}, Feature{2, 5, "avx2"}, Feature{2, 8, "bmi2"},
    Feature{2, 11, "rtm"}, Feature{2, 16, "avx512f"},
    Feature{2, 17, "avx512dq"}, Feature{2, 18, "rdseed"}, Feature{2, 19, "adx"},
    Feature{2, 21, "avx512ifma"}, Feature{2, 23, "clflushopt"},
    Feature{2, 24, "clwb"}, Feature{2, 26, "avx512pf"},
    Feature{2, 27, "avx512er"}, Feature{2, 28, "avx512cd"},
    Feature{2, 29, "sha_ni"}, Feature{2, 30, "avx512bw"},
    Feature{2, 31, "avx512vl"},
    // Leaf 7, ECX. Protection keys count where the kernel has enabled them.
    Feature{3, 1, "avx512vbmi"}, Feature{3, 4, "ospke"},
    Feature{3, 5, "waitpkg"}, Feature{3, 6, "avx512_vbmi2"},
    Feature{3, 8, "gfni"}, Feature{3, 9, "vaes"}, Feature{3, 10, "vpclmulqdq"},
    Feature{3, 11, "avx512_vnni"}, Feature{3, 12, "avx512_bitalg"},
    Feature{3, 14, "avx512_vpopcntdq"}, Feature{3, 22, "rdpid"},
    Feature{3, 27, "movdiri"}, Feature{3, 28, "movdir64b"},
    Feature{3, 29, "enqcmd"},
    // Leaf 7, EDX.
    Feature{4, 2, "avx512_4vnniw"}, Feature{4, 3, "avx512_4fmaps"},
    Feature{4, 8, "avx512_vp2intersect"}, Feature{4, 14, "serialize"},
    Feature{4, 16, "tsxldtrk"}, Feature{4, 22, "amx_bf16"},
    Feature{4, 23, "avx512_fp16"}, Feature{4, 24, "amx_tile"},
    Feature{4, 25, "amx_int8"},
    // Leaf 7.1, EAX.
    Feature{5, 0, "sha512"}, Feature{5, 1, "sm3"}, Feature{5, 2, "sm4"},
    Feature{5, 3, "raoint"}, Feature{5, 4, "avx_vnni"},
    Feature{5, 5, "avx512_bf16"}, Feature{5, 7, "cmpccxadd"},
    Feature{5, 21, "amx_fp16"}, Feature{5, 23, "avx_ifma"},
    Feature{5, 31, "movrs"},
    // Leaf 7.1, EDX.
    Feature{6, 4, "avx_vnni_int8"}, Feature{6, 5, "avx_ne_convert"},
    Feature{6, 8, "amx_complex"}, Feature{6, 10, "avx_vnni_int16"},
    Feature{6, 19, "avx10"}, Feature{6, 21, "apx"},
    // Leaf 0xd.1, EAX.
    Feature{7, 0, "xsaveopt"}, Feature{7, 1, "xsavec"},
    Feature{7, 2, "xgetbv1"},
    // Leaf 0x80000001, ECX and EDX.
    Feature{9, 0, "lahf_lm"}, Feature{9, 5, "abm"}, Feature{9, 6, "sse4a"},
    Feature{9, 7, "misalignsse"}, Feature{9, 11, "xop"}, Feature{9, 16, "fma4"},
    Feature{9, 21, "tbm"}, Feature{9, 29, "mwaitx"}, Feature{10, 27, "rdtscp"},
    Feature{10, 30, "3dnowext"}, Feature{10, 31, "3dnow"},
    // Leaf 0x80000008, EBX.
    Feature{11, 0, "clzero"}, Feature{11, 4, "rdpru"},
    // XCR0: the register sets that the kernel has enabled.
    Feature{12, 2, "AVX registers"}, Feature{12, 5, "AVX-512 registers"},
    Feature{12, 6, "AVX-512 registers"}, Feature{12, 7, "AVX-512 registers"},
    Feature{12, 18, "AMX registers"}, Feature{12, 19, "APX registers"},
    // AT_HWCAP2.
    Feature{13, 0, "ring3mwait"}, Feature{13, 1, "fsgsbase"},
    // A bit for each version of AVX10.
    Feature{14, 0, "avx10.1"}, Feature{14, 1, "avx10.2"}};

// Features that a node may lack. They are in no x86-64 microarchitecture level,
// have no registers of their own, and are never decoded as something else by a
// CPU without them (as lzcnt is). misalignsse is an MXCSR mode that no compiler
// or C library sets.
constexpr auto kDispensable =
    std::to_array<std::string_view>({"3dnow",
                                     "3dnowext",
                                     "adx",
                                     "avx512_bf16",
                                     "avx512_bitalg",
                                     "avx512_vbmi2",
                                     "avx512_vnni",
                                     "avx512_vp2intersect",
                                     "avx512_vpopcntdq",
                                     "avx512ifma",
                                     "avx512vbmi",
                                     "avx_vnni",
                                     "clflushopt",
                                     "clwb",
                                     "clzero",
                                     "fma4",
                                     "gfni",
                                     "misalignsse",
                                     "movdir64b",
                                     "movdiri",
                                     "mwaitx",
                                     "rdpid",
                                     "rdpru",
                                     "rdseed",
                                     "sha_ni",
                                     "sse4a",
                                     "tbm",
                                     "vaes",
                                     "vpclmulqdq",
                                     "xop"});

// Returns null if `source` is not a CPUID register.
std::uint32_t* RegisterOf(Source source, CpuidRow& row) {
  switch (source) {
    case Source::kEax:
      return &row.eax;
    case Source::kEbx:
      return &row.ebx;
    case Source::kEcx:
      return &row.ecx;
    case Source::kEdx:
      return &row.edx;
    default:
      return nullptr;
  }
}

std::uint32_t ValueOf(const Word& word, const CpuTable& table) {
  if (word.source == Source::kXcr0 || word.source == Source::kHwcap2) {
    return static_cast<std::uint32_t>(
        word.source == Source::kXcr0 ? table.xcr0 : table.hwcap2);
  }
  CpuidRow row = table.Answer(word.leaf, word.subleaf);
  if (word.leaf == kAvx10Leaf) {
    return (1U << std::min(row.ebx & 0xff, 16U)) - 1;  // EBX holds the version
  }
  return *RegisterOf(word.source, row);
}

// Returns the bits of a feature word that are compared.
std::uint32_t MaskOf(std::size_t word) {
  std::uint32_t mask = kWordTable[word].nameless;
  for (const auto& feature : kFeatures) {
    mask |= feature.word == word ? 1U << feature.bit : 0;
  }
  return mask;
}

std::string NameOf(std::size_t word, unsigned bit) {
  for (const auto& feature : kFeatures) {
    if (feature.word == word && feature.bit == bit) {
      return std::string(feature.name);
    }
  }
  constexpr std::array kRegisters = {"EAX", "EBX", "ECX", "EDX"};
  const Word& where = kWordTable[word];
  return fmt::format("bit {} of {} in CPUID leaf {:#x}.{}", bit,
                     kRegisters[static_cast<std::size_t>(where.source)],
                     where.leaf, where.subleaf);
}

}  // namespace

CpuFeatureSet CpuFeatureSet::Of(const CpuTable& table) {
  CpuFeatureSet features;
  for (std::size_t i = 0; i < kWords; ++i) {
    features.words_[i] = ValueOf(kWordTable[i], table) & MaskOf(i);
  }
  return features;
}

std::string CpuFeatureSet::ToText() const {
  return fmt::format("{:x}{}", fmt::join(words_, "."),
                     shows_home ? kShowsHome : "");
}

std::optional<CpuFeatureSet> CpuFeatureSet::From(std::string_view text) {
  CpuFeatureSet features;
  features.shows_home = text.ends_with(kShowsHome);
  text.remove_suffix(features.shows_home ? kShowsHome.size() : 0);
  for (std::size_t i = 0; i < kWords; ++i) {
    auto end = text.find('.');
    bool last = i + 1 == kWords;
    auto word = ParseNumber<std::uint32_t>(text.substr(0, end), 16);
    if (!word || last != (end == std::string_view::npos)) {
      return std::nullopt;
    }
    features.words_[i] = *word;
    text.remove_prefix(last ? text.size() : end + 1);
  }
  return features;
}

std::vector<std::string> CpuFeatureSet::MissingFrom(
    const CpuFeatureSet& other) const {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < kWords; ++i) {
    std::uint32_t beyond = words_[i] & ~other.words_[i];
    for (unsigned bit = 0; bit < 32; ++bit) {
      if ((beyond >> bit & 1) == 0) {
        continue;
      }
      std::string name = NameOf(i, bit);
      if (!std::ranges::contains(names, name)) {
        names.push_back(std::move(name));
      }
    }
  }
  return names;
}

std::vector<std::string> CpuFeatureSet::RequiredMissingFrom(
    const CpuFeatureSet& node) const {
  auto names = MissingFrom(node);
  std::erase_if(names, [](const std::string& name) {
    return std::ranges::contains(kDispensable, name);
  });
  return names;
}

void RemoveCpuFeatures(const std::set<std::string, std::less<>>& names,
                       CpuTable& table) {
  for (const auto& feature : kFeatures) {
    const Word& word = kWordTable[feature.word];
    std::uint32_t left = ~(1U << feature.bit);
    if (!names.contains(feature.name) || word.leaf == 0) {
      continue;
    }
    for (auto& row : table.rows) {
      if (row.leaf == word.leaf && row.subleaf == word.subleaf) {
        *RegisterOf(word.source, row) &= left;
      }
    }
  }
}

CpuTable CpuHere() {
  CpuTable table = ThisCpu();
  RemoveCpuFeatures(DisabledFeatures(), table);
  if (IsFeatureDisabled("extended_registers")) {
    constexpr std::uint64_t kX87AndSse = 3;
    table.xcr0 &= kX87AndSse;
  }
  return table;
}

std::string CpuFeatures() {
  return ToText(CpuHere());
}

CpuFit FitOf(const CpuFeatureSet& home, const CpuFeatureSet& node) {
  if (!home.RequiredMissingFrom(node).empty()) {
    return CpuFit::kLess;
  }
  return node.shows_home || node.MissingFrom(home).empty() ? CpuFit::kEqual
                                                           : CpuFit::kMore;
}

std::vector<std::string> ExtraCpuFeatures(std::string_view home,
                                          std::string_view node) {
  auto of_home = CpuFeatureSet::From(home);
  auto of_node = CpuFeatureSet::From(node);
  return of_home && of_node && FitOf(*of_home, *of_node) == CpuFit::kMore
             ? of_node->MissingFrom(*of_home)
             : std::vector<std::string>();
}

std::string FormatFeatureList(const std::vector<std::string>& features) {
  constexpr std::size_t kNamed = 3;
  std::size_t named = features.size() == kNamed + 1 ? features.size() : kNamed;
  std::string text;
  for (std::size_t i = 0; i < std::min(named, features.size()); ++i) {
    bool last = i + 1 == features.size() && i > 0;
    text += i == 0 ? "" : last ? " and " : ", ";
    text += features[i];
  }
  if (features.size() > named) {
    text += fmt::format(" and {} more", features.size() - named);
  }
  return text;
}

}  // namespace ssi
