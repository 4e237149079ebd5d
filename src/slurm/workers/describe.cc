#include "slurm/workers/describe.h"

#include <algorithm>

#include "proto/states.h"
#include "slurm/workers/worker_directory.h"

namespace ssi::workers {

namespace {

constexpr double kSecondsPerHour = 3600;

WorkerState PublicState(Job::State state) {
  switch (state) {
    case Job::State::kSubmitting:
    case Job::State::kUnanswered:
      return WorkerState::kSubmitting;
    case Job::State::kQueued:
      return WorkerState::kQueued;
    case Job::State::kStarting:
    case Job::State::kRejoining:
      return WorkerState::kStarting;
    case Job::State::kRunning:
      return WorkerState::kRunning;
    case Job::State::kSuspended:
      return WorkerState::kSuspended;
    default:
      return WorkerState::kEnding;
  }
}

wire::WorkerJob DescribeJob(const Job& job, double now) {
  wire::WorkerJob worker;
  worker.set_job(job.record.id());
  PutState(worker, PublicState(job.state));
  worker.set_reason(job.reason);

  worker.set_node(job.record.node());
  worker.set_cpus(job.record.cpus());
  worker.set_memory(job.record.memory());
  if (!job.IsAboutToEnd()) {
    worker.set_time_left(std::max({job.ends_at, job.node.leaves_at, now}) -
                         now);
    worker.set_guests(job.node.guests);
  }
  worker.set_cpu_hours(job.record.cpu_seconds() / kSecondsPerHour);
  worker.set_submitted_at(job.record.submitted_at());
  return worker;
}

}  // namespace

wire::WorkerPool Describe(const Pool& pool) {
  const PoolRecord& record = pool.record();
  wire::WorkerPool shown;
  shown.set_name(pool.settings().name());
  shown.set_tag(record.tag());
  shown.set_system(pool.settings().system());
  for (const auto& option : pool.settings().options()) {
    shown.add_options(ValidUtf8(option));
  }
  shown.set_max(pool.settings().max());
  shown.set_idle_seconds(pool.settings().idle_seconds());
  shown.set_time_limit(pool.settings().time_limit());
  PutState(shown, pool.IsBeingRemoved()                  ? PoolState::kRemoving
                  : record.state() == PoolRecord::PAUSED ? PoolState::kPaused
                                                         : PoolState::kActive);
  shown.set_reason((record.state() == PoolRecord::PAUSED ? pool.DescribePause()
                                                         : pool.plan().reason) +
                   (pool.query_error().empty() ? "" : "; ") +
                   pool.query_error());
  if (std::ranges::any_of(pool.jobs(), [&pool](const Job& job) {
        return job.resists_cancel ||
               (job.record.id().empty() && !pool.query_error().empty());
      })) {
    shown.set_is_stuck(true);
  }
  double cpu_seconds = record.cpu_seconds();
  for (const Job& job : pool.jobs()) {
    *shown.add_workers() = DescribeJob(job, pool.now());
    cpu_seconds += job.record.cpu_seconds();
  }
  shown.set_cpu_hours(cpu_seconds / kSecondsPerHour);
  shown.set_used_cpu_hours(record.used_cpu_seconds() / kSecondsPerHour);
  shown.set_cpus(record.cpus());
  shown.set_memory(record.memory());
  if (record.has_gpus()) {
    shown.set_gpus(record.gpus());
  }
  shown.set_directory(ValidUtf8(WorkerDirectory(record)));
  *shown.mutable_ended() = record.ended();
  *shown.mutable_out_of_memory() = record.out_of_memory();
  return shown;
}

}  // namespace ssi::workers
