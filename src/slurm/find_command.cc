#include "slurm/find_command.h"

#include <filesystem>

#include "base/environment.h"
#include "base/files.h"
#include "base/strings.h"

namespace ssi::slurm {

bool LeadsToSsi(const std::string& program) {
  constexpr std::size_t kLongestWrapper = std::size_t{64} << 10;
  std::error_code missing;
  const std::string name =
      std::filesystem::canonical(program, missing).filename();
  return name == "ssictl" || name == "ssid" ||
         ReadFile(program, kLongestWrapper).value_or("").contains("ssibatch");
}

std::string FindSlurmCommand(const std::string& name, const std::string& path) {
  for (const std::string& directory : SplitAt(path + ":/usr/bin", ':')) {
    if (std::string program = FindProgram(name, directory);
        directory.starts_with('/') && !program.empty() &&
        !LeadsToSsi(program)) {
      return program;
    }
  }
  return "";
}

}  // namespace ssi::slurm
