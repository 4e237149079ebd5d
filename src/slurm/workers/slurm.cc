// The BatchSystem for Slurm: sbatch, squeue, scancel and scontrol.
#include <unistd.h>

#include <algorithm>
#include <map>

#include "base/environment.h"
#include "base/files.h"
#include "base/strings.h"
#include "slurm/find_command.h"
#include "slurm/site_rules.h"
#include "slurm/workers/batch_system.h"
#include "slurm/workers/slurm_options.h"
#include "slurm/workers/worker_directory.h"

namespace ssi::workers {

namespace {

using slurm::kUnlimited;
using slurm::ParseSlurmTime;

// An unknown state counts as queued, and so against --max.
ListedJob::Phase SlurmPhase(const std::string& state) {
  using enum ListedJob::Phase;
  const std::map<std::string_view, ListedJob::Phase> phases = {
      {"RUNNING", kRunning},      {"SUSPENDED", kSuspended},
      {"STOPPED", kSuspended},    {"COMPLETING", kEnding},
      {"STAGE_OUT", kEnding},     {"COMPLETED", kExited},
      {"FAILED", kExited},        {"TIMEOUT", kExited},
      {"OUT_OF_MEMORY", kExited}, {"DEADLINE", kCancelled},
      {"CANCELLED", kCancelled},  {"PREEMPTED", kPreempted},
      {"NODE_FAIL", kPreempted},  {"BOOT_FAIL", kPreempted}};
  const auto found = phases.find(state);
  return found == phases.end() ? kQueued : found->second;
}

unsigned FiniteSeconds(std::optional<unsigned> time) {
  return time == kUnlimited ? 0 : time.value_or(0);
}

constexpr const char* kSqueueFormat = "--format=%i|%j|%T|%L|%M|%C|%r";

Result<std::vector<ListedJob>> ParseSqueue(const std::string& text) {
  std::vector<ListedJob> jobs;
  std::string unexpected;
  for (const auto& line : SplitAt(text, '\n')) {
    const auto fields = SplitAt(ValidUtf8(line) + "|", '|');
    if (fields.size() < 7) {
      unexpected += line.starts_with("CLUSTER: ") ? "" : line;
      continue;
    }
    ListedJob job{fields[0], fields[1], SlurmPhase(fields[2])};
    job.reason =
        fields[2] == "PENDING" && fields[6] != "None" ? fields[6] : fields[2];
    job.time_left = FiniteSeconds(ParseSlurmTime(fields[3]));
    job.cpu_seconds = 1.0 * FiniteSeconds(ParseSlurmTime(fields[4])) *
                      ParseNumber<unsigned>(fields[5]).value_or(0);
    jobs.push_back(std::move(job));
  }
  if (jobs.empty() && !unexpected.empty()) {
    return Fail(ErrorCode::kProtocol, "squeue printed \"{}\"",
                QuoteOutput(unexpected));
  }
  return jobs;
}

std::string WordAfter(const std::string& text, std::string_view before) {
  const auto at = text.find(before);
  const auto rest =
      at == std::string::npos ? "" : text.substr(at + before.size());
  return rest.substr(0, rest.find_first_of(" \n"));
}

// Slurm rounds a limit up to minutes, and takes 0 for no limit.
std::optional<unsigned> RequestedTime(const std::string& text) {
  const auto time = ParseSlurmTime(text);
  if (!time) {
    return std::nullopt;
  }
  return FiniteSeconds(time) == 0 ? kUnlimited : (*time + 59) / 60 * 60;
}

bool HasSubmitPlugin(const std::string& config) {
  return std::ranges::any_of(
      SplitAt(config, '\n'), [](const std::string& line) {
        return line.starts_with("JobSubmitPlugins") && !line.contains("(null)");
      });
}

// sbatch accepts a time above the limit of the partition or QOS, and the job
// then waits for ever.
Result<CheckedOptions> CheckTimeLimit(const slurm::Options& options,
                                      const slurm::SiteRules& site) {
  const auto wanted = RequestedTime(options.Value("time"));
  const std::string least =
      options.Value(options.Value("time-min").empty() ? "time" : "time-min");
  std::string problem;
  for (const auto& name : SplitAt(options.Value("partition"), ',')) {
    const auto partition = std::ranges::find(
        site.partitions, name,
        [](const slurm::Fields& one) { return one.Text("PartitionName"); });
    if (partition == site.partitions.end()) {
      return CheckedOptions{
          FiniteSeconds(wanted),
          fmt::format("the time limit of partition {} is not known", name)};
    }
    const unsigned limit = site.TimeLimitOfAnyQos(
        {name, options.Value("qos"), options.Value("account")}, *partition);
    const unsigned most = limit == 0 ? kUnlimited : limit;
    if (RequestedTime(least).value_or(0) <= most) {
      const auto usual = ParseSlurmTime(partition->Text("DefaultTime"));
      return CheckedOptions{
          FiniteSeconds(std::min(most, wanted.value_or(usual.value_or(most))))};
    }
    problem = fmt::format(
        "the time limit {} exceeds {} partition {}, so the job would never "
        "start; "
        "use --time={}",
        least,
        limit == partition->Seconds("MaxTime")
            ? fmt::format("MaxTime={} of", partition->Text("MaxTime"))
            : "the MaxWall of your QOS or account in",
        name, limit / 60);
  }
  return problem.empty()
             ? Result<CheckedOptions>(CheckedOptions{FiniteSeconds(wanted)})
             : Fail(ErrorCode::kInvalid, "{}", problem);
}

class Slurm final : public BatchSystem {
 public:
  Slurm(std::vector<std::string> options, CommandContext context)
      : options_(std::move(options)), context_(std::move(context)) {
    auto read = ReadPoolOptions(options_, context_.environment);
    if (read && !read->Value("clusters").empty()) {
      context_.environment.push_back("SLURM_CLUSTERS=" +
                                     read->Value("clusters"));
    }
  }

