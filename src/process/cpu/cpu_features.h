#ifndef SSI_PROCESS_CPU_CPU_FEATURES_H_
#define SSI_PROCESS_CPU_CPU_FEATURES_H_

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "process/cpu/cpu_table.h"

namespace ssi {

// What a program can find out about a CPU and then rely on: instructions, and
// the registers that the kernel has enabled. Nothing of what only kernels use,
// or of what only makes the same instructions faster: two equal CPUs may differ
// in that by their microcode.
class CpuFeatureSet {
 public:
  static constexpr std::size_t kWords = 15;

  CpuFeatureSet() = default;
  static CpuFeatureSet Of(const CpuTable& table);

  // Short, for what nodes tell each other all the time; nothing where `text` is
  // none.
  [[nodiscard]] std::string ToText() const;
  static std::optional<CpuFeatureSet> From(std::string_view text);

  // Those of this one that `other` lacks, by name.
  [[nodiscard]] std::vector<std::string> Beyond(
      const CpuFeatureSet& other) const;

  // Those of them without which a guest cannot even begin on `node`. For the
  // others it gets a SIGILL if it does use one, and comes home.
  [[nodiscard]] std::vector<std::string> RequiredBeyond(
      const CpuFeatureSet& node) const;

  // Guests there see home's CPU, whatever the node's can do besides
  // (cpuid_trap.h).
  bool shows_home = false;

  bool operator==(const CpuFeatureSet&) const = default;

 private:
  std::array<std::uint32_t, kWords> words_{};
};

// The reason with which a guest then comes home. It is not sent to that node
// again.
inline constexpr std::string_view kLacksInstruction =
    "it uses an instruction that the CPU there lacks";

// Takes away the features with these names, as /proc/cpuinfo has them.
void TakeAway(const std::set<std::string, std::less<>>& names, CpuTable& table);

// This node's CPU. SSI_PROBE=-NAME,... in the environment takes some features
// away, for the tests of a node with another one.
CpuTable CpuHere();
// The same, as home tells it when it asks whether a node takes a process.
std::string CpuFeatures();

// How a node's CPU suits a process whose home has another one.
enum class CpuFit : std::uint8_t {
  kEqual,
  // It has more than home, and can hide that only by patching the program.
  kMore,
  kLess,  // it cannot run what has begun at home
};
CpuFit FitOf(const CpuFeatureSet& home, const CpuFeatureSet& node);
// Of a node that is kMore: those that home lacks, by name. Both as ToText() has
// them; of what is no such text nothing is known.
std::vector<std::string> MoreThanHome(std::string_view home,
                                      std::string_view node);

// "avx512f, avx512dq and 5 more".
std::string InWords(const std::vector<std::string>& features);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_CPU_FEATURES_H_
