#include "tasks/job/script_request.h"

#include <cctype>
#include <cstdlib>

#include <fmt/ranges.h>

#include "base/files.h"

namespace ssi::tasks {

namespace {

// The minimum of a range such as "1-4"; at least 1.
std::uint64_t CountOption(const JobScript& script, const char* name) {
  return std::max(std::strtoul(script.options.Value(name).c_str(), nullptr, 10),
                  1UL);
}

std::uint64_t ScriptedRanks(const JobScript& script) {
  return script.options.Has("ntasks")
             ? CountOption(script, "ntasks")
             : CountOption(script, "nodes") *
                   CountOption(script, "ntasks-per-node");
}

// In MiB, which is also sbatch's default unit.
std::uint64_t MemoryOption(const JobScript& script, const char* name) {
  const std::string text = script.options.Value(name) + "M";
  const auto unit = text.find_first_not_of("0123456789");
  return ParseSize(text.substr(0, unit) +
                   static_cast<char>(
                       std::toupper(static_cast<unsigned char>(text[unit]))))
             .value_or(0) >>
         20;
}

bool AsksForGpus(const JobScript& script) {
  return std::ranges::any_of(script.options.by_name, [](const auto& option) {
    const std::string& name = option.first;
    const std::string& value = option.second.value;
    return (name.starts_with("gpus") ||
            (name == "gres" && value.contains("gpu"))) &&
           !(":" + value).ends_with(":0");
  });
}

}  // namespace

TaskRequest RequestAsScripted(const TaskJob& job) {
  const std::uint64_t ranks = ScriptedRanks(job.script);
  const std::uint64_t cpus = CountOption(job.script, "cpus-per-task");
  if (job.request.ranks != 0 || job.request.cpus() == 1 ||
      ranks * cpus != job.request.cpus()) {
    return job.request;
  }
  return {static_cast<unsigned>(ranks),
          cpus == 1 ? 0 : static_cast<unsigned>(cpus), job.request.memory,
          job.request.gpus};
}

std::string UnmetOptions(const TaskJob& job, std::uint64_t memory,
                         const Environment& environment) {
  const JobScript& script = job.script;
  if (script.options.by_name.empty()) {
    return "";
  }
  const std::uint64_t nodes = CountOption(script, "nodes");
  const std::uint64_t ranks = ScriptedRanks(script);
  const std::uint64_t cpus = CountOption(script, "cpus-per-task");
  const std::uint64_t wanted_memory =
      std::max(MemoryOption(script, "mem"),
               MemoryOption(script, "mem-per-cpu") * ranks * cpus);
  // Only these tell --cpus from --ntasks.
  const bool counts_ranks = job.request.ranks != 0 || script.Mentions("srun") ||
                            script.Mentions("SLURM_NTASKS") ||
                            script.Mentions("SLURM_NPROCS");
  std::string flags;
  if (ranks * cpus > job.request.cpus() ||
      cpus > std::max(job.request.cpus_per_rank, 1U) ||
      (counts_ranks && ranks > std::max(job.request.ranks, 1U))) {
    flags = (ranks > 1 ? fmt::format(" --ntasks {}", ranks) : "") +
            fmt::format(" --cpus {}", cpus);
  }
  if (wanted_memory > memory) {
    flags += fmt::format(" --mem {}M", wanted_memory);
  }
  std::vector<std::string> advice;
  if (!flags.empty()) {
    advice.push_back("give ssirun" + flags);
  }
  if (nodes > 1) {
    advice.push_back(fmt::format("a task has one node, not {}", nodes));
  }
  if (AsksForGpus(script) && job.view == TaskJob::View::kOwnJob &&
      (ValueIn(environment, "SLURM_GPUS_ON_NODE") +
       ValueIn(environment, "CUDA_VISIBLE_DEVICES"))
          .empty()) {
    advice.emplace_back("its worker has no GPU");
  } else if (AsksForGpus(script) && job.request.gpus == 0) {
    advice.emplace_back("without --gpus, tasks share their node's GPUs");
  }
  if (script.options.Has("array") && !script.Mentions("SLURM_ARRAY_TASK_ID=") &&
      ValueIn(environment, "SLURM_ARRAY_TASK_ID").empty()) {
    advice.emplace_back(
        "for its array, write a line for each index, with "
        "SLURM_ARRAY_TASK_ID=N before the script");
  }
  return advice.empty() ? ""
                        : fmt::format(
                              "the #SBATCH lines of {} ask for more than its "
                              "task gets: {}",
                              script.file, fmt::join(advice, "; "));
}

}  // namespace ssi::tasks
