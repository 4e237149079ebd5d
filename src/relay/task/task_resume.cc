#include "relay/task/task_resume.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <ranges>
#include <thread>

#include "base/exit_status.h"
#include "base/paths.h"
#include "base/unix_socket.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/files/compare_files.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/local_files.h"
#include "checkpoint/files/open_paths.h"
#include "checkpoint/files/restore_programs.h"
#include "checkpoint/files/roll_back.h"
#include "checkpoint/files/task_files.h"
#include "checkpoint/machine.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/sockets/tcp_restore.h"
#include "checkpoint/space/job_namespaces.h"
#include "checkpoint/space/setup_report.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/layout.h"
#include "fs/same_file.h"
#include "relay/file_plan.h"
#include "relay/restarted_job.h"
#include "relay/task/private_directories.h"
#include "relay/task/task_messages.h"
#include "undo/log/file_info.h"
#include "undo/log/segments.h"

namespace ssi {

namespace {

// In this file, kInvalid means that no node can use the checkpoint. Any other
// error is this node's, and leaves the checkpoint for another.
template <typename T>
Result<T> ForGood(Result<T> result) {
  if (!result && result.error().code != ErrorCode::kRetry) {
    const int cause = result.error().sys_errno;
    result.error().code = cause == 0 || cause == ENOENT ? ErrorCode::kInvalid
                                                        : ErrorCode::kSystem;
  }
  return result;
}

void NotifyTaskUser(const std::string& text) {
  SendTaskMessage(kTaskSocketFd, {FrontMessage::Kind::kLog}, text);
}

// Whether the node has signalled all its processes, which CRIU may not survive.
// This process blocks every signal.
bool WasSignalledByNode() {
  std::this_thread::sleep_for(kShutdownSkew);
  const HostPid self{::getpid()};
  return HasPendingSignal(self, SIGTERM) || HasPendingSignal(self, SIGTSTP) ||
         HasPendingSignal(self, SIGCONT);
}

// Returns the newest checkpoint that is not damaged.
Result<RestartedJob> ChooseIntact(const std::string& directory,
                                  const std::vector<unsigned>& numbers) {
  for (auto number = numbers.rbegin();; ++number) {
    auto job = RestartedJob::Choose(directory,
                                    NamedCheckpoint{*number, numbers.back()});
    if (job || job.error().code == ErrorCode::kUnsupported) {
      return job;
    }
    job = ForGood(std::move(job));
    if (job.error().code != ErrorCode::kInvalid || *number == numbers.front()) {
      return job;
    }
    NotifyTaskUser(fmt::format("checkpoint {} is skipped: {}", *number,
                               job.error().message));
  }
}

Status CheckNodeFits(const checkpoint::Manifest& manifest) {
  checkpoint::Manifest here;
  DescribeMachine(here);
  if (const auto why = WhyNotOnThisCpu(manifest, here)) {
    return Fail(ErrorCode::kUnsupported, "{}", *why);
  }
  for (const checkpoint::OpenPath& open : manifest.open_paths()) {
    const std::string& path = open.path();
    if (manifest.node() != NodeName() &&
        !IsPrivatePath(manifest.task(), path) &&
        !IsInOrBelow(path, manifest.working_directory()) &&
        ::access(DirectoryOf(path).c_str(), F_OK) != 0 &&
        !checkpoint::IsOnNetworkFileSystem(checkpoint::ExistingPartOf(path))) {
      return Fail(ErrorCode::kUnsupported,
                  "it had {} open on {}, and this node lacks that directory",
                  path, manifest.node());
    }
  }
  return CheckListeners(manifest);
}

// Restores a task from one checkpoint.
class TaskRestorer {
 public:
  // Call outside the task's namespaces, where its neighbours are visible.
  TaskRestorer(const TaskPlan& plan, RestartedJob job)
      : plan_(plan),
        job_(std::move(job)),
        state_(job_.manifest().task()),
        was_stopped_(job_.store().IsStoppedAt(job_.number())) {
    if (!was_stopped_) {
      others_.Look(plan.storage);
    }
  }

