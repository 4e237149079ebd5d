#include "slurm/workers/slurm_options.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/files.h"
#include "slurm/workers/batch_system.h"

namespace ssi::workers {

namespace {

struct SbatchOption {
  std::string_view name;
  char letter;
  const char* variable;
  const char* objection;  // null if it is allowed
};

constexpr const char* kOwnLog =
    "ssi keeps the workers' output (see ssictl workers log)";
constexpr const char* kNoJobId = "sbatch would not answer with a job id";
constexpr const char* kOneNode =
    "a worker is one job on one node, and --max sets their number";

constexpr auto kSbatchOptions = std::to_array<SbatchOption>({
    {"time", 't', "SBATCH_TIMELIMIT", nullptr},
    {"time-min", 0, "", nullptr},
    {"partition", 'p', "SBATCH_PARTITION", nullptr},
    {"qos", 'q', "SBATCH_QOS", nullptr},
    {"account", 'A', "SBATCH_ACCOUNT", nullptr},
    {"nodes", 'N', "", nullptr},
    {"clusters", 'M', "SLURM_CLUSTERS", nullptr},
    {"clusters", 'M', "SBATCH_CLUSTERS", nullptr},
    {"array", 'a', "SBATCH_ARRAY_INX", kOneNode},
    {"job-name", 'J', "SBATCH_JOB_NAME", "ssi finds its jobs by their names"},
    {"output", 'o', "SBATCH_OUTPUT", kOwnLog},
    {"error", 'e', "SBATCH_ERROR", kOwnLog},
    {"chdir", 'D', "", "a worker runs in the pool's directory (--dir)"},
    {"wrap", 0, "", "ssi writes the job script"},
    {"requeue", 0, "SBATCH_REQUEUE", "ssi replaces a preempted worker itself"},
    {"uid", 0, "", "workers must be your own jobs"},
    {"wait", 'W', "SBATCH_WAIT", kNoJobId},
    {"quiet", 'Q', "", kNoJobId},
    {"test-only", 0, "", kNoJobId},
    {"help", 'h', "", kNoJobId},
    {"usage", 0, "", kNoJobId},
    {"version", 'V', "", kNoJobId},
});

// Returns the option that `word` names, or the end of the table, and the
// position of a value within the word.
std::pair<const SbatchOption*, std::size_t> FindSbatchOption(
    const std::string& word) {
  if (word.starts_with("--")) {
    const auto end = std::min(word.find('='), word.size());
    const auto name = word.substr(2, end - 2);  // may be abbreviated
    return {std::ranges::find_if(kSbatchOptions,
                                 [&name](const SbatchOption& option) {
                                   return option.name.starts_with(name);
                                 }),
            end + 1};
  }
  const auto at = word.find_first_not_of("HOsv", 1);  // these take no value
  if (!word.starts_with('-') || at == std::string::npos) {
    return {kSbatchOptions.end(), 0};
  }
  return {std::ranges::find(kSbatchOptions, word[at], &SbatchOption::letter),
          at + 1};
}

Result<SlurmOptions> ReadSbatchVariables(
    const std::vector<std::string>& environment) {
  SlurmOptions options;
  for (const auto& option : kSbatchOptions) {
    const std::string prefix = std::string(option.variable) + "=";
    if (std::ranges::none_of(environment, [&prefix](const auto& entry) {
          return entry.starts_with(prefix);
        })) {
      continue;
    }
    if (option.objection != nullptr) {
      return Fail(ErrorCode::kInvalid, "unset {} (--{}): {}", option.variable,
                  option.name, option.objection);
    }
    options[std::string(option.name)] = ValueIn(environment, option.variable);
  }
  return options;
}

}  // namespace

Result<SlurmOptions> ReadSlurmOptions(
    const std::vector<std::string>& words,
    const std::vector<std::string>& environment) {
  SSI_ASSIGN(SlurmOptions options, ReadSbatchVariables(environment));
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (word == ":" || word == "--") {
      return Fail(ErrorCode::kInvalid, "omit \"{}\": {}", word, kOneNode);
    }
    const auto [option, value_at] = FindSbatchOption(word);
    if (option == kSbatchOptions.end()) {
      continue;
    }
    if (option->objection != nullptr) {
      return Fail(ErrorCode::kInvalid, "omit {} (--{}): {}", word, option->name,
                  option->objection);
    }
    if (value_at < word.size()) {
      options[std::string(option->name)] = word.substr(value_at);
    } else if (i + 1 < words.size()) {
      options[std::string(option->name)] = words[++i];
    }
  }
  if (const auto& nodes = options["nodes"];
      !nodes.empty() && nodes != "1" && nodes != "1-1") {
    return Fail(ErrorCode::kInvalid, "omit --nodes={}: {}", nodes, kOneNode);
  }
  if (options["clusters"].contains(',') || options["clusters"] == "all") {
    return Fail(ErrorCode::kInvalid, "--clusters: add a pool for each cluster");
  }
  return options;
}

std::optional<unsigned> ParseSlurmTime(const std::string& text) {
  if (text == "UNLIMITED" || text == "INFINITE" || text == "unlimited" ||
      text == "infinite" || text == "-1") {
    return kUnlimited;
  }
  const auto colons = std::ranges::count(text, ':');
  const auto dash = text.find('-');
  if (dash == std::string::npos) {
    return ParseClockTime(colons == 0 ? text + ":0" : text);
  }
  std::string rest = text.substr(dash + 1);  // begins with the hours
  for (auto have = colons; have < 2; ++have) {
    rest += ":0";
  }
  const auto days = ParseNumber<unsigned>(text.substr(0, dash));
  const auto seconds = ParseClockTime(rest);
  return days && seconds ? std::optional(*days * 86400 + *seconds)
                         : std::nullopt;
}

}  // namespace ssi::workers
