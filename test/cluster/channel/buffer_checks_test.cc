// Tests the check of a forwarded read's buffer on a node without PROCMAP_QUERY.
#include <catch2/catch.hpp>

#include "cluster/channel/behind_proxy.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("a read into a buffer that is no longer writable consumes nothing",
          "[sample]") {
  const Environment kernel("SSI_LOCAL_PROBE",
                           GENERATE(as<std::string>(), "", "rhel9"));
  const Cluster cluster(2, {"--no-balance"});
  const std::vector<std::string> command = {
      std::string(SSI_GUEST_DIR) + "/unwritable_buffers", "1"};
  Child native(cluster.Ours(command));
  Job job(cluster, {"--on", "n2"}, command, Spawn());
  CHECK(cluster.WaitForBodies("n2", 1));
  CHECK(Describe(native.Wait(30s)) == "exit 0");
  CHECK(Describe(job.front().Wait(30s)) == "exit 0");
}

}  // namespace
}  // namespace ssi::test
