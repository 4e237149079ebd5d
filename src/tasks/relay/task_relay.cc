#include "tasks/relay/task_relay.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <deque>
#include <filesystem>

#include "base/disabled_features.h"
#include "base/path_names.h"
#include "base/unix_socket.h"
#include "base/wording.h"
#include "checkpoint/criu/find_criu.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/space/io_uring_filter.h"
#include "checkpoint/space/job_namespaces.h"
#include "checkpoint/space/setup_report.h"
#include "job/front/front_log.h"
#include "process/procfs/process_handle.h"
#include "process/procfs/processes.h"
#include "process/procfs/threads.h"
#include "supervisor/tracer/id_proxy.h"
#include "tasks/relay/left_files.h"
#include "tasks/relay/private_directories.h"
#include "tasks/relay/task_init.h"
#include "tasks/relay/task_messages.h"
#include "tasks/relay/task_resume.h"

namespace ssi {

namespace {

// For processes that outlive the command.
constexpr std::chrono::seconds kBackgroundGrace{2};

const Result<checkpoint::Criu>& CriuForTasks() {
  static const Result<checkpoint::Criu> criu = checkpoint::FindCriu();
  return criu;
}

bool IsMissingOnServer(const std::string& path) {
  struct statx unused{};
  return ::statx(AT_FDCWD, path.c_str(), AT_STATX_FORCE_SYNC, STATX_MTIME,
                 &unused) != 0 &&
         errno == ENOENT;
}

// An NFS client remembers a failed lookup until it has fetched the attributes
// of the parent.
bool IsReallyMissing(const std::string& path) {
  const std::string parent = DirectoryOf(path);
  return (IsMissingOnServer(parent) && IsReallyMissing(parent)) ||
         IsMissingOnServer(path);
}

// The task host's end of the socket to the task's processes. Its child is the
// init of a new task (task_init.h), or else the init's parent (task_resume.h).
class ForkedTask final : public TaskRelay {
 public:
  ForkedTask(Loop& loop, Hooks hooks, OwnedStorage storage)
      : loop_(loop),
        hooks_(std::move(hooks)),
        storage_(std::move(storage)),
        grace_(loop),
        settle_timer_(loop),
        later_(loop) {}

  // The private files are removed only once nothing can add to them.
  ~ForkedTask() override {
    if (child_ > 0 && state_ != State::kEnded) {
      KillProcesses();
      (void)init_process_.AwaitExit(std::chrono::seconds(5));
    }
  }
  ForkedTask(const ForkedTask&) = delete;
  ForkedTask& operator=(const ForkedTask&) = delete;

  Status Fork(const TaskPlan& plan) {
    own_paths_ = plan.spec.own_paths;
    scratch_origins_ = plan.spec.scratch_origins;
    uses_node_directories_ = plan.spec.uses_node_directories;
    port_ = plan.spec.port;
    has_container_server_ = plan.ServesContainers();
    shield_ = plan.spec.is_shielded ? plan.shield : nullptr;
    SSI_ASSIGN(auto sockets, MakeSocketPair(SOCK_SEQPACKET));
    SSI_TRY(SetNonBlocking(sockets.first.get(), true));
    SSI_ASSIGN(auto proxy, MakeSocketPair(SOCK_SEQPACKET));
    SSI_TRY(SetNonBlocking(proxy.first.get(), true));
    if (IsReallyMissing(plan.spec.checkpoints.directory)) {
      SSI_ASSIGN(const HostPid init, checkpoint::ForkAsInit([&] {
                   DetachFromTaskHost(plan.spec, sockets.second.get(),
                                      proxy.second.get());
                   return RunNewTask(plan);
                 }));
      child_ = init_ = Raw(init);
    } else {
      state_ = State::kRestoring;
      child_ = ::fork();
      if (child_ < 0) {
        return FailErrno(errno, "fork");
      }
      if (child_ == 0) {
        DetachFromTaskHost(plan.spec, sockets.second.get(), proxy.second.get());
        ::_exit(ResumeTask(plan));
      }
    }
    socket_ = std::move(sockets.first);
    watch_.emplace(loop_, socket_.get(), [this] { Receive(); });
    id_proxy_ = std::move(proxy.first);
    id_watch_.emplace(loop_, id_proxy_.get(), [this] {
      if (const Status served = ServeIdCall(id_proxy_.get());
          !served && served.error().code != ErrorCode::kRetry) {
        ::shutdown(id_proxy_.get(), SHUT_RDWR);  // the init must not wait
        id_watch_->Stop();
      }
    });
    return {};
  }

