#include "tasks/site/scratch_advice.h"

#include <unistd.h>

#include <cstdlib>

#include "base/path_names.h"
#include "base/paths.h"
#include "base/shell_quote.h"
#include "base/state_dirs.h"

namespace ssi::site {

std::string FindUserScratch() {
  const auto is_usable = [](const std::string& path) {
    return path.starts_with('/') &&
           ::access((path + "/.").c_str(), W_OK) == 0 &&
           !IsInOrBelow(path, HomeDir().value_or("/home"));
  };
  for (const char* name :
       {"SCRATCH", "PSCRATCH", "MYSCRATCH", "CLUSTER_SCRATCH", "VSC_SCRATCH",
        "CINECA_SCRATCH", "WORK"}) {
    if (const char* path = std::getenv(name);
        path != nullptr && is_usable(path)) {
      return fmt::format("${}", name);
    }
  }
  const char* user = std::getenv("USER");
  for (const char* parent :
       {"/scratch", "/scratch/users", "/scratch/gpfs", "/cluster/scratch",
        "/lustre/scratch", "/gpfs/scratch", "/data"}) {
    if (user != nullptr && is_usable(fmt::format("{}/{}", parent, user))) {
      return ShellQuote(fmt::format("{}/{}", parent, user));
    }
  }
  return "";
}

std::string StateDirCommand() {
  const std::string scratch = FindUserScratch();
  return fmt::format("export {}={}/ssi", kStateDirVariable,
                     scratch.empty() ? "/YOUR/SCRATCH" : scratch);
}

}  // namespace ssi::site
