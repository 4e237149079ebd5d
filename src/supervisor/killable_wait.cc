#include "supervisor/killable_wait.h"

#include <sys/utsname.h>

#include <cstdio>
#include <cstdlib>
#include <sstream>
#include <utility>

#include "base/disabled_features.h"
#include "base/files.h"
#include "base/paths.h"

namespace ssi::supervisor {

namespace {

constexpr auto kFixedIn = std::pair(6, 18);

// Line prefixes in the results file; the build follows.
constexpr std::string_view kCleared = "sound ";
constexpr std::string_view kRepeats = "repeats ";

// The results file has one line per build. Nodes that share this directory
// share the results.
constexpr const char* kTrials = "/kernels";

std::string ReadTrials() {
  auto directory = CacheDir();
  return directory ? ReadFile(*directory + kTrials).value_or("") : "";
}

}  // namespace

KernelBuild KernelBuild::Running() {
  utsname names{};
  ::uname(&names);
  KernelBuild kernel{names.release, names.version};
  if (IsFeatureDisabled("mended_waits")) {
    kernel.release = "6.17.0-played";
  }
  return kernel;
}

std::string KernelBuild::Line() const {
  return release + " " + version;
}

KillableWait JudgeKillableWait(const KernelBuild& kernel,
                               std::string_view tried) {
  std::pair<int, int> release;
  int numbers = std::sscanf(kernel.release.c_str(), "%d.%d", &release.first,
                            &release.second);
  if (numbers == 2 && release >= kFixedIn) {
    return KillableWait::kFixed;
  }
  std::istringstream lines{std::string(tried)};
  for (std::string line; std::getline(lines, line);) {
    if (line == std::string(kCleared) + kernel.Line()) {
      return KillableWait::kCleared;
    }
    if (line == std::string(kRepeats) + kernel.Line()) {
      return KillableWait::kRepeats;
    }
  }
  return KillableWait::kUntested;
}

std::string WithTrial(std::string_view tried, const KernelBuild& kernel,
                      bool repeats) {
  std::string made;
  std::istringstream lines{std::string(tried)};
  for (std::string line; std::getline(lines, line);) {
    auto build = line.find(' ');
    if (build != line.npos && line.substr(build + 1) != kernel.Line()) {
      made += line + "\n";
    }
  }
  made += repeats ? kRepeats : kCleared;
  return made + kernel.Line() + "\n";
}

KillableWait KillableWaitHere() {
  KernelBuild kernel = KernelBuild::Running();
  auto by_release = JudgeKillableWait(kernel, "");
  return by_release == KillableWait::kFixed
             ? by_release
             : JudgeKillableWait(kernel, ReadTrials());
}

Status SaveTrial(bool repeats) {
  SSI_ASSIGN(std::string directory, CacheDir());
  SSI_TRY(MakePrivateDir(directory));
  return WriteFileAtomically(
      directory + kTrials,
      WithTrial(ReadTrials(), KernelBuild::Running(), repeats), 0600);
}

}  // namespace ssi::supervisor
