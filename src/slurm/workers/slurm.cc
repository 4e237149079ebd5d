// The BatchSystem for Slurm: sbatch, squeue, scancel and scontrol.
#include <unistd.h>

#include <algorithm>
#include <map>

#include "base/environment.h"
#include "base/files.h"
#include "base/strings.h"
#include "slurm/find_command.h"
#include "slurm/workers/batch_system.h"
#include "slurm/workers/slurm_options.h"
#include "slurm/workers/worker_directory.h"

namespace ssi::workers {

namespace {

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
    return CheckTimeLimit(options);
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

  // sbatch accepts a time above the partition's limit, and the job then waits
  // for ever.
  Result<CheckedOptions> CheckTimeLimit(const slurm::Options& options) const {
    const auto wanted = RequestedTime(options.Value("time"));
    const std::string least =
        options.Value(options.Value("time-min").empty() ? "time" : "time-min");
    std::string problem;
    for (const auto& name : SplitAt(options.Value("partition"), ',')) {
      const auto shown = RunCommand(
          {"scontrol", "--all", "show", "partition", name}, context_);
      const std::string limit = WordAfter(shown.out, " MaxTime=");
      const auto most = ParseSlurmTime(limit);
      if (!most) {
        return CheckedOptions{
            FiniteSeconds(wanted),
            fmt::format("the time limit of partition {} is not known: {}", name,
                        QuoteOutput(shown.err))};
      }
      if (RequestedTime(least).value_or(0) <= *most) {
        const auto usual = ParseSlurmTime(WordAfter(shown.out, "DefaultTime="));
        return CheckedOptions{
            FiniteSeconds(
                std::min(*most, wanted.value_or(usual.value_or(*most)))),
            "", FiniteSeconds(most)};
      }
      problem = fmt::format(
          "the time limit {} exceeds MaxTime={} of partition {}, so the job "
          "would never start (PartitionTimeLimit)",
          least, limit, name);
    }
    if (!problem.empty() &&
        !std::ranges::any_of(QosOfJob(options),
                             std::bind_front(&Slurm::LiftsTimeLimit, this))) {
      return Fail(ErrorCode::kInvalid, "{}", problem);
    }
    return CheckedOptions{FiniteSeconds(wanted)};
  }

  // Without --qos, a job gets the default of the user's association, or its
  // only QOS, or "normal". Without --account, any association may apply.
  [[nodiscard]] std::vector<std::string> QosOfJob(
      const slurm::Options& options) const {
    if (!options.Value("qos").empty()) {
      return SplitAt(options.Value("qos"), ',');
    }
    const std::string user =
        QuoteOutput(RunCommand({"id", "-un"}, context_).out);
    const auto shown =
        RunCommand({"sacctmgr", "-nP", "show", "assoc", "user=" + user,
                    "format=account,defaultqos,qos"},
                   context_);
    std::vector<std::string> names;
    for (const auto& line : SplitAt(shown.out, '\n')) {
      const auto fields = SplitAt(line + "|", '|');
      if (fields.size() == 3 && (options.Value("account").empty() ||
                                 options.Value("account") == fields[0])) {
        names.push_back(!fields[1].empty()        ? fields[1]
                        : fields[2].contains(',') ? "normal"
                                                  : fields[2]);
      }
    }
    return names;
  }

  [[nodiscard]] bool LiftsTimeLimit(const std::string& qos) const {
    return !qos.empty() &&
           RunCommand({"sacctmgr", "-nP", "show", "qos", qos, "format=flags"},
                      context_)
               .out.contains("PartitionTimeLimit");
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
