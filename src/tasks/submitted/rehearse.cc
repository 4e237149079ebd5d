#include "tasks/submitted/rehearse.h"

#include <iostream>

#include "base/text_format.h"
#include "tasks/submitted/client.h"
#include "tasks/submitted/slurm_jobs.h"

namespace ssi::queue {

namespace {

constexpr const char* kRehearsalLog = "ssi-rehearsal-%j.out";

std::string DescribeAllocations(const Job& job) {
  const unsigned length = job.slurm().allocation();
  if (!job.has_time() || job.time() == length) {
    return "the job would run in one allocation";
  }
  const std::string each = FormatDuration(std::chrono::seconds(length));
  return job.time() == 0
             ? "the job would run in allocations of " + each
             : fmt::format("the job would run in {} or more allocations of {}",
                           (job.time() + length - 1) / length, each);
}

// It starts at once, tells nobody, and leaves the real job's logs alone.
Status ShortenToRehearsal(const slurm::SiteRules& site, Job& job) {
  constexpr unsigned kTimeForSaves = 15 * 60;
  SlurmSubmission& slurm = *job.mutable_slurm();
  RemoveOptions(slurm, {"begin", "deadline", "dependency", "hold", "mail-type",
                        "time-min", "wait"});
  job.clear_dependency();
  job.clear_signal();
  if (const auto array = JobArray::Parse(job.array()); !job.array().empty()) {
    job.set_array(std::to_string(array->indexes.front()));
    SetOption(slurm, "array", job.array());
  }
  job.set_output(kRehearsalLog);
  job.clear_error();
  slurm.set_runner_opens_logs(false);
  SetOption(slurm, "output", kRehearsalLog);
  SetOption(slurm, "error", kRehearsalLog);
  SSI_TRY(ChangeTime(
      ShorterLimit(job.time() == slurm.allocation() ? 0 : slurm.allocation(),
                   (job.rehearsal() + kTimeForSaves) / 60 * 60),
      site, job));
  return ChangeTime(slurm.allocation(), site, job);
}

void TellCaller(const std::string& text) {
  std::cerr << "ssibatch: " << text << '\n';
}

int AwaitReport(const JobRecord& record) {
  std::string told;
  const auto job = AwaitJob(
      {record, {record.job().id()}}, [&told](const accounting::Batch& now) {
        std::string news = now.counts().running() > 0
                               ? "the rehearsal runs"
                               : "it waits for " + now.waits_for();
        if (news != told && (told.empty() || now.waits_for() != "Slurm")) {
          told = std::move(news);
          TellCaller(told);
        }
      });
  const ElementRecord element =
      record.ReadElement(record.Array().indexes.front())
          .value_or(ElementRecord());
  const std::string cause = job.size() > 0 ? job.First().cause() : "";
  if (!element.rehearsal_report().empty()) {
    std::cout << element.rehearsal_report();
  } else if (element.task().empty()) {
    std::cout << fmt::format(
        "rehearsal failed: ssi has not begun to run on a node ({}). See the "
        "job's log, and whether compute nodes can write to {}; SSI_STATE_DIR "
        "names another directory\n",
        cause.empty() ? "cancelled" : cause,
        record.job().slurm().state_directory());
  } else {
    std::cout << (cause.starts_with("rehearsal") ? "" : "rehearsal failed: ")
              << cause << '\n';
  }
  return ExitStatusOf(job) == 0 ? 0 : 1;
}

}  // namespace

Result<int> Rehearse(const slurm::SiteRules& site, Job job,
                     const std::string& script) {
  if (!job.requeue().empty() || !job.slurm().cannot_save().empty()) {
    std::cout << fmt::format(
        "rehearsal failed: ssi would not save the job, since {}\n",
        job.requeue().empty() ? job.slurm().cannot_save()
                              : "it saves itself (--ssi-requeue)");
    return 1;
  }
  TellCaller(DescribeAllocations(job));
  SSI_TRY(ShortenToRehearsal(site, job));
  SSI_ASSIGN(JobRecord record, JobRecord::Create(std::move(job), script));
  SSI_ASSIGN(const SbatchEnd end,
             SubmitWhole(record, record.job().slurm(),
                         [&record](const std::string& line) {
                           (void)record.Name(IdIn(line));
                         }));
  std::cerr << end.error;
  if (record.job().id() == 0) {
    record.Remove();
    return end.status;
  }
  TellCaller(fmt::format(
      "the rehearsal is job {0}. It goes on if you stop waiting, and its log "
      "ssi-rehearsal-{0}.out ends with the verdict",
      record.job().id()));
  return AwaitReport(record);
}

}  // namespace ssi::queue
