#include "checkpoint/restart/cpu_rules.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <string_view>

#include "base/wording.h"
#include "process/cpu/cpu_features.h"
#include "process/cpu/linker_save_area.h"

namespace ssi {

namespace {

// A CPU without one of these ignores a prefix and executes another instruction:
// bsr for lzcnt, bsf for tzcnt, MMX for SSE2.
constexpr auto kMisdecoded =
    std::to_array<std::string_view>({"abm", "bmi1", "sse2"});

Status CheckMissingFeatures(const CpuFeatureSet& origin,
                            const CpuFeatureSet& here, CpuRule rule) {
  auto missing = origin.MissingFrom(here);
  if (rule == CpuRule::kNoRisk && !missing.empty()) {
    return Fail(ErrorCode::kUnsupported, "the CPU here lacks {}",
                FormatFeatureList(missing));
  }
  std::erase_if(missing, [](const std::string& name) {
    return !std::ranges::contains(kMisdecoded, name);
  });
  if (rule != CpuRule::kAny && !missing.empty()) {
    return Fail(ErrorCode::kUnsupported,
                "the CPU here lacks {}, and would compute wrong results "
                "without an error; use a machine with a newer CPU{}",
                FormatFeatureList(missing), AdviceFor(Remedy::kAnyCpu));
  }
  missing = origin.RequiredMissingFrom(here);
  if (rule == CpuRule::kSameLevel && !missing.empty()) {
    return Fail(ErrorCode::kUnsupported, "the CPU here lacks {}{}",
                FormatFeatureList(missing), AdviceFor(Remedy::kAnyCpu));
  }
  return {};
}

}  // namespace

Result<CpuDifferences> CompareCpus(const checkpoint::Manifest& then,
                                   const checkpoint::Manifest& now,
                                   CpuRule rule) {
  const auto origin = CpuTableFrom(then.machine().cpu_features());
  const auto here = CpuTableFrom(now.machine().cpu_features());
  if (!origin || !here) {
    return CpuDifferences();
  }
  const CpuFeatureSet features = CpuFeatureSet::Of(*here);
  SSI_TRY(CheckMissingFeatures(CpuFeatureSet::Of(*origin), features, rule));
  CpuDifferences found{
      CpuFeatureSet::Of(*origin).MissingFrom(features),
      OverflowingRegisters(*origin, *here, CpuidShows::kTarget)};
  if (rule == CpuRule::kNoRisk && !found.more_registers.empty()) {
    return Fail(ErrorCode::kUnsupported,
                "the CPU here has more registers than the one the job ran on "
                "({}), and saving them could overwrite the job's stack; use a "
                "machine with the same kind of CPU as before",
                FormatFeatureList(found.more_registers));
  }
  // The job still remembers the features of the CPUs before `origin`.
  const auto present = features.MissingFrom(CpuFeatureSet());
  std::ranges::copy_if(then.settings().missing_cpu_features(),
                       std::back_inserter(found.missing),
                       [&present](const std::string& name) {
                         return !std::ranges::contains(present, name);
                       });
  return found;
}

}  // namespace ssi
