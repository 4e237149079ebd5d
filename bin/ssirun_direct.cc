#include "ssirun_direct.h"

#include <sys/resource.h>

#include <cstdlib>

#include "base/files.h"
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
  options.cpus =
      flags.ranks == 0 ? flags.cpus : flags.ranks * std::max(flags.cpus, 1U);
  options.ranks = flags.ranks;
  options.cpus_per_rank = flags.cpus;
  options.keeps_worker_job = flags.keeps_worker_job;
  // Before the batch raises its own limit on open files.
  for (int resource = 0; resource < RLIMIT_NLIMITS; ++resource) {
    rlimit limit{};
    ::getrlimit(resource, &limit);
    options.limits.push_back(limit.rlim_cur);
  }
  options.memory = job.memory;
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
