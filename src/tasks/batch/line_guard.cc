#include "tasks/batch/line_guard.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <map>
#include <thread>

#include "base/files.h"
#include "tasks/batch/line_processes.h"

namespace ssi::batch {

namespace {

struct GuardMessage {
  std::uint64_t token = 0;
  std::int64_t leader = 0;  // negative: the line has ended
};

// The lines' orphans now belong to some other subreaper.
std::vector<Candidate> ProcessesOfUser() {
  std::vector<pid_t> pids;
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), end;
       entry != end; entry.increment(error)) {
    const auto pid = ParseNumber<pid_t>(entry->path().filename().string());
    if (pid && ::kill(*pid, 0) == 0) {
      pids.push_back(*pid);
    }
  }
  return ReadCandidates(pids);
}

void KillLines(std::map<std::uint64_t, LineProcesses>& lines) {
  std::vector<Candidate> candidates = ProcessesOfUser();
  for (auto& [token, line] : lines) {
    line.Terminate(SIGKILL, std::nullopt, candidates);
  }
  while (!lines.empty()) {
    std::this_thread::sleep_for(kSweepInterval);
    candidates = ProcessesOfUser();
    for (auto line = lines.begin(); line != lines.end();) {
      line =
          line->second.Sweep(candidates) ? std::next(line) : lines.erase(line);
    }
  }
}

[[noreturn]] void BecomeGuard(int pipe) {
  ::setsid();
  ::prctl(PR_SET_NAME, "ssi-guard");
  ::dup2(pipe, 0);
  ::close_range(1, ~0U, 0);
  std::map<std::uint64_t, LineProcesses> lines;
  for (GuardMessage message; ReadAll(0, &message, sizeof message);) {
    lines.erase(message.token);
    if (message.leader >= 0) {
      lines.try_emplace(message.token, static_cast<pid_t>(message.leader),
                        MarkerFor(message.token));
    }
  }
  if (!lines.empty()) {
    KillLines(lines);
  }
  ::_exit(0);
}

}  // namespace

LineGuard::LineGuard() {
  auto pipe = MakePipe();
  if (!pipe) {
    return;
  }
  pid_ = ::fork();
  if (pid_ == 0) {
    BecomeGuard(pipe->out.get());
  }
  pipe_ = std::move(pipe->in);
}

LineGuard::~LineGuard() {
  pipe_.Reset();
  if (pid_ > 0) {
    ::waitpid(pid_, nullptr, 0);
  }
}

void LineGuard::Watch(std::uint64_t token, pid_t leader) const {
  const GuardMessage message{token, leader};
  (void)WriteAll(pipe_.get(), &message, sizeof message);
}

}  // namespace ssi::batch
