#include "tasks/job/variables.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "base/files.h"
#include "tasks/batch/journal/journal_file.h"

namespace ssi::tasks {

std::string FingerprintOf(const std::string& variable) {
  return fmt::format("{:08x}.", batch::HashOfText(variable) >> 32);
}

std::uint64_t MemoryIn(const Environment& job) {
  const auto number = [&job](const char* name) {
    return ParseNumber<std::uint64_t>(ValueIn(job, name)).value_or(0);
  };
  return std::max(number("SLURM_MEM_PER_NODE"),
                  number("SLURM_MEM_PER_CPU") * number("SLURM_CPUS_ON_NODE"));
}

Environment WithoutJobVariables(Environment environment) {
  const std::string commands = ValueIn(environment, kCommandsVariable);
  if (commands.empty()) {
    return environment;
  }
  std::string path = ValueIn(environment, "PATH") + ":";
  while (path.contains(commands + ":")) {
    path.erase(path.find(commands + ":"), commands.size() + 1);
  }
  SetVariable(environment, "PATH", path.substr(0, path.size() - 1));
  const std::string defaults = ValueIn(environment, kDefaultsVariable);
  std::erase_if(environment, [&](const std::string& variable) {
    return variable.starts_with("SSI_JOB_") ||
           defaults.contains(FingerprintOf(variable)) ||
           (variable.starts_with("BASH_FUNC_") && variable.contains(commands));
  });
  return environment;
}

std::string ReplaceJobId(std::string text, const std::string& id,
                         const std::string& replacement) {
  const auto has_digit_at = [&text](std::size_t at) {
    return at < text.size() &&
           std::isdigit(static_cast<unsigned char>(text[at])) != 0;
  };
  for (auto at = text.find(id); !id.empty() && at != std::string::npos;
       at = text.find(id, at)) {
    if (has_digit_at(at - 1) || has_digit_at(at + id.size())) {
      ++at;
    } else {
      text.replace(at, id.size(), replacement);
      at += replacement.size();
    }
  }
  return text;
}

}  // namespace ssi::tasks
