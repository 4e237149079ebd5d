#include "tasks/submitted/sbatch_call.h"

#include <algorithm>
#include <ranges>

#include "base/shell_quote.h"
#include "base/strings.h"
#include "base/text_format.h"
#include "slurm/sbatch_options.h"

namespace ssi::queue {

namespace {

// ssibatch prints the id itself, and so needs to get it.
constexpr std::array kOwnOptions = {"wrap", "quiet", "parsable"};

void AddWords(const slurm::Options& options, auto& words) {
  for (const auto& [name, given] : options.by_name) {
    if (!name.starts_with("ssi-") &&
        !std::ranges::contains(kOwnOptions, name)) {
      words.Add(options.Word(name) +
                (given.needs_value && given.value.empty() ? "=" : ""));
    }
  }
}

// 0 is no limit.
bool Exceeds(unsigned time, unsigned limit) {
  return limit != 0 && (time == 0 || time > limit);
}

bool HasPatternInDirectory(const std::string& path) {
  return path.contains('/') && path.find('%') < path.rfind('/');
}

// `limits` has those of all partitions that the job may get.
Status PlanAllocation(std::vector<unsigned> limits, Job& job) {
  SlurmSubmission& slurm = *job.mutable_slurm();
  limits.resize(std::max<std::size_t>(limits.size(), 1));
  for (unsigned& limit : limits) {
    limit = ShorterLimit(limit, job.allocation());
  }
  std::ranges::sort(
      limits, [](unsigned one, unsigned other) { return Exceeds(other, one); });
  slurm.set_allocation(job.time());
  if (!IsContinued(job) && job.has_time() &&
      Exceeds(job.time(), limits.back())) {
    return Fail(ErrorCode::kUnsupported,
                "the job cannot be saved ({}), and an allocation lasts only "
                "{}: shorten --time, or add `#SSI --requeue` if the program "
                "writes its own checkpoints",
                slurm.cannot_save(),
                FormatDuration(std::chrono::seconds(limits.back())));
  }
  if (IsContinued(job) && job.has_time() &&
      Exceeds(job.time(), limits.front())) {
    slurm.set_allocation(limits.front());
    slurm.add_options(fmt::format("--time={}", limits.front() / 60));
    // Slurm may spread ranks over nodes, where they could not be saved.
    if (job.requeue().empty() && job.ntasks() > 1) {
      slurm.add_options("--nodes=1");
    }
  }
  return {};
}

Status PlanRuns(const slurm::Options& all, const slurm::SiteRules& site,
                Job& job) {
  SlurmSubmission& slurm = *job.mutable_slurm();
  const slurm::Placement placement = {all.Value("partition"), all.Value("qos"),
                                      all.Value("account")};
  slurm.set_may_be_preempted(site.MayPreempt(placement));
  if (IsContinued(job)) {
    SetOption(slurm, "requeue", "");
    SetOption(slurm, "open-mode", "append");
  }
  if (IsContinued(job) && all.Has("signal")) {
    // Slurm would send it in each run. The runner takes this one as a hint.
    SetOption(slurm, "signal", "B:URG@1");
  }
  return PlanAllocation(site.TimeLimits(placement), job);
}

// A backslash does not protect a blank from sbatch.
std::string ForDirective(const std::string& word) {
  std::string text;
  for (const char c : word) {
    text += c == '"' || c == '\\' ? "\\" : "";
    text += c;
  }
  return word.find_first_of(" \t'#") == std::string::npos ? text
                                                          : '"' + text + '"';
}

}  // namespace

unsigned ShorterLimit(unsigned one, unsigned other) {
  return Exceeds(one, other) ? other : one;
}

// Shorter allocations must not be a way around a budget.
bool IsRefusalOfTime(const std::string& text) {
  const auto has = [lower = LowerCase(text)](const char* word) {
    return lower.contains(word);
  };
  return std::ranges::any_of(
             std::array{"time", "wall", "partition configuration"}, has) &&
         std::ranges::none_of(std::array{"timed out", "balance", "budget",
                                         "quota", "minuteslimit", "deadline",
                                         "insufficient", "remaining"},
                              has);
}

bool CallsRequeue(const std::string& script) {
  constexpr std::string_view kCommand = "scontrol";
  return std::ranges::any_of(
      SplitAt(script, '\n'), [kCommand](const std::string& line) {
        const auto at = line.find(kCommand);
        const auto next =
            at == std::string::npos
                ? at
                : line.find_first_not_of("\"' \t", at + kCommand.size());
        return next != std::string::npos &&
               line.substr(next).starts_with("requeue") &&
               line[line.find_first_not_of(" \t")] != '#';
      });
}

bool IsContinued(const Job& job) {
  return job.slurm().cannot_save().empty() || !job.requeue().empty();
}

Status PlanSubmission(const GivenOptions& given, const slurm::SiteRules& site,
                      Job& job) {
  SlurmSubmission& slurm = *job.mutable_slurm();
  AddWords(given.header, *slurm.mutable_header());
  AddWords(given.command_line, *slurm.mutable_options());
  if (!given.all.Has("job-name")) {
    slurm.add_options("--job-name=" + job.name());
  }
  if (job.array() != given.all.Value("array")) {
    slurm.add_options("--array=" + job.array());
  }
  // Slurm does not create a directory that a pattern names, up to 22.05.
  if (HasPatternInDirectory(job.output()) ||
      HasPatternInDirectory(job.error())) {
    slurm.set_runner_opens_logs(true);
    slurm.add_options("--output=/dev/null");
    slurm.add_options("--error=/dev/null");
  }
  return PlanRuns(given.all, site, job);
}

slurm::Options OptionsOf(const Job& job) {
  const SlurmSubmission& slurm = job.slurm();
  slurm::Options all =
      slurm::SkimCommandLine({slurm.header().begin(), slurm.header().end()});
  all.Override(slurm::ReadVariables(
      {job.environment().begin(), job.environment().end()}));
  all.Override(
      slurm::SkimCommandLine({slurm.options().begin(), slurm.options().end()}));
  return all;
}

Status PlanChanges(const slurm::Options& changes, const slurm::SiteRules& site,
                   Job& job) {
  SlurmSubmission& slurm = *job.mutable_slurm();
  auto replaced =
      changes.by_name | std::views::keys | std::ranges::to<std::vector>();
  if (std::ranges::any_of(slurm::kMemoryOptions,
                          std::bind_front(&slurm::Options::Has, &changes))) {
    replaced.insert(replaced.end(), slurm::kMemoryOptions.begin(),
                    slurm::kMemoryOptions.end());
  }
  RemoveOptions(slurm, replaced);
  AddWords(changes, *slurm.mutable_options());
  if (job.has_time()) {
    SetOption(slurm, "time", std::to_string(job.time() / 60));
  }
  if (changes.Has("partition")) {
    slurm.set_partitions(changes.Value("partition"));
  }
  return PlanRuns(OptionsOf(job), site, job);
}

Status ChangeTime(unsigned seconds, const slurm::SiteRules& site, Job& job) {
  job.set_time(seconds);
  return PlanChanges({}, site, job);
}

void SetOption(SlurmSubmission& slurm, const std::string& name,
               const std::string& value) {
  RemoveOptions(slurm, {name});
  slurm.add_options(
      fmt::format("--{}{}{}", name, value.empty() ? "" : "=", value));
}

void RemoveOptions(SlurmSubmission& slurm, const slurm::Words& names) {
  const auto is_named = [&names](const std::string& word) {
    return std::ranges::contains(names, word.substr(2, word.find('=') - 2));
  };
  for (auto* words : {slurm.mutable_header(), slurm.mutable_options()}) {
    words->erase(std::remove_if(words->begin(), words->end(), is_named),
                 words->end());
  }
}

Refusal RefusalIn(const std::string& text) {
  if (text.contains("SubmitJob") || text.contains("Invalid job array") ||
      text.contains("temporarily un")) {
    return Refusal::kNoRoom;
  }
  return text.contains("imed out") || text.contains("Zero Bytes") ||
                 !text.contains("error:")
             ? Refusal::kUnclear
             : Refusal::kOther;
}

std::string WrapperScript(const SlurmSubmission& slurm,
                          const slurm::Words& runner) {
  std::string text = "#!/bin/sh\n";
  for (const std::string& word : slurm.header()) {
    text += fmt::format("#SBATCH {}\n", ForDirective(word));
  }
  const Installation& programs = slurm.programs();
  text += fmt::format("unset {}\nssictl={}\n", kSubmittingVariable,
                      ShellQuote(programs.ssictl()));
  // Whoever can write to a directory above the copy can replace it.
  if (!programs.ssictl_copy().empty()) {
    text += fmt::format(
        R"sh(if [ "$("$ssictl" --version 2>/dev/null)" != {} ]; then
  ssictl={}
  [ -O "$ssictl" ] && [ -O "${{ssictl%/*}}" ] ||
    {{ echo "ssibatch: $ssictl is missing, or belongs to another user" >&2; exit 125; }}
fi
)sh",
        ShellQuote(programs.version()), ShellQuote(programs.ssictl_copy()));
  }
  text += R"(exec "$ssictl")";
  for (const std::string& word : runner) {
    text += " " + ShellQuote(word);
  }
  return text + "\n";
}

}  // namespace ssi::queue
