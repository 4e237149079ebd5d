// Which Slurm configurations would kill a job for its fork snapshot.
#include "checkpoint/memory/rss_limit.h"

#include <fstream>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::checkpoint {
namespace {

TEST_CASE("Slurm limits the sum of RSS only if it polls and kills") {
  const auto [text, is_limited] = GENERATE(table<std::string, bool>({
      {"JobAcctGatherParams=OverMemoryKill", true},
      {"jobacctgatherparams = NoShared,overmemorykill # why", true},
      {"MemLimitEnforce=yes", true},
      {"ClusterName=lab\nInclude %c.conf", true},
      {"", false},
      {"#JobAcctGatherParams=OverMemoryKill", false},
      {"JobAcctGatherParams=NoOverMemoryKill", false},
      {"JobAcctGatherType=jobacct_gather/cgroup\nInclude lab.conf", false},
      {"Include slurm.conf\nInclude missing.conf", false},
  }));
  const test::TemporaryDirectory directory;
  const std::string file = directory.path() + "/slurm.conf";
  std::ofstream(file) << "JobAcctGatherType=jobacct_gather/linux\n" << text;
  std::ofstream(directory.path() + "/lab.conf")
      << "JobAcctGatherParams=OverMemoryKill\n";
  CAPTURE(text);
  CHECK(LimitsSummedRss(file) == is_limited);
}

}  // namespace
}  // namespace ssi::checkpoint
