#include "tasks/runs/debug_sessions.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>

#include "base/spawn.h"
#include "job/debug/run_beside.h"
#include "process/procfs/processes.h"

namespace ssi::tasks {

namespace {

constexpr Nanos kDebugSilenceLimit = std::chrono::seconds(30);

// The command's stdin, stdout and stderr, and this process's ends of them.
struct DebugStreams {
  std::array<UniqueFd, 3> theirs;
  std::array<UniqueFd, 3> ours;
};

Result<DebugStreams> MakeDebugTerminal() {
  DebugStreams streams;
  SSI_ASSIGN(streams.ours[0], Open("/dev/ptmx", O_RDWR | O_NOCTTY));
  const int master = streams.ours[0].get();
  ::unlockpt(master);
  streams.theirs[0] =
      UniqueFd(::ioctl(master, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC));
  if (!streams.theirs[0].valid()) {
    return FailErrno(errno, "open a pseudo-terminal");
  }
  SSI_ASSIGN(streams.ours[1], Duplicate(master));
  SSI_ASSIGN(streams.theirs[1], Duplicate(streams.theirs[0].get()));
  SSI_ASSIGN(streams.theirs[2], Duplicate(streams.theirs[0].get()));
  return streams;
}

Result<DebugStreams> MakeDebugPipes() {
  DebugStreams streams;
  for (std::size_t fd = 0; fd < streams.ours.size(); ++fd) {
    SSI_ASSIGN(Pipe pipe, MakePipe());
    streams.theirs.at(fd) = std::move(fd == 0 ? pipe.out : pipe.in);
    streams.ours.at(fd) = std::move(fd == 0 ? pipe.in : pipe.out);
  }
  return streams;
}

void ResizeTerminal(const UniqueFd& terminal, const DebugQuery& query) {
  const winsize size{static_cast<unsigned short>(query.rows()),
                     static_cast<unsigned short>(query.columns()), 0, 0};
  if (size.ws_row > 0) {
    ::ioctl(terminal.get(), TIOCSWINSZ, &size);
  }
}

std::string ReadAvailable(const UniqueFd& from) {
  constexpr std::size_t kMaxBytes = std::size_t{64} << 10;
  std::string data(kMaxBytes, '\0');
  const ssize_t size = ::read(from.get(), data.data(), data.size());
  data.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return data;
}

[[noreturn]] void BecomeDebugger(const DebugQuery& query,
                                 const DebugStreams& streams,
                                 Environment environment, pid_t target) {
  ::setsid();
  for (int fd = 0; const UniqueFd& stream : streams.theirs) {
    ::dup2(stream.get(), fd++);
  }
  ::close_range(STDERR_FILENO + 1, ~0U, 0);
  if (!query.terminal().empty()) {
    ::ioctl(STDIN_FILENO, TIOCSCTTY, 0);
    std::erase_if(environment, [](const std::string& variable) {
      return variable.starts_with("TERM=");
    });
    environment.push_back("TERM=" + query.terminal());
  }
  std::vector<char*> variables = ArgumentsOf(environment);
  environ = variables.data();
  const auto status = RunBeside(
      HostPid{target}, {query.command().begin(), query.command().end()},
      query.is_exec() ? Beside::kCommand : Beside::kDebugger);
  if (!status) {
    ::dprintf(STDERR_FILENO, "ssictl: %s\n", status.error().message.c_str());
  }
  ::_exit(status.value_or(1));
}

}  // namespace

void DebugSessions::Session::Signal(int signal) const {
  if (!wait_status && child > 0) {
    ::kill(child, signal);  // which passes it on
  }
}

Status DebugSessions::Begin(const DebugQuery& query,
                            const std::vector<pid_t>& task,
                            const Environment& environment, Session& session) {
  const pid_t target = BusiestOf(task);
  if (target == 0) {
    return Fail(ErrorCode::kRetry, "the task has no process at present");
  }
  SSI_ASSIGN(DebugStreams streams,
             query.terminal().empty() ? MakeDebugPipes() : MakeDebugTerminal());
  for (const UniqueFd& fd : streams.ours) {
    SSI_TRY(fd.valid() ? SetNonBlocking(fd.get(), true) : Status());
  }
  ResizeTerminal(streams.ours[0], query);
  session.child = ::fork();
  if (session.child < 0) {
    return FailErrno(errno, "fork");
  }
  if (session.child == 0) {
    BecomeDebugger(query, streams, environment, target);
  }
  session.in = std::move(streams.ours[0]);
  session.out = std::move(streams.ours[1]);
  session.error = std::move(streams.ours[2]);
  return {};
}

Result<DebugAnswer> DebugSessions::Serve(const DebugQuery& query,
                                         const std::vector<pid_t>& task,
                                         const Environment& environment) {
  const std::uint64_t id = query.session();
  const auto [at, is_new] = sessions_.try_emplace(id, loop_);
  Session& session = at->second;
  if (is_new) {
    const Status begun = query.command().empty()
                             ? Fail(ErrorCode::kGone, "the task has moved")
                             : Begin(query, task, environment, session);
    if (!begun) {
      sessions_.erase(at);
      return std::unexpected(begun.error());
    }
  }
  session.silence.Start(kDebugSilenceLimit, [this, id] {
    sessions_.at(id).Signal(SIGTERM);
    sessions_.at(id).in.Reset();
    sessions_.at(id).out.Reset();
    sessions_.at(id).error.Reset();
  });
  ResizeTerminal(session.in, query);
  if (query.signal() != 0) {
    session.Signal(query.signal());
  }
  DebugAnswer answer;
  const std::string& input = query.input();
  const ssize_t taken = ::write(session.in.get(), input.data(), input.size());
  answer.set_input_taken(
      static_cast<std::uint32_t>(std::max<ssize_t>(taken, 0)));
  if (query.input_ends() && answer.input_taken() == input.size()) {
    session.in.Reset();
  }
  answer.set_out(ReadAvailable(session.out));
  answer.set_error(ReadAvailable(session.error));
  if (session.wait_status && answer.out().empty() && answer.error().empty()) {
    answer.set_wait_status(*session.wait_status);
    sessions_.erase(at);
  }
  return answer;
}

void DebugSessions::OnChildExited(pid_t child, int wait_status) {
  for (auto& [id, session] : sessions_) {
    if (session.child == child && !session.wait_status) {
      session.wait_status = wait_status;
    }
  }
}

void DebugSessions::Terminate() const {
  for (const auto& [id, session] : sessions_) {
    session.Signal(SIGTERM);
  }
}

}  // namespace ssi::tasks
