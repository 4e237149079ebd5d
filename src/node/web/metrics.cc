#include "node/web/metrics.h"

#include <algorithm>
#include <vector>

#include "node/web/metrics_writer.h"
#include "proto/direct_totals.h"
#include "proto/states.h"

namespace ssi::web {

namespace {

using wire::NodeStatus;

// Writes one sample for each node that is up.
template <typename Figure>
void OfNodes(const wire::Picture& picture, MetricsWriter& writer,
             Figure figure) {
  for (const auto& node : picture.nodes()) {
    if (GetState(node) == NodeState::kUp) {
      writer.Sample(static_cast<double>(figure(node)),
                    {{"node", node.info().name()}});
    }
  }
}

void AddNodes(const wire::Picture& picture, MetricsWriter& writer) {
  writer.Gauge("ssi_node_up", "Whether the node is up, as this one sees it.");
  for (const auto& node : picture.nodes()) {
    writer.Sample(GetState(node) == NodeState::kUp ? 1 : 0,
                  {{"node", node.info().name()}});
  }
  writer.Gauge("ssi_node_info", "Always 1; the versions are labels.");
  for (const auto& node : picture.nodes()) {
    writer.Sample(1, {{"node", node.info().name()},
                      {"version", node.info().version()},
                      {"kernel", node.info().kernel()}});
  }
  writer.Gauge("ssi_node_cpus", "CPUs of the node.");
  OfNodes(picture, writer,
          [](const NodeStatus& node) { return node.info().cpus_size(); });
  writer.Gauge("ssi_node_cpu_speed_ratio",
               "Relative speed of one of the node's CPUs; 1 is the reference.");
  OfNodes(picture, writer,
          [](const NodeStatus& node) { return node.load().speed(); });
  writer.Gauge("ssi_node_load1", "Runnable tasks, one-minute average.");
  OfNodes(picture, writer,
          [](const NodeStatus& node) { return node.load().load(); });
  writer.Gauge("ssi_node_runnable_threads",
               "Threads running or waiting for a CPU on the node.");
  OfNodes(picture, writer,
          [](const NodeStatus& node) { return node.load().runnable(); });
  writer.Gauge("ssi_node_memory_bytes", "Memory of the node.");
  OfNodes(picture, writer,
          [](const NodeStatus& node) { return node.info().memory_total(); });
  writer.Gauge("ssi_node_memory_free_bytes", "Free memory of the node.");
  OfNodes(picture, writer,
          [](const NodeStatus& node) { return node.load().memory_free(); });
  writer.Gauge("ssi_node_guests", "Processes of other nodes that it hosts.");
  OfNodes(picture, writer,
          [](const NodeStatus& node) { return node.load().guests(); });
  writer.Gauge("ssi_node_jobs", "Jobs started on the node.");
  OfNodes(picture, writer,
          [](const NodeStatus& node) { return node.load().jobs(); });
}

void AddProcesses(const wire::Picture& picture, MetricsWriter& writer) {
  std::size_t here = 0;
  std::size_t away = 0;
  for (const auto& process : picture.processes()) {
    if (!process.guest() && !process.has_direct()) {
      ++(process.where() == process.home() ? here : away);
    }
  }
  writer.Gauge("ssi_processes",
               "Processes of this node's jobs, by where they run.");
  writer.Sample(static_cast<double>(here), {{"place", "here"}});
  writer.Sample(static_cast<double>(away), {{"place", "away"}});
}

void AddMoves(const wire::Picture& picture, MetricsWriter& writer) {
  const auto& totals = picture.totals();
  writer.Counter(
      "ssi_moves",
      "Migrations of this node's processes, including failed attempts.");
  writer.Sample(static_cast<double>(totals.moved()), {{"outcome", "moved"}});
  writer.Sample(static_cast<double>(totals.stayed()), {{"outcome", "stayed"}});
  writer.Counter("ssi_moved_bytes",
                 "Bytes of memory and files sent by migrations.");
  writer.Sample(static_cast<double>(totals.bytes()));
  writer.Counter("ssi_frozen_seconds",
                 "Time that processes were frozen for migration.");
  writer.Sample(totals.frozen_seconds());
  writer.Counter("ssi_dropped_datagrams",
                 "Datagrams from other nodes that were dropped.");
  for (const auto& node : picture.nodes()) {
    for (const auto& [reason, count] : node.dropped()) {
      writer.Sample(static_cast<double>(count), {{"reason", reason}});
    }
  }
}

void AddBatches(const wire::Picture& picture, MetricsWriter& writer) {
  wire::BatchStatus sum;
  for (const auto& batch : picture.batches()) {
    sum.set_lines(sum.lines() + batch.lines());
    sum.set_running(sum.running() + batch.running());
    sum.set_done(sum.done() + batch.done());
    sum.set_failed(sum.failed() + batch.failed());
  }
  auto begun = sum.running() + sum.done() + sum.failed();
  writer.Gauge("ssi_batch_lines",
               "Lines of the batches (ssirun -q) that run on this node.");
  writer.Sample(static_cast<double>(sum.lines() - std::min(begun, sum.lines())),
                {{"state", "waiting"}});
  writer.Sample(static_cast<double>(sum.running()), {{"state", "running"}});
  writer.Sample(static_cast<double>(sum.done()), {{"state", "done"}});
  writer.Sample(static_cast<double>(sum.failed()), {{"state", "failed"}});
  const auto direct = proto::SumDirectBatches(picture.batches());
  writer.Gauge(
      "ssi_direct_tasks",
      "Direct tasks of this node's batches that run, or wait for room.");
  writer.Sample(static_cast<double>(direct.running), {{"state", "running"}});
  writer.Sample(static_cast<double>(direct.ready), {{"state", "ready"}});
  writer.Sample(static_cast<double>(direct.saved), {{"state", "saved"}});
}

void AddCheckpoints(const wire::Picture& picture,
                    const wire::TaskCheckpoints& tasks, MetricsWriter& writer) {
  std::vector<double> times;
  if (tasks.has_oldest()) {
    times.push_back(tasks.oldest());
  }
  std::size_t failing = tasks.failing();
  for (const auto& job : picture.jobs()) {
    const auto& checkpoints = job.checkpoints();
    if (job.is_replica() || checkpoints.folder().empty()) {
      continue;
    }
    failing += checkpoints.failure().empty() ? 0U : 1U;
    // A job without a checkpoint would restart from the beginning.
    times.push_back(checkpoints.newest() > 0 ? checkpoints.taken_at()
                                             : job.started_at());
  }
  writer.Gauge("ssi_checkpoint_age_seconds",
               "Longest time since any job's latest checkpoint: the work that "
               "a crash would lose.");
  if (!times.empty()) {
    writer.Sample(std::max(0.0, picture.time() - std::ranges::min(times)));
  }
  writer.Gauge("ssi_checkpoint_failing_jobs",
               "Jobs whose last checkpoint failed.");
  writer.Sample(static_cast<double>(failing));
}

}  // namespace

std::string MetricsText(const wire::Picture& picture,
                        const wire::TaskCheckpoints& tasks,
                        MetricsFormat format) {
  MetricsWriter writer(format);
  AddNodes(picture, writer);
  AddProcesses(picture, writer);
  AddMoves(picture, writer);
  AddBatches(picture, writer);
  AddCheckpoints(picture, tasks, writer);
  return writer.Take();
}

}  // namespace ssi::web
