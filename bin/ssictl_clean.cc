#include "ssictl_clean.h"

#include <filesystem>
#include <memory>

#include "base/files.h"
#include "base/state_dirs.h"
#include "ssictl_ask.h"
#include "tasks/accounting/report.h"
#include "tasks/batch/ended_run.h"
#include "tasks/run_directory.h"
#include "tasks/submitted/client.h"
#include "tasks/submitted/job_control.h"

namespace ssi {

namespace {

int Clean(const std::string& directory) {
  const auto names = tasks::NamesIn(directory);
  if (!names) {
    return Complain(names.error().message);
  }
  std::size_t count = 0;
  std::uint64_t freed = 0;
  for (const std::string& name : *names) {
    const tasks::RunDirectory run(directory + "/" + name);
    const auto failed = tasks::NamesIn(run.Failed());
    if (!name.starts_with("ssi-tasks-") || !failed || failed->empty()) {
      continue;
    }
    count += failed->size();
    freed += tasks::DiskUsageOf(run.Failed());
    std::error_code error;
    std::filesystem::remove_all(run.Failed(), error);
    if (error) {
      return Complain(
          fmt::format("cannot remove {}: {}", run.Failed(), error.message()));
    }
    if (batch::IsEndedRun(run.path())) {
      freed += tasks::DiskUsageOf(run.Programs());
      batch::RemoveEndedRun(run.path());
    }
  }
  return PrintLine(
      count == 0
          ? directory + " has no checkpoint of a failed task"
          : fmt::format("removed the checkpoints of {} failed task{} ({})",
                        count, count == 1 ? "" : "s", FormatSize(freed)));
}

int CleanSubmitted(const std::string& id) {
  const auto found = queue::FindJob(id);
  if (!found) {
    return Complain(id +
                    " is neither a directory nor a job (see ssictl clean)");
  }
  const auto freed = CleanJob(*found);
  return freed ? PrintLine(fmt::format("freed {} of job {}", FormatSize(*freed),
                                       found->name.Text()))
               : Complain(freed.error().message);
}

int ListSpace() {
  std::string text;
  queue::JobSurvey survey;
  for (const queue::JobRecord& record : queue::JobRecord::All()) {
    if (const auto size =
            DiskUsageOf(queue::FoundJob{record, {record.job().id()}});
        size > 0) {
      text += fmt::format(
          "{:>10}  job {}: {}\n", FormatSize(size), record.job().id(),
          accounting::CountsText(survey.Look(record).summary.counts()));
    }
  }
  for (const std::string& directory : AllStateDirs()) {
    text += fmt::format("{:>10}  in all, in {}\n",
                        FormatSize(tasks::DiskUsageOf(directory)), directory);
  }
  return PrintLine(text +
                   "`ssictl clean ID` removes the checkpoints of an ended job");
}

}  // namespace

void AddClean(CLI::App& app, int& status) {
  auto subject = std::make_shared<std::string>();
  auto* clean = app.add_subcommand(
      "clean",
      "List the space in use, or remove the checkpoints of failed work");
  clean
      ->add_option("ID|DIR", *subject,
                   "A job of ssibatch, or the directory of ssirun --checkpoint")
      ->type_name("");
  clean->callback([subject, &status] {
    std::error_code unused;
    status = subject->empty() ? ListSpace()
             : std::filesystem::is_directory(*subject, unused)
                 ? Clean(*subject)
                 : CleanSubmitted(*subject);
  });
}

}  // namespace ssi