  void Checkpoint(std::function<void(const Result<unsigned>&)> done,
                  When when) override {
    Enqueue({Kind::kTake, std::move(done), when});
  }

  void SaveAndStop(std::function<void(const Error&)> failed) override {
    if (state_ == State::kRestoring) {
      Conclude({End::Kind::kSaved, 0, ""});
      KillProcesses();
      return;
    }
    Enqueue({Kind::kTakeAndStop,
             [failed = std::move(failed)](const Result<unsigned>& taken) {
               if (failed) {
                 failed(taken.error());
               }
             }});
  }

  void AllowReconnects() override {
    SendTaskMessage(socket_.get(), {Kind::kReconnect});
  }

  [[nodiscard]] std::vector<pid_t> Processes() const override {
    if (init_ <= 0 || child_status_) {
      return {};
    }
    // CRIU's launcher is in the init's session.
    std::vector<pid_t> roots = ChildrenOf(init_);
    std::erase_if(roots, [this](pid_t pid) {
      return ::getsid(pid) == init_ ||
             ReadThreadName(HostPid{pid}).value_or("") ==
                 checkpoint::kSnapshotName;
    });
    std::ranges::stable_partition(
        roots, [this](pid_t pid) { return pid == command_; });
    return WithDescendants(std::move(roots));
  }

  [[nodiscard]] const checkpoint::SaveCost& cost() const override {
    return cost_;
  }

  [[nodiscard]] std::uint16_t port() const override { return port_; }

  [[nodiscard]] bool HasStartedOver() const override { return starts_over_; }

  [[nodiscard]] bool HasToldOfResume() const override { return has_told_; }

  [[nodiscard]] bool HasCheckpointZero() const override { return has_zero_; }

  [[nodiscard]] bool IsShielded() const override {
    return shield_ && shield_->IsComplete();
  }

  [[nodiscard]] bool HasPendingSigterm() const override {
    return std::ranges::any_of(Processes(), [](pid_t pid) {
      return HasPendingSignal(HostPid{pid}, SIGTERM);
    });
  }

  [[nodiscard]] std::uint64_t PrivateFileSize() const override {
    const PrivateStorage paths = storage_.Paths();
    std::uint64_t bytes =
        SizeOfPrivateStorage(paths.disk) + SizeOfPrivateStorage(paths.memory);
    for (const std::string& path : own_paths_) {
      bytes += SizeOfPrivateStorage(path);
    }
    return bytes;
  }

  void Kill() override {
    Conclude({End::Kind::kExited, SIGKILL, ""});
    KillProcesses();
  }

  Result<std::vector<std::string>> LeaveFiles() override {
    // A restore that was cut short has left incomplete files.
    return has_started_ && storage_.disk
               ? MoveFilesToNode(storage_.Paths(), scratch_origins_)
               : std::vector<std::string>();
  }

  [[nodiscard]] pid_t child() const override { return child_; }

  void OnChildExited(int wait_status) override {
    child_status_ = wait_status;
    later_.Call([this] {
      if (!Receive()) {
        return;
      }
      if (init_process_.valid() && init_ != child_) {
        watch_.reset();
        init_exit_.emplace(loop_, init_process_, [this] { Finish(); });
      } else {
        Finish();
      }
    });
  }

