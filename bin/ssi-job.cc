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
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "base/exit_status.h"
#include "base/files.h"
#include "base/spawn.h"
#include "base/standard_streams.h"
#include "batch/batch.h"
#include "command_line.h"
#include "execute.h"
#include "fs/canonical_paths.h"
#include "job/adoption/adopting.h"
#include "job/explain/explain_report.h"
#include "job/front/front.h"
#include "job/startup/handover.h"
#include "job/startup/outer_job.h"
#include "job/processes.h"
#include "job/startup/run_supervisor.h"
#include "job/stats.h"
#include "libssi/ssi.h"
#include "relay/run_relay.h"
#include "ssirun_checkpoints.h"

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
  ssi::batch::Options batch;
  std::set<const CLI::Option*> batch_options;
  bool is_batch = false;
};

// Adds the options that give hints to the balancer.
void AddBalancing(CLI::App& app, CommandLine& line) {
  auto* best =
      app.add_flag("-b,--best", line.job.best,
                   "Start CMD on the node that has most to give just now");
  auto* near =
      app.add_option("-j,--near", line.near,
                     "Move the processes of this job only to these nodes, and "
                     "home")
          ->type_name("NODE,...");
  auto* memory =
      app.add_option("--mem", line.memory,
                     "Memory that each process will need, like 2G: counted "
                     "before it shows")
          ->type_name("SIZE")
          ->check([](const std::string& text) {
            return ssi::ParseSize(text) ? "" : text + " is no size (like 2G)";
          });
  auto* cpu =
      app.add_flag("--cpu-bound", line.cpu_bound,
                   "The processes will compute for long: moved at once if that "
                   "helps");
  auto* io = app.add_flag("--io-bound", line.io_bound,
                          "They will mostly read and write: they stay near "
                          "their files, unless they turn out to compute");
  cpu->excludes(io);
  for (auto* option : {best, near, memory, cpu, io}) {
    option->excludes("--home");
  }
  best->excludes("--on");
}

