#include "checkpoint/machine.h"

#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cpus.h"
#include "base/files.h"
#include "process/cpu/cpu_features.h"
#include "process/cpu/linker_save_area.h"

namespace ssi::checkpoint {

namespace {

std::set<unsigned> GroupsOf(const User& user) {
  return {user.groups().begin(), user.groups().end()};
}

void SaveCpuAffinity(Manifest& manifest) {
  const std::vector<unsigned> usual = AllowedCpus();
  for (pid_t thread : manifest.numbers()) {
    const std::vector<unsigned> cpus = CpusOf(thread);
    if (!cpus.empty() && cpus != usual) {
      ChosenCpus& chosen = *manifest.add_chosen_cpus();
      chosen.set_thread(thread);
      chosen.mutable_cpus()->Assign(cpus.begin(), cpus.end());
    }
  }
}

// A CPU without one of these ignores a prefix and executes another instruction:
// bsr for lzcnt, bsf for tzcnt, MMX for SSE2.
constexpr auto kMisdecoded =
    std::to_array<std::string_view>({"abm", "bmi1", "sse2"});

std::optional<std::string> WhyMisdecoded(std::vector<std::string> missing) {
  std::erase_if(missing, [](const std::string& name) {
    return std::ranges::count(kMisdecoded, name) == 0;
  });
  if (missing.empty()) {
    return std::nullopt;
  }
  return fmt::format(
      "the CPU here lacks {}, and would compute wrong results without an "
      "error; use a machine with a newer CPU",
      FormatFeatureList(missing));
}

std::optional<std::string> WhyRegistersOverflow(const CpuTable& origin,
                                                const CpuTable& here) {
  auto overflowing = OverflowingRegisters(origin, here, CpuidShows::kTarget);
  if (!overflowing.empty()) {
    return fmt::format(
        "the CPU here has more registers than the one the job ran on ({}), and "
        "saving them could overwrite the job's stack; use a machine with the "
        "same kind of CPU as before",
        ssi::FormatFeatureList(overflowing));
  }
  return std::nullopt;
}

}  // namespace

void RestoreCpuAffinity(const Manifest& manifest) {
  for (const auto& chosen : manifest.chosen_cpus()) {
    SetCpus(chosen.thread(),
            std::vector<unsigned>(chosen.cpus().begin(), chosen.cpus().end()));
  }
}

void DescribeMachine(Manifest& manifest) {
  User& user = *manifest.mutable_user();
  user.set_uid(::geteuid());
  user.set_gid(::getegid());
  std::vector<gid_t> groups(
      static_cast<std::size_t>(std::max(0, ::getgroups(0, nullptr))));
  int count = ::getgroups(static_cast<int>(groups.size()), groups.data());
  groups.resize(static_cast<std::size_t>(std::max(0, count)));
  user.mutable_groups()->Assign(groups.begin(), groups.end());
  utsname names{};
  ::uname(&names);
  manifest.mutable_machine()->set_kernel(names.release);
  manifest.mutable_machine()->set_cpu_features(CpuFeatures());
  SaveCpuAffinity(manifest);
}

std::vector<std::string> WhyNotHere(const Manifest& then, const Manifest& now) {
  std::vector<std::string> reasons;
  if (then.user().uid() != now.user().uid() ||
      then.user().gid() != now.user().gid()) {
    reasons.push_back(
        fmt::format("it was saved by user {} with group {}; this is user {} "
                    "with group {} (`newgrp` changes the group)",
                    then.user().uid(), then.user().gid(), now.user().uid(),
                    now.user().gid()));
  }
  // A job's user namespace shows all groups but the primary one as this.
  constexpr unsigned kUnmapped = 65534;
  if (GroupsOf(then.user()).contains(kUnmapped)
          ? then.user().groups_size() != now.user().groups_size()
          : GroupsOf(then.user()) != GroupsOf(now.user())) {
    reasons.push_back(
        fmt::format("it was saved with the groups {}; this login has {}",
                    fmt::join(GroupsOf(then.user()), ","),
                    fmt::join(GroupsOf(now.user()), ",")));
  }
  return reasons;
}

std::optional<std::string> WhyNotOnThisCpu(const Manifest& then,
                                           const Manifest& now) {
  auto origin = CpuTableFrom(then.machine().cpu_features());
  auto here = CpuTableFrom(now.machine().cpu_features());
  if (!origin || !here) {
    return std::nullopt;
  }
  auto missing =
      CpuFeatureSet::Of(*origin).MissingFrom(CpuFeatureSet::Of(*here));
  if (!missing.empty()) {
    return fmt::format("the CPU here lacks {}",
                       ssi::FormatFeatureList(missing));
  }
  return WhyRegistersOverflow(*origin, *here);
}

Result<std::vector<std::string>> CheckCpuForRestart(const Manifest& then,
                                                    const Manifest& now) {
  const auto origin = CpuTableFrom(then.machine().cpu_features());
  const auto here = CpuTableFrom(now.machine().cpu_features());
  if (!origin || !here) {
    return {};
  }
  const CpuFeatureSet features = CpuFeatureSet::Of(*here);
  auto missing = CpuFeatureSet::Of(*origin).MissingFrom(features);
  auto why = WhyMisdecoded(missing);
  if (!why) {
    why = WhyRegistersOverflow(*origin, *here);
  }
  if (why) {
    return Fail(ErrorCode::kUnsupported, "the job cannot resume here: {}",
                *why);
  }
  // The job still remembers the features of the CPUs before `origin`.
  const auto present = features.MissingFrom(CpuFeatureSet());
  std::ranges::copy_if(then.settings().missing_cpu_features(),
                       std::back_inserter(missing),
                       [&present](const std::string& name) {
                         return std::ranges::count(present, name) == 0;
                       });
  return missing;
}

}  // namespace ssi::checkpoint
