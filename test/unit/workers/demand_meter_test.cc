// Tests how the daemon measures demand, and the requests that drain a worker.
#include "node/pools/demand_meter.h"

#include <catch2/catch.hpp>

#include "node/pools/drain.h"

namespace ssi {
namespace {

TEST_CASE("demand counts slots once, and home is no supply") {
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
