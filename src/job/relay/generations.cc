#include "job/relay/generations.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <span>
#include <utility>

#include "base/clock.h"
#include "base/exit_status.h"
#include "base/unix_socket.h"
#include "checkpoint/criu/find_criu.h"
#include "checkpoint/criu/kerndat_cache.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/restart/shared_log.h"
#include "checkpoint/space/io_uring_filter.h"
#include "checkpoint/store/layout.h"
#include "checkpoint/store/scratch_directory.h"
#include "fs/shared/file_stat.h"
#include "job/front/front_log.h"
#include "job/relay/answer_query.h"
#include "job/relay/home_end.h"
#include "job/relay/lock_checkpoints.h"
#include "job/relay/memory_server.h"
#include "job/relay/restart_cpu.h"
#include "job/startup/run_supervisor.h"
#include "job/stats.h"
#include "job/whole/directory_metadata.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Timeouts for CRIU to restore a job from its images, and for a node to answer.
constexpr Nanos kRestoreTimeout = 10min;
constexpr Nanos kConnectLimit = 15s;
// Time for the old generation to answer the migration request.
constexpr Nanos kLeaveLimit = 2s;
constexpr Nanos kRegisterTimeout = 2s;
constexpr Nanos kYieldLimit = 10s;  // the kernel frees a job's memory