// Adds the options of batch mode, in which CMD is a file of command lines.
void AddBatchOptions(CLI::App& app, CommandLine& line) {
  line.batch_options = {
      app.add_option("-S,--jobs", line.batch.most,
                     "CMD is a file (- for standard input): run each of its "
                     "lines as a job, at most N at once")
          ->type_name("N")
          ->check(CLI::Range(std::size_t{1}, std::size_t{100'000})),
      app.add_flag("-q,--queue", line.batch.fill,
                   "The same, as many at once as the cluster has CPUs"),
      app.add_option("--failed", line.batch.failed,
                     "For -S and -q: keep the lines that failed or were not "
                     "run in FILE (default: CMD.failed)")
          ->type_name("FILE"),
      app.add_flag("!--no-group", line.batch.group,
                   "For -S and -q: let the jobs print at once, and not each "
                   "when it has ended"),
      app.add_flag("--progress", line.batch.progress,
                   "For -S and -q: say how far it is also where standard error "
                   "is no terminal")};
}

// Must follow the other options: --adopt excludes those that start a CMD.
void AddAdopting(CLI::App& app, CommandLine& line) {
  auto* adopt =
      app.add_option("--adopt", line.adopt,
                     "Without CMD, as `exec ssirun --adopt PID` in the shell "
                     "that has started PID: makes a job of it where ssictl "
                     "migrate may not (Yama). A new shell follows")
          ->type_name("PID")
          ->check(CLI::PositiveNumber);
  for (const char* other :
       {"--on", "--home", "--best", "--explain", "--stats", "--checkpoint",
        "--restart", "--engine", "--jobs", "--queue"}) {
    adopt->excludes(other);
  }
  app.add_flag("--beside", line.beside, "As ssid starts it")
      ->needs(adopt)
      ->group("");
}

void AddOptions(CLI::App& app, CommandLine& line) {
  app.add_option("-r,--on", line.job.on,
                 "Move CMD to NODE at its entry point; calls that need home "
                 "are executed here")
      ->type_name("NODE");
  app.add_flag("--home", line.home, "Run CMD here and never move it");
  AddBalancing(app, line);
  app.add_flag("--home-clock", line.job.home_clock,
               "On another node, let CMD read this node's CLOCK_REALTIME: each "
               "time it asks, that is a call at home");
  auto* shared =
      app.add_option(
             "--dfsa", line.job.shared,
             "Folder that all nodes see under this name: CMD uses files "
             "there where it computes; may be repeated")
          ->type_name("FOLDER")
          ->allow_extra_args(false);
  auto* static_ones =
      app.add_option("--dfsa-static", line.job.static_directories,
                     "The same of a folder that nobody changes while CMD runs: "
                     "names there are looked up where it computes, also on NFS")
          ->type_name("FOLDER")
          ->allow_extra_args(false);
  app.add_flag("!--no-dfsa", line.job.share_files,
               "Use all files at home, also in folders that all nodes see")
      ->excludes(shared)
      ->excludes(static_ones);
  app.add_flag("!--no-readahead", line.job.lease_files,
               "Read files of this node by calls at home: the other node keeps "
               "nothing of them");
  app.add_flag("!--no-writebehind", line.job.post_writes,
               "On another node, wait for each write to a file of this node");
  app.add_flag(
      "!--no-in-place", line.job.in_place,
      "On another node, leave CMD's C library as it is: calls on files "
      "cost more");
  app.add_flag("--explain", line.explain,
               "Run CMD here, and say at its end what would happen to its "
               "calls on another node, and the cost");
  app.add_option("--assume", line.assume,
                 "For --explain: call=MICROSECONDS,hop=MILLISECONDS,rate=MB/S "
                 "(one or more of them)")
      ->type_name("FIGURES");
  app.add_option("--stats", line.stats_file,
                 "Write hops, times frozen, CPU time on each node and calls by "
                 "class to FILE (JSON) when CMD ends; with --explain, what "
                 "that says")
      ->type_name("FILE");
  ssi::AddCheckpointOptions(app, line.checkpoints);
  app.add_flag("-v,--verbose", line.job.verbose,
               "Say on stderr what is moved, when and why");
  app.add_flag("--debug", line.job.debug, "Say everything")->group("");
  AddBatchOptions(app, line);
  AddAdopting(app, line);
  app.add_option("CMD", line.job.command, "Command and its arguments")
      ->required();
  app.prefix_command(false);
  app.positionals_at_end(true);
  app.set_version_flag("--version", std::string("ssirun ") + SSI_VERSION);
  app.footer(
      "Exit status: that of CMD; 128+N if signal N ended it (and ssirun ends "
      "by the same signal); 125 if ssirun itself fails or the node where CMD "
      "computed is lost; 126 if CMD cannot be executed; 127 if it is not "
      "found.");
}

// Returns the given options without the batch options. Each job of a batch is
// an ssirun with these options.
std::vector<std::string> OptionsOfJobs(const CLI::App& app,
                                       const CommandLine& line) {
  std::vector<std::string> words;
  for (const auto* option : app.get_options()) {
    if (option->get_positional() || line.batch_options.contains(option)) {
      continue;
    }
    const std::string name = "--" + option->get_lnames().at(0);
    for (const auto& value : option->results()) {
      const bool is_flag = option->get_items_expected_max() == 0;
      words.push_back(is_flag ? name : name + "=" + value);
    }
  }
  return words;
}

// Whether the value of the last option in `word` is the next word: as in
// `--on n2` and `-vr n2`, but not in `--on=n2` and `-vrn2`.
bool NextIsValue(const CLI::App& app, const std::string& word) {
  auto takes_value = [&app](const std::string& name) {
    const auto* option = app.get_option_no_throw(name);
    return option != nullptr && option->get_items_expected_min() > 0;
  };
  if (word.starts_with("--")) {
    return takes_value(word);
  }
  for (std::size_t i = 1; i < word.size(); ++i) {
    if (takes_value({'-', word[i]})) {
      return i + 1 == word.size();
    }
  }
  return false;
}

// True if the command comes from a checkpoint or is already running.
bool NeedsNoCommand(const std::vector<std::string>& words) {
  return std::any_of(words.begin(), words.end(), [](const auto& word) {
    const std::string name = word.substr(0, word.find('='));
    return name == "--restart" || name == "--adopt";
  });
}

// Parses ssirun's options up to the first non-option argument; the rest is CMD
// with its own options. Returns an exit status if the program should exit now.
std::optional<int> Parse(CLI::App& app, CommandLine& line, int argc,
                         char** argv) {
  int first = 1;
  while (first < argc && argv[first][0] == '-' && argv[first][1] != '\0' &&
         std::strcmp(argv[first], "--") != 0) {
    first += NextIsValue(app, argv[first]) ? 2 : 1;
  }
  first = std::min(first, argc);
  int command_at =
      first < argc && std::strcmp(argv[first], "--") == 0 ? first + 1 : first;
  std::vector<std::string> own(argv + 1, argv + first);
  if (command_at < argc) {
    own.emplace_back(argv[command_at]);  // satisfies the required positional
  }
  if (command_at >= argc && NeedsNoCommand(own)) {
    own.emplace_back("");
  }
  std::reverse(own.begin(), own.end());  // CLI11 wants reverse order
  auto ends = ssi::ParseCommandLine(
      app, [&] { app.parse(own); }, ssi::kOwnFailure);
  line.job.command.assign(argv + command_at, argv + argc);
  return ends;
}

int Complain(const std::string& what) {
  (void)std::fprintf(stderr, "ssirun: %s\n", what.c_str());
  return ssi::kOwnFailure;
}

std::optional<int> ResolveBatchOptions(CommandLine& line) {
  ssi::batch::Options& batch = line.batch;
  line.is_batch = batch.most > 0 || batch.fill;
  if (!line.is_batch) {
    bool for_batch = !batch.failed.empty() || !batch.group || batch.progress;
    return for_batch
               ? std::optional(Complain(
                     "--failed, --no-group and --progress are for -S and -q"))
               : std::nullopt;
  }
  if (line.job.command.size() != 1) {
    return Complain("-S and -q take one file, whose lines are run");
  }
  if (!line.stats_file.empty()) {
    return Complain("--stats is for one CMD, not for the lines of a file");
  }
  batch.file = line.job.command[0];
  batch.on = line.job.on;
  batch.home = line.home || line.explain;
  batch.plain = line.home;
  return std::nullopt;
}

std::optional<int> ResolveSaveOptions(CommandLine& line) {
  if (auto wrong =
          ssi::ResolveCheckpointOptions(line.checkpoints, !line.job.command.empty())) {
    return Complain(*wrong);
  }
  line.job.checkpoints = line.checkpoints.options;
  line.job.moves_whole = line.checkpoints.engine == "criu";
  if (line.is_batch && line.job.moves_whole) {
    return Complain(
        "--engine criu is for one CMD, not for the lines of a file");
  }
  if (line.is_batch && !line.job.checkpoints.directory.empty()) {
    return Complain("--checkpoint is for one CMD, not for the lines of a file");
  }
  return std::nullopt;
}

// Cross-checks the options and derives the job's settings. Returns an exit
// status if the options conflict.
std::optional<int> Settle(CommandLine& line) {
  if (line.home && !line.job.on.empty()) {
    return Complain("--home and --on exclude each other");
  }
  if (line.adopt > 0 && !line.job.command.empty()) {
    return Complain("--adopt takes no CMD: it is for one that runs");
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
  return ResolveSaveOptions(line);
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
  return !line.is_batch && !line.explain && line.stats_file.empty() &&
         !job.moves_whole && job.checkpoints.directory.empty() &&
         !job.home_clock && job.shared.empty() && job.static_directories.empty() &&
         job.in_place && job.share_files && job.lease_files && job.post_writes &&
         !job.best && job.near.empty() && job.memory == 0 &&
         job.bound.empty() && !job.verbose && !job.debug;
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

}  // namespace

int main(int argc, char** argv) {
  auto begun = ssi::TakeHandover();
  // Make ps(1) show the name that the user typed.
  ::prctl(PR_SET_NAME, begun ? ssi::kSupervisorName : ssi::kFrontName);
  ssi::HoldClosedStreams();
  CLI::App app(
      "ssirun: run CMD on this node, its home. While it runs it can be moved "
      "to any node of the cluster and back (--on, ssictl migrate); it computes "
      "there, and everything else about it stays here: pid, terminal, files, "
      "signals, exit status.",
      "ssirun");
  CommandLine line;
  AddOptions(app, line);
  if (auto ends = Parse(app, line, argc, argv)) {
    return *ends;
  }
  if (auto ends = Settle(line)) {
    return *ends;
  }
  if (line.adopt > 0) {
    return line.beside ? ssi::SuperviseAsNonAncestor(line.job, line.adopt)
                       : ssi::SuperviseAsAncestor(line.job, line.adopt);
  }
  if (line.home) {
    ssi::MarkAsKeptHome();
  }
  if (line.is_batch) {
    line.batch.job_options = OptionsOfJobs(app, line);
    return ssi::batch::Run(line.batch);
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