  // Call in the init. Leaves the processes stopped.
  Result<JobOptions> Restore() {
    SSI_ASSIGN(plan_.directories, PlanToResume(plan_.directories, state_));
    SSI_ASSIGN(JobOptions options, SetUpTask(plan_, job_.Clocks()));
    PrepareForCriu();
    SSI_TRY(RestorePrivateFiles());
    // A rollback brings back the local files that the task itself has removed.
    SSI_TRY(was_stopped_ ? Status() : ForGood(RollBackSharedFiles()));
    SSI_ASSIGN(
        const auto recreated,
        CheckLocalFiles(job_.manifest(),
                        was_stopped_ && job_.manifest().node() != NodeName()));
    std::ranges::for_each(recreated, NotifyTaskUser, RecreatedNotice);
    SSI_TRY(was_stopped_ ? ForGood(CheckSharedFiles()) : Status());
    SSI_ASSIGN(const pid_t command, RestoreProcesses());
    // The last node's SIGTERM may have arrived during the dump.
    if (std::ranges::any_of(
            checkpoint::TreeBelow(HostPid{command}),
            [](HostPid pid) { return HasPendingSignal(pid, SIGTERM); })) {
      plan_.shield->Install();
    }
    // CRIU has waited for any other holder of the locks.
    SSI_TRY(CheckLockedFilesUnchanged(state_));
    SSI_TRY(job_.store().MarkRunning());
    options.undo_log = job_.UndoLog();
    options.restore = [command] {
      return command;
    };
    SendTaskMessage(
        kTaskSocketFd, {FrontMessage::Kind::kOffsets},
        {reinterpret_cast<const char*>(state_.stream_offsets().data()),
         sizeof(TaskRelay::StreamOffsets)});
    return options;
  }

 private:
  Status RestorePrivateFiles() {
    SSI_TRY(ClearOwnPaths(state_));
    for (const std::string& path : state_.own_paths()) {
      (void)MakeMissingDirectories(DirectoryOf(path));  // or the rollback fails
    }
    SSI_ASSIGN(auto differences, CompareFiles(job_.store(), job_.manifest()));
    // Only mount points are new.
    std::erase_if(differences, [](const checkpoint::Difference& one) {
      return one.kind == checkpoint::Difference::Kind::kNew;
    });
    for (checkpoint::Difference& one : differences) {
      one.is_disposable = true;
    }
    SSI_TRY(RollBack(job_.store(), job_.number(), job_.manifest(),
                     std::move(differences)));
    return {};
  }

  // The task has not run since, so all changes are those of its neighbours.
  Status CheckSharedFiles() {
    const checkpoint::Manifest& manifest = job_.manifest();
    SSI_TRY(CheckLockedFilesUnchanged(state_));
    auto reasons = ChangedData(job_.store(), manifest);
    std::ranges::move(UnreachablePaths(manifest, {}),
                      std::back_inserter(reasons));
    if (!reasons.empty()) {
      return Fail(ErrorCode::kInvalid, "{}", ListFiles(std::move(reasons)));
    }
    SSI_ASSIGN(const auto made, RecreateOpenPaths(manifest));
    std::ranges::for_each(made, NotifyTaskUser, RecreatedNotice);
    // It may still be repeating output after an earlier rollback.
    SSI_ASSIGN(const undo::Chain chain,
               undo::Segments(job_.store().directory())
                   .ChainFrom(manifest.undo_segment()));
    checkpoint::UndoState repeats;
    if (chain.segments.empty() ||
        !repeats.ParseFromString(chain.segments.front().start.state())) {
      return Fail(ErrorCode::kInvalid, "the undo log is damaged");
    }
    job_.set_undo_state(std::move(repeats));
    return {};
  }

  Status RollBackSharedFiles() {
    checkpoint::Manifest shared = job_.manifest();
    shared.clear_files();
    shared.clear_others();
    shared.clear_watched_directories();
    shared.mutable_settings()->clear_replicas();  // the log is required
    SSI_ASSIGN(
        const FilePlan files,
        PlanFiles(job_.store(), shared, ChangedFiles::kRollBack, others_));
    std::string notice;
    SSI_TRY(ApplyFilePlan(
        files, job_.store(), job_.number(), shared, others_,
        [&notice](const std::string& line) { notice += line + "\n"; }));
    if (!notice.empty()) {
      NotifyTaskUser(notice);
    }
    SSI_ASSIGN(auto repeats, files.undo->Finish());
    job_.set_undo_state(std::move(repeats));
    UpdateLockedFiles(state_);
    return {};
  }

