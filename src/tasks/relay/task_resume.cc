#include "tasks/relay/task_resume.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <thread>

#include "base/exit_status.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "base/this_machine.h"
#include "base/unix_socket.h"
#include "base/wording.h"
#include "checkpoint/files/compare_files.h"
#include "checkpoint/files/idle_databases.h"
#include "checkpoint/files/local_files.h"
#include "checkpoint/files/open_paths.h"
#include "checkpoint/files/roll_back.h"
#include "checkpoint/files/task_files.h"
#include "checkpoint/objects/directory_listings.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/restart/plan_restart.h"
#include "checkpoint/restart/saved_task.h"
#include "checkpoint/restart/start_over.h"
#include "checkpoint/sockets/former_addresses.h"
#include "checkpoint/space/job_namespaces.h"
#include "checkpoint/space/setup_report.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/layout.h"
#include "checkpoint/store/obstacle_note.h"
#include "checkpoint/undo/log/file_info.h"
#include "checkpoint/undo/log/segments.h"
#include "checkpoint/undo/rollback/put_back.h"
#include "process/cpu/cpu_features.h"
#include "tasks/containers/container_server.h"
#include "tasks/relay/log_end.h"
#include "tasks/relay/private_directories.h"
#include "tasks/relay/task_messages.h"

namespace ssi {

namespace {

void NotifyTaskUser(const std::string& text) {
  SendTaskMessage(kTaskSocketFd, {FrontMessage::Kind::kLog}, text);
}

std::string LogNotice(const TaskPlan& plan, const std::string& text) {
  return plan.spec.logs.empty() ? "" : "ssibatch: " + OnOneLine(text);
}

// Whether the node has signalled all its processes, which CRIU may not survive.
// This process blocks every signal.
bool WasSignalledByNode() {
  std::this_thread::sleep_for(kShutdownSkew);
  const HostPid self{::getpid()};
  return HasPendingSignal(self, SIGTERM) || HasPendingSignal(self, SIGTSTP) ||
         HasPendingSignal(self, SIGCONT);
}

// Restores a task whose shared files match its checkpoint.
class TaskRestorer {
 public:
  TaskRestorer(TaskPlan plan, RestartPlan& restart, checkpoint::TaskState state)
      : plan_(std::move(plan)),
        job_(restart.job),
        missing_cpu_features_(restart.missing_cpu_features),
        state_(std::move(state)) {}