 private:
  using Kind = FrontMessage::Kind;

  enum class State : std::uint8_t {
    kRestoring,  // nothing runs before kGo
    kStarting,
    kRunning,
    kEnding,  // `end_` is known, but processes may remain
    kEnded,
  };

  struct Request {
    Kind kind;
    std::function<void(const Result<unsigned>&)> done;
    When when = When::kNow;
  };

  // Calls a copy, since a hook may destroy this object.
  template <typename Hook, typename... Arguments>
  static void Call(const Hook& hook, const Arguments&... arguments) {
    if (hook) {
      Hook{hook}(arguments...);
    }
  }

  // Returns false if a hook has destroyed this object.
  bool Receive() {
    for (const std::weak_ptr alive = alive_; !alive.expired();) {
      const auto message = ReceiveTaskMessage(socket_.get());
      if (!message) {
        if (message.error().code != ErrorCode::kRetry) {
          watch_.reset();
        }
        return true;
      }
      OnMessage(message->head, message->text);
    }
    return false;
  }

  void OnMessage(const FrontMessage& head, const std::string& text) {
    if (head.kind == Kind::kLog) {
      Call(head.value == kOnlyIfVerbose ? hooks_.on_detail : hooks_.on_notice,
           OnOneLine(WithoutProgramName(text)));
    } else if (head.kind == Kind::kNotStarted) {
      Conclude({End::Kind::kError, 0, OnOneLine(WithoutProgramName(text))});
      KillProcesses();
    } else if (head.kind == Kind::kStopped) {
      SendTaskMessage(socket_.get(), {Kind::kAwake});
    } else if (head.kind == Kind::kExited || head.kind == Kind::kKilled) {
      OnCommandEnded(head.kind == Kind::kExited ? W_EXITCODE(head.value, 0)
                                                : head.value);
      const bool is_only_server_left =
          has_container_server_ && Processes().empty();
      grace_.Start(is_only_server_left ? Nanos(0) : kBackgroundGrace, [this] {
        if (!Processes().empty()) {
          Call(hooks_.on_notice,
               fmt::format("its background processes were killed: a {} with "
                           "checkpoints must wait for them",
                           JobWord()));
        }
        KillProcesses();
      });
    } else if (head.kind == Kind::kResumed) {
      settle_timer_.Stop();
      Call(hooks_.on_thawed);
    } else if (head.kind == Kind::kUnsavable) {
      OnUnsavable(text);
    } else if (state_ == State::kRunning) {
      OnCheckpointMessage(head, text);
    } else if (state_ != State::kEnding) {
      OnStartMessage(head, text);
    }
  }

  void OnCommandEnded(int wait_status) {
    const bool got_sigill =
        wait_status == SIGILL || wait_status == W_EXITCODE(128 + SIGILL, 0);
    if (got_sigill && !missing_cpu_features_.empty()) {
      Conclude({End::Kind::kUnfit, 0,
                "it got SIGILL, probably because the CPU here lacks " +
                    missing_cpu_features_});
    } else {
      Conclude({End::Kind::kExited, wait_status, ""});
    }
  }

  void OnStartMessage(const FrontMessage& head, const std::string& text) {
    if (head.kind == Kind::kOffsets) {
      text.copy(reinterpret_cast<char*>(offsets_.data()), sizeof offsets_);
    } else if (head.kind == Kind::kSettled) {
      missing_cpu_features_ = text;
    } else if (head.kind == Kind::kToldInLog) {
      has_told_ = true;
    } else if (head.kind == Kind::kPort) {
      port_ = static_cast<std::uint16_t>(head.value);
    } else if (head.kind == Kind::kRestored) {
      starts_over_ = head.value == kStartsOver;
      state_ = State::kStarting;
      SendTaskMessage(socket_.get(), {Kind::kGo});
    } else if (head.kind == Kind::kSaved) {
      has_zero_ = true;
    } else if (head.kind == Kind::kStarted) {
      state_ = State::kRunning;
      has_started_ = true;
      command_ = head.value;
      if (init_ != child_) {
        OpenInit();
      }
      SendRequest();
      Call(hooks_.on_started, offsets_);
    } else if (head.kind == Kind::kUnfit) {
      Conclude({End::Kind::kUnfit, 0, OnOneLine(text),
                static_cast<RestartVerdict>(head.value)});
    }
  }

