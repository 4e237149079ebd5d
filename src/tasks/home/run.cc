#include "tasks/home/run.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/files.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "base/wording.h"
#include "tasks/batch/ended_run.h"
#include "tasks/runs/checkpoint_record.h"

namespace ssi::tasks {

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
  CheckpointRecord record(client, run);
  if (may_be_running) {
    client.Say(
        "tasks on unreachable nodes may run for up to a minute more; the next "
        "run waits for their end");
  } else if (requeued > 0) {
    client.Say(fmt::format(
        "{} requeued, with the output so far in {}: {} to go on",
        requeued == 1 ? "1 task is" : fmt::format("{} tasks are", requeued),
        run.path(), AdviceFor(Remedy::kResume)));
  } else {
    record.Close(!options.only_collects);
  }
  record.TellOfFailed();
}

}  // namespace ssi::tasks
