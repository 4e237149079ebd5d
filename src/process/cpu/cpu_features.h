// CPU compatibility between nodes: extracts the features visible to programs
// from CPUID, XCR0 and AT_HWCAP2, and compares them with home's. Used by the
// balancer, the deputy and checkpoints to decide where a process can run.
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

// The features that a program can detect and then rely on: instructions, and
// the registers that the kernel has enabled. Kernel-only features and pure
// speedups are excluded, because identical CPUs may differ in those by
// microcode.
class CpuFeatureSet {
 public:
  static constexpr std::size_t kWords = 15;

  CpuFeatureSet() = default;
  static CpuFeatureSet Of(const CpuTable& table);

  // A compact encoding for the status that nodes exchange regularly. From()
  // returns nullopt for malformed text.
  [[nodiscard]] std::string ToText() const;
  static std::optional<CpuFeatureSet> From(std::string_view text);

  // Returns the names of the features in this set that `other` lacks.
  [[nodiscard]] std::vector<std::string> MissingFrom(
      const CpuFeatureSet& other) const;

  // Returns the subset of MissingFrom() without which a guest cannot start on
  // `node`. If it uses one of the others, it gets SIGILL and returns home.
  [[nodiscard]] std::vector<std::string> RequiredMissingFrom(
      const CpuFeatureSet& node) const;

  // The node can show guests home's CPUID and hide its own extra features
  // (cpuid_trap.h).
  bool shows_home = false;

  bool operator==(const CpuFeatureSet&) const = default;

 private:
  std::array<std::uint32_t, kWords> words_{};
};

// The reason given when a guest returns home after such a SIGILL. It is not
// sent to that node again.
inline constexpr std::string_view kLacksInstruction =
    "it uses an instruction that the CPU there lacks";

// Clears the features with these /proc/cpuinfo names from `table`.
void RemoveCpuFeatures(const std::set<std::string, std::less<>>& names,
                       CpuTable& table);

// Returns this node's CPU. Tests can simulate another CPU by disabling features
// with SSI_PROBE=-NAME,... in the environment.
CpuTable CpuHere();
// Returns CpuHere() as text, as home sends it in ASK.
std::string CpuFeatures();

// How a node's CPU compares with that of a process's home.
enum class CpuFit : std::uint8_t {
  kEqual,
  // It has extra features, and can hide them only by patching the program.
  kMore,
  kLess,  // it lacks required features of home
};
CpuFit FitOf(const CpuFeatureSet& home, const CpuFeatureSet& node);
// Returns the names of the extra features of a kMore node. Both arguments come
// from ToText(); the result is empty if either is malformed.
std::vector<std::string> ExtraCpuFeatures(std::string_view home,
                                          std::string_view node);

// "avx512f, avx512dq and 5 more".
std::string FormatFeatureList(const std::vector<std::string>& features);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_CPU_FEATURES_H_
