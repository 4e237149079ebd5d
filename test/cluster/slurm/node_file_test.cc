// Tests `ssictl up` in simulated PBS and SGE jobs, which list their machines in
// a node file. The machines are reached by ssh.
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/up/servers.h"

namespace ssi::test {
namespace {

void CheckJob(const std::map<std::string, std::string>& job,
              const std::string& variable, const std::string& node_file) {
  const Servers hosts({"b", "c"});
  const std::string path = hosts.DirectoryOf("home") + "/nodes";
  std::ofstream(path) << node_file;
  auto in_job = [&](const std::string& command) {
    Spawn spawn = hosts.AtHome({std::string(SSI_BIN_DIR) + "/ssictl", command});
    spawn.environment.insert(job.begin(), job.end());
    spawn.environment[variable] = path;
    auto run = RunToEnd(spawn, std::chrono::seconds(60));
    INFO(command << ": " << run.out << run.err);
    CHECK(Describe(run.status) == "exit 0");
  };
  in_job("up");
  CHECK(hosts.SsidOf("b") != 0);
  CHECK(hosts.SsidOf("c") != 0);
  in_job("ends-soon");
  in_job("down");
  for (const char* host : {"home", "b", "c"}) {
    CHECK(hosts.SsidOf(host) == 0);
  }
}

TEST_CASE("a job of PBS takes its machines by ssh", "[sample]") {
  CheckJob({{"PBS_JOBID", "7.server"}}, "PBS_NODEFILE", "b\nb\nc\n");
}

TEST_CASE("a job of SGE takes its machines by ssh", "[sample]") {
  CheckJob({{"JOB_ID", "7"}}, "PE_HOSTFILE",
           "b 2 all.q@b UNDEFINED\nc 1 all.q@c UNDEFINED\n");
}

}  // namespace
}  // namespace ssi::test
