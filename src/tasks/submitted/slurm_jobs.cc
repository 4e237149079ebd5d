#include "tasks/submitted/slurm_jobs.h"

#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <iostream>
#include <regex>

#include "base/files.h"
#include "base/paths.h"
#include "base/spawn.h"
#include "base/strings.h"
#include "base/unique_fd.h"
#include "tasks/job/variables.h"
#include "tasks/submitted/job_line.h"

namespace ssi::queue {

namespace {

// Slurm sets these only where they apply, so the runner would take those of a
// submitting job for its own.
void RemoveParentsVariables(Environment& environment) {
  OverrideVariables(environment, {"SLURM_RESTART_COUNT", "SLURM_JOB_GPUS"});
}

// Writes the wrapper script, and returns the command that submits it.
Result<slurm::Words> PrepareSbatch(const JobRecord& record,
                                   const SlurmSubmission& slurm,
                                   int generation) {
  slurm::Words words = {slurm::FindSlurmCommand("sbatch", slurm.path()),
                        "--parsable"};
  slurm::Words runner = {"run-job", std::to_string(generation)};
  runner.insert(runner.end(), record.directories().begin(),
                record.directories().end());
  words.insert(words.end(), slurm.options().begin(), slurm.options().end());
  words.push_back(record.directories().back() + "/wrapper");
  SSI_TRY(
      WriteFileAtomically(words.back(), WrapperScript(slurm, runner), 0700));
  return words;
}

// Slurm passes the umask and the limits of sbatch on to the job.
std::string LikeTheCaller(const Job& job) {
  std::string script = fmt::format("umask {:o}; ", job.umask());
  for (const auto& [resource, option, unit] :
       {std::tuple(RLIMIT_STACK, 's', 1024U),
        {RLIMIT_NOFILE, 'n', 1U},
        {RLIMIT_CORE, 'c', 512U}}) {
    if (const auto at = static_cast<int>(resource); at < job.limits_size()) {
      script += fmt::format("ulimit -S -{} {} 2>/dev/null; ", option,
                            job.limits(at) == RLIM_INFINITY
                                ? "unlimited"
                                : std::to_string(job.limits(at) / unit));
    }
  }
  return script + R"(exec "$@")";
}

// Returns the logs of a span's only element, for Slurm's remarks, if they are
// known. Its runner opens them in any case.
slurm::Words LogsOf(const JobRecord& record, const Span& span) {
  const Job& job = record.job();
  const JobArray array = record.Array();
  const auto begun =
      record.ReadElement(array.indexes[span.first()]).value_or(ElementRecord());
  const bool are_known =
      !begun.logs().empty() || ((IsOwnId(job.id()) || job.array().empty()) &&
                                !job.slurm().runner_opens_logs() &&
                                !(job.output() + job.error()).contains("%N"));
  return span.count() == 1 && are_known
             ? Element{job,
                       array,
                       span.first(),
                       0,
                       {begun.logs().begin(), begun.logs().end()}}
                   .Logs("")
             : slurm::Words{"/dev/null"};
}

SlurmSubmission SubmissionOf(const JobRecord& record, const Span& span,
                             const std::string& dependency) {
  const Job& job = record.job();
  SlurmSubmission slurm = job.slurm();
  RemoveOptions(slurm,
                {"array", "dependency", "error", "input", "output", "wait"});
  if (!IsOwnId(job.id()) || (span.first() == 0 && !record.Indexes().empty())) {
    RemoveOptions(slurm, {"begin", "hold"});
  }
  slurm.add_options("--open-mode=append");
  slurm.add_options("--chdir=" + job.directory());
  if (!dependency.empty()) {
    slurm.add_options("--dependency=" + dependency);
  }
  if (span.count() > 1) {
    const std::uint32_t limit = record.Array().limit;
    slurm.add_options(
        fmt::format("--array=0-{}{}", span.count() - 1,
                    limit < span.count() ? fmt::format("%{}", limit) : ""));
  }
  const slurm::Words logs = LogsOf(record, span);
  const auto literal = [](const std::string& path) {
    return std::regex_replace(path, std::regex("%"), "%%");
  };
  slurm.add_options("--output=" + literal(logs.front()));
  slurm.add_options("--error=" + literal(logs.back()));
  return slurm;
}

}  // namespace

slurm::SlurmClient ClientFor(const Job& job, Nanos timeout) {
  return {job.slurm().path(), job.slurm().cluster(), timeout};
}

// A later job may have got the same id.
bool IsCancelledInAccounting(const Job& job, const std::string& slurm_job) {
  return ClientFor(job, std::chrono::seconds(10))
      .Run({"sacct", "-nXP", "--jobs=" + slurm_job, "--name=" + job.name(),
            "--format=state"})
      .out.starts_with("CANCELLED");
}

std::uint32_t IdIn(const std::string& output) {
  std::uint32_t id = 0;
  for (const std::string& line : SplitAt(output, '\n')) {
    id =
        ParseNumber<std::uint32_t>(line.substr(0, line.find(';'))).value_or(id);
  }
  return id;
}

workers::CommandOutput TestSubmission(const slurm::SlurmClient& client,
                                      SlurmSubmission slurm,
                                      const slurm::Words& changes) {
  RemoveOptions(slurm, {"array", "dependency", "wait"});
  slurm::Words words = {"sbatch"};
  words.append_range(slurm.header());
  words.append_range(slurm.options());
  words.append_range(changes);
  words.insert(words.end(), {"--test-only", "--wrap=true"});
  return client.Run(std::move(words));
}

unsigned FindTimeLimitByTrial(const Job& job) {
  constexpr unsigned kHour = 60;
  constexpr unsigned kDay = 24 * kHour;
  constexpr auto kUsualMinutes = std::to_array<unsigned>(
      {1,         2,          5,         10,        15,        20,
       30,        kHour,      2 * kHour, 3 * kHour, 4 * kHour, 6 * kHour,
       8 * kHour, 12 * kHour, kDay,      2 * kDay,  3 * kDay,  4 * kDay,
       5 * kDay,  7 * kDay,   14 * kDay, 30 * kDay});
  const auto test = [&job](unsigned minutes) {
    return TestSubmission(ClientFor(job), job.slurm(),
                          {fmt::format("--time={}", minutes)});
  };
  const unsigned wanted = job.slurm().allocation() / 60;
  if (const auto whole = test(wanted);
      whole.status == 0 || !IsRefusalOfTime(whole.err)) {
    return 0;
  }
  const auto* refused =
      std::ranges::partition_point(kUsualMinutes, [&](unsigned minutes) {
        return (wanted == 0 || minutes < wanted) && test(minutes).status == 0;
      });
  return refused == kUsualMinutes.begin() ? 0 : 60 * *std::prev(refused);
}

Result<SbatchEnd> SubmitWhole(
    const JobRecord& record, const SlurmSubmission& slurm,
    const std::function<void(const std::string&)>& on_id) {
  SSI_ASSIGN(const slurm::Words words, PrepareSbatch(record, slurm, 0));
  Environment environment = tasks::WithoutJobVariables(OwnEnvironment());
  RemoveParentsVariables(environment);
  SetVariable(environment, kSubmittingVariable, "1");
  OverrideVariables(
      environment,
      on_id ? Environment() : Environment{"SBATCH_ARRAY_INX", "SBATCH_WAIT"});
  SSI_ASSIGN(Pipe output, MakePipe());
  SSI_ASSIGN(const UniqueFd errors, MakeMemFd("sbatch"));
  SSI_ASSIGN(
      const pid_t sbatch,
      Spawn(words, {.streams = {STDIN_FILENO, output.in.get(), errors.get()},
                    .environment = ArgumentsOf(environment).data()}));
  output.in.Reset();
  std::size_t shown = 0;
  const auto new_errors = [&] {
    const std::string all =
        ReadFile(fmt::format("/proc/self/fd/{}", errors.get())).value_or("");
    return all.substr(std::min(std::exchange(shown, all.size()), all.size()));
  };
  std::string line;
  for (char c = 0; ReadAll(output.out.get(), &c, 1);) {
    if (c != '\n') {
      line += c;
    } else if (const std::string whole = std::exchange(line, "");
               on_id && IdIn(whole) != 0) {
      std::cerr << new_errors();
      on_id(whole);
    } else {
      std::cout << whole << '\n';
    }
  }
  int status = 0;
  ::waitpid(sbatch, &status, 0);
  return SbatchEnd{WIFEXITED(status) ? WEXITSTATUS(status) : 1, new_errors()};
}

void ReviewTimeLimit(const slurm::SiteRules& site, JobRecord& record) {
  Job job = record.job();
  const auto slurm = ClientFor(job);
  const std::string id = std::to_string(job.id());
  const auto view =
      IsContinued(job) && job.has_time() ? slurm.ShowJob(id) : std::nullopt;
  if (!view || view->time_min > 0) {
    return;
  }
  unsigned time = view->time_limit;
  for (const unsigned limit :
       site.TimeLimits({view->partition, view->qos, view->account})) {
    if (limit != 0 && (time == 0 || time > limit) &&
        slurm.Order({"scontrol", "update", "JobId=" + id,
                     fmt::format("TimeLimit={}", limit / 60)})) {
      time = limit;
    }
  }
  if (time != job.time() || time != job.slurm().allocation()) {
    job.mutable_slurm()->set_allocation(time);
    job.mutable_slurm()->set_partitions(view->partition);
    (void)record.Update(std::move(job));
  }
}

workers::CommandOutput SubmitSpan(const JobRecord& record, const Span& span,
                                  int generation,
                                  const std::string& dependency) {
  const Job& job = record.job();
  auto words =
      PrepareSbatch(record, SubmissionOf(record, span, dependency), generation);
  if (!words) {
    return {.err = "error: " + words.error().message};
  }
  words->insert(words->begin(), {"/bin/sh", "-c", LikeTheCaller(job), "sh"});
  Environment environment(job.environment().begin(), job.environment().end());
  OverrideVariables(environment,
                    {"SBATCH_ARRAY_INX", "SBATCH_INPUT", "SBATCH_WAIT"});
  RemoveParentsVariables(environment);
  // It must end well within the time of the ledger's lease.
  return workers::RunCommand(
      *words, {environment, job.submit_directory(), std::chrono::seconds(20)});
}

}  // namespace ssi::queue