int Milliseconds(Nanos time) {
  return static_cast<int>(
      std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

std::string FirstLineOf(std::string_view log) {
  return std::string(WithoutProgramName(log.substr(0, log.find('\n'))));
}

// Waits until the job is restored and stopped, or returns why it is not.
Status AwaitRestored(const UniqueFd& socket, const UniqueFd& front,
                     Nanos limit) {
  std::string said;
  const SystemClock clock;
  const Nanos end = clock.Monotonic() + limit;
  for (;;) {
    std::array<pollfd, 2> wait = {pollfd{socket.get(), POLLIN, 0},
                                  pollfd{front.get(), 0, 0}};  // hangup only
    const Nanos left = end - clock.Monotonic();
    const int ready = left > Nanos(0)
                          ? ::poll(wait.data(), wait.size(), Milliseconds(left))
                          : 0;
    if (ready < 0 && errno == EINTR) {
      continue;
    }
    if (ready <= 0) {
      return Fail(ErrorCode::kGone, "it did not respond in time");
    }
    if (wait[1].revents != 0) {
      return Fail(ErrorCode::kGone, "ssirun was killed");
    }
    constexpr std::size_t kMaxRestoredMessageBytes = std::size_t{64} << 10;
    auto message = ReceiveWithFds(socket.get(), kMaxRestoredMessageBytes);
    FrontMessage head;
    if (!message || message->data.size() < sizeof head) {
      return Fail(
          ErrorCode::kGone, "{}",
          said.empty() ? "the job could not be restored" : FirstLineOf(said));
    }
    std::memcpy(&head, message->data.data(), sizeof head);
    const std::string_view text(
        reinterpret_cast<const char*>(message->data.data()) + sizeof head,
        message->data.size() - sizeof head);
    if (head.kind == FrontMessage::Kind::kRestored) {
      return {};
    }
    if (head.kind == FrontMessage::Kind::kLog ||
        head.kind == FrontMessage::Kind::kFailed) {
      said += text;
    }
  }
}

}  // namespace

Generations::Generations(JobOptions options, const UniqueFd& front,
                         const sigset_t& mask, std::string criu)
    : options_(std::move(options)),
      front_(front),
      mask_(mask),
      criu_(std::move(criu)),
      outputs_(options_.checkpoints.directory,
               [this](const std::string& text) { Tell(text); }) {}

Generations::~Generations() {
  checkpoint::KerndatCache::Forget();
  temporary_.reset();
  if (scratch_ && scratch_->source != JobDirectory::Parent()) {
    ::rmdir(scratch_->source.c_str());  // unless the job has results there
  }
}

Status Generations::Run(JobOptions options, const UniqueFd& front,
                        const sigset_t& mask) {
  SSI_ASSIGN(auto criu, checkpoint::FindCriu());  // fail early
  SSI_ASSIGN(UniqueFd proc, Open("/proc", O_RDONLY | O_DIRECTORY));
  options.node_proc = proc.get();
  RestartPoint from;
  if (options.checkpoints.restart) {
    SSI_ASSIGN(from, FindRestartPoint(options.checkpoints.directory));
    options.checkpoints.directory = from.directory;
  }
  SSI_ASSIGN(const auto lock, LockCheckpoints(options.checkpoints, front));
  Generations generations(std::move(options), front, mask, criu.path);
  generations.named_ = from.named;
  Status ran = generations.RunAll();
  if (!ran) {
    generations.outputs_.OnMessage(
        fmt::format("ssirun: {}\n", ran.error().message));
  }
  return ran;
}

void Generations::Tell(const std::string& text) const {
  const std::string message = fmt::format("ssirun: {}\n", text);
  outputs_.OnMessage(message);
  PrintViaFront(front_, message);
}

Status Generations::RunAll() {
  SSI_TRY(Prepare());
  auto started = StartLocal();
  if (!started) {
    temporary_->KeepContents();
  }
  SSI_ASSIGN(Generation first, std::move(started));
  // A supervisor that starts CMD does not wait for kGo, and may have exited.
  if (restarted_) {
    SSI_TRY(Go(first));
  }
  std::optional<Generation> generation(std::move(first));
  while (generation) {
    Generation now = *std::exchange(generation, std::nullopt);
    SSI_ASSIGN(auto next, RunOne(std::move(now)));
    if (next) {
      generation.emplace(*std::move(next));
    }
  }
  return {};
}

Status Generations::Prepare() {
  if (::isatty(STDIN_FILENO) == 0) {
    input_digest_.emplace();
  }
  if (options_.checkpoints.restart) {
    return PrepareNext();
  }
  options_.saving = SettingsOf(options_.checkpoints, std::nullopt);
  NoteSharedLogs({}, options_.saving);
  SSI_ASSIGN(temporary_, JobDirectory::Make());
  return {};
}

// An automatic restart cannot truncate a file that others also write to, so the
// relay must forward and log that output. stderr is usually shared.
checkpoint::Streams::FdFlags Generations::OwnFiles() const {
  auto files = restarted_ ? FilesAmong(restarted_->manifest())
                          : checkpoint::Streams::kAll;
  if (options_.saving.goes_back()) {
    const std::string output = TargetOf("/proc/self/fd/1");
    const bool appends = (::fcntl(STDOUT_FILENO, F_GETFL) & O_APPEND) != 0;
    files[STDOUT_FILENO] =
        files[STDOUT_FILENO] && !appends &&
        !std::ranges::contains(options_.saving.shared_logs(), output) &&
        !checkpoint::IsOpenElsewhere(output);
    files[STDERR_FILENO] = files[STDERR_FILENO] && files[STDOUT_FILENO] &&
                           TargetOf("/proc/self/fd/2") == output;
  }
  return files;
}

Result<checkpoint::Streams> Generations::MakeStreams() {
  auto files = OwnFiles();
  files[STDOUT_FILENO] &= !outputs_.NeedsRelay(STDOUT_FILENO);
  files[STDERR_FILENO] &= !outputs_.NeedsRelay(STDERR_FILENO);
  checkpoint::RevalidateFile(STDOUT_FILENO);
  checkpoint::RevalidateFile(STDERR_FILENO);
  SSI_ASSIGN(auto streams, checkpoint::Streams::Make(files));
  if (restarted_ && !auto_restarted_) {
    SSI_TRY(restarted_->GiveInput(streams));
  } else if (restarted_ && !streams.InputIsFile()) {
    if (!logs_.input.Text()) {
      return Fail(ErrorCode::kUnsupported,
                  "the job has read more standard input since its last "
                  "checkpoint than was kept: it cannot roll back");
    }
    streams.BeginInputWith(*logs_.input.Text(), input_ended_);
  }
  return streams;
}

Status Generations::Fork(Generation& generation,
                         const std::function<int(UniqueFd)>& main) {
  SSI_ASSIGN(auto sockets, MakeSocketPair(SOCK_SEQPACKET));
  const pid_t first_pid = checkpoint::RandomFirstPid();
  auto begin = [&] {
    if (generation.space && !restarted_) {
      (void)checkpoint::ContinuePidsAfter(first_pid);
    }
    generation.streams.Enter();
    return main(std::move(sockets.second));
  };
  HostPid& pid = generation.child_pid;
  if (generation.space) {
    SSI_ASSIGN(pid, generation.space->Fork(checkpoint::Numbers::kNext, begin));
  } else {
    pid = HostPid{::fork()};
    if (Raw(pid) < 0) {
      return FailErrno(errno, "fork");
    }
    if (Raw(pid) == 0) {
      ::_exit(begin());
    }
  }
  SSI_ASSIGN(generation.process, PidFdOpen(Raw(pid)));
  generation.socket = std::move(sockets.first);
  generation.streams.LetGo();
  return {};
}

Result<Generations::Generation> Generations::StartLocal() {
  SSI_ASSIGN(auto streams, MakeStreams());
  SSI_ASSIGN(auto space, checkpoint::JobNamespaces::Make(
                             restarted_ ? std::optional(restarted_->Clocks())
                                        : std::nullopt,
                             streams.terminal(), scratch_));
  if (options_.verbose && !restarted_) {
    PrintViaFront(front_,
                  "ssirun: the job sees only its own processes; other users' "
                  "files appear owned by nobody; set-uid has no effect\n");
  }
  SendToFront(front_, FrontMessage::Kind::kApart, 0);
  Generation generation{std::move(space), {}, {}, {}, std::move(streams)};
  SSI_ASSIGN(auto queries, MakeSocketPair(SOCK_SEQPACKET));
  generation.queries = std::move(queries.first);
  JobOptions options = options_;
  options.relay_queries = queries.second.get();
  options.file_outputs = PipesToFiles(generation.streams.outputs());
  if (restarted_) {
    options.undo_log = restarted_->UndoLog();
    options.restore = [this] {
      return restarted_->Restore(criu_);
    };
  }
  SSI_TRY(Fork(generation, [&](UniqueFd socket) {
    ::setenv("TMPDIR", temporary_->path().c_str(), 1);
    if (!options.checkpoints.directory.empty()) {
      // If this fails, a checkpoint names any ring.
      (void)checkpoint::DenyIoUring(options.saving.io_uring());
    }
    return RunHomeSupervisor(std::move(options), std::move(socket), mask_);
  }));
  if (restarted_) {
    SSI_TRY(AwaitRestored(generation.socket, front_, kRestoreTimeout));
  }
  return generation;
}

Result<Generations::Generation> Generations::StartRemote(
    const wire::JobMoved& moved) {
  // The other streams are pipes on the remote node.
  checkpoint::Streams::FdFlags files{};
  for (std::size_t stream = 0; stream < files.size(); ++stream) {
    files.at(stream) =
        std::ranges::contains(moved.files(), static_cast<int>(stream));
  }
  SSI_ASSIGN(auto streams, checkpoint::Streams::Make(files));
  Generation generation{std::nullopt, {}, {}, {}, std::move(streams)};
  SSI_ASSIGN(auto queries, MakeSocketPair(SOCK_SEQPACKET));
  generation.queries = std::move(queries.first);
  MigratedJob away;
  away.relay_queries = queries.second.get();
  away.output_files = RelayedOutputFiles(generation.streams);
  away.where = moved;
  away.front = options_.front;
  away.command = options_.command;
  away.near = options_.near;
  away.checkpoints = options_.checkpoints.directory;
  away.goes_back = options_.saving.goes_back();
  away.verbose = options_.verbose;
  away.debug = options_.debug;
  SSI_TRY(Fork(generation, [&](UniqueFd socket) {
    return RunHomeEnd(std::move(away), std::move(socket));
  }));
  SSI_TRY(AwaitRestored(generation.socket, front_, kConnectLimit));
  restarted_.reset();
  return generation;
}

Result<Generations::Generation> Generations::Follow(
    const wire::JobMoved& moved) {
  options_.history = moved.history();
  if (moved.directory().empty()) {
    return StartRemote(moved);
  }
  SSI_ASSIGN(
      RestartPlan plan,
      AsResult(PlanRestart({.subject = RestartRequest::Subject::kMigration,
                            .directory = moved.directory()})));
  RestartedJob& back = plan.job;
  if (scratch_) {
    back.UseScratch(*scratch_);
  }
  SSI_TRY(RestoreDirectoryMetadata(
      temporary_->path(),
      fmt::format("{}/{}", moved.directory(), kMetadataFileName),
      [&back] { return back.SettleFiles(); }));
  options_.checkpoints.job_started_at = back.started_at();
  auto before = std::exchange(restarted_, std::move(back));
  auto_restarted_ = false;
  auto generation = StartLocal();
  auto given = generation
                   ? RequestMemory(moved.directory(), generation->child_pid)
                   : std::unexpected(generation.error());
  if (!given) {
    restarted_ = std::move(before);
    return std::unexpected(given.error());
  }
  return generation;
}

Result<Generations::Generation> Generations::FollowUnlessEnded(Relay& relay) {
  SSI_ASSIGN(Generation there, Follow(*relay.moved()));
  if (!relay.CommandHasEnded()) {
    return there;
  }
  // A home end needs a moment to tell its node.
  there.socket.Reset();
  pollfd exited{there.process.get(), POLLIN, 0};
  ::poll(&exited, 1, Milliseconds(kLeaveLimit));
  return Fail(ErrorCode::kGone, "the job has ended");
}

Status Generations::Go(const Generation& generation) {
  const FrontMessage go{FrontMessage::Kind::kGo, 0};
  return SendWithFds(generation.socket.get(), std::as_bytes(std::span(&go, 1)),
                     {});
}

// The supervisor or home end connects to the daemon before its first message.
void Generations::AwaitRegistered(const Generation& generation) {
  pollfd speaks{generation.socket.get(), POLLIN, 0};
  ::poll(&speaks, 1, Milliseconds(kRegisterTimeout));
}

void Generations::End(Generation& generation, Relay& relay) {
  relay.CloseSupervisorSocket();
  if (generation.space) {
    generation.space->End();
    return;
  }
  if (relay.moved()) {
    // Kill the home end if it still runs; the stopped remote job exits by
    // itself.
    (void)::syscall(SYS_pidfd_send_signal, generation.process.get(), SIGKILL,
                    nullptr, 0);
  }
  siginfo_t unused{};
  while (::waitid(P_PIDFD, static_cast<id_t>(generation.process.get()), &unused,
                  WEXITED) != 0 &&
         errno == EINTR) {
  }
}

void Generations::ReportMove(const Generation& next) const {
  if (options_.verbose) {
    const bool is_remote_file =
        !next.space && next.streams.files()[STDERR_FILENO];
    PrintViaFront(
        is_remote_file ? next.socket : front_,
        fmt::format("ssirun: {}\n", options_.history.lines().rbegin()->text()));
  }
}

void Generations::ReportStats(wire::JobStats stats) const {
  if (options_.stats_fd < 0) {
    return;
  }
  if (!stats.processes().empty()) {
    stats.mutable_processes(0)->set_pid(options_.front);
  }
  stats.set_seconds(InSeconds(SystemClock().Monotonic() - began_));
  if (auto written = WriteStats(stats, options_.stats_fd); !written) {
    PrintViaFront(
        front_, fmt::format("ssirun: --stats: {}\n", written.error().message));
  }
}

void Generations::Observe(Relay& relay, const Generation& generation) {
  relay.input_digest = input_digest_ ? &*input_digest_ : nullptr;
  relay.on_stats = [this](wire::JobStats stats) {
    ReportStats(std::move(stats));
  };
  relay.on_end = [this](const FrontMessage& end) {
    ExplainCpuFault(end, options_.saving, options_.checkpoints.directory,
                    front_);
  };
  relay.on_saved = [this, &generation] {
    outputs_.OnSaved();
    if (options_.saving.goes_back()) {
      others_.Look(temporary_->path(),
                   generation.space ? generation.space->init() : HostPid{});
    }
  };
  relay.on_settled = [this](checkpoint::SettledStreams& streams) {
    streams.output_segment = outputs_.OnSettled(streams);
  };
  relay.on_message = [this](std::string_view text) {
    outputs_.OnMessage(text);
  };
}

Result<std::optional<Generations::Generation>> Generations::RunOne(
    Generation generation) {
  SSI_ASSIGN(UniqueFd to_front, Duplicate(front_.get()));
  SSI_TRY(outputs_.Attach(generation.streams));
  Relay relay(std::move(to_front), std::move(generation.socket),
              generation.process.get(), std::move(generation.streams),
              options_.saving.goes_back() ? &logs_ : nullptr);
  relay.ServeQueries(std::move(generation.queries), HostPid{options_.front});
  Observe(relay, generation);
  relay.Run();
  std::optional<Generation> next;
  while (relay.moved() && !next) {
    relay.LendStreams();
    auto there = FollowUnlessEnded(relay);
    const bool yields = there && relay.moved()->yields();
    if (yields) {
      relay.Yield(kYieldLimit);
    }
    if (auto gone = there ? Go(*there) : std::unexpected(there.error());
        !gone && !yields) {
      relay.AbortMigration(gone.error().message);
      relay.Run();
    } else {
      next.emplace(*std::move(there));
      ReportMove(*next);
      AwaitRegistered(*next);
      relay.Leave(kLeaveLimit);
    }
  }
  End(generation, relay);
  // Clean up after an interrupted migration or checkpoint.
  checkpoint::ScratchDirectory::RemoveStale();
  relay.Finish();
  if (next) {
    return next;
  }
  if (relay.ended_well() && !options_.checkpoints.directory.empty()) {
    checkpoint::MarkJobFinished(options_.checkpoints.directory);
  }
  if (!relay.goes_back()) {
    return std::nullopt;
  }
  SSI_ASSIGN(Generation again, AutoRestart(relay));
  return std::optional(std::move(again));
}

}  // namespace ssi
