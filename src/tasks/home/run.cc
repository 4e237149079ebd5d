#include "tasks/home/run.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/files.h"
#include "base/paths.h"
#include "base/shell_quote.h"
#include "base/wording.h"
#include "fs/shared/same_file.h"
#include "tasks/batch/ended_run.h"

namespace ssi::tasks {

namespace {

// `zeros` tasks have been interrupted with only checkpoint zero.
void EndRun(batch::Executor::Client& client, const RunDirectory& run,
            std::size_t zeros) {
  const bool has_checkpoints = run.Remove(zeros > 0);
  if (zeros > 0) {
    client.Say(
        fmt::format("{} changed files: {} to undo that before a new start",
                    zeros == 1 ? "1 unfinished task has"
                               : fmt::format("{} unfinished tasks have", zeros),
                    AdviceFor(Remedy::kResume)));
  }
  if (std::ranges::any_of(
          NamesIn(run.Saved()).value_or(std::vector<std::string>()),
          batch::IsDisplacedData)) {
    client.Say(
        fmt::format("the files that rollbacks have replaced are in {}; "
                    "remove it if you do not need them",
                    has_checkpoints ? run.Saved() : run.path()));
  }
  if (!has_checkpoints) {
    (void)client.SetRunDirectory("");
  }
}

}  // namespace

bool HasEarlierRun(const batch::Executor::Client& client) {
  return ::access(client.run_directory().c_str(), F_OK) == 0 || errno != ENOENT;
}

Result<RunDirectory> OpenRun(batch::Executor::Client& client, Options& options,
                             const CallerPaths& caller) {
  std::string& checkpoints = options.checkpoints.directory;
  if (!HasEarlierRun(client)) {
    SSI_ASSIGN(RunDirectory run,
               RunDirectory::Choose(checkpoints, caller.working_directory));
    SSI_TRY(client.SetRunDirectory(run.path()));
    if (const Status made = MakeMissingDirectories(run.path()); !made) {
      (void)client.SetRunDirectory("");
      return std::unexpected(made.error());
    }
    if (!checkpoints.empty()) {
      // Before any NFS client can remember it as missing.
      (void)MakeMissingDirectories(run.Saved());
    }
    return run;
  }
  RunDirectory run(client.run_directory());
  SSI_TRY(CheckTrusted(run.path()));
  SSI_ASSIGN(const auto counts, run.CountSaved());
  const std::size_t saved = counts.checkpoints + counts.zeros;
  if (counts.checkpoints > 0 && options.only_collects) {
    return Fail(ErrorCode::kInvalid,
                "{} has saved tasks of this batch: add --direct to go on with "
                "them, or remove it to start them again",
                run.path());
  }
  if (saved > 0 && (options.requeue || options.request.gpus > 0)) {
    if (!options.start_over) {
      return Fail(ErrorCode::kInvalid,
                  "{} has saved tasks of this batch, which cannot go on with "
                  "--requeue or --gpus: omit that, or add --start-over to run "
                  "them again over their files",
                  run.path());
    }
    run.RemoveSaved();
  }
  ::unlink((run.path() + "/" + batch::kEndedName).c_str());
  if (options.only_collects) {  // the failed lines start afresh, at home
    std::error_code unused;
    std::filesystem::remove_all(run.Failed(), unused);
  }
  if (!checkpoints.empty() && checkpoints != DirectoryOf(run.path())) {
    client.Say(
        fmt::format("the checkpoints of this batch stay in {}", run.path()));
  }
  const bool revives =
      options.from_checkpoint && ::access(run.Failed().c_str(), F_OK) == 0;
  if ((saved > 0 && !options.only_collects) || revives ||
      !checkpoints.empty()) {
    checkpoints = DirectoryOf(run.path());
    (void)MakeMissingDirectories(run.Saved());
  }
  return run;
}

void PruneRun(batch::Executor::Client& client, const RunDirectory& run,
              const TaskTable& tasks, WorkerSet& workers) {
  const auto has_last_start = [&tasks](const std::string& host) {
    return std::ranges::any_of(tasks.all(), [&](const auto& entry) {
      return entry.second.host == host;
    });
  };
  for (const std::string& host : workers.TakeObsolete(has_last_start)) {
    for (const std::string& path : run.PathsOfHost(host)) {
      client.RemoveWhenRecorded(path);
    }
  }
}

void CloseRun(batch::Executor::Client& client, const RunDirectory& run,
              const Options& options, bool may_be_running,
              std::size_t requeued) {
  const auto saved = run.CountSaved();
  if (may_be_running) {
    client.Say(
        "tasks on unreachable nodes may run for up to a minute more; the next "
        "run waits for their end");
  } else if (requeued > 0) {
    client.Say(fmt::format(
        "{} requeued, with the output so far in {}: {} to go on",
        requeued == 1 ? "1 task is" : fmt::format("{} tasks are", requeued),
        run.path(), AdviceFor(Remedy::kResume)));
  } else if (!saved) {
    client.Say(saved.error().message);
  } else if (saved->checkpoints > 0) {
    const std::size_t count = saved->checkpoints + saved->zeros;
    client.Say(fmt::format(
        "{} saved in {}: {} to go on from there",
        count == 1 ? "1 task is" : fmt::format("{} tasks are", count),
        run.path(), AdviceFor(Remedy::kResume)));
  } else {
    EndRun(client, run, options.only_collects ? 0 : saved->zeros);
  }
  if (const auto failed = NamesIn(run.Failed()); failed && !failed->empty()) {
    client.Say(fmt::format(
        "the last checkpoint of {} is kept ({}): {} to go on from there, or {} "
        "to start afresh; `ssictl clean {}` frees the space",
        failed->size() == 1 ? "1 failed task"
                            : fmt::format("{} failed tasks", failed->size()),
        FormatSize(DiskUsageOf(run.Failed())), AdviceFor(Remedy::kResumeFailed),
        AdviceFor(Remedy::kResume), ShellQuote(DirectoryOf(run.path()))));
  }
}

}  // namespace ssi::tasks
