#include "tasks/queue/submit.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <thread>

#include <fmt/ranges.h>

#include "base/environment.h"
#include "base/files.h"
#include "base/state_dirs.h"
#include "base/this_machine.h"
#include "slurm/workers/worker_directory.h"
#include "tasks/home/job_ids.h"
#include "tasks/job/variables.h"
#include "tasks/queue/client.h"
#include "tasks/queue/job_line.h"
#include "tasks/queue/pool_choice.h"
#include "tasks/queue/queued_job.h"

namespace ssi::queue {

namespace {

constexpr std::size_t kMaxScriptBytes = std::size_t{4} << 20;  // as in Slurm

void Remark(const std::string& text) {
  std::cerr << "ssibatch: " << text << '\n';
}

struct Script {
  std::string name;
  std::string text;
};

Result<Script> LoadScript(const slurm::Options& line) {
  if (line.Has("wrap")) {
    if (!line.operands.empty()) {
      return line.Reject("wrap", "it takes no script and no arguments");
    }
    return Script{"wrap", fmt::format("#!/bin/sh\n{}\n", line.Value("wrap"))};
  }
  if (line.operands.empty() && ::isatty(STDIN_FILENO) != 0) {
    return Fail(ErrorCode::kInvalid, "name a job script (see ssibatch --help)");
  }
  Script script{"sbatch", ""};
  if (line.operands.empty()) {
    script.text.resize(kMaxScriptBytes + 1);
    script.text.resize(
        std::fread(script.text.data(), 1, script.text.size(), stdin));
  } else {
    script.name = line.operands.front();
    SSI_ASSIGN(script.text, ReadFile(script.name, kMaxScriptBytes));
  }
  if (script.text.size() > kMaxScriptBytes) {
    return Fail(ErrorCode::kInvalid, "a script has at most {}",
                FormatSize(kMaxScriptBytes));
  }
  return script;
}

Status DescribeCaller(const slurm::Options& options, Job& job) {
  std::error_code error;
  job.set_submit_directory(std::filesystem::current_path(error));
  job.set_directory(std::filesystem::canonical(
      std::filesystem::path(job.directory()) / ".", error));
  if (error) {
    return options.Reject("chdir", error.message());
  }
  const Words environment = tasks::WithoutJobVariables(OwnEnvironment());
  ExportVariables(options.Value("export"), environment, job);
  job.set_submit_host(HostName());
  const std::string user = ValueIn(environment, "USER");
  job.set_user(user.empty() ? ValueIn(environment, "LOGNAME") : user);
  job.set_submitted_at(InSeconds(SystemClock().Real()));
  job.set_umask(::umask(0077));
  ::umask(job.umask());
  for (int resource = 0; resource < RLIMIT_NLIMITS; ++resource) {
    rlimit limit{};
    ::getrlimit(resource, &limit);
    job.add_limits(limit.rlim_cur);
  }
  return {};
}

Status ResolveDependencies(const Store& store, const slurm::Options& options,
                           Job& job) {
  SSI_ASSIGN(auto dependencies, Dependencies::Parse(job.dependency()));
  for (Dependencies::Term& term : dependencies.terms) {
    if (term.job.id != 0) {
      const auto other = FindJob(term.job.Text());
      if (!other || other->store.path() != store.path()) {
        return options.Reject(
            "dependency",
            other ? "that job was submitted under another SSI_STATE_DIR"
                  : other.error().message);
      }
      term.job = other->name;
    }
  }
  job.set_dependency(dependencies.Text());
  return {};
}

std::string PoolText(const workers::Settings& pool) {
  return fmt::format("pool {} submits up to {} Slurm job{}{}: sbatch {}",
                     pool.name(), pool.max(), pool.max() == 1 ? "" : "s",
                     pool.is_automatic() ? " (--ssi-max)" : "",
                     fmt::join(pool.options(), " "));
}

// For --test-only, in the words of `scontrol show job`.
std::string JobText(const Job& job, const JobArray& array) {
  const Words logs = Element{job, array}.Logs("%N");
  return fmt::format(
      "JobName={}\nNumCPUs={}\nNumTasks={}\nMemory={}M\nGPUs={}\nTimeLimit={}"
      "\nElements={}\nStdOut={}\nStdErr={}\n",
      job.name(), RequestOf(job).cpus(), RequestOf(job).ranks, job.mib(),
      job.gpus(), job.time() / 60, array.indexes.size(), logs.front(),
      logs.back());
}

// Whether Slurm has jobs of the pool that can take the queue over.
bool CanTakeOver(const workers::PoolRecord& pool) {
  return pool.state() == workers::PoolRecord::ACTIVE &&
         ::access(workers::QueueMarkerPath(WorkerDirectory(pool)).c_str(),
                  F_OK) == 0 &&
         std::ranges::any_of(pool.jobs(), [&pool](const auto& job) {
           return !job.id().empty() &&
                  (!job.after().empty() ||
                   std::cmp_greater_equal(pool.jobs_size(),
                                          pool.settings().max()));
         });
}

Status AwaitWorker(const Store& store, const Job& job) {
  constexpr int kLooks = 900;
  constexpr int kQuietLooks = 50;
  for (int look = 0; look < kLooks; ++look) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    const auto pools = workers::LoadPools(AllStateDirs()).pools;
    if (std::ranges::any_of(pools, CanTakeOver) ||
        !store.Ids(Store::kActive).contains(job.id())) {
      return {};
    }
    for (const auto& pool : pools) {
      const std::string trouble = pool.pause_reason().empty()
                                      ? pool.backoff_reason()
                                      : pool.pause_reason();
      if ((pool.settings().name() == job.pool() ||
           pool.tag() == job.user_pool()) &&
          !trouble.empty()) {
        return Fail(ErrorCode::kRetry, "{}", trouble);
      }
    }
    if (look == kQuietLooks) {
      Remark("the job is recorded; waiting until Slurm has a worker for it");
    }
  }
  return Fail(ErrorCode::kRetry, "see ssictl status");
}

Status Record(const Store& store, const PoolChoice& pool, const Job& job,
              const std::string& script) {
  SSI_TRY(pool.is_new ? store.WriteTemplate(pool.automatic) : Status());
  SSI_TRY(job.hands_over()
              ? WriteFileAtomically(store.File("handed-over"), "", 0600)
              : Status());
  SSI_TRY(store.WriteJob(job, script));
  SSI_ASSIGN(const auto queued, QueuedJob::Load(store, job.id()));
  queued->WriteSummary({});
  return store.List(Store::kActive, job.id());
}

Result<int> Enqueue(const Store& store, const slurm::Options& options, Job job,
                    const std::string& script) {
  const auto pools = workers::LoadPools(AllStateDirs());
  SSI_ASSIGN(const PoolChoice pool, ChoosePool(store, pools, job));
  SSI_ASSIGN(const JobArray array, JobArray::Parse(job.array()));
  const bool exists =
      std::ranges::any_of(pools.pools, [&pool](const auto& one) {
        return one.settings().name() == pool.used.name();
      });
  if (options.Has("test-only") || (!exists && !options.Has("quiet"))) {
    Remark(PoolText(pool.used));
  }
  if (options.Has("test-only")) {
    std::cout << JobText(job, array);
    return 0;
  }
  job.set_id(
      tasks::JobIds::Reserve(static_cast<std::uint32_t>(array.indexes.size())));
  SSI_TRY(Record(store, pool, job, script));
  if (!options.Has("quiet") || options.Has("parsable")) {
    std::cout << (options.Has("parsable") ? "" : "Submitted batch job ")
              << job.id() << '\n'
              << std::flush;
  }
  const auto owner = EnsureServed(store);
  const bool is_safe =
      owner && !owner->empty() && std::ranges::any_of(pools.pools, CanTakeOver);
  if (const Status safe = !owner    ? std::unexpected(owner.error())
                          : is_safe ? Status()
                                    : AwaitWorker(store, job);
      !safe) {
    Remark("the job is recorded, but Slurm has no worker for it yet: " +
           safe.error().message);
  }
  return options.Has("wait") ? ExitStatusOf(AwaitJob({store, job, {job.id()}}))
                             : 0;
}

}  // namespace

