#include "tasks/queue/pool_choice.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "base/text_format.h"
#include "base/version.h"
#include "checkpoint/criu/find_criu.h"
#include "node/up/pool_setup.h"
#include "slurm/workers/batch_system.h"
#include "tasks/batch/journal/journal_file.h"
#include "tasks/queue/job_spec.h"
#include "tasks/relay/task_relay.h"
#include "tasks/run_directory.h"

namespace ssi::queue {

namespace {

constexpr unsigned kDefaultMaxWorkers = 8;
// For ssid, the task's supervisor and CRIU.
constexpr std::uint64_t kExtraMib = 256;
// A worker leaves a minute or more before its limit.
constexpr unsigned kExtraSeconds = 180;
constexpr double kTemplateLifetime = 86400;

Words WorkerOptions(const Job& job, std::uint64_t extra_mib) {
  const tasks::TaskRequest request = RequestOf(job);
  Words words(job.placement().begin(), job.placement().end());
  words.push_back(fmt::format("--ntasks={}", request.ranks));
  if (job.cpus_per_task() > 0) {
    words.push_back(fmt::format("--cpus-per-task={}", job.cpus_per_task()));
  }
  if (job.mib() > 0) {
    words.push_back(job.is_memory_per_cpu()
                        ? fmt::format("--mem-per-cpu={}M",
                                      (job.mib() + extra_mib) / request.cpus())
                        : fmt::format("--mem={}M", job.mib() + extra_mib));
  }
  return words;
}

// Whether an allocation of `limit` seconds holds `time`. 0 is no limit.
bool Holds(unsigned limit, unsigned time) {
  return limit == 0 || (time != 0 && time <= limit);
}

unsigned WithExtraTime(unsigned time) {
  return time == 0 ? 0 : time + kExtraSeconds;
}

Result<workers::CheckedOptions> CheckWithTime(workers::Settings settings,
                                              std::optional<unsigned> seconds) {
  if (seconds) {
    settings.add_options(fmt::format("--time={}", *seconds / 60));
  }
  return MakeBatchSystem(settings, "/")->Check();
}

// Returns `wanted`, or else the longest time that Slurm accepts. A QOS may
// allow more than the partition, or less.
unsigned LongestTime(const workers::Settings& settings, unsigned wanted,
                     unsigned of_partition) {
  if (!Holds(of_partition, wanted) && !CheckWithTime(settings, wanted)) {
    wanted = of_partition;
  }
  if (CheckWithTime(settings, wanted)) {
    return wanted;
  }
  for (const unsigned minutes : {20160U, 10080U, 7200U, 4320U, 2880U, 1440U,
                                 720U, 480U, 360U, 240U, 120U, 60U, 30U, 15U}) {
    if (Holds(wanted, 60 * minutes) && CheckWithTime(settings, 60 * minutes)) {
      return 60 * minutes;
    }
  }
  return wanted;
}

// Some sites refuse a job without a time.
Result<workers::CheckedOptions> CheckShape(const Job& job,
                                           workers::Settings& settings) {
  Result<workers::CheckedOptions> checked;
  for (const std::uint64_t extra_mib : {kExtraMib, std::uint64_t{0}}) {
    const Words words = WorkerOptions(job, extra_mib);
    settings.mutable_options()->Assign(words.begin(), words.end());
    checked = CheckWithTime(settings, std::nullopt);
    checked =
        checked || !job.has_time() ? checked : CheckWithTime(settings, 60);
    if (checked) {
      break;
    }
  }
  return checked;
}

Result<Store::Template> MakeTemplate(const Job& job, const std::string& shape) {
  Store::Template pool;
  workers::Settings& settings = pool.settings;
  SSI_TRY(up::FillPoolDefaults(settings));
  if (settings.system() != "slurm") {
    return Fail(ErrorCode::kUnsupported,
                "sbatch is not in PATH; with PBS, use `ssictl workers add` and "
                "`ssirun --direct`");
  }
  auto& environment = *settings.mutable_environment();
  environment.erase(
      std::remove_if(environment.begin(), environment.end(),
                     [](const std::string& one) {
                       return !slurm::ReadVariables({one}).by_name.empty();
                     }),
      environment.end());
  settings.set_is_automatic(true);
  settings.set_idle_seconds(1);
  settings.set_max(job.max_workers() > 0 ? job.max_workers()
                                         : kDefaultMaxWorkers);
  SSI_ASSIGN(const auto limits, CheckShape(job, settings));
  const unsigned wanted =
      WithExtraTime(job.has_time() ? job.time() : limits.time_limit);
  const unsigned time = LongestTime(settings, wanted, limits.max_time);
  settings.add_options(fmt::format("--time={}", time / 60));
  settings.set_name(fmt::format("{}{}", shape, time / 60));
  SSI_TRY(PrepareTemplate(settings));
  const Status can_save = TaskRelay::CheckSupport();
  pool.facts.set_cannot_save(can_save ? "" : can_save.error().message);
  pool.facts.set_default_time(limits.time_limit);
  pool.facts.set_is_longest(time != wanted);
  pool.facts.set_checked_at(InSeconds(SystemClock().Real()));
  return pool;
}

// Much longer allocations than a job needs would wait longer in Slurm's queue.
std::optional<Store::Template> FindTemplate(const Store& store, const Job& job,
                                            const std::string& shape) {
  for (const auto& name :
       tasks::NamesIn(store.File("pools")).value_or(Words())) {
    auto pool = name.starts_with(shape)
                    ? store.ReadTemplate(name).value_or(Store::Template())
                    : Store::Template();
    const unsigned wanted =
        WithExtraTime(job.has_time() ? job.time() : pool.facts.default_time());
    const unsigned limit = pool.settings.time_limit();
    if (pool.settings.release() == SSI_VERSION &&
        InSeconds(SystemClock().Real()) <
            pool.facts.checked_at() + kTemplateLifetime &&
        (Holds(limit, wanted) ? Holds(2 * wanted, limit)
                              : pool.facts.is_longest())) {
      return pool;
    }
  }
  return std::nullopt;
}

// The same partition, account and so on, and room for the job.
bool Suits(const workers::PoolRecord& pool, const Job& job) {
  const workers::Settings& settings = pool.settings();
  slurm::Options options = slurm::ReadVariables(
      {settings.environment().begin(), settings.environment().end()});
  const auto given = slurm::ReadCommandLine(
      {settings.options().begin(), settings.options().end()});
  options.Override(given.value_or(slurm::Options()));
  const auto worker = JobOf(options);
  return given && worker && !settings.is_automatic() &&
         settings.system() == "slurm" &&
         pool.state() == workers::PoolRecord::ACTIVE &&
         std::ranges::equal(worker->placement(), job.placement()) &&
         RequestOf(*worker).cpus() >= RequestOf(job).cpus() &&
         std::max(worker->mib(), pool.memory() >> 20) >= job.mib() &&
         worker->gpus() >= job.gpus() &&
         (job.uninterrupted() == 0 ||
          Holds(settings.time_limit(), WithExtraTime(job.time())));
}

Status RequireOneAllocation(const Store::Template& pool, Job& job) {
  const std::string why =
      job.gpus() > 0 ? "it has a GPU" : pool.facts.cannot_save();
  const unsigned limit = pool.settings.time_limit();
  if (why.empty() || !job.requeue().empty() || limit == 0) {
    return {};
  }
  if (!Holds(limit, job.time())) {
    return Fail(ErrorCode::kUnsupported,
                "the job cannot be saved ({}), and an allocation lasts only "
                "{}: shorten --time, or add `#SSI --requeue` if the program "
                "writes its own checkpoints",
                why, FormatDuration(std::chrono::seconds(limit)));
  }
  job.set_uninterrupted(
      std::min(job.time(), limit - std::min(kExtraSeconds, limit / 2)));
  return {};
}

}  // namespace

Status PrepareTemplate(workers::Settings& settings) {
  const auto criu = checkpoint::FindCriu();
  SSI_TRY(up::PreparePool(settings, criu ? criu->path : ""));
  return {};
}

Result<PoolChoice> ChoosePool(const Store& store,
                              const workers::StoredPools& pools, Job& job) {
  const std::string key =
      fmt::format("{} {} {}", store.path(),
                  fmt::join(WorkerOptions(job, 0), "\n"), job.max_workers());
  const std::string shape =
      fmt::format("auto-{:010x}-", batch::HashOfText(key) >> 24);
  PoolChoice choice;
  const auto found = FindTemplate(store, job, shape);
  SSI_ASSIGN(choice.automatic, found ? *found : MakeTemplate(job, shape));
  choice.is_new = !found;
  choice.used = choice.automatic.settings;
  job.set_pool(choice.used.name());
  if (!job.has_time()) {
    job.set_time(choice.automatic.facts.default_time());
  }
  SSI_TRY(RequireOneAllocation(choice.automatic, job));
  const auto own = std::ranges::find_if(
      pools.pools, [&job](const auto& pool) { return Suits(pool, job); });
  if (own != pools.pools.end() && job.max_workers() == 0 && !job.hands_over()) {
    job.set_user_pool(own->tag());
    choice.used = own->settings();
  }
  return choice;
}

}  // namespace ssi::queue