  void OnCheckpointMessage(const FrontMessage& head, const std::string& text) {
    if (head.kind == Kind::kSettle && shield_ && !IsShielded()) {
      // The task may have got a SIGTERM that its host is about to get.
      settle_timer_.Start(kShutdownSkew, [this, head] { Settle(head.value); });
    } else if (head.kind == Kind::kSettle) {
      Settle(head.value);
    } else if (head.kind == Kind::kSaveCost) {
      text.copy(reinterpret_cast<char*>(&cost_), sizeof cost_);
    } else if (head.kind == Kind::kSaved) {
      Call(hooks_.on_checkpoint, static_cast<unsigned>(head.value));
    } else if (head.kind == Kind::kTaken) {
      Answer(static_cast<unsigned>(head.value));
    } else if (head.kind == Kind::kNotTaken) {
      Answer(Fail(ErrorCode::kUnsupported, "{}", OnOneLine(text)));
    }
  }

  void OnUnsavable(const std::string& reason) {
    if (state_ < State::kEnding) {
      Call(hooks_.on_checkpoint_failed, OnOneLine(reason));
    }
    if (state_ < State::kEnding && !std::exchange(told_unsavable_, true)) {
      Call(hooks_.on_unsavable,
           fmt::format("the {} cannot be saved at present, and repeats its "
                       "work if its node ends: {}",
                       JobWord(), OnOneLine(reason)));
    }
  }

  void Settle(int request) {
    const std::weak_ptr alive = alive_;
    const auto offsets = hooks_.settle_streams();
    if (alive.expired()) {
      return;
    }
    if (offsets) {
      SendTaskMessage(
          socket_.get(), {Kind::kOffsets, request},
          {reinterpret_cast<const char*>(offsets->data()), sizeof *offsets});
    } else {
      SendTaskMessage(socket_.get(), {Kind::kNoOffsets, request},
                      offsets.error().message);
    }
  }

  void Enqueue(Request request) {
    requests_.push_back(std::move(request));
    if (requests_.size() == 1) {
      SendRequest();
    } else if (std::exchange(requests_.front().when, When::kNow) ==
               When::kInTurn) {
      SendTaskMessage(socket_.get(), {Kind::kHurry});
    }
  }

  void SendRequest() {
    if (state_ == State::kRunning && !requests_.empty()) {
      const Request& request = requests_.front();
      SendTaskMessage(socket_.get(),
                      {request.kind, request.when == When::kInTurn ? 1 : 0});
    }
  }

  void Answer(const Result<unsigned>& taken) {
    if (requests_.empty()) {
      return;
    }
    const Request request = std::move(requests_.front());
    requests_.pop_front();
    if (taken && request.kind == Kind::kTakeAndStop) {
      Conclude({End::Kind::kSaved, 0, ""});
      return;
    }
    SendRequest();
    Call(request.done, taken);
  }

  void OpenInit() {
    if (child_status_ || init_process_.valid()) {
      return;
    }
    if (init_ != child_) {
      const std::vector<pid_t> children = ChildrenOf(child_);
      init_ = children.empty() ? -1 : children.front();
    }
    init_process_ = ProcessHandle::Open(init_).value_or(ProcessHandle());
  }

  // The init dies with its parent, and the task with the init.
  void KillProcesses() {
    if (!child_status_) {
      OpenInit();
      ::kill(child_, SIGKILL);
    }
  }

  // The first cause counts.
  void Conclude(End end) {
    if (state_ < State::kEnding) {
      state_ = State::kEnding;
      end_ = std::move(end);
      settle_timer_.Stop();
    }
  }

