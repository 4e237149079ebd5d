// The BatchSystem for PBS: qsub, qstat and qdel.
#include <algorithm>
#include <map>

#include "base/environment.h"
#include "base/files.h"
#include "base/strings.h"
#include "slurm/fields.h"
#include "slurm/workers/batch_system.h"
#include "slurm/workers/worker_directory.h"

namespace ssi::workers {

namespace {

using PbsAttributes = std::map<std::string, std::string>;

// Parses `qstat -f`. A line that begins with a tab continues the previous one.
std::map<std::string, PbsAttributes> ParseQstat(const std::string& text) {
  constexpr std::string_view kHeading = "Job Id: ";
  std::map<std::string, PbsAttributes> jobs;
  PbsAttributes* job = nullptr;
  std::string name;
  for (const auto& line : SplitAt(ValidUtf8(text), '\n')) {
    const auto equals = line.find(" = ");
    if (line.starts_with(kHeading)) {
      job = &jobs[line.substr(kHeading.size())];
    } else if (job != nullptr && line.starts_with('\t')) {
      (*job)[name] += line.substr(1);
    } else if (job != nullptr && equals != std::string::npos) {
      name = line.substr(0, equals);
      name.erase(0, name.find_first_not_of(' '));
      (*job)[name] = line.substr(equals + 3);
    }
  }
  return jobs;
}

ListedJob PbsJob(const std::string& id, PbsAttributes& attributes) {
  using enum ListedJob::Phase;
  const std::map<std::string_view, ListedJob::Phase> phases = {
      {"R", kRunning}, {"S", kSuspended}, {"U", kSuspended},
      {"E", kEnding},  {"F", kExited},    {"C", kExited}};
  const auto phase = phases.find(attributes["job_state"]);
  const double limit =
      slurm::ParseClockTime(attributes["Resource_List.walltime"]).value_or(0);
  const double used =
      slurm::ParseClockTime(attributes["resources_used.walltime"]).value_or(0);
  return {
      id,
      attributes["Job_Name"],
      phase == phases.end() ? kQueued : phase->second,
      attributes["comment"],
      std::max(0.0, limit - used),
      used *
          ParseNumber<unsigned>(attributes["Resource_List.ncpus"]).value_or(0)};
}

// Whether the command succeeded, except on jobs that are over.
bool PbsSucceeded(const CommandOutput& output) {
  return output.status == 0 ||
         std::ranges::all_of(SplitAt(output.err, '\n'), [](const auto& line) {
           return line.empty() || line.contains("Unknown Job Id") ||
                  line.contains("Job has finished");
         });
}

// Returns the requests of all -l options, the last one first.
Result<std::vector<std::string>> ReadPbsOptions(
    const std::vector<std::string>& words) {
  std::vector<std::string> resources;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    const auto at = word.find_first_not_of("fhnV", 1);  // these take no value
    if (word.starts_with('-') && at == std::string::npos) {
      continue;
    }
    if (!word.starts_with('-') ||
        std::string_view("-IJNSejortuz").contains(word[at])) {
      return Fail(ErrorCode::kInvalid,
                  "omit {}: a worker is a single job that is never rerun, and "
                  "ssi sets its name, script and output",
                  word);
    }
    std::string value = word.substr(at + 1);
    if (value.empty() && i + 1 < words.size()) {
      value = words[++i];
    }
    if (word[at] == 'W' && value.contains("block=")) {
      return Fail(ErrorCode::kInvalid, "omit {}: qsub must not wait", value);
    }
    for (const auto& request : SplitAt(word[at] == 'l' ? value : "", ',')) {
      resources.insert(resources.begin(), request);
    }
  }
  return resources;
}

class Pbs final : public BatchSystem {
 public:
  Pbs(std::vector<std::string> options, CommandContext context)
      : options_(std::move(options)), context_(std::move(context)) {}

  [[nodiscard]] Result<CheckedOptions> Check() const override {
    SSI_ASSIGN(const auto resources, ReadPbsOptions(options_));
    for (const char* name : {"select", "nodes"}) {
      const std::string value = ValueIn(resources, name);
      if (value.contains('+') ||
          ParseNumber<unsigned>(value.substr(0, value.find(':'))) > 1U) {
        return Fail(ErrorCode::kInvalid,
                    "{}={}: a worker has one node, and --max sets their number",
                    name, value);
      }
    }
    // qsub has no dry run, so submit an empty job that is held.
    auto words = Qsub("ssi-check");
    words.insert(words.begin() + 1, "-h");
    SSI_ASSIGN(const auto id, SubmittedId(RunCommand(words, context_)));
    const Status deleted = Cancel({id, "ssi-check", true});
    return CheckedOptions{
        slurm::ParseClockTime(ValueIn(resources, "walltime")).value_or(0),
        deleted ? ""
                : fmt::format("delete the held test job with `qdel {}`: {}", id,
                              deleted.error().message)};
  }

  [[nodiscard]] Result<std::string> Submit(
      const std::string& name) const override {
    auto words = Qsub(name);
    words.push_back(ScriptPath(context_.directory));
    return SubmittedId(RunCommand(words, context_));
  }

  [[nodiscard]] Result<std::vector<ListedJob>> Query(
      const std::vector<JobHandle>& jobs) const override {
    std::vector<std::string> words = {"qstat", "-f"};
    // The jobs of all users are listed only to search for a name.
    if (!std::ranges::contains(jobs, "", &JobHandle::id)) {
      std::ranges::transform(jobs, std::back_inserter(words), &JobHandle::id);
    }
    const auto output = RunCommand(words, context_);
    if (!PbsSucceeded(output)) {
      return output.Failure(ErrorCode::kSystem);
    }
    auto all = ParseQstat(output.out);
    if (all.empty() && !QuoteOutput(output.out).empty()) {
      return Fail(ErrorCode::kProtocol, "qstat printed \"{}\"",
                  QuoteOutput(output.out));
    }
    const auto user = RunCommand({"id", "-un"}, context_);
    const std::string owner =
        user.status == 0 ? QuoteOutput(user.out) + "@" : "";
    std::vector<ListedJob> listed;
    for (auto& [id, attributes] : all) {
      if (std::ranges::contains(jobs, id, &JobHandle::id) ||
          attributes["Job_Owner"].starts_with(owner)) {
        listed.push_back(PbsJob(id, attributes));
      }
    }
    return listed;
  }

  [[nodiscard]] Status Cancel(const JobHandle& job) const override {
    if (!job.is_confirmed) {  // qdel cannot filter by name
      SSI_ASSIGN(const auto listed, Query({job}));
      if (std::ranges::none_of(listed, [&job](const ListedJob& each) {
            return each.id == job.id && each.name == job.name;
          })) {
        return {};
      }
    }
    const auto output = RunCommand({"qdel", job.id}, context_);
    return PbsSucceeded(output) ? Status() : output.Failure(ErrorCode::kSystem);
  }

 private:
  // PBS delivers output only after the job, so the script writes its own log.
  [[nodiscard]] std::vector<std::string> Qsub(const std::string& name) const {
    std::vector<std::string> words = {"qsub", "-N", name,       "-r",
                                      "n",    "-S", "/bin/sh",  "-j",
                                      "oe",   "-o", "/dev/null"};
    words.insert(words.end(), options_.begin(), options_.end());
    return words;
  }

  std::vector<std::string> options_;
  CommandContext context_;
};

}  // namespace

std::shared_ptr<const BatchSystem> MakePbs(std::vector<std::string> options,
                                           CommandContext context) {
  return std::make_shared<Pbs>(std::move(options), std::move(context));
}

}  // namespace ssi::workers
