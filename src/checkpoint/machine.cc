#include "checkpoint/machine.h"

#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cpus.h"
#include "base/files.h"
#include "process/cpu/cpu_features.h"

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

}  // namespace ssi::checkpoint