  void Finish() {
    Conclude(
        {End::Kind::kError, *child_status_, "the task's supervisor has died"});
    state_ = State::kEnded;
    init_exit_.reset();
    watch_.reset();
    socket_.Reset();
    grace_.Stop();
    id_watch_.reset();
    id_proxy_.Reset();
    RemoveMountPoints(storage_.disk->path());
    if (!uses_node_directories_ || end_.kind != End::Kind::kExited) {
      storage_.disk.reset();
      storage_.memory.reset();
    }
    Call(hooks_.on_ended, End(end_));
  }

  Loop& loop_;
  Hooks hooks_;
  OwnedStorage storage_;
  std::map<std::string, std::string> scratch_origins_;
  std::vector<std::string> own_paths_;
  State state_ = State::kStarting;
  End end_;
  pid_t child_ = -1;
  std::optional<int> child_status_;
  pid_t init_ = -1;
  ProcessHandle init_process_;  // once needed
  std::optional<ExitWatch> init_exit_;
  pid_t command_ = 0;  // 0: the init's first child
  StreamOffsets offsets_{};
  std::uint16_t port_ = 0;
  checkpoint::SaveCost cost_;
  std::deque<Request> requests_;  // while kRunning, the first has been sent
  std::string missing_cpu_features_;
  bool uses_node_directories_ = false;
  bool has_started_ = false;
  bool starts_over_ = false;
  bool has_told_ = false;
  bool has_zero_ = false;
  bool has_container_server_ = false;
  bool told_unsavable_ = false;
  UniqueFd socket_;
  std::optional<ReadWatch> watch_;
  UniqueFd id_proxy_;
  std::optional<ReadWatch> id_watch_;
  std::shared_ptr<SignalShield> shield_;
  Timer grace_;
  Timer settle_timer_;
  Later later_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace

Status TaskRelay::CheckSupport() {
  if (IsFeatureDisabled("user_namespace")) {
    return Fail(ErrorCode::kUnsupported, "user namespaces are not available");
  }
  SSI_TRY(CriuForTasks());
  SSI_TRY(MakePrivateStorage(""));
  checkpoint::PrepareToDenyIoUring();
  SSI_ASSIGN(
      const HostPid init, checkpoint::ForkAsInit([] {
        return checkpoint::SetUpAsInit(checkpoint::ClockTimes::Now()) ? 0 : 1;
      }));
  if (checkpoint::Reap(Raw(init)) != 0) {
    return Fail(ErrorCode::kUnsupported,
                "its user namespaces do not allow a task its own /proc and "
                "clocks (`ssictl check` tells more)");
  }
  return {};
}

Result<std::unique_ptr<TaskRelay>> TaskRelay::Start(Loop& loop,
                                                    const Spec& spec,
                                                    Hooks hooks) {
  if (spec.command.empty() || !spec.checkpoints.directory.starts_with('/') ||
      !spec.programs.starts_with('/')) {
    return Fail(ErrorCode::kInvalid,
                "a task needs a command and absolute checkpoint directories");
  }
  std::error_code error;
  const std::string directory = std::filesystem::current_path(error);
  if (error) {
    return FailErrno(error.value(), "the working directory");
  }
  SSI_ASSIGN(const auto criu, CriuForTasks());
  SSI_ASSIGN(auto storage, OwnedStorage::Make(spec));
  SSI_ASSIGN(const auto shield, SignalShield::Make(spec.hold));
  const TaskPlan plan{spec,
                      directory,
                      criu.path,
                      storage.Paths(),
                      PlanDirectories(spec, directory, criu.path),
                      checkpoint::RandomFirstPid(),
                      shield};
  auto task =
      std::make_unique<ForkedTask>(loop, std::move(hooks), std::move(storage));
  SSI_TRY(task->Fork(plan));
  return task;
}

}  // namespace ssi