Result<int> Submit(const slurm::Options& command_line) {
  SSI_ASSIGN(const Script script, LoadScript(command_line));
  auto options =
      command_line.Has("wrap")
          ? slurm::Options()
          : slurm::ReadScript(script.text, command_line.Has("ignore-pbs"));
  if (!options) {
    return std::unexpected(options.error().WithContext(script.name));
  }
  for (auto& [name, given] : options->by_name) {
    given.source = fmt::format("{}: {}", script.name, given.source);
  }
  options->Override(slurm::ReadVariables(OwnEnvironment()));
  options->Override(command_line);
  SSI_ASSIGN(Job job, JobOf(*options));
  if (job.name().empty()) {
    job.set_name(std::filesystem::path(script.name).filename());
  }
  SSI_TRY(DescribeCaller(*options, job));
  if (!command_line.operands.empty()) {
    job.set_script_path(std::filesystem::path(job.submit_directory()) /
                        script.name);
    job.mutable_arguments()->Add(command_line.operands.begin() + 1,
                                 command_line.operands.end());
  }
  std::ranges::for_each(IgnoredState(), Remark);
  SSI_ASSIGN(const Store store, Store::Current());
  SSI_TRY(ResolveDependencies(store, *options, job));
  if (options->Has("mail-type") && options->Value("mail-type") != "NONE" &&
      !options->Has("quiet")) {
    Remark(
        options->Reject("mail-type", "ssibatch sends no mail").error().message);
  }
  return Enqueue(store, *options, std::move(job), script.text);
}

}  // namespace ssi::queue
