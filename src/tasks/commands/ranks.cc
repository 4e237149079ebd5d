#include "tasks/commands/ranks.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstring>

#include "base/fd_reserve.h"
#include "process/procfs/processes.h"
#include "tasks/commands/rank_streams.h"

namespace ssi::tasks {

namespace {

using RankFds = std::array<UniqueFd, 3>;

constexpr std::array kCaughtSignals = {SIGHUP,  SIGINT,  SIGQUIT,
                                       SIGTERM, SIGUSR1, SIGUSR2,
                                       SIGALRM, SIGCHLD, SIGPIPE};

// A handler, because a signalfd for SIGTERM would defeat the task's shield
// (supervisor/tracer/signal_shield.h).
int signal_pipe = -1;

void NoteSignal(int signal) {
  const int saved = errno;
  const auto byte = static_cast<unsigned char>(signal);
  (void)!::write(signal_pipe, &byte, 1);
  errno = saved;
}

Result<UniqueFd> CatchSignals() {
  SSI_ASSIGN(Pipe pipe, MakePipe());
  SSI_TRY(SetNonBlocking(pipe.in.get(), true));
  SSI_TRY(SetNonBlocking(pipe.out.get(), true));
  signal_pipe = pipe.in.Release();
  for (const int signal : kCaughtSignals) {
    (void)::signal(signal, NoteSignal);
  }
  return std::move(pipe.out);
}

Result<RankFds> OpenStreams(const Rank& rank) {
  RankFds fds;
  for (std::size_t i = 0; i < fds.size(); ++i) {
    const std::string& file = rank.files.at(i);
    SSI_ASSIGN(
        fds.at(i),
        file.empty()
            ? Duplicate(static_cast<int>(i))
            : Open(file, i == 0 ? O_RDONLY : O_WRONLY | O_CREAT | O_APPEND,
                   0666));
  }
  return fds;
}

// As under Slurm, the status is errno if the command cannot be executed.
[[noreturn]] void ExecuteRank(const Rank& rank, const RankFds& fds) {
  for (int number = 0; const UniqueFd& fd : fds) {
    ::dup2(fd.get(), number++);
  }
  const Error error = Execute(rank.command, rank.environment).error();
  PrintTo(STDERR_FILENO, "srun: error: " + error.message + "\n");
  ::_exit(error.sys_errno);
}

Result<pid_t> StartRank(const Rank& rank, bool is_alone, RankStreams& streams) {
  SSI_ASSIGN(RankFds fds, OpenStreams(rank));
  if (!is_alone && rank.files[0].empty()) {
    SSI_ASSIGN(fds[0], streams.AddInput());
  }
  for (std::size_t i = 1; i < fds.size() && (!is_alone || !rank.label.empty());
       ++i) {
    SSI_ASSIGN(fds.at(i), streams.AddOutput(std::move(fds.at(i)), rank.label));
  }
  const pid_t child = ::fork();
  if (child < 0) {
    return FailErrno(errno, "fork");
  }
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ExecuteRank(rank, fds);
  }
  return child;
}

using RunningRanks = std::map<pid_t, unsigned>;

// Slurm ends all processes of a step. Other signals are for the ranks'
// handlers.
void SignalRanks(const RunningRanks& running, int signal) {
  for (const auto& [rank, number] : running) {
    for (const pid_t pid : signal == SIGUSR1 || signal == SIGUSR2
                               ? std::vector{rank}
                               : WithDescendants({rank})) {
      ::kill(pid, signal);
    }
  }
}

// Returns the highest status.
int ReapRanks(RunningRanks& running) {
  int highest = 0;
  int status = 0;
  for (pid_t pid = 0; (pid = ::waitpid(-1, &status, WNOHANG)) > 0;) {
    const auto rank = running.extract(pid);
    if (rank && status != 0) {
      highest = std::max(highest, WIFSIGNALED(status) ? 128 + WTERMSIG(status)
                                                      : WEXITSTATUS(status));
      PrintTo(STDERR_FILENO,
              fmt::format(
                  "srun: error: localhost: task {}: {}\n", rank.mapped(),
                  WIFSIGNALED(status) ? ::strsignal(WTERMSIG(status))
                                      : fmt::format("Exited with exit code {}",
                                                    WEXITSTATUS(status))));
    }
  }
  return highest;
}

}  // namespace

Result<int> RunRanks(const std::vector<Rank>& ranks, RankRules rules) {
  constexpr unsigned kGraceSeconds = 30;
  constexpr std::size_t kRanksWithinUsualFileLimit = 150;
  if (ranks.size() > kRanksWithinUsualFileLimit) {
    RaiseFileLimit();
  }
  SSI_ASSIGN(const UniqueFd signals, CatchSignals());
  RankStreams streams;
  RunningRanks running;
  for (const Rank& rank : ranks) {
    SSI_ASSIGN(const pid_t pid, StartRank(rank, ranks.size() == 1, streams));
    running[pid] = rank.number;
  }
  ::alarm(rules.time_limit);
  int highest = 0;
  int ending = SIGTERM;
  const auto end_step = [&] {
    SignalRanks(running, std::exchange(ending, SIGKILL));
    ::alarm(kGraceSeconds);
  };
  while (!running.empty()) {
    streams.Transfer(signals.get());
    for (unsigned char signal = 0; ::read(signals.get(), &signal, 1) == 1;) {
      if (signal == SIGALRM) {
        end_step();
      } else if (signal != SIGCHLD && signal != SIGPIPE) {
        SignalRanks(running, signal);
      }
    }
    highest = std::max(highest, ReapRanks(running));
    if (highest != 0 && rules.kills_on_failure && ending == SIGTERM) {
      end_step();
    }
  }
  SSI_TRY(streams.Finish());
  return highest;
}

Result<int> BecomeRank(const Rank& rank) {
  if (!rank.label.empty()) {
    return RunRanks({rank}, {});
  }
  SSI_ASSIGN(const RankFds fds, OpenStreams(rank));
  ExecuteRank(rank, fds);
}

}  // namespace ssi::tasks