  [[nodiscard]] Result<CheckedOptions> Check() const override {
    SSI_ASSIGN(auto options, ReadPoolOptions(options_, context_.environment));
    // With --wrap, sbatch rejects any word that it would take for the script.
    auto words = Sbatch("ssi");
    words.insert(words.begin() + 1, {"--test-only", "--wrap=true"});
    const auto test = RunCommand(words, context_);
    if (test.status != 0) {
      return test.Failure(ErrorCode::kInvalid);
    }
    if (const auto nodes = WordAfter(test.err, " on nodes ");
        nodes.contains(',') || nodes.contains('[')) {
      return Fail(ErrorCode::kInvalid,
                  "a worker has one node, but these options ask for {}", nodes);
    }
    if (options.Value("partition").empty()) {
      options.Set("partition", {WordAfter(test.err, " in partition "), ""});
    }
    const auto run = [this](const slurm::Words& command) {
      return RunCommand(command, context_).out;
    };
    auto site = slurm::SiteRules::Parse(
        slurm::DescribeSite(QuoteOutput(run({"id", "-un"})), run));
    auto checked = CheckTimeLimit(options, site);
    if (checked || !HasSubmitPlugin(run({"scontrol", "show", "config"}))) {
      return checked;
    }
    // The plugin may choose a QOS that fits.
    site.ForgetMaxWalls();
    SSI_ASSIGN(CheckedOptions doubtful, CheckTimeLimit(options, site));
    doubtful.warning =
        "unless the site changes the QOS, " + checked.error().message;
    return doubtful;
  }

  [[nodiscard]] Result<std::string> Submit(
      const std::string& name) const override {
    auto words = Sbatch(name);
    words.push_back(ScriptPath(context_.directory));
    return SubmittedId(RunCommand(words, context_));
  }

  [[nodiscard]] Result<std::vector<ListedJob>> Query(
      const std::vector<JobHandle>& /*jobs*/) const override {
    const auto output =
        RunCommand({"squeue", "--noheader", "--all", "--states=all",
                    fmt::format("--user={}", ::getuid()), kSqueueFormat},
                   context_);
    // squeue reports some errors with exit status 0.
    if (output.status != 0 ||
        (output.out.empty() && output.err.contains("error"))) {
      return output.Failure(ErrorCode::kSystem);
    }
    return ParseSqueue(output.out);
  }

  [[nodiscard]] std::string SharedQueue() const override {
    const auto& variables = context_.environment;
    return fmt::format(
        "{}\n{}\n{}", FindProgram("squeue", ValueIn(variables, "PATH")),
        ValueIn(variables, "SLURM_CONF"), ValueIn(variables, "SLURM_CLUSTERS"));
  }

  [[nodiscard]] Status Cancel(const JobHandle& job) const override {
    const auto output =
        RunCommand({"scancel", "--name=" + job.name, job.id}, context_);
    return output.status == 0 || output.err.contains("Invalid job id") ||
                   output.err.contains("already complet")
               ? Status()
               : output.Failure(ErrorCode::kSystem);
  }

 private:
  [[nodiscard]] std::vector<std::string> Sbatch(const std::string& name) const {
    // A worker must not become a job of ssibatch.
    const std::string path = ValueIn(context_.environment, "PATH");
    const bool is_ours = slurm::LeadsToSsi(FindProgram("sbatch", path));
    std::vector<std::string> words = {
        is_ours ? slurm::FindSlurmCommand("sbatch", path) : "sbatch",
        "--parsable",
        "--job-name=" + name,
        "--nodes=1",
        "--no-requeue",
        "--propagate=NONE",
        "--output=" + LogPath(".", "%j")};
    words.insert(words.end(), options_.begin(), options_.end());
    return words;
  }

  std::vector<std::string> options_;
  CommandContext context_;
};

}  // namespace

std::shared_ptr<const BatchSystem> MakeSlurm(std::vector<std::string> options,
                                             CommandContext context) {
  return std::make_shared<Slurm>(std::move(options), std::move(context));
}

}  // namespace ssi::workers
