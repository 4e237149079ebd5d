// Tests how the daemon measures demand, and the requests that drain a worker.
#include "node/pools/demand_meter.h"

#include <catch2/catch.hpp>

#include "balancer/switches.h"
#include "node/pools/drain.h"

namespace ssi {
namespace {

TEST_CASE("demand counts slots once, and a login node is no supply") {
  wire::NodesResponse nodes;
  for (const char* name : {"home", "desktop", "worker"}) {
    auto& node = *nodes.add_nodes();
    node.mutable_info()->set_name(name);
    node.set_state("up");
  }
  Workload work;
  auto& batch = work.batches.emplace_back();
  batch.set_running(2);
  batch.set_startable(3);
  work.processes.emplace_back().set_cpu(1);
  work.processes.emplace_back().set_cpu(0);
  const auto measure = [&] {
    return MeasureDemand(work, nodes, {{"worker"}});
  };
  CHECK(TotalCpus(measure().needs) == 5);
  CHECK(measure().other_nodes.back().node == "home");
  nodes.mutable_nodes(0)->mutable_load()->set_switches(balancer::kLoginNode);
  REQUIRE(measure().other_nodes.size() == 1);
  CHECK(measure().other_nodes[0].node == "desktop");

  batch.mutable_direct()->set_cpus(4);
  batch.mutable_direct()->set_ready(3);
  batch.mutable_direct()->set_unfit(1);
  CHECK(TotalCpus(measure().needs) == 21);
  CHECK(measure().needs.back().refused.contains("worker"));
  batch.mutable_direct()->add_near("desktop");
  CHECK(TotalCpus(measure().needs) == 1);
}

TEST_CASE("waiting programs are demand, and running ones count once") {
  wire::NodesResponse nodes;
  nodes.add_nodes();
  Workload work;
  auto& queue = work.queues.emplace_back();
  queue.set_job("j");
  queue.set_cpus(2);
  queue.set_memory(100);
  queue.set_wanted(3);
  (*queue.mutable_used())["worker"] = 1;
  auto& process = work.processes.emplace_back();
  process.set_job("j");
  process.set_state("away");
  process.set_cpu(2);
  work.batches.emplace_back().set_running(1);
  const auto needs = MeasureDemand(work, nodes, {{"worker"}}).needs;
  CHECK(TotalCpus(needs) == 8);
  CHECK(needs.front().memory == 100);
}

TEST_CASE("a worker is told to leave only when it has no direct task") {
  using Request = wire::Request;
  using Sent = std::vector<int>;
  wire::Response listed;
  wire::Response expelled;
  const auto drain = [&] {
    Sent sent;
    DrainWorker(
        [&](const Request& request, const auto& respond) {
          sent.push_back(request.what_case());
          respond(request.has_expel() ? expelled : listed);
        },
        "old", "new");
    return Sent(sent.begin() + 2, sent.end());
  };
  listed.mutable_processes()->add_processes()->set_guest(true);
  CHECK(drain() == Sent{Request::kLeave});
  listed.mutable_processes()->add_processes()->mutable_direct();
  CHECK(drain() == Sent{Request::kMove, Request::kExpel, Request::kLeave});
  expelled.set_more(true);
  CHECK(drain() == Sent{Request::kMove, Request::kExpel});
}

}  // namespace
}  // namespace ssi
