#include "tasks/submitted/submit.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iostream>

#include "base/environment.h"
#include "base/files.h"
#include "base/path_names.h"
#include "base/state_dirs.h"
#include "base/text_format.h"
#include "fs/shared/same_file.h"
#include "tasks/home/job_ids.h"
#include "tasks/job/variables.h"
#include "tasks/submitted/client.h"
#include "tasks/submitted/feeder.h"
#include "tasks/submitted/job_spec.h"
#include "tasks/submitted/rehearse.h"
#include "tasks/submitted/site_facts.h"
#include "tasks/submitted/slurm_jobs.h"

namespace ssi::queue {

namespace {

constexpr std::size_t kMaxScriptBytes = std::size_t{4} << 20;  // as in Slurm

void Remark(const std::string& text) {
  std::cerr << "ssibatch: " << text << '\n';
}

Status DescribeCaller(const slurm::Options& options, Job& job) {
  std::error_code error;
  job.set_submit_directory(std::filesystem::current_path(error));
  job.set_directory(std::filesystem::canonical(
      std::filesystem::path(job.directory()) / ".", error));
  if (error) {
    return options.Reject("chdir", error.message());
  }
  const Words environment = tasks::WithoutJobVariables(OwnEnvironment());
  job.mutable_environment()->Assign(environment.begin(), environment.end());
  const std::string user = ValueIn(environment, "USER");
  job.set_user(user.empty() ? ValueIn(environment, "LOGNAME") : user);
  job.set_submitted_at(InSeconds(SystemClock().Real()));
  job.set_umask(::umask(0077));
  ::umask(job.umask());
  for (int resource = 0; resource < RLIMIT_NLIMITS; ++resource) {
    rlimit limit{};
    ::getrlimit(resource, &limit);
    job.add_limits(limit.rlim_cur);
  }
  return {};
}

void PrintId(const slurm::Options& options, const std::string& line) {
  const auto cluster = line.find(';');
  if (options.Has("parsable")) {
    std::cout << line << '\n';
  } else if (!options.Has("quiet")) {
    std::cout << "Submitted batch job " << line.substr(0, cluster)
              << (cluster == std::string::npos
                      ? ""
                      : " on cluster " + line.substr(cluster + 1))
              << '\n';
  }
  std::cout.flush();
}

// Older releases of Slurm fail a job whose log has no directory.
void MakeLogDirectories(const Job& job) {
  for (const std::string& pattern : {job.output(), job.error()}) {
    const std::string directory =
        DirectoryOf(std::filesystem::path(job.directory()) / pattern);
    if (!pattern.empty() && !directory.contains('%')) {
      std::error_code ignored;
      std::filesystem::create_directories(directory, ignored);
    }
  }
}

// Slurm would drop a dependency on a job that it does not have under that id.
bool IsKnownToSlurm(const JobName& name, JobSurvey& survey) {
  const auto found = FindJob(name);
  if (!found) {
    return !IsOwnId(name.id);
  }
  const auto ledger = found->record.ReadLedger();
  return ledger && ledger->version() == 0 &&
         (GetState(survey.Look(found->record, found->name.index).summary) !=
              accounting::BatchState::kEnded ||
          ClientFor(found->record.job()).ShowJob(name.Text()));
}

enum class Waiting : std::uint8_t { kInSlurm, kNotAtAll, kHere };

// Returns where a job waits for its dependencies.
Result<Waiting> PlaceOfWaiting(const slurm::Options& options, const Job& job) {
  JobSurvey survey(JobSurvey::Depth::kOwnState);
  const auto given =
      Dependencies::Parse(job.dependency()).value_or(Dependencies());
  const bool has_namesake =
      job.dependency().contains("singleton") &&
      std::ranges::any_of(JobRecord::Unsubmitted(),
                          [&job](const JobRecord& other) {
                            return other.job().name() == job.name();
                          });
  if (!has_namesake &&
      std::ranges::all_of(
          given.terms, [&survey](const Dependencies::Term& term) {
            return term.job.id == 0 || IsKnownToSlurm(term.job, survey);
          })) {
    return Waiting::kInSlurm;
  }
  for (const Dependencies::Term& term : given.terms) {
    if (const auto found = FindJob(term.job); term.job.id != 0 && !found) {
      return options.Reject("dependency",
                            IsOwnId(term.job.id)
                                ? found.error().message
                                : fmt::format("only Slurm knows job {}, and it "
                                              "does not know all the others",
                                              term.job.Text()));
    }
  }
  const auto dependencies = survey.DependenciesOf(job);
  return dependencies && !dependencies->IsPerElement() &&
                 !job.dependency().contains("singleton") &&
                 survey.Judge(*dependencies, 0) == Dependencies::Verdict::kMet
             ? Waiting::kNotAtAll
             : Waiting::kHere;
}

// Returns whether the job now asks for shorter allocations.
bool ShortenByTrial(const slurm::SiteRules& site, Caller caller, Job& job) {
  if (!IsContinued(job) || !job.has_time() || job.allocation() != 0) {
    return false;
  }
  job.set_allocation(FindTimeLimitByTrial(job));
  if (job.allocation() == 0 || !ChangeTime(job.time(), site, job)) {
    return false;
  }
  if (caller == Caller::kSsibatch) {
    Remark(fmt::format(
        "Slurm accepts no more than about {} at once, so the job runs in "
        "allocations of that length; --ssi-allocation sets it",
        FormatDuration(std::chrono::seconds(job.allocation()))));
  }
  return true;
}

// Gives the job an id of ssi's own. `why` completes "since".
Result<int> Defer(const slurm::Options& options, JobRecord& record,
                  Caller caller, const std::string& why) {
  // Slurm judges all other options now.
  SlurmSubmission trial = record.job().slurm();
  RemoveOptions(trial, {"array", "dependency", "wait"});
  trial.add_options("--test-only");
  SSI_ASSIGN(const SbatchEnd tested, SubmitWhole(record, trial, {}));
  const bool is_refused =
      tested.status != 0 && RefusalIn(tested.error) != Refusal::kNoRoom;
  if (is_refused || options.Has("test-only")) {
    std::cerr << (tested.status == 0 || is_refused ? tested.error : "");
    record.Remove();
    return is_refused ? tested.status : 0;
  }
  const std::uint32_t id = tasks::JobIds::Reserve(
      static_cast<std::uint32_t>(record.Array().indexes.size()));
  Ledger ledger = NewLedger(Span::WAITING, 0, record.job().submitted_at());
  SSI_TRY(record.WriteLedger(ledger));
  SSI_TRY(record.MarkUnsubmitted());
  SSI_TRY(record.Name(id));
  // Slurm would take the bare number for a job that has ended, and start its
  // dependents. The `sbatch` that leads here knows better.
  PrintId(
      options,
      fmt::format("{}{}", caller == Caller::kSsibatch ? kJobPrefix : "", id));
  if (!options.Has("quiet")) {
    Remark(
        fmt::format("Slurm does not know this id, since {}. ssi submits the "
                    "job when it can; "
                    "only ssictl and ssibatch take the id",
                    why));
  }
  FeedUnlessFed();
  return options.Has("wait") ? ExitStatusOf(AwaitJob({record, {id}})) : 0;
}

Result<int> SubmitRecord(const slurm::Options& options,
                         const slurm::SiteRules& site, JobRecord& record,
                         Waiting waiting, Caller caller) {
  if (waiting == Waiting::kHere) {
    return Defer(options, record, caller,
                 "it cannot decide the job's dependency");
  }
  SlurmSubmission slurm = record.job().slurm();
  RemoveOptions(slurm,
                waiting == Waiting::kNotAtAll ? Words{"dependency"} : Words());
  const auto on_id = [&](const std::string& line) {
    if (const auto cluster = line.find(';'); cluster != std::string::npos) {
      Job placed = record.job();
      placed.mutable_slurm()->set_cluster(line.substr(cluster + 1));
      (void)record.Update(std::move(placed));
    }
    (void)record.Name(IdIn(line));  // or else its runner does
    PrintId(options, line);
    ReviewTimeLimit(site, record);
  };
  SSI_ASSIGN(const SbatchEnd end, SubmitWhole(record, slurm, on_id));
  const bool has_id = record.job().id() != 0;
  const Refusal refusal = RefusalIn(end.error);
  if (Job shorter = record.job(); !has_id && end.status != 0 &&
                                  IsRefusalOfTime(end.error) &&
                                  ShortenByTrial(site, caller, shorter)) {
    SSI_TRY(record.Update(std::move(shorter)));
    return SubmitRecord(options, site, record, waiting, caller);
  }
  // The site may object to what ssi has added.
  if (!has_id && end.status != 0 && refusal != Refusal::kUnclear &&
      caller == Caller::kSbatch) {
    record.Remove();
    return Fail(ErrorCode::kDenied, "Slurm has refused it as ssi's job");
  }
  if (!has_id && end.status != 0 && refusal == Refusal::kNoRoom &&
      JobSurvey().DependenciesOf(record.job())) {
    return Defer(options, record, caller, "it has no room for so many jobs");
  }
  std::cerr << end.error;
  if (options.Has("test-only") || (!has_id && refusal != Refusal::kUnclear)) {
    record.Remove();
  }
  // The job may have gone on in another Slurm job.
  if (has_id && options.Has("wait") && end.status != 0) {
    JobSurvey::ForgetListing(record);
    return ExitStatusOf(AwaitJob({record, {record.job().id()}}));
  }
  return end.status;
}

Result<int> SubmitJob(const GivenOptions& given, Job job,
                      const std::string& script, Caller caller) {
  if (std::getenv(kSubmittingVariable) != nullptr) {
    return Fail(ErrorCode::kInvalid,
                "the sbatch in PATH leads back to ssibatch; make it a link to "
                "ssibatch");
  }
  SSI_ASSIGN(const std::string state, UseStateDir());
  job.mutable_slurm()->set_state_directory(state);
  job.mutable_slurm()->set_came_by_sbatch(caller == Caller::kSbatch);
  job.mutable_slurm()->set_cluster(
      given.all.Value("clusters", ValueIn(OwnEnvironment(), "SLURM_CLUSTERS")));
  job.mutable_slurm()->set_requeues_itself(CallsRequeue(script));
  SSI_ASSIGN(const slurm::SiteRules site, LearnSite(job));
  SSI_TRY(PlanSubmission(given, site, job));
  if (site.TimeLimits({given.all.Value("partition"), given.all.Value("qos"),
                       given.all.Value("account")})
          .empty()) {
    ShortenByTrial(site, caller, job);
  }
  if (job.rehearsal() > 0) {
    return Rehearse(site, std::move(job), script);
  }
  CatchUp();
  TendJobsIfDue();
  SSI_ASSIGN(const Waiting waiting, PlaceOfWaiting(given.all, job));
  if (caller == Caller::kSbatch && !IsContinued(job) &&
      waiting == Waiting::kInSlurm) {
    return Fail(ErrorCode::kUnsupported, "it cannot be saved, since {}",
                job.slurm().cannot_save());
  }
  if (!given.all.Has("test-only")) {
    MakeLogDirectories(job);
  } else if (caller == Caller::kSsibatch && job.has_time() &&
             job.time() != job.slurm().allocation()) {
    Remark(fmt::format(
        "the job would run in allocations of {}",
        FormatDuration(std::chrono::seconds(job.slurm().allocation()))));
  }
  SSI_ASSIGN(JobRecord record, JobRecord::Create(std::move(job), script));
  return SubmitRecord(given.all, site, record, waiting, caller);
}

}  // namespace

Result<Script> LoadScript(const slurm::Options& line) {
  if (line.Has("wrap")) {
    if (!line.operands.empty()) {
      return line.Reject("wrap", "it takes no script and no arguments");
    }
    return Script{"wrap", fmt::format("#!/bin/sh\n{}\n", line.Value("wrap"))};
  }
  if (line.operands.empty() && ::isatty(STDIN_FILENO) != 0) {
    return Fail(ErrorCode::kInvalid, "name a job script (see ssibatch --help)");
  }
  Script script{"sbatch", ""};
  if (line.operands.empty()) {
    // A site may allow Slurm more, so nothing may be left unread.
    script.text.assign(std::istreambuf_iterator<char>(std::cin), {});
  } else {
    script.name = line.operands.front();
    SSI_ASSIGN(script.text, ReadFile(script.name, kMaxScriptBytes));
  }
  return script;
}

Result<int> Submit(const slurm::Options& command_line, const Script& script,
                   Caller caller) {
  if (std::getenv(tasks::kRehearsalVariable) != nullptr) {
    Remark("nothing is submitted in a rehearsal");
    PrintId(command_line, "0");
    return 0;
  }
  if (script.text.size() > kMaxScriptBytes) {
    return Fail(ErrorCode::kInvalid, "a script has at most {}",
                FormatSize(kMaxScriptBytes));
  }
  auto options =
      command_line.Has("wrap")
          ? slurm::Options()
          : slurm::ReadScript(script.text, command_line.Has("ignore-pbs"));
  if (!options) {
    return std::unexpected(options.error().WithContext(script.name));
  }
  for (auto& [name, given] : options->by_name) {
    given.source = fmt::format("{}: {}", script.name, given.source);
  }
  const slurm::Options header = *options;
  options->Override(slurm::ReadVariables(OwnEnvironment()));
  options->Override(command_line);
  if (header.Has("ssi-rehearse")) {
    return header.Reject("ssi-rehearse", "give that on the command line");
  }
  SSI_ASSIGN(Job job, JobOf(*options));
  if (job.name().empty()) {
    job.set_name(std::filesystem::path(script.name).filename());
  }
  SSI_TRY(DescribeCaller(*options, job));
  if (!command_line.operands.empty()) {
    job.set_script_path(std::filesystem::path(job.submit_directory()) /
                        script.name);
    job.mutable_arguments()->Add(command_line.operands.begin() + 1,
                                 command_line.operands.end());
  }
  if (caller == Caller::kSsibatch) {
    std::ranges::for_each(IgnoredState(), Remark);
  }
  return SubmitJob({header, command_line, *options}, std::move(job),
                   script.text, caller);
}

}  // namespace ssi::queue
