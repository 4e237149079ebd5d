// The full implementation of ssirun: all options, the home supervisor and batch
// mode. The small launcher in ssirun.cc executes this program when needed.
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "base/exit_status.h"
#include "base/files.h"
#include "base/printable.h"
#include "base/spawn.h"
#include "base/standard_streams.h"
#include "command_line.h"
#include "execute.h"
#include "fs/shared/canonical_paths.h"
#include "help_formatter.h"
#include "job/adoption/adopting.h"
#include "job/explain/explain_report.h"
#include "job/front/front.h"
#include "job/relay/run_relay.h"
#include "job/startup/handover.h"
#include "job/startup/outer_job.h"
#include "job/startup/run_supervisor.h"
#include "job/stats.h"
#include "libssi/ssi.h"
#include "old_kernel.h"
#include "process/procfs/processes.h"
#include "ssirun_arguments.h"
#include "ssirun_attempts.h"
#include "ssirun_batch.h"
#include "ssirun_checkpoints.h"
#include "ssirun_direct.h"
#include "ssirun_warnings.h"
#include "ssirun_wide.h"
#include "tasks/batch/batch.h"

namespace {

struct CommandLine {
  ssi::JobOptions job;
  std::string stats_file;
  std::string assume;
  std::string near;
  std::string memory;
  bool cpu_bound = false;
  bool io_bound = false;
  bool home = false;
  bool explain = false;
  pid_t adopt = 0;
  bool beside = false;
  ssi::CheckpointFlags checkpoints;
  ssi::BatchFlags batch;
};

// Adds the options that give hints to the balancer.
void AddBalancing(CLI::App& app, CommandLine& line) {
  auto* best =
      app.add_flag("-b,--best", line.job.best,
                   "Start CMD on the node with the most spare capacity");
  auto* near = app.add_option("-j,--near", line.near,
                              "Migrate only to these nodes, or home; start "
                              "direct tasks only there")
                   ->type_name("NODE,...");
  auto* memory = app.add_option("--mem", line.memory,
                                "Expect each process to need this much memory, "
                                "like 2G; reserve it for each direct task")
                     ->type_name("SIZE")
                     ->check([](const std::string& text) {
                       return ssi::ParseSize(text)
                                  ? ""
                                  : text + " is not a size (like 2G)";
                     });
  auto* cpu =
      app.add_flag("--cpu-bound", line.cpu_bound,
                   "Expect long computation, and migrate without delay");
  auto* io = app.add_flag("--io-bound", line.io_bound,
                          "Expect mostly I/O, and stay near the files unless "
                          "the processes turn out to be CPU-bound");
  cpu->excludes(io);
  for (auto* option : {best, near, memory, cpu, io}) {
    option->excludes("--home");
  }
  best->excludes("--on");
}

// Must follow the other options: --adopt excludes those that start a CMD.
void AddAdopting(CLI::App& app, CommandLine& line) {
  auto* adopt =
      app.add_option(
             "--adopt", line.adopt,
             "Make a running process a job where Yama restricts ptrace. Run it "
             "with exec, in the shell that started PID; you get a new shell")
          ->type_name("PID")
          ->check(CLI::PositiveNumber);
  for (const char* other : {"--on", "--home", "--best", "--explain", "--stats",
                            "--checkpoint", "--restart", "--engine", "--jobs",
                            "--queue", "--retries", "--timeout", "--joblog"}) {
    adopt->excludes(other);
  }
  app.add_flag("--beside", line.beside, "As ssid starts it")
      ->needs(adopt)
      ->group("");
}

void AddOptions(CLI::App& app, CommandLine& line) {
  app.add_option("-r,--on", line.job.on,
                 "Migrate CMD to NODE as soon as it starts")
      ->type_name("NODE");
  app.add_flag("--home", line.home, "Run CMD here and never migrate it");
  AddBalancing(app, line);
  app.add_flag("--home-clock", line.job.home_clock,
               "Use the home node's time of day everywhere; each reading costs "
               "a round trip");
  auto* shared = app.add_option("--dfsa", line.job.shared,
                                "Access files in DIR directly, on nodes that "
                                "share it under the same path; may be repeated")
                     ->type_name("DIR")
                     ->allow_extra_args(false);
  auto* static_ones =
      app.add_option(
             "--dfsa-static", line.job.static_directories,
             "Like --dfsa, for a tree that nobody changes; also works on NFS")
          ->type_name("DIR")
          ->allow_extra_args(false);
  app.add_flag(
         "!--no-dfsa", line.job.share_files,
         "Access all files through the home node, even in shared directories")
      ->excludes(shared)
      ->excludes(static_ones);
  app.add_flag("!--no-readahead", line.job.read_cache,
               "Do not cache the home node's files on other nodes");
  app.add_flag("!--no-writebehind", line.job.write_behind,
               "Wait for each write to reach the home node");
  app.add_flag("!--no-in-place", line.job.in_place,
               "Do not patch CMD's C library on other nodes; file calls are "
               "then slower");
  app.add_flag("--explain", line.explain,
               "Run CMD here, then estimate what its system calls would cost "
               "on another node");
  app.add_option("--assume", line.assume,
                 "Costs for --explain, any of "
                 "call=MICROSECONDS,hop=MILLISECONDS,rate=MB/S")
      ->type_name("FIGURES");
  app.add_option("--stats", line.stats_file,
                 "Write migrations, downtime, CPU time and call counts (or the "
                 "result of --explain) to FILE as JSON")
      ->type_name("FILE");
  ssi::AddCheckpointOptions(app, line.checkpoints);
  app.add_flag("-v,--verbose", line.job.verbose,
               "Report each migration and its reason on stderr");
  app.add_flag("--debug", line.job.debug, "Say everything")->group("");
  ssi::AddBatchOptions(app, line.batch);
  AddAdopting(app, line);
  ssi::AddDirectOptions(app, line.batch);
  ssi::AddWideOption(app);
  app.add_option("CMD", line.job.command, "Command and its arguments")
      ->required();
  app.prefix_command(false);
  app.positionals_at_end(true);
  app.set_version_flag("--version", ssi::VersionLine("ssirun"));
  app.footer(
      "Exit status: that of CMD; 128+N if signal N killed it (ssirun dies of "
      "the same signal); 124 after --timeout; 125 if ssirun fails or a node "
      "that ran CMD is lost; "
      "126 if CMD cannot be executed; 127 if it is not found.");
}

int Complain(const std::string& what) {
  (void)std::fprintf(stderr, "ssirun: %s\n", ssi::PrintableLines(what).c_str());
  return ssi::kOwnFailure;
}

std::optional<int> ResolveBatchOptions(CommandLine& line) {
  if (auto wrong = ssi::ResolveBatchOptions(line.batch, line.job.command)) {
    return Complain(*wrong);
  }
  if (line.batch.has_file() && !line.stats_file.empty()) {
    return Complain("--stats is for one CMD, not for the lines of a file");
  }
  ssi::batch::Options& batch = line.batch.options;
  batch.on = line.job.on;
  batch.home = line.home || line.explain;
  batch.plain = line.home;
  return std::nullopt;
}

std::optional<int> ResolveSaveOptions(CommandLine& line) {
  if (auto wrong = ssi::ResolveCheckpointOptions(line.checkpoints,
                                                 !line.job.command.empty(),
                                                 line.batch.options.direct)) {
    return Complain(*wrong);
  }
  line.job.checkpoints = line.checkpoints.options;
  line.job.moves_whole = line.checkpoints.engine == "criu";
  if (line.batch.has_file() && line.job.moves_whole) {
    return Complain(
        "--engine criu is for one CMD, not for the lines of a file");
  }
  if (line.batch.has_file() && !line.batch.options.direct &&
      !line.job.checkpoints.directory.empty()) {
    return Complain(
        "--checkpoint is for one CMD, not for the lines of a file, unless you "
        "add --direct");
  }
  if (!line.batch.is_batch() && line.batch.options.retries > 0 &&
      !line.job.checkpoints.directory.empty()) {
    return Complain(
        "--retries starts CMD from the beginning; a job with checkpoints "
        "survives a lost node with --on-loss restart");
  }
  if (auto wrong = ssi::ResolveDirectOptions(line.batch, line.job,
                                             line.checkpoints.as_is)) {
    return Complain(*wrong);
  }
  return std::nullopt;
}

// Cross-checks the options and derives the job's settings. Returns an exit
// status if the options conflict.
std::optional<int> Settle(const CLI::App& app, CommandLine& line) {
  if (line.home && !line.job.on.empty()) {
    return Complain("--home and --on exclude each other");
  }
  if (line.adopt > 0 && !line.job.command.empty()) {
    return Complain("--adopt takes no CMD: the process is already running");
  }
  line.job.bound = line.cpu_bound ? "cpu" : line.io_bound ? "io" : "";
  std::istringstream nodes(line.near);
  for (std::string node; std::getline(nodes, node, ',');) {
    line.job.near.push_back(node);
  }
  line.job.memory = line.memory.empty() ? 0 : *ssi::ParseSize(line.memory);
  line.job.shared = ssi::CanonicalPaths(std::move(line.job.shared));
  line.job.static_directories =
      ssi::CanonicalPaths(std::move(line.job.static_directories));
  if (line.explain && line.job.best) {
    return Complain("--explain runs CMD here: it does not go with --best");
  }
  if (line.explain && (line.home || !line.job.on.empty())) {
    return Complain(
        "--explain runs CMD here: it goes with neither --on nor --home");
  }
  if (!line.assume.empty() && !line.explain) {
    return Complain("--assume is for --explain");
  }
  if (line.explain) {
    auto assumptions = ssi::ParseAssumptions(line.assume);
    if (!assumptions) {
      return Complain(assumptions.error().message);
    }
    line.job.explain = *assumptions;
  }
  if (auto ends = ResolveBatchOptions(line)) {
    return ends;
  }
  if (auto ends = ResolveSaveOptions(line)) {
    return ends;
  }
  if (auto wrong = ssi::ResolveWideOptions(app, line.batch, line.job)) {
    return Complain(*wrong);
  }
  if (auto applied = ssi::ApplyWideOptions(app, line.batch, line.job);
      !applied) {
    return Complain(applied.error().message);
  }
  return std::nullopt;
}

// Opens the --stats file up front, so that a bad path is reported before CMD
// has run for hours.
std::optional<int> OpenStats(CommandLine& line) {
  if (line.stats_file.empty()) {
    return std::nullopt;
  }
  struct stat info {};
  constexpr mode_t kExecutable = 0111;
  if (::stat(line.stats_file.c_str(), &info) == 0 && S_ISREG(info.st_mode) &&
      (info.st_mode & kExecutable) != 0) {
    return Complain(fmt::format(
        "--stats: {} is a program, and would be overwritten; was the FILE for "
        "the figures left out (--stats FILE CMD)?",
        line.stats_file));
  }
  // Stays open until exit.
  line.job.stats_fd = ::open(line.stats_file.c_str(),
                             O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  if (line.job.stats_fd < 0) {
    return Complain(fmt::format("--stats: cannot write {}: {}", line.stats_file,
                                std::strerror(errno)));
  }
  return std::nullopt;
}

// Writes minimal statistics for a job whose home supervisor was killed.
void WriteStatsOfKilled(const ssi::JobOptions& options) {
  if (options.stats_fd < 0) {
    return;
  }
  ssi::wire::JobStats stats;
  stats.set_command(ssi::Joined(options.command));
  stats.set_exit_status(ssi::kOwnFailure);
  if (auto written = ssi::WriteStats(stats, options.stats_fd); !written) {
    (void)Complain(fmt::format("--stats: {}", written.error().message));
  }
}

// True if no option requires a job separate from the enclosing one.
bool NeedsNoOwnJob(const CommandLine& line) {
  const ssi::JobOptions& job = line.job;
  return !line.explain && line.stats_file.empty() && !job.moves_whole &&
         job.checkpoints.directory.empty() && !job.home_clock &&
         job.shared.empty() && job.static_directories.empty() && job.in_place &&
         job.share_files && job.read_cache && job.write_behind && !job.best &&
         job.near.empty() && job.memory == 0 && job.bound.empty() &&
         !job.wide && job.cpus == 1 && !job.verbose && !job.debug;
}

// Executes CMD as part of the enclosing job, if any. Returns an exit status if
// the exec fails, or nullopt if CMD needs a job of its own.
std::optional<int> JoinOuterJob(const CommandLine& line) {
  if (!NeedsNoOwnJob(line) || !ssi::IsInJob()) {
    return std::nullopt;
  }
  const auto command = ssi::ArgumentsOf(line.job.command);
  if (!line.job.on.empty()) {
    ssi::ExecuteOn(line.job.on, command.data());
    return std::nullopt;
  }
  if (line.home) {
    (void)::ssi_lock(0);
  }
  return ssi::ExecuteHere(command.data());
}

// Runs the lines of a file, or the attempts at a command.
int RunJobs(const CLI::App& app, ssi::BatchFlags& flags) {
  flags.options.job_options = ssi::OptionsOfJobs(app, flags);
  if (ssi::IsRecursiveMake(flags)) {
    return ssi::ExecuteHere(ssi::ArgumentsOf(flags.options.command).data());
  }
  if (flags.is_batch()) {
    return ssi::batch::Run(flags.options);
  }
  const auto status = ssi::RunAttempts(flags.options);
  return status ? *status : Complain(status.error().message);
}

ssi::HelpPage Help() {
  return {
      .usage =
          "ssirun [OPTIONS] CMD [ARGUMENTS]\n"
          "       ssirun [OPTIONS] -q FILE\n"
          "       ssirun [OPTIONS] --restart DIR",
      .groups = {{"Common options",
                  {"--direct", "--queue", "--checkpoint", "--resume", "--cpus",
                   "--mem", "--wide", "--verbose"}},
                 {"Placement",
                  {"--on", "--best", "--near", "--ntasks", "--gpus",
                   "--worker-job", "--cpu-bound", "--io-bound", "--home",
                   "--engine"}},
                 {"Task files",
                  {"--jobs", "--from-checkpoint", "--start-over", "--retries",
                   "--halt", "--timeout", "--joblog", "--failed", "--no-group",
                   "--progress"}},
                 {"Checkpoints",
                  {"--restart", "--every", "--keep", "--save", "--save-limit",
                   "--on-loss", "--replicas", "--rollback", "--as-is",
                   "--any-cpu", "--new-input", "--reconnect", "--no-io-uring",
                   "--io-uring", "--rehearse", "--requeue", "--max-runs"}},
                 {"Services", {"--port", "--idle", "--any-user"}},
                 {"File access",
                  {"--dfsa", "--dfsa-static", "--no-dfsa", "--no-readahead",
                   "--no-writebehind", "--no-in-place"}},
                 {"Measuring", {"--stats", "--explain", "--assume"}}},
      .examples = {"ssirun --direct --checkpoint --cpus 4 -q tasks.txt",
                   "ssirun --direct --checkpoint --port 8888 jupyter lab",
                   "ssirun --wide python3 fit.py",
                   "ssirun --checkpoint ~/saved ./simulate"}};
}

}  // namespace

int main(int argc, char** argv) {
  auto begun = ssi::TakeHandover();
  // Make ps(1) show the name that the user typed.
  ::prctl(PR_SET_NAME, begun ? ssi::kSupervisorName : ssi::kFrontName);
  ssi::HoldClosedStreams();
  CLI::App app(
      "Run CMD and let its processes migrate across the cluster. They keep "
      "their pid, terminal, files, signals and exit status on this node, their "
      "home node. To run a Slurm job script for longer than one allocation, "
      "submit it with ssibatch.",
      "ssirun");
  ssi::HelpFormatter::Install(app, Help());
  CommandLine line;
  AddOptions(app, line);
  const auto words = ssi::ExpandCheckpoint(app, {argv + 1, argv + argc});
  if (!words) {
    return Complain(words.error().message);
  }
  if (auto ends = ssi::ParseArguments(
          app, ssi::ExpandRehearsal(app, *words, line.batch),
          line.job.command)) {
    return *ends;
  }
  if (auto ends = Settle(app, line)) {
    return *ends;
  }
  if (!line.batch.options.direct && !line.home && ssi::RunsOnlyDirectTasks()) {
    return Complain(
        "processes cannot migrate on this kernel, which lacks pidfds and "
        "seccomp notifications: add --direct, which works with -q and "
        "--checkpoint too");
  }
  ssi::WarnOfCommandLine(app, line.job.command);
  if (line.adopt > 0) {
    return line.beside ? ssi::SuperviseAsNonAncestor(line.job, line.adopt)
                       : ssi::SuperviseAsAncestor(line.job, line.adopt);
  }
  if (line.home) {
    ssi::MarkAsKeptHome();
  }
  if (line.batch.is_batch() || line.batch.has_attempts()) {
    return RunJobs(app, line.batch);
  }
  if (auto ends = JoinOuterJob(line)) {
    return *ends;
  }
  if (line.home) {
    return ssi::ExecuteHere(ssi::ArgumentsOf(line.job.command).data());
  }
  if (auto ends = OpenStats(line)) {
    return *ends;
  }
  ssi::JobOptions& options = line.job;
  if (begun) {
    options.front = begun->front;
    if (begun->command > 0) {
      options.begun = begun;
    }
    return ssi::RunHomeSupervisor(options, ssi::UniqueFd(begun->front_socket),
                                  begun->mask);
  }
  options.front = ::getpid();
  const bool in_space =
      options.moves_whole || !options.checkpoints.directory.empty();
  const auto supervise = in_space ? ssi::RunRelay : ssi::RunHomeSupervisor;
  return ssi::Front::Run(
      [&options, supervise](ssi::UniqueFd front, const sigset_t& mask) {
        return supervise(options, std::move(front), mask);
      },
      options.stats_fd, [&options] { WriteStatsOfKilled(options); });
}
