#include "checkpoint/restart/task_plan.h"

#include <unistd.h>

#include <algorithm>

#include "base/path_names.h"
#include "base/this_machine.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/local_files.h"
#include "checkpoint/files/open_paths.h"
#include "checkpoint/files/restore_programs.h"
#include "checkpoint/files/task_files.h"
#include "checkpoint/space/containers.h"
#include "checkpoint/undo/log/segments.h"

namespace ssi {

namespace {

Planned<void> CheckDirectoriesOfOpenFiles(const checkpoint::Manifest& shared) {
  for (const checkpoint::OpenPath& open : shared.open_paths()) {
    const std::string& path = open.path();
    if (shared.node() != HostName() &&
        !IsInOrBelow(path, shared.working_directory()) &&
        ::access(DirectoryOf(path).c_str(), F_OK) != 0 &&
        !checkpoint::IsOnNetworkFileSystem(checkpoint::ExistingPartOf(path))) {
      return RefuseRestart(
          RestartVerdict::kTryAnotherNode,
          "it had {} open on {}, and this node lacks that directory", path,
          shared.node());
    }
  }
  return {};
}

// The task has not run since, so all changes are those of its neighbours.
Planned<void> PlanStoppedTask(ChangedFiles changed, RestartPlan& plan) {
  const checkpoint::Manifest& shared = *plan.covered;
  const checkpoint::Store& store = plan.job.store();
  const bool accepts_changes = AcceptsChanges(changed);
  auto reasons = ChangedData(store, shared, {}, accepts_changes);
  std::set<std::string> recreated;
  for (const checkpoint::IdleDatabase& one : shared.task().idle_databases()) {
    recreated.insert({one.path() + "-wal", one.path() + "-shm"});
  }
  reasons.append_range(UnreachablePaths(shared, recreated));
  if (!reasons.empty()) {
    return RefuseRestart(RestartVerdict::kNeedsUser, "{}",
                         ListFiles(std::move(reasons)));
  }
  if (const Status same = CheckLockedFilesUnchanged(shared.task());
      !same && !accepts_changes) {
    return RefuseRestart(same.error().code == ErrorCode::kGone
                             ? RestartVerdict::kNeedsUser
                             : RestartVerdict::kDamaged,
                         "{}", same.error().message);
  }
  // It may still be repeating output after an earlier rollback.
  const auto chain =
      undo::Segments(store.directory()).ChainFrom(shared.undo_segment());
  checkpoint::UndoState repeats;
  if ((!chain || chain->segments.empty() ||
       !repeats.ParseFromString(chain->segments.front().start.state())) &&
      !accepts_changes) {
    return RefuseRestart(RestartVerdict::kNeedsUser,
                         "the undo log cannot be used: {}",
                         chain ? "it is damaged" : chain.error().message);
  }
  plan.job.set_undo_state(std::move(repeats));
  return {};
}

Planned<void> PlanRollbackOfTask(const RestartRequest& request,
                                 RestartPlan& plan) {
  SSI_ASSIGN(plan.files, PlanFiles(plan.job.store(), *plan.covered,
                                   request.changed, *request.others));
  return {};
}

}  // namespace

Planned<void> CheckContainerImages(const RestartPlan& plan) {
  const checkpoint::Manifest& manifest = plan.job.manifest();
  for (const checkpoint::Container& container : manifest.containers()) {
    const bool is_restored =
        IsPrivatePath(manifest.task(), container.image()) ||
        (plan.files && plan.files->undo->Restores(container.image()));
    if (const Status same = CheckImageOf(container); !same && !is_restored) {
      return RefuseRestart(RestartVerdict::kNeedsUser, "{}",
                           same.error().message);
    }
  }
  return {};
}

checkpoint::Manifest SharedPartOf(checkpoint::Manifest manifest) {
  const auto drop_private = [&task = manifest.task()](auto& entries) {
    const auto is_private = [&task](const auto& entry) {
      return IsPrivatePath(task, entry.path());
    };
    entries.erase(std::remove_if(entries.begin(), entries.end(), is_private),
                  entries.end());
  };
  drop_private(*manifest.mutable_open_paths());
  drop_private(*manifest.mutable_programs());
  manifest.clear_files();
  manifest.clear_others();
  manifest.clear_watched_directories();
  manifest.mutable_settings()->clear_replicas();  // the log is required
  return manifest;
}

Planned<void> PlanTaskFiles(const RestartRequest& request, RestartPlan& plan) {
  const RestartedJob& job = plan.job;
  if (!job.manifest().has_task()) {
    return RefuseRestart(RestartVerdict::kNeedsUser,
                         "{} has the checkpoints of a job, not of a task",
                         job.store().directory());
  }
  plan.covered =
      std::make_unique<checkpoint::Manifest>(SharedPartOf(job.manifest()));
  SSI_TRY(CheckDirectoriesOfOpenFiles(*plan.covered));
  const bool was_stopped = job.store().IsStoppedAt(job.number());
  auto planned = was_stopped ? PlanStoppedTask(request.changed, plan)
                             : PlanRollbackOfTask(request, plan);
  SSI_TRY(AcceptsChanges(request.changed) ? Planned<void>()
                                          : CheckContainerImages(plan));
  // A rollback brings back the local files that the task itself has removed.
  for (const std::string& path :
       MissingLocalFiles(job.manifest(),
                         was_stopped && job.manifest().node() != HostName())) {
    const bool is_restored = plan.files && plan.files->undo->Restores(path);
    if (!is_restored && !AcceptsChanges(request.changed)) {
      return RefuseRestart(
          RestartVerdict::kTryAnotherNode,
          "it has written {} on {}, and this node lacks that file; keep such "
          "files in $TMPDIR, which is saved",
          path, job.manifest().node());
    }
  }
  return planned;
}

}  // namespace ssi
