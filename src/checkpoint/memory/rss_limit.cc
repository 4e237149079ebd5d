#include "checkpoint/memory/rss_limit.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <sstream>

#include "base/files.h"

namespace ssi::checkpoint {

namespace {

// Names and values are in lower case.
using SlurmSettings = std::map<std::string, std::string>;

void ReadSlurmSettings(const std::filesystem::path& file, int depth,
                       SlurmSettings& settings) {
  constexpr int kMaxIncludeDepth = 4;
  std::istringstream lines(ReadFile(file).value_or(""));
  for (std::string line; std::getline(lines, line);) {
    line = line.substr(0, line.find('#'));
    std::ranges::replace(line, '=', ' ');
    std::string name;
    std::string value;
    std::istringstream(line) >> name >> value;
    const auto lower = [](std::string text) {
      std::ranges::transform(text, text.begin(),
                             [](unsigned char c) { return std::tolower(c); });
      return text;
    };
    if (lower(name) != "include") {
      settings[lower(name)] = lower(value);
    } else if (depth < kMaxIncludeDepth) {
      if (const auto at = value.find("%c"); at != std::string::npos) {
        value.replace(at, 2, settings["clustername"]);
      }
      ReadSlurmSettings(file.parent_path() / value, depth + 1, settings);
    }
  }
}

}  // namespace

// MemLimitEnforce is the name that OverMemoryKill had before Slurm 19.05.
bool LimitsSummedRss(const std::string& slurm_conf) {
  SlurmSettings settings;
  ReadSlurmSettings(slurm_conf, 0, settings);
  const std::string& parameters = settings["jobacctgatherparams"];
  return settings["jobacctgathertype"].ends_with("linux") &&
         (settings["memlimitenforce"] == "yes" ||
          (parameters.contains("overmemorykill") &&
           !parameters.contains("noovermemorykill")));
}

// Slurm names the file in each job's environment, also on a node that gets it
// from the controller.
bool IsSummedRssLimited() {
  static const bool is_limited = [] {
    const char* file = std::getenv("SLURM_CONF");
    return std::getenv("SLURM_JOB_ID") != nullptr &&
           LimitsSummedRss(file != nullptr ? file : "/etc/slurm/slurm.conf");
  }();
  return is_limited;
}

}  // namespace ssi::checkpoint
