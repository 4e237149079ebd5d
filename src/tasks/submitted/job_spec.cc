#include "tasks/submitted/job_spec.h"

#include <algorithm>

#include "base/files.h"
#include "base/strings.h"
#include "slurm/fields.h"
#include "slurm/workers/command.h"
#include "tasks/runs/requeue_option.h"
#include "tasks/submitted/elements.h"

namespace ssi::queue {

namespace {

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

Status ReadTimeAndArray(const slurm::Options& options, Job& job) {
  if (options.Has("time")) {
    const auto time = slurm::ParseSlurmTime(options.Value("time"));
    if (!time) {
      return options.Reject("time", "write a time like 90, 4:00:00 or 30-0");
    }
    job.set_time(*time == slurm::kUnlimited ? 0 : (*time + 59) / 60 * 60);
  }
  job.set_array(options.Value("array"));
  if (const auto array = JobArray::Parse(job.array()); !array) {
    return options.Reject("array", array.error().message);
  }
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
    const auto every = slurm::ParseSlurmTime(options.Value("ssi-every"));
    if (!every) {
      return options.Reject("ssi-every",
                            "write a time as for --time, like 30 for minutes");
    }
    job.set_every(*every);
  }
  if (options.Has("ssi-allocation")) {
    const auto length = slurm::ParseSlurmTime(options.Value("ssi-allocation"));
    if (!length || *length < 60 || *length == slurm::kUnlimited) {
      return options.Reject("ssi-allocation",
                            "write a time of a minute or more, like 4:00:00");
    }
    job.set_allocation(*length / 60 * 60);
  }
  if (options.Has("ssi-rehearse")) {
    const std::string given = options.Value("ssi-rehearse");
    const auto time = slurm::ParseSlurmTime(given.empty() ? "1" : given);
    if (!time || *time == 0 || *time == slurm::kUnlimited) {
      return options.Reject("ssi-rehearse",
                            "write a time as for --time, like 5 for minutes");
    }
    job.set_rehearsal(*time);
  }
  SSI_ASSIGN(const auto max, CountIn(options, "ssi-max"));
  job.set_max_running(max);
  job.set_reconnects(options.Has("ssi-reconnect"));
  job.set_denies_io_uring(options.Has("ssi-no-io-uring"));
  return {};
}

Status ReadNames(const slurm::Options& options, Job& job) {
  job.set_name(options.Value("job-name"));
  job.set_directory(options.Value("chdir"));
  job.set_input(options.Value("input"));
  job.set_output(options.Value("output"));
  job.set_error(options.Value("error"));
  job.set_appends(options.Value("open-mode").find_first_of("aA") == 0);
  return {};
}

std::string WhyNotSavable(const slurm::Options& options, std::uint32_t ranks) {
  const auto count = [&options](const char* name) {
    return std::strtoul(options.Value(name).c_str(), nullptr, 10);
  };
  const bool needs_more_nodes = count("ntasks-per-node") != 0 &&
                                count("ntasks") > count("ntasks-per-node");
  return CountGpus(options, ranks) > 0            ? "it has a GPU"
         : count("nodes") > 1 || needs_more_nodes ? "it has several nodes"
         : options.Has("container") || options.Has("container-image")
             ? "Slurm runs it in a container"
             : "";
}

}  // namespace

Result<Job> JobOf(const slurm::Options& options) {
  Job job;
  for (const auto read :
       {ReadTimeAndArray, ReadSignal, ReadOwnOptions, ReadNames}) {
    SSI_TRY(read(options, job));
  }
  std::string dependency = options.Value("dependency");
  while (dependency.contains(kJobPrefix)) {
    dependency.erase(dependency.find(kJobPrefix), kJobPrefix.size());
  }
  job.set_dependency(dependency);
  job.set_ntasks(
      ParseNumber<std::uint32_t>(options.Value("ntasks")).value_or(0));
  job.mutable_slurm()->set_cannot_save(
      WhyNotSavable(options, std::max(job.ntasks(), 1U)));
  job.set_dies_if_blocked(options.Value("kill-on-invalid-dep") == "yes");
  LimitRunningElements(job);
  return job;
}

void LimitRunningElements(Job& job) {
  const auto array = JobArray::Parse(job.array());
  if (array && job.max_running() > 0 &&
      job.max_running() <
          std::min<std::size_t>(array->limit, array->indexes.size())) {
    job.set_array(fmt::format("{}%{}",
                              job.array().substr(0, job.array().find('%')),
                              job.max_running()));
  }
}

}  // namespace ssi::queue