  // CRIU does not tell whether the node is at fault. So a checkpoint gets a
  // second chance, unless it fails where it was taken.
  Result<pid_t> RestoreProcesses() {
    auto command = job_.Restore(plan_.criu);
    if (command) {
      return command;
    }
    if (WasSignalledByNode()) {
      return Fail(ErrorCode::kRetry, "a signal interrupted its restore");
    }
    const std::string marker = checkpoint::TemporaryPath(
        job_.store().directory(), job_.number(), "failed");
    if (job_.manifest().node() != NodeName() &&
        Open(marker, O_WRONLY | O_CREAT | O_EXCL, 0600)) {
      return Fail(ErrorCode::kUnsupported, "{}", command.error().message);
    }
    return ForGood(std::move(command));
  }

  TaskPlan plan_;
  RestartedJob job_;
  checkpoint::TaskState state_;
  bool was_stopped_;
  checkpoint::OtherWriters others_;
};

// Returns the init of the restored task.
Result<HostPid> ForkRestored(const TaskPlan& plan,
                             const std::vector<unsigned>& numbers) {
  using enum FrontMessage::Kind;
  SSI_ASSIGN(RestartedJob job,
             ChooseIntact(plan.spec.checkpoints.directory, numbers));
  if (job.manifest().task().stream_offsets_size() !=
      std::ssize(plan.spec.streams)) {
    return Fail(ErrorCode::kUnsupported,
                "{} has the checkpoints of a job, not of a task",
                job.store().directory());
  }
  SSI_TRY(CheckNodeFits(job.manifest()));
  TaskRestorer restorer(plan, std::move(job));
  SSI_ASSIGN(auto sockets, MakeSocketPair(SOCK_SEQPACKET));
  const auto restore = [&] {
    auto options = restorer.Restore();
    if (!options) {
      SendTaskMessage(sockets.second.get(),
                      {kFailed, static_cast<int>(options.error().code)},
                      options.error().message);
      return kOwnFailure;
    }
    SendTaskMessage(sockets.second.get(), {kRestored});
    return SuperviseTask(*std::move(options));
  };
  SSI_ASSIGN(const HostPid init, checkpoint::ForkAsInit(restore));
  sockets.second.Reset();
  const auto outcome = ReceiveTaskMessage(sockets.first.get());
  if (outcome && outcome->head.kind == kRestored) {
    return init;
  }
  checkpoint::Reap(Raw(init));
  return outcome ? Fail(static_cast<ErrorCode>(outcome->head.value), "{}",
                        outcome->text)
                 : Fail(ErrorCode::kGone,
                        "the process that restored it was killed");
}

// No checkpoint may outlast the start: nothing records what the task does next.
Result<HostPid> ForkAfresh(const TaskPlan& plan) {
  SSI_ASSIGN(auto store,
             checkpoint::Store::OpenToWrite(plan.spec.checkpoints.directory));
  SSI_TRY(store.Prune(0));
  SSI_TRY(undo::Segments(store.directory()).RemoveAll());
  SSI_TRY(store.MarkRunning());
  SSI_ASSIGN(const auto names, checkpoint::NamesIn(plan.storage));
  for (const std::string& name : names) {
    SSI_TRY(checkpoint::RemoveDirectory(plan.storage + "/" + name));
  }
  SendTaskMessage(kTaskSocketFd, {FrontMessage::Kind::kRestored});
  SSI_TRY(ReceiveTaskMessage(kTaskSocketFd));
  return checkpoint::ForkAsInit([&plan] { return RunNewTask(plan); });
}

Result<HostPid> ForkRestoredOrAfresh(const TaskPlan& plan) {
  const std::string& directory = plan.spec.checkpoints.directory;
  // Drops an NFS client's cached lookups, as TaskRelay has for `directory`.
  (void)undo::ReadInfo(plan.spec.programs);
  SSI_ASSIGN(const auto numbers, checkpoint::CheckpointsIn(directory));
  if (!numbers.empty()) {
    auto init = ForkRestored(plan, numbers);
    if (init || init.error().code != ErrorCode::kInvalid) {
      return init;
    }
    NotifyTaskUser("the task starts again from the beginning:\n" +
                   init.error().message);
  }
  return ForkAfresh(plan);
}

}  // namespace

int ResumeTask(const TaskPlan& plan) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::prctl(PR_SET_NAME, "ssi-relay");
  const auto init = ForkRestoredOrAfresh(plan);
  if (!init) {
    SendTaskMessage(kTaskSocketFd, {FrontMessage::Kind::kUnfit},
                    init.error().message);
    return kOwnFailure;
  }
  CloseInheritedFds({}, Stderr::kLetGo);
  checkpoint::Reap(Raw(*init));
  return 0;
}

}  // namespace ssi
