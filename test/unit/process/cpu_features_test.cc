#include "process/cpu/cpu_features.h"

#include <catch2/catch.hpp>

#include "unit/process/cpus.h"

namespace ssi::test {
namespace {

std::vector<std::string> Lacks(const CpuTable& home, const CpuTable& node) {
  return CpuFeatureSet::Of(home).MissingFrom(CpuFeatureSet::Of(node));
}
CpuFit Fit(const CpuTable& home, const CpuTable& node) {
  return FitOf(CpuFeatureSet::Of(home), CpuFeatureSet::Of(node));
}

TEST_CASE("a required CPU feature that a node lacks is named", "[process]") {
  CHECK(Lacks(OnlySse(), WithAvx()).empty());
  CHECK(Lacks(WithAvx(), OnlySse()) ==
        std::vector<std::string>{"xsave", "avx", "bmi1", "avx2", "bmi2",
                                 "AVX registers"});
  CHECK(Lacks(WithAvx512(), WithoutKeys()) ==
        std::vector<std::string>{"ospke"});
  CHECK(FormatFeatureList(Lacks(WithAmx(), WithAvx512())) ==
        "amx_bf16, amx_tile, amx_int8 and AMX registers");
  CHECK(FormatFeatureList(Lacks(WithAvx512(), WithAvx())) ==
        "avx512f, avx512dq, avx512cd and 4 more");
  CHECK(FormatFeatureList({"a"}) == "a");
  CHECK(FormatFeatureList({"a", "b"}) == "a and b");
}

TEST_CASE("a node's CPU is equal to home's, or more, or less", "[process]") {
  CHECK(Fit(WithAvx(), WithAvx()) == CpuFit::kEqual);
  CHECK(Fit(WithAvx(), WithAvx512()) == CpuFit::kMore);
  CHECK(Fit(WithAvx512(), WithAvx()) == CpuFit::kLess);
  // The same instructions, wherever the registers are.
  CHECK(Fit(WithAvx512(), OfAmd()) == CpuFit::kEqual);
}

TEST_CASE("advertised features show which nodes exceed home's CPU",
          "[process]") {
  auto told = [](const CpuTable& table, bool shows_home = false) {
    auto features = CpuFeatureSet::Of(table);
    features.shows_home = shows_home;
    return features.ToText();
  };
  CHECK(ExtraCpuFeatures(told(WithAvx()), told(WithAvx())).empty());
  CHECK(FormatFeatureList(
            ExtraCpuFeatures(told(WithAvx()), told(WithAvx512()))) ==
        "avx512f, avx512dq, avx512cd and 4 more");
  // Its guests see home's CPU; and what lacks something refuses.
  CHECK(ExtraCpuFeatures(told(WithAvx()), told(WithAvx512(), true)).empty());
  CHECK(ExtraCpuFeatures(told(WithAvx512()), told(WithAvx())).empty());
  CHECK(ExtraCpuFeatures("", told(WithAvx512())).empty());
}

TEST_CASE("equal CPUs with other microcode are equal", "[process]") {
  CpuTable updated = WithAvx512();
  for (auto& row : updated.rows) {
    if (row.leaf == 7) {
      row.edx |= 0xac00'0400;  // SPEC_CTRL, STIBP, ARCH_CAPABILITIES, MD_CLEAR
    }
  }
  CHECK(Fit(WithAvx512(), updated) == CpuFit::kEqual);
  CHECK(Fit(updated, WithAvx512()) == CpuFit::kEqual);
}

TEST_CASE("an unnamed CPU feature is identified by its bit position",
          "[process]") {
  CpuTable newer = WithAvx512();
  newer.rows.push_back({7, 1, 1U << 9, 0, 0, 0});
  CHECK(Lacks(newer, WithAvx512()) ==
        std::vector<std::string>{"bit 9 of EAX in CPUID leaf 0x7.1"});
  CpuTable avx10 = WithAvx512();
  avx10.rows.push_back({0x24, 0, 0, 2, 0, 0});
  CHECK(Lacks(avx10, WithAvx512()) ==
        std::vector<std::string>{"avx10.1", "avx10.2"});
}

TEST_CASE("features as text", "[process]") {
  for (const auto& table : {OnlySse(), WithAvx(), WithAmx(), ThisCpu()}) {
    auto features = CpuFeatureSet::Of(table);
    CHECK(CpuFeatureSet::From(features.ToText()) == features);
    CHECK(features.ToText().size() < 9 * CpuFeatureSet::kWords);
  }
  std::string text = CpuFeatureSet::Of(WithAvx()).ToText();
  for (const std::string& bad : {std::string(), text + ".0", text + ".",
                                 text.substr(text.find('.') + 1), text + "x"}) {
    CHECK_FALSE(CpuFeatureSet::From(bad));
  }
}

TEST_CASE("features can be taken away by name", "[process]") {
  CpuTable less = WithAvx();
  RemoveCpuFeatures({"avx2", "unknown", "AVX registers"}, less);
  CHECK(Lacks(WithAvx(), less) == std::vector<std::string>{"avx2"});
}

// ---- the table --------------------------------------------------------------

TEST_CASE("the table of a CPU is read by what each leaf says of its sub-leaves",
          "[process]") {
  CpuTable table = WithAmx();
  table.rows.push_back({0x4, 0, 1, 1, 1, 1});
  table.rows.push_back({0x4, 1, 2, 1, 1, 1});
  table.rows.push_back({0xb, 0, 1, 2, 0x100, 7});
  table.rows.push_back({0xb, 1, 1, 2, 0x201, 7});
  table.rows.push_back({0x8000'0000, 0, 0x8000'0001, 0, 0, 0});
  table.rows.push_back({0x8000'0001, 0, 0, 0, 1, 0});
  auto read = ReadCpuid([&table](std::uint32_t leaf, std::uint32_t subleaf) {
    return table.Answer(leaf, subleaf);
  });
  for (const auto& row : table.rows) {
    CHECK(std::count(read.begin(), read.end(), row) == 1);
  }
  // One more, beyond the last level.
  CHECK(read.size() == table.rows.size() + 1);
}

TEST_CASE("the table answers as the instruction does", "[process]") {
  CpuTable table = WithAvx512();
  // A leaf without sub-leaves does not look at ECX.
  CHECK(table.Answer(1, 77).ecx == table.Answer(1, 0).ecx);
  CHECK(table.Answer(0xd, 9).ebx == 2688);
  CHECK(table.Answer(0xd, 10) == CpuidRow{0xd, 10});
  CHECK(table.Answer(0x1234'5678, 1) == CpuidRow{0x1234'5678, 1});
  table.rows.push_back({0xb, 0, 1, 2, 0x100, 7});
  CHECK(table.Answer(0xb, 5) == CpuidRow{0xb, 5, 0, 0, 5, 7});
}

TEST_CASE("a table travels whole, or not at all", "[process]") {
  for (const auto& table : {OnlySse(), WithAmx(), ThisCpu()}) {
    auto back = CpuTableFrom(ToText(table));
    REQUIRE(back);
    CHECK(*back == table);
  }
  CpuTable large;
  large.rows.assign(kMaxCpuRows, {~0U, ~0U, ~0U, ~0U, ~0U, ~0U});
  large.xcr0 = large.hwcap2 = ~std::uint64_t{0};
  REQUIRE(CpuTableFrom(ToText(large)));
  large.rows.push_back({1});
  CHECK_FALSE(CpuTableFrom(ToText(large)));
  std::string text = ToText(WithAvx());
  for (const std::string& bad : {std::string(), std::string("1"), text + "1,2",
                                 text + ";", "x" + text}) {
    CHECK_FALSE(CpuTableFrom(bad));
  }
}

}  // namespace
}  // namespace ssi::test