  // Call in the init. Leaves the processes stopped.
  Result<JobOptions> Restore() {
    SSI_ASSIGN(JobOptions options, SetUpTask(plan_, job_.Clocks()));
    PrepareForCriu();
    SSI_TRY(RestorePrivateFiles());
    SSI_TRY(ShowNodeEntries(plan_));
    SSI_ASSIGN(const auto database_locks, RejoinDatabases(state_));
    SSI_TRY(RecreateOpenPaths(job_.manifest()));
    SSI_ASSIGN(const auto made, RecreateLocalDirectories(job_.manifest()));
    std::ranges::for_each(made, NotifyTaskUser, RecreatedNotice);
    SSI_ASSIGN(const auto containers,
               RebuildContainers(job_.manifest(), plan_.ServesContainers()));
    const auto restored = job_.Restore(plan_.criu);
    if (!restored && WasSignalledByNode()) {
      return Fail(ErrorCode::kRetry, "a signal interrupted its restore");
    }
    SSI_ASSIGN(const pid_t command, restored);
    // The last node's SIGTERM may have arrived during the dump.
    if (std::ranges::any_of(
            checkpoint::TreeBelow(HostPid{command}),
            [](HostPid pid) { return HasPendingSignal(pid, SIGTERM); })) {
      plan_.shield->Install();
    }
    // CRIU has waited for any other holder of the locks.
    SSI_TRY(CheckLockedFilesUnchanged(state_));
    SSI_TRY(job_.store().MarkRunning());
    checkpoint::ObstacleNote::Remove(job_.store().directory());
    TellInLog();  // not earlier: CRIU compares the sizes of open files
    for (const std::string& change :
         checkpoint::FormerAddresses::OfJob().changes()) {
      SendTaskMessage(kTaskSocketFd, {FrontMessage::Kind::kLog, kOnlyIfVerbose},
                      change);
    }
    if (state_.port() != 0) {
      SendTaskMessage(kTaskSocketFd,
                      {FrontMessage::Kind::kPort,
                       checkpoint::FormerAddresses::OfJob().PresentPort(
                           static_cast<std::uint16_t>(state_.port()))});
    }
    options.saving.mutable_missing_cpu_features()->Assign(
        missing_cpu_features_.begin(), missing_cpu_features_.end());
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
  void TellInLog() const {
    const TaskRelay::Spec& spec = plan_.spec;
    if (spec.logs.empty() || ::access(spec.logs.back().c_str(), W_OK) != 0) {
      return;
    }
    std::string text;
    if (!spec.resume_notice.empty()) {
      const LogEnd end = EndOfLog(spec.logs.back());
      if (end != LogEnd::kInLine) {
        text = (end == LogEnd::kInProgressBar ? "\n" : "") + spec.resume_notice;
        SendTaskMessage(kTaskSocketFd, {FrontMessage::Kind::kToldInLog});
      }
    }
    text += plan_.log_notice.empty() ? "" : plan_.log_notice + "\n";
    if (!text.empty()) {
      std::ofstream(spec.logs.back(), std::ios::app) << text;
    }
  }

  Status RestorePrivateFiles() {
    // Whatever has changed in them since is the user's doing.
    const bool keeps_own_paths = job_.store().IsStoppedAt(job_.number()) &&
                                 job_.manifest().node() == HostName();
    SSI_TRY(keeps_own_paths ? Status()
                            : ClearOwnPaths(state_, job_.store().directory()));
    for (const std::string& path : state_.own_paths()) {
      (void)MakeMissingDirectories(DirectoryOf(path));  // or the rollback fails
    }
    SSI_ASSIGN(auto differences, CompareFiles(job_.store(), job_.manifest()));
    // Elsewhere only mount points are new.
    std::erase_if(differences, [&](const checkpoint::Difference& one) {
      return one.kind == checkpoint::Difference::Kind::kNew ||
             (keeps_own_paths &&
              one.kind != checkpoint::Difference::Kind::kGone &&
              !IsInOrBelow(one.path, kPrivateStorage));
    });
    for (checkpoint::Difference& one : differences) {
      one.is_disposable = true;
    }
    SSI_TRY(RollBack(job_.store(), job_.number(), job_.manifest(),
                     std::move(differences)));
    return {};
  }

  TaskPlan plan_;
  RestartedJob& job_;
  const std::vector<std::string>& missing_cpu_features_;
  checkpoint::TaskState state_;
};

// Returns the init of the restored task.
Planned<HostPid> ForkRestorer(TaskRestorer restorer) {
  using enum FrontMessage::Kind;
  SSI_ASSIGN(auto sockets, MakeSocketPair(SOCK_SEQPACKET));
  const auto restore = [&] {
    auto options = restorer.Restore();
    if (!options) {
      SendTaskMessage(sockets.second.get(),
                      {kFailed, options.error().sys_errno},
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
  return RefuseRestart(
      outcome && outcome->head.value == checkpoint::kListingHasOtherOrder
          ? RestartVerdict::kTryAnotherNode
          : RestartVerdict::kNeedsUser,
      "{}",
      outcome ? outcome->text : "the process that restored it was killed");
}

Result<checkpoint::TaskState> PlanDirectoriesHere(const TaskPlan& plan,
                                                  const RestartRequest& request,
                                                  const RestartedJob& job) {
  if (const std::string missing = MissingNodeEntry(plan.spec, job.manifest());
      !missing.empty() && !AcceptsChanges(request.changed)) {
    return Fail(ErrorCode::kUnsupported,
                "it uses {}, which it found on {}, and this node lacks that",
                missing, job.manifest().node());
  }
  return PlanToResume(plan.directories, job.manifest().task());
}

Planned<HostPid> ForkRestored(TaskPlan plan, checkpoint::OtherWriters& others) {
  const CheckpointOptions& wanted = plan.spec.checkpoints;
  std::string notices;
  const RestartRequest request{
      .subject = RestartRequest::Subject::kTask,
      .directory = wanted.directory,
      .changed = wanted.restart.value_or(ChangedFiles::kRollBackExactly),
      .cpu = wanted.any_cpu ? CpuRule::kAny : CpuRule::kSameLevel,
      .others = &others,
      .on_chosen =
          [&](const RestartedJob& job) {
            if (!job.store().IsStoppedAt(job.number())) {
              others.Look(plan.storage.disk);
            }
            return RestartRequest::Scratch();
          },
      .say = [&notices](const std::string& line) { notices += line + "\n"; }};
  auto restart = PlanRestart(request);
  auto directories = restart ? PlanDirectoriesHere(plan, request, restart->job)
                             : plan.directories;
  const Status prepared =
      restart && directories ? PrepareFiles(request, *restart) : Status();
  if (!notices.empty()) {
    NotifyTaskUser(notices);
  }
  if (!restart) {
    return std::unexpected(restart.error());
  }
  if (!directories) {
    return RefuseRestart(RestartVerdict::kTryAnotherNode, "{}",
                         directories.error().message);
  }
  SSI_TRY(prepared);
  plan.directories = *std::move(directories);
  if (const auto obstacle = checkpoint::ObstacleNote::Read(wanted.directory);
      obstacle && !notices.empty()) {
    plan.log_notice = LogNotice(
        plan, fmt::format("the job repeats its work since its last checkpoint, "
                          "after which it could not be saved:\n{}\n{}",
                          obstacle->reason, notices));
  }
  checkpoint::TaskState state = restart->job.manifest().task();
  if (restart->files || AcceptsChanges(request.changed)) {
    UpdateLockedFiles(state);
  }
  SendTaskMessage(kTaskSocketFd, {FrontMessage::Kind::kSettled},
                  FormatFeatureList(restart->missing_cpu_features));
  return ForkRestorer({std::move(plan), *restart, std::move(state)});
}

Status EmptyStorage(const std::string& directory) {
  SSI_ASSIGN(const auto names, checkpoint::NamesIn(directory));
  for (const std::string& name : names) {
    SSI_TRY(checkpoint::RemoveDirectory(directory + "/" + name));
  }
  return {};
}

// `restored` is the value of kRestored.
Result<HostPid> ForkCommand(const TaskPlan& plan, int restored) {
  SSI_TRY(EmptyStorage(plan.storage.disk));
  SSI_TRY(plan.storage.memory.empty() ? Status()
                                      : EmptyStorage(plan.storage.memory));
  SendTaskMessage(kTaskSocketFd, {FrontMessage::Kind::kRestored, restored});
  SSI_TRY(ReceiveTaskMessage(kTaskSocketFd));
  return checkpoint::ForkAsInit([&plan] { return RunNewTask(plan); });
}

// No checkpoint may outlast the start: none matches what the task does next.
Result<HostPid> ForkAfresh(const TaskPlan& plan, bool has_run) {
  SSI_ASSIGN(auto store,
             checkpoint::Store::OpenToWrite(plan.spec.checkpoints.directory));
  // It starts over its files, and may skip the work that it has reported.
  undo::DisplacedFiles displaced(store.directory());
  if (const Status whole = undo::PutBackMissing(store.directory(), displaced);
      !whole) {
    NotifyTaskUser(whole.error().message);
  }
  SSI_TRY(store.Prune(0));
  SSI_TRY(undo::Segments(store.directory()).RemoveAll());
  checkpoint::ObstacleNote::Remove(store.directory());
  SSI_TRY(store.MarkRunning());
  return ForkCommand(plan, has_run ? kStartsOver : 0);
}

Result<HostPid> ForkAgain(TaskPlan plan, const std::string& reason) {
  const std::string notice = fmt::format(
      "the {} starts again from the beginning:\n{}", JobWord(), reason);
  NotifyTaskUser(notice);
  plan.log_notice = LogNotice(plan, notice);
  return ForkAfresh(plan, /*has_run=*/true);
}

Planned<HostPid> ForkFromZero(TaskPlan plan, checkpoint::OtherWriters& others) {
  const CheckpointOptions& wanted = plan.spec.checkpoints;
  others.Look(plan.storage.disk);
  SSI_ASSIGN(
      plan.zero,
      RollBackToZero(wanted.directory,
                     wanted.restart.value_or(ChangedFiles::kRollBackExactly),
                     plan.spec.logs, others, NotifyTaskUser));
  return ForkCommand(plan, 0);
}

Planned<HostPid> ForkRestoredOrAfresh(const TaskPlan& plan) {
  using enum TaskRelay::StartOver;
  const std::string& directory = plan.spec.checkpoints.directory;
  // Drops an NFS client's cached lookups.
  (void)undo::ReadInfo(plan.spec.programs);
  SSI_ASSIGN(const SavedTask saved, InspectSavedTask(directory));
  if (saved == SavedTask::kNothing || plan.spec.start_over == kNow) {
    return ForkAfresh(plan, saved != SavedTask::kNothing);
  }
  if (saved == SavedTask::kVoid) {
    return ForkAgain(plan,
                     "its files stay as they are, since it could not be saved "
                     "after its first minute:\n" +
                         checkpoint::ObstacleNote::Read(directory)
                             .value_or(checkpoint::ObstacleNote())
                             .reason);
  }
  checkpoint::OtherWriters others;
  auto init =
      IsZero(saved) ? ForkFromZero(plan, others) : ForkRestored(plan, others);
  if (!init && saved == SavedTask::kHarmlessZero) {
    return ForkAgain(plan, init.error().reason);
  }
  if (init || init.error().verdict != RestartVerdict::kDamaged) {
    return init;
  }
  others.Look(plan.storage.disk);
  const Status prepared =
      plan.spec.start_over == kNever
          ? Fail(ErrorCode::kDenied, "it has done so before, in vain")
          : PrepareToStartOver(directory, others, NotifyTaskUser);
  if (!prepared) {
    return RefuseRestart(RestartVerdict::kDamaged,
                         "{}\nit does not start again, since {}",
                         init.error().reason, prepared.error().message);
  }
  return ForkAgain(plan, init.error().reason);
}

}  // namespace

int ResumeTask(const TaskPlan& plan) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::prctl(PR_SET_NAME, "ssi-relay");
  const auto init = ForkRestoredOrAfresh(plan);
  if (!init) {
    SendTaskMessage(
        kTaskSocketFd,
        {FrontMessage::Kind::kUnfit, std::to_underlying(init.error().verdict)},
        init.error().reason);
    return kOwnFailure;
  }
  CloseInheritedFds({}, Stderr::kLetGo);
  checkpoint::Reap(Raw(*init));
  return 0;
}

}  // namespace ssi
