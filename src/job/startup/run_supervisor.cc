#include "job/startup/run_supervisor.h"

#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cstring>
#include <optional>
#include <span>

#include "base/exit_status.h"
#include "base/fd_reserve.h"
#include "base/log.h"
#include "base/unix_socket.h"
#include "checkpoint/sockets/lost_connections.h"
#include "checkpoint/sockets/tcp_delivery.h"
#include "deputy/stand_in/fd_exporter.h"
#include "job/front/front_log.h"
#include "job/home_supervisor.h"
#include "job/save/file_options.h"
#include "process/procfs/processes.h"
#include "process/procfs/stat_fields.h"
#include "process/relay_queries.h"

namespace ssi {

namespace {

Result<Launch> Started(const JobOptions& options, const sigset_t& mask) {
  if (options.task) {
    return Launch::Begun(options.task->command);
  }
  bool placed = !options.moves_whole && (options.best || !options.on.empty());
  return Launch::Fork(options.command, mask,
                      options.explain ? Trace::kCalls
                      : placed        ? Trace::kFromExec
                                      : Trace::kNo,
                      options.InOwnNamespaces() ? CommandSession::kOwn
                                                : CommandSession::kCallers);
}

// Restores CMD and waits for kGo. Another stopped copy of the job may exist
// elsewhere; the relay decides which one runs.
Result<Launch> Restored(const JobOptions& options, const UniqueFd& front) {
  (void)::signal(SIGCHLD, SIG_DFL);  // the restore waits for children
  // The default logger would write to the job's standard output.
  LogToStderr("ssirun", LogLevel::kWarning);
  SSI_ASSIGN(pid_t pid, options.restore());
  const FrontMessage restored{FrontMessage::Kind::kRestored, 0};
  SSI_TRY(SendWithFds(front.get(), std::as_bytes(std::span(&restored, 1)), {}));
  auto answer = ReceiveWithFds(front.get(), sizeof restored);
  FrontMessage go;
  if (!answer || answer->data.size() != sizeof go) {
    ::_exit(kOwnFailure);
  }
  std::memcpy(&go, answer->data.data(), sizeof go);
  if (go.kind != FrontMessage::Kind::kGo) {
    ::_exit(kOwnFailure);
  }
  return Launch::Adopt(pid);
}

std::vector<int> FdsToKeep(const JobOptions& options) {
  std::vector<int> keep = checkpoint::HeldTcpFds();
  keep.append_range(checkpoint::LostConnections::OfJob().Fds());
  if (options.stats_fd >= 0) {
    keep.push_back(options.stats_fd);
  }
  if (options.InOwnNamespaces()) {
    keep.push_back(options.node_proc);
  }
  if (options.relay_queries >= 0) {
    keep.push_back(options.relay_queries);
  }
  if (options.begun) {
    keep.push_back(options.begun->daemon);
  }
  if (options.task) {
    keep.insert(keep.end(), options.task->fds.begin(), options.task->fds.end());
  }
  return keep;
}

}  // namespace

int RunHomeSupervisor(JobOptions options, UniqueFd front,
                      const sigset_t& mask) {
  const bool begun = options.begun.has_value();
  options.standard_error =
      begun ? options.begun->standard_error : StandardError::Now();
  // Also inherits the processes that criu leaves behind after a restore.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  auto launch = begun             ? Launch::Begun(options.begun->command)
                : options.restore ? Restored(options, front)
                                  : Started(options, mask);
  // CMD has inherited the caller's disposition by now. SIG_IGN here would hide
  // the exits of children.
  (void)::signal(SIGCHLD, SIG_DFL);
  if (!begun) {
    LeaveGroup(ParentOf(HostPid{options.front}));
  }
  ::prctl(PR_SET_NAME, kSupervisorName);
  std::vector<int> keep = FdsToKeep(options);
  keep.push_back(front.get());
  if (launch) {
    auto more = launch->descriptors();
    keep.insert(keep.end(), more.begin(), more.end());
  }
  CloseInheritedFds(keep, Stderr::kLetGo);
  RaiseFileLimit();  // CMD, forked earlier, keeps its limit
  ReserveSpareFds();
  std::optional<FdExporter> shown;
  if (options.InOwnNamespaces()) {
    MergeFileOptions(options);
    UseRelay(options.relay_queries, options.file_outputs);
    shown.emplace();
  }
  Loop loop;
  checkpoint::DeliverTcpOn(loop);
  HomeSupervisor job(loop, options, std::move(front));
  LogToFront([&job](std::string_view line) { job.SendLog(line); },
             options.debug     ? Verbosity::kDebug
             : options.verbose ? Verbosity::kVerbose
                               : Verbosity::kNo);
  if (!launch) {
    return job.FailStart(launch.error().message, kOwnFailure);
  }
  const Loop::Work work(loop);
  if (auto failed = job.Start(*std::move(launch))) {
    return *failed;
  }
  loop.RunWithBusyPoll();
  // Nothing is left to flush, and the kernel cleans up faster than destructors.
  ::_exit(0);
}

}  // namespace ssi
