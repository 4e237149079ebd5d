#include "slurm/workers/batch_system.h"

#include <fnmatch.h>

#include <algorithm>
#include <array>

#include "base/files.h"
#include "base/strings.h"

namespace ssi::workers {

namespace {

constexpr std::array kKeptVariables = {"PATH",
                                       "HOME",
                                       "USER",
                                       "LOGNAME",
                                       "SHELL",
                                       "TZ",
                                       "LD_LIBRARY_PATH",
                                       "KRB5CCNAME",
                                       "XDG_*_HOME",
                                       "SBATCH_*",
                                       "SLURM_CONF*",
                                       "SLURM_CLUSTERS",
                                       "SLURM_JWT",
                                       "SLURM_SACK_*",
                                       "PBS_DEFAULT",
                                       "PBS_SERVER",
                                       "PBS_CONF_FILE",
                                       "PBS_EXEC",
                                       "SSI_LOG",
                                       "SSI_STATE_DIR",
                                       "SSI_PROBE"};

// Other failures, such as a socket timeout, can follow a submission that the
// server has accepted.
constexpr std::array kRefusals = {
    "*violates*",      "*invalid*",      "*illegal*",       "*denied*",
    "*not available*", "*would exceed*", "*unknown queue*", "*not found*"};

bool MatchesAny(const auto& patterns, const std::string& text, int flags) {
  return std::ranges::any_of(patterns, [&](const char* pattern) {
    return ::fnmatch(pattern, text.c_str(), flags) == 0;
  });
}

// "812" or "812.server".
bool IsJobId(const std::string& text) {
  return ParseNumber<std::uint64_t>(text.substr(0, text.find('.'))) &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c != '/'; });
}

}  // namespace

std::shared_ptr<const BatchSystem> MakeBatchSystem(const Settings& settings,
                                                   const std::string& directory,
                                                   Nanos timeout) {
  const auto make = settings.system() == "pbs" ? MakePbs : MakeSlurm;
  return make({settings.options().begin(), settings.options().end()},
              {{settings.environment().begin(), settings.environment().end()},
               directory,
               timeout});
}

bool IsKeptByPools(const std::string& name) {
  // Slurm itself sets SBATCH_MEM_BIND* inside a job.
  return MatchesAny(kKeptVariables, name, 0) &&
         !name.starts_with("SBATCH_MEM_BIND");
}

std::vector<std::string> PoolEnvironment(const char* const* environment) {
  std::vector<std::string> kept;
  for (; *environment != nullptr; ++environment) {
    const std::string entry = *environment;
    if (IsKeptByPools(entry.substr(0, entry.find('=')))) {
      kept.push_back(entry);
    }
  }
  return kept;
}

Result<std::string> SubmittedId(const CommandOutput& output) {
  if (output.status != 0) {
    const auto lines = SplitAt(output.err, '\n');
    return output.Failure(MatchesAny(kRefusals, lines.back(), FNM_CASEFOLD)
                              ? ErrorCode::kDenied
                              : ErrorCode::kSystem);
  }
  // A site's wrapper may print more. If that leaves a doubt, a query decides.
  std::vector<std::string> ids;
  for (const auto& line : SplitAt(output.out, '\n')) {
    if (auto id = line.substr(0, line.find(';')); IsJobId(id)) {
      ids.push_back(std::move(id));
    }
  }
  if (ids.size() != 1) {
    return Fail(ErrorCode::kProtocol, "no job id in the answer \"{}\"",
                QuoteOutput(output.out));
  }
  return ids[0];
}

}  // namespace ssi::workers
