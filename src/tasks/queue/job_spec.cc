#include "tasks/queue/job_spec.h"

#include <algorithm>
#include <cctype>

#include "base/environment.h"
#include "base/files.h"
#include "base/strings.h"
#include "slurm/workers/command.h"
#include "slurm/workers/slurm_options.h"
#include "tasks/home/requeue_option.h"
#include "tasks/queue/dependencies.h"

namespace ssi::queue {

namespace {

// All others choose the pool.
constexpr const char* kOptionsOfTheJob =
    " array chdir cpus-per-gpu cpus-per-task dependency error export "
    "get-user-env ignore-pbs input job-name kill-on-invalid-dep mail-type "
    "mail-user mem mem-per-cpu mem-per-gpu nice no-requeue nodes ntasks "
    "ntasks-per-gpu ntasks-per-node open-mode output parsable propagate quiet "
    "requeue signal test-only time time-min verbose wait wrap ";

constexpr auto kUnsupportedOptions =
    std::to_array<std::pair<const char*, const char*>>({
        {"begin", "start a job at a set time"},
        {"deadline", "keep a deadline"},
        {"hold", "hold a job"},
        {"container", "use Slurm's containers; call apptainer in the script"},
        {"container-image",
         "use Slurm's containers; call apptainer in the script"},
        {"export-file", "read variables from a file"},
        {"overcommit", "give a task less than a CPU"},
        {"tres-per-task",
         "read this form; write --cpus-per-task or --gpus-per-task"},
        {"uid", "submit for another user"},
    });

// Returns 0 if the option is not given.
Result<std::uint32_t> CountIn(const slurm::Options& options, const char* name) {
  const auto count =
      ParseNumber<std::uint16_t>(options.Value(name)).value_or(0);
  if (options.Has(name) && count == 0) {
    return options.Reject(name, "that is not a number from 1 to 65535");
  }
  return count;
}

// The number at the end of "a100:2", or 1.
std::uint32_t GpusIn(const std::string& entry) {
  return ParseNumber<std::uint16_t>(entry.substr(entry.find_last_of(":=") + 1))
      .value_or(1);
}

std::uint32_t CountGpus(const slurm::Options& options, std::uint32_t ranks) {
  std::uint32_t most = 0;
  for (const std::string name :
       {"gres", "gpus", "gpus-per-node", "gpus-per-socket", "gpus-per-task"}) {
    std::uint32_t sum = 0;
    for (const std::string& entry : SplitAt(options.Value(name), ',')) {
      sum += name != "gres" || entry.substr(0, entry.find(':')).ends_with("gpu")
                 ? GpusIn(entry)
                 : 0;
    }
    most = std::max(most, sum * (name == "gpus-per-task" ? ranks : 1));
  }
  return most;
}

Status ReadSize(const slurm::Options& options, Job& job) {
  constexpr const char* kOneNode =
      "ssibatch runs a job on one node; use sbatch for several";
  if (const auto nodes = options.Value("nodes");
      options.Has("nodes") && nodes != "1" && !nodes.starts_with("1-")) {
    return options.Reject("nodes", kOneNode);
  }
  SSI_ASSIGN(const auto ntasks, CountIn(options, "ntasks"));
  SSI_ASSIGN(const auto per_node, CountIn(options, "ntasks-per-node"));
  SSI_ASSIGN(const auto per_gpu, CountIn(options, "ntasks-per-gpu"));
  SSI_ASSIGN(const auto cpus, CountIn(options, "cpus-per-task"));
  SSI_ASSIGN(const auto cpus_per_gpu, CountIn(options, "cpus-per-gpu"));
  if (per_node > 0 && ntasks > per_node) {
    return options.Reject("ntasks-per-node", kOneNode);
  }
  job.set_ntasks(ntasks > 0
                     ? ntasks
                     : std::max(per_node, per_gpu * CountGpus(options, 1)));
  job.set_ntasks_per_node(per_node);
  const std::uint32_t ranks = std::max(job.ntasks(), 1U);
  job.set_gpus(CountGpus(options, ranks));
  job.set_cpus_per_task(
      cpus > 0 ? cpus : (cpus_per_gpu * job.gpus() + ranks - 1) / ranks);
  job.set_is_exclusive(options.Has("exclusive") &&
                       options.Value("exclusive").empty());
  return {};
}

std::optional<std::uint64_t> ParseMib(std::string text) {
  std::ranges::transform(text, text.begin(), [](unsigned char c) {
    return static_cast<char>(std::toupper(c));
  });
  const auto digits =
      std::min(text.find_first_not_of("0123456789"), text.size());
  const std::string unit = text.substr(digits);
  if (unit.size() > 1 ? unit.substr(1) != "B" : unit == "B") {
    return std::nullopt;
  }
  const auto bytes =
      ParseSize(text.substr(0, digits) + (unit.empty() ? 'M' : unit[0]));
  return bytes.transform(
      [](std::uint64_t size) { return (size + (1U << 20) - 1) >> 20; });
}

Status ReadMemorySize(const slurm::Options& options, Job& job) {
  bool is_given = false;
  for (const auto& [name, count] : {std::pair("mem", 1U),
                                    {"mem-per-cpu", RequestOf(job).cpus()},
                                    {"mem-per-gpu", job.gpus()}}) {
    if (!options.Has(name)) {
      continue;
    }
    const auto mib = ParseMib(options.Value(name));
    if (!mib) {
      return options.Reject(name, "write a whole number with K, M, G or T");
    }
    if (std::exchange(is_given, true)) {
      return options.Reject(
          name, "--mem, --mem-per-cpu and --mem-per-gpu exclude each other");
    }
    job.set_mib(*mib * count);
    if (*mib == 0) {
      job.set_is_exclusive(true);
      job.add_placement("--mem=0");
    }
  }
  job.set_is_memory_per_cpu(options.Has("mem-per-cpu"));
  return {};
}

Status ReadSchedule(const slurm::Options& options, Job& job) {
  if (options.Has("time")) {
    const auto time = workers::ParseSlurmTime(options.Value("time"));
    if (!time) {
      return options.Reject("time", "write a time like 90, 4:00:00 or 30-0");
    }
    job.set_time(*time == workers::kUnlimited ? 0 : (*time + 59) / 60 * 60);
  }
  job.set_array(options.Value("array"));
  if (const auto array = JobArray::Parse(job.array()); !array) {
    return options.Reject("array", array.error().message);
  }
  job.set_dependency(options.Value("dependency"));
  if (const auto parsed = Dependencies::Parse(job.dependency()); !parsed) {
    return options.Reject("dependency", parsed.error().message);
  }
  job.set_dies_if_blocked(options.Value("kill-on-invalid-dep") == "yes");
  constexpr int kDefaultNice = 100;
  const auto nice = options.Value("nice").empty()
                        ? kDefaultNice
                        : ParseNumber<std::int32_t>(options.Value("nice"));
  if (!nice) {
    return options.Reject("nice", "that is not a number");
  }
  job.set_nice(options.Has("nice") ? *nice : 0);
  job.set_may_start_over(options.Has("requeue"));
  job.set_runs_once(options.Has("no-requeue") && !options.Has("ssi-requeue"));
  return {};
}

Status ReadSignal(const slurm::Options& options, Job& job) {
  if (!options.Has("signal")) {
    return {};
  }
  const std::string given = options.Value("signal");
  const auto name = given.find(':') + 1;  // after B:, R: or both
  job.set_signal(
      fmt::format("{}{}{}", given.find_first_of("Bb") < name ? "B:" : "",
                  given.substr(name), given.contains('@') ? "" : "@60"));
  const auto parsed = tasks::ParseRequeueOption(job.signal());
  return parsed ? Status() : options.Reject("signal", parsed.error().message);
}

Status ReadOwnOptions(const slurm::Options& options, Job& job) {
  if (options.Has("ssi-requeue")) {
    const std::string usual = job.signal().empty() ? "TERM" : job.signal();
    job.set_requeue(options.Value("ssi-requeue").empty()
                        ? usual
                        : options.Value("ssi-requeue"));
    if (const auto parsed = tasks::ParseRequeueOption(job.requeue()); !parsed) {
      return options.Reject("ssi-requeue", parsed.error().message);
    }
  }
  if (options.Has("ssi-every")) {
    const auto every = workers::ParseSlurmTime(options.Value("ssi-every"));
    if (!every) {
      return options.Reject("ssi-every",
                            "write a time as for --time, like 30 for minutes");
    }
    job.set_every(*every);
  }
  SSI_ASSIGN(const auto max, CountIn(options, "ssi-max"));
  job.set_max_workers(max);
  job.set_reconnects(options.Has("ssi-reconnect"));
  job.set_denies_io_uring(options.Has("ssi-no-io-uring"));
  job.set_hands_over(options.Has("ssi-hand-over"));
  return job.hands_over() && max == 1
             ? options.Reject("ssi-max",
                              "a worker that has the queue needs a successor")
             : Status();
}

}  // namespace

tasks::TaskRequest RequestOf(const Job& job) {
  return {std::max(job.ntasks(), 1U), job.cpus_per_task(), job.mib() << 20,
          job.gpus()};
}

Result<Job> JobOf(const slurm::Options& options) {
  for (const auto& [name, what] : kUnsupportedOptions) {
    if (options.Has(name)) {
      return options.Reject(name, fmt::format("ssibatch cannot {}", what));
    }
  }
  Job job;
  for (const auto read :
       {ReadSize, ReadMemorySize, ReadSchedule, ReadSignal, ReadOwnOptions}) {
    SSI_TRY(read(options, job));
  }
  job.set_name(options.Value("job-name"));
  job.set_directory(options.Value("chdir"));
  job.set_input(options.Value("input"));
  job.set_output(options.Value("output"));
  job.set_error(options.Value("error"));
  job.set_appends(options.Value("open-mode").find_first_of("aA") == 0);
  for (const auto& [name, given] : options.by_name) {
    // An empty value, as in --constraint="", asks for nothing.
    const bool is_void = given.value.empty() && given.needs_value;
    if (!is_void && !name.starts_with("ssi-") &&
        !std::string_view(kOptionsOfTheJob)
             .contains(fmt::format(" {} ", name))) {
      job.add_placement(options.Word(name));
    }
  }
  return job;
}

void ExportVariables(const std::string& list, const Words& caller, Job& job) {
  Words entries = SplitAt(list, ',');
  const bool exports_all =
      list.empty() ||
      std::erase(entries, "ALL") + std::erase(entries, "all") > 0;
  Words environment = exports_all ? caller : Words();
  entries.insert(entries.begin(), {"HOME", "USER", "LOGNAME", "SHELL"});
  for (const std::string& entry : entries) {
    if (entry.contains('=')) {
      OverrideVariables(environment, {entry});
    } else if (const auto value = ValueIn(caller, entry); !value.empty()) {
      SetVariable(environment, entry, value);
    }
  }
  // Those of a job that submits this one.
  std::erase_if(environment, [](const std::string& one) {
    return one.starts_with("SLURM_ARRAY_");
  });
  job.mutable_environment()->Assign(environment.begin(), environment.end());
  job.set_reads_profile(!exports_all && list != "NIL");
}

}  // namespace ssi::queue
