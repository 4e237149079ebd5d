#include "node/up/srun_step.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include <fmt/ranges.h>

#include "base/spawn.h"
#include "node/up/allocation.h"

namespace ssi::up {

namespace {

// srun also reads most options from the environment, more with each release. A
// job's settings for its own steps could make this step smaller than the job,
// or conflict with one task per machine. So only Slurm variables with these
// prefixes are kept: the job's identity, its nodes, and how to reach Slurm.
constexpr std::array<std::string_view, 13> kKeptSlurmPrefixes = {
    "SLURM_JOB_ID",   "SLURM_JOBID",           "SLURM_JOB_NODELIST",
    "SLURM_NODELIST", "SLURM_NODE_ALIASES",    "SLURM_HET_SIZE",
    "SLURM_CONF",     "SLURM_CLUSTER_NAME",    "SLURM_CLUSTERS",
    "SLURM_JWT",      "SLURM_WORKING_CLUSTER", "SLURM_STEPMGR",
    "SLURM_SACK_"};
constexpr std::array<std::string_view, 2> kHomeOnlyVariables = {
    "SSI_RUNTIME_DIR", "SSI_CONTROL"};
// An OOM kill of one guest must not end the step. Set as a variable because
// Slurm before 24.11, which never does that, rejects --oom-kill-step.
constexpr const char* kNoOomKillStep = "SLURM_OOM_KILL_STEP=0";

std::vector<std::string> EnvironmentOfStep(bool is_home) {
  std::vector<std::string> kept = ExportJobVariables(CurrentBatchEnvironment());
  kept.emplace_back(kNoOomKillStep);
  for (char** at = environ; *at != nullptr; ++at) {
    const std::string_view entry = *at;
    auto name = entry.substr(0, entry.find('='));
    if (IsForStep(name) &&
        (is_home || !std::ranges::contains(kHomeOnlyVariables, name))) {
      kept.emplace_back(entry);
    }
  }
  return kept;
}

// Spawns in a new session, so that signals which kill or stop this program on
// its terminal do not reach the cluster.
Result<pid_t> SpawnInNewSession(const std::vector<std::string>& words,
                                int input, int output, bool is_home) {
  const auto environment = EnvironmentOfStep(is_home);
  return Spawn(words, {.streams = {input, output, output},
                       .own_session = true,
                       .environment = ArgumentsOf(environment).data()});
}

}  // namespace

bool IsForStep(std::string_view name) {
  // Inherited SSI_SLURM_ variables were set by ExportJobVariables for an
  // earlier job.
  const bool is_slurms = name.starts_with("SLURM_") ||
                         name.starts_with("SRUN_") ||
                         name.starts_with("SSI_SLURM_");
  return !is_slurms || std::ranges::any_of(kKeptSlurmPrefixes, [&](auto begin) {
    return name.starts_with(begin);
  });
}

std::vector<std::string> SrunCommand(const StepNodes& place,
                                     const std::string& script) {
  std::vector<std::string> words = {
      "srun",
      "--job-name=ssi",
      "--overlap",
      fmt::format("--nodes={}", place.nodes.size()),
      fmt::format("--ntasks={}", place.nodes.size()),
      "--ntasks-per-node=1",
      fmt::format("--nodelist={}", fmt::join(place.nodes, ",")),
      "--cpu-bind=none",
      "--mem=0",
      "--gres=none",  // a guest uses the devices of its home
      "--mpi=none",
      "--export=ALL",
      "--no-kill",
      "--kill-on-bad-exit=0",
      "--wait=0"};
  if (place.component) {
    words.push_back(fmt::format("--het-group={}", *place.component));
  }
  words.insert(words.end(), {"sh", "-c", script});
  return words;
}

Result<SrunStep> SrunStep::Start(const StepNodes& place,
                                 const std::string& script,
                                 const std::string& log_path) {
  SSI_ASSIGN(UniqueFd to_log,
             Open(log_path, O_WRONLY | O_CREAT | O_APPEND, 0600));
  SSI_ASSIGN(UniqueFd log, Open(log_path, O_RDONLY));
  ::lseek(log.get(), 0, SEEK_END);
  SSI_ASSIGN(Pipe input, MakePipe());
  SSI_ASSIGN(pid_t pid,
             SpawnInNewSession(SrunCommand(place, script), input.out.get(),
                               to_log.get(), place.is_home));
  return SrunStep(pid, std::move(input.in), std::move(log));
}

Status SrunStep::Send(std::string_view bytes) {
  return WriteAll(input_.get(), bytes.data(), bytes.size());
}

std::optional<std::string> SrunStep::NextLine() {
  std::array<char, 4096> part{};
  auto end = read_.find('\n');
  while (end == std::string::npos) {
    ssize_t size = ::read(log_.get(), part.data(), part.size());
    if (size <= 0) {
      return std::nullopt;
    }
    read_.append(part.data(), static_cast<std::size_t>(size));
    end = read_.find('\n');
  }
  std::string line = read_.substr(0, end);
  read_.erase(0, end + 1);
  return line;
}

std::optional<NodeLine> SrunStep::Next(Nanos deadline) {
  constexpr int kPauseMs = 20;
  const SystemClock clock;
  for (;;) {
    // Check for exit before reading the log, so that no final output is missed.
    if (!ended() && ::waitpid(pid_, nullptr, WNOHANG) == pid_) {
      pid_ = -1;
    }
    while (auto line = NextLine()) {
      if (auto found = ParseNodeLine(*line)) {
        return found;
      }
      constexpr std::string_view kError = "srun: error: ";
      if (line->starts_with(kError)) {
        trouble_ = line->substr(kError.size());
      }
    }
    if (ended() || clock.Monotonic() >= deadline) {
      return std::nullopt;
    }
    (void)::poll(nullptr, 0, kPauseMs);
  }
}

std::string SrunStep::Trouble() const {
  return !trouble_.empty() ? "srun: " + trouble_
         : ended()         ? "srun has exited"
                           : "it does not answer";
}

void SrunStep::End() {
  if (!ended()) {
    ::kill(pid_, SIGTERM);
    while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
    }
    pid_ = -1;
  }
}

}  // namespace ssi::up
