#include "ssirun_direct.h"

#include <sys/resource.h>

#include <cstdlib>

#include "base/files.h"
#include "base/shell_quote.h"
#include "base/state_dirs.h"
#include "period.h"
#include "ssirun_arguments.h"
#include "tasks/batch/script.h"
#include "tasks/home/direct_executor.h"
#include "tasks/home/prefix.h"
#include "tasks/home/suggestion.h"

namespace ssi {

void AddDirectOptions(CLI::App& app, BatchFlags& flags) {
  auto* direct = app.add_flag(
      "--direct", flags.options.direct,
      "Start CMD, or each line, on another node that shares this node's files");
  app.add_option("--cpus", flags.cpus,
                 "Reserve N CPUs for each task, and size its thread pools to "
                 "match (default 1)")
      ->type_name("N")
      ->check(CLI::Range(1U, 65536U));
  app.add_option("--ntasks", flags.ranks,
                 "Give each direct task room for N ranks of srun or mpirun, "
                 "with --cpus for each")
      ->type_name("N")
      ->check(CLI::Range(1U, 4096U))
      ->needs(direct);
  app.add_option("--gpus", flags.gpus,
                 "Give each direct task N of its node's GPUs for itself")
      ->type_name("N")
      ->check(CLI::Range(0U, 1024U))
      ->needs(direct);
  auto* requeue =
      app.add_flag("--requeue{TERM}", flags.requeue,
                   "For programs that save themselves: signal a direct task "
                   "before its node ends, and run it again. Takes "
                   "=SIGNAL[@SECONDS] (default TERM@120)")
          ->needs(direct);
  app.add_option("--max-runs", flags.max_runs,
                 "Give up a requeued task after N runs (default 20, or no "
                 "limit with --timeout)")
      ->type_name("N")
      ->check(CLI::PositiveNumber)
      ->needs(requeue);
  app.add_flag("--rehearse{30s}", flags.rehearsal,
               "Find out whether CMD survives checkpoints: run it as a direct "
               "task, save and resume it twice, and leave it saved. It writes "
               "its real files. Takes =TIME between the saves (default 30s)")
      ->check(CheckPeriod)
      ->excludes("--queue", "--jobs", "--requeue", "--gpus", "--retries",
                 "--resume");
  auto* port =
      app.add_option("--port", flags.port,
                     "Listen at home, and carry each connection to the task, "
                     "which listens on PORT or on $SSI_PORT")
          ->type_name("[HOME_PORT:]PORT")
          ->needs(direct)
          ->excludes("--rehearse");
  app.add_option("--idle", flags.idle,
                 "With --checkpoint: save a service until its next connection "
                 "when it has been idle this long (default 1h; 0: never)")
      ->type_name("TIME")
      ->check(CheckPeriod)
      ->needs(port)
      ->needs("--checkpoint")
      ->excludes(requeue);
  app.add_flag(
         "--any-user", flags.admits_any_user,
         "Let all users connect to --port, and allow ADDRESS:HOME_PORT:PORT")
      ->needs(port);
  app.add_flag("--worker-job", flags.keeps_worker_job,
               "Show direct tasks the Slurm or PBS job of their worker, not "
               "one of their own")
      ->needs(direct)
      ->excludes("--ntasks");
  app.add_flag("--from-checkpoint", flags.from_checkpoint,
               "Like --resume, but direct tasks that have failed go on from "
               "their last checkpoint")
      ->needs(direct);
  app.add_flag("--start-over", flags.start_over,
               "Like --resume, but direct tasks that cannot resume begin again")
      ->needs(direct);
  for (const char* other : {"--home", "--explain", "--engine", "--adopt",
                            "--stats", "--save", "--replicas"}) {
    direct->excludes(other);
  }
}

Result<std::vector<std::string>> ExpandCheckpoint(
    const CLI::App& app, std::vector<std::string> words) {
  const auto option = std::ranges::find(words, "--checkpoint");
  if (option == words.end() ||
      (option + 1 != words.end() && !option[1].starts_with('-'))) {
    return words;
  }
  const auto index = static_cast<std::size_t>(option - words.begin());
  auto expanded = words;
  expanded[index] += "=";
  const auto [own, rest, names] = SplitArguments(app, expanded);
  if (!std::ranges::contains(own, expanded[index]) ||
      !(names.contains("--direct") || names.contains("--rehearse"))) {
    return words;
  }
  SSI_ASSIGN(const std::string directory, DefaultCheckpoints());
  expanded[index] += directory;
  return expanded;
}

std::vector<std::string> ExpandRehearsal(const CLI::App& app,
                                         std::vector<std::string> words,
                                         BatchFlags& flags) {
  const auto names = SplitArguments(app, words).names;
  if (!names.contains("--rehearse")) {
    flags.options.resume_command = fmt::format(
        "ssirun {}{}", names.contains("--resume") ? "" : "--resume ",
        batch::LineOfCommand(words));
    return words;
  }
  if (!names.contains("--checkpoint")) {
    words.insert(
        words.begin(),
        {"--checkpoint", ChosenStateDir().empty()
                             ? "ssi-saved"
                             : DefaultCheckpoints().value_or("ssi-saved")});
  }
  if (!names.contains("--direct")) {
    words.insert(words.begin(), "--direct");
  }
  const auto option = std::ranges::find_if(words, [](const std::string& word) {
    return word.starts_with("--rehearse");
  });
  flags.options.resume_command = "ssirun";
  for (auto word = words.begin(); word != words.end(); ++word) {
    flags.options.resume_command +=
        " " + ShellQuote(word == option ? "--resume" : *word);
  }
  return words;
}

static Result<tasks::PortOption> PortOptionOf(const BatchFlags& flags,
                                              const JobOptions& job) {
  SSI_ASSIGN(tasks::PortOption port, tasks::ParsePortOption(flags.port));
  if (!port.address.empty() && !flags.admits_any_user) {
    return Fail(ErrorCode::kInvalid,
                "on {} ssi cannot tell who connects: add --any-user, or leave "
                "out the address and use ssh -L",
                port.address);
  }
  port.admits_any_user = flags.admits_any_user;
  if (!job.checkpoints.directory.empty() && flags.requeue.empty()) {
    port.idle = ParsePeriod(flags.idle).value_or(std::chrono::hours(1));
  }
  return port;
}

std::optional<std::string> ResolveDirectOptions(BatchFlags& flags,
                                                const JobOptions& job,
                                                bool as_is) {
  batch::Options& batch = flags.options;
  tasks::Options options;
  options.verbose = job.verbose;
  options.streams_output = !batch.group || !flags.has_file();
  if (!batch.direct) {
    options.only_collects = true;
    batch.recovery = tasks::DirectExecutorFor(options);
    if (!batch.home && job.on.empty() && batch.most != 1) {
      batch.observer = std::bind_front(tasks::MakeSuggestion, job.near);
    }
    return std::nullopt;
  }
  if (job.checkpoints.restart) {
    return "--restart is not for direct tasks: repeat their command with "
           "--resume";
  }
  if (job.checkpoints.on_loss == OnLoss::kFail) {
    return "--on-loss fail is not for direct tasks: they run again if their "
           "node is lost";
  }
  if (const std::string word = tasks::DescriptorArgument(batch.command);
      !word.empty()) {
    return word +
           " is not open on another node; let a shell there open it: ssirun "
           "--direct bash -c '...'";
  }
  if (!flags.requeue.empty()) {
    constexpr unsigned kDefaultMaxRuns = 20;
    const auto requeue = tasks::ParseRequeueOption(flags.requeue);
    if (!requeue) {
      return "--requeue: " + requeue.error().message;
    }
    options.requeue = *requeue;
    options.max_runs = flags.max_runs == 0 && batch.timeout == Nanos(0)
                           ? kDefaultMaxRuns
                           : flags.max_runs;
    batch.time_to_save = requeue->notice;
  }
  if (!flags.port.empty()) {
    const auto port = PortOptionOf(flags, job);
    if (!port) {
      return "--port: " + port.error().message;
    }
    options.port = *port;
  }
  options.request = {flags.ranks, flags.cpus, job.memory, flags.gpus};
  if (!flags.rehearsal.empty()) {
    options.rehearsal = std::max<Nanos>(*ParsePeriod(flags.rehearsal),
                                        std::chrono::milliseconds(100));
    options.resume_command = batch.resume_command;
  }
  options.keeps_worker_job = flags.keeps_worker_job;
  // Before the batch raises its own limit on open files.
  for (int resource = 0; resource < RLIMIT_NLIMITS; ++resource) {
    rlimit limit{};
    ::getrlimit(resource, &limit);
    options.limits.push_back(limit.rlim_cur);
  }
  options.near = job.on.empty() ? job.near : std::vector{job.on};
  options.checkpoints = job.checkpoints;
  options.from_checkpoint = flags.from_checkpoint;
  options.start_over = flags.start_over;
  options.as_is = as_is;
  batch.resume =
      batch.resume || as_is || flags.from_checkpoint || flags.start_over;
  options.timeout = batch.timeout;
  options.command = batch.command;
  batch.executor = tasks::DirectExecutorFor(std::move(options));
  return std::nullopt;
}

bool IsRecursiveMake(const BatchFlags& flags) {
  const char* level = std::getenv("MAKELEVEL");
  if (!flags.options.direct || flags.has_file() || level == nullptr) {
    return false;
  }
  // A make that a recipe has started through a script inherits SHELL=ssirun. It
  // would wait for a second slot while it holds the first.
  const char* options = std::getenv("MAKEFLAGS");
  const bool is_within_recipe =
      std::getenv("SSI_TASK") != nullptr && ParseNumber<int>(level) > 1 &&
      options != nullptr && !std::string_view(options).contains("--jobserver-");
  return is_within_recipe || tasks::RunsMake(flags.options.command);
}

}  // namespace ssi
