#include "tasks/host/environment.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <iterator>

#include "base/files.h"

namespace ssi::tasks {

namespace {

constexpr std::array kNodeVariables = {"SLURM_",
                                       "SLURMD_",
                                       "PBS_",
                                       "TMPDIR=",
                                       "HOSTNAME=",
                                       "XDG_RUNTIME_DIR=",
                                       "KRB5CCNAME=",
                                       "CUDA_VISIBLE_DEVICES=",
                                       "ROCR_VISIBLE_DEVICES=",
                                       "HIP_VISIBLE_DEVICES=",
                                       "GPU_DEVICE_ORDINAL=",
                                       "ZE_AFFINITY_MASK=",
                                       "SSI_RUNTIME_DIR=",
                                       "SSI_CONTROL=",
                                       "SSI_TASK="};

bool DescribesNode(const std::string& variable) {
  return std::ranges::any_of(kNodeVariables, [&](const char* start) {
    return variable.starts_with(start);
  });
}

bool IsVariable(const std::string& variable, std::string_view name) {
  return variable.starts_with(name) && variable[name.size()] == '=';
}

}  // namespace

void RemoveJobServer(Environment& environment) {
  for (const char* name : {"MAKEFLAGS", "MFLAGS"}) {
    std::string flags = ValueIn(environment, name);
    if (!flags.contains("--jobserver-")) {
      continue;
    }
    flags.insert(0, " ");
    for (const char* option : {" --jobserver-", " -j"}) {
      if (const auto at = flags.find(option); at < flags.find(" -- ")) {
        flags.erase(at, flags.find(' ', at + 1) - at);
      }
    }
    SetVariable(environment, name, flags.erase(0, 1));
  }
}

std::string ValueIn(const Environment& environment, std::string_view name) {
  const auto found = std::ranges::find_if(
      environment, [name](const auto& one) { return IsVariable(one, name); });
  return found == environment.end() ? "" : found->substr(name.size() + 1);
}

void SetVariable(Environment& environment, std::string_view name,
                 const std::string& value) {
  std::erase_if(environment,
                [name](const auto& one) { return IsVariable(one, name); });
  environment.push_back(std::string(name) + "=" + value);
}

Environment TaskEnvironment(const Environment& caller, const Environment& node,
                            unsigned cpus) {
  Environment merged;
  std::ranges::remove_copy_if(caller, std::back_inserter(merged),
                              DescribesNode);
  std::ranges::copy_if(node, std::back_inserter(merged), DescribesNode);
  RemoveJobServer(merged);  // it is a pipe at home
  const std::string size = std::to_string(std::max(cpus, 1U));
  const bool caller_sets_openmp = !ValueIn(merged, kPoolVariables[0]).empty();
  for (std::size_t i = 0; i < kPoolVariables.size(); ++i) {
    const std::string chosen = ValueIn(merged, kPoolVariables.at(i));
    const bool is_chosen =
        !chosen.empty() || (caller_sets_openmp && i < kOpenMpVariables);
    if (!is_chosen || (cpus != 0 && ParseNumber<unsigned>(chosen) > cpus)) {
      SetVariable(merged, kPoolVariables.at(i), size);
    }
  }
  SetVariable(merged, "SSI_CPUS", size);
  return merged;
}

Environment OwnEnvironment() {
  Environment own;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    own.emplace_back(*variable);
  }
  return own;
}

}  // namespace ssi::tasks
