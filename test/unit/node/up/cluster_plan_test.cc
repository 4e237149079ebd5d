// Tests which daemons get the settings of an `ssictl up`, and what is saved.
#include "node/up/cluster_plan.h"

#include <catch2/catch.hpp>

namespace ssi::up {
namespace {

const DaemonSettings kOldSettings = {7500, {"--no-guests", "--no-balance"}};
const DaemonSettings kNewSettings = {7600, {"--dfsa=/my data"}};

ClusterPlan PlanFor(const std::string& hosts, const DaemonSettings& given) {
  return {
      *ParseCluster("ssi cluster 1\nstate up\nport 7500\noptions --no-guests "
                    "--no-balance\nhost b state=up\nhost c state=up\n"),
      *ParseHosts(hosts), given};
}

TEST_CASE("settings reach only the named hosts, and are saved for each") {
  auto plan = PlanFor("c,d", kNewSettings);
  const auto saved = *ParseCluster(FormatCluster(plan.cluster()));
  CHECK(saved.home == kOldSettings);
  CHECK(saved.nodes.at(0).settings == kOldSettings);
  CHECK(saved.nodes.at(1).settings == kNewSettings);
  CHECK(saved.nodes.at(2).settings == kNewSettings);
  CHECK(plan.SourceFor({.name = "b"}) == OptionSource::kSaved);
  CHECK(plan.SourceFor({.name = "c"}) == OptionSource::kGiven);
  CHECK(plan.LeavesHomeBehind());
  CHECK(plan.Provisional().nodes.at(1).settings == kOldSettings);
}

TEST_CASE("the local node changes only together with all hosts") {
  CHECK(PlanFor("", kNewSettings).cluster().home == kNewSettings);
  CHECK(PlanFor("b,c", kNewSettings).cluster().home == kNewSettings);
  CHECK(PlanFor("b,c", {0, {"--owner=share"}}).cluster().home == kOldSettings);
}

TEST_CASE("settings that a host rejects are not saved") {
  auto plan = PlanFor("c,d", kNewSettings);
  plan.Reject({.name = "c"});
  plan.Reject({.name = "d"});
  CHECK(FormatCluster(plan.cluster()) ==
        FormatCluster(PlanFor("", {}).cluster()));
}

TEST_CASE("the user's options are taken from a daemon of any release") {
  const std::string generated = "--name b --listen :0 --accept-jobs --join a:2";
  const std::string users = " --max-guests 2 --no-guests --join x:3";
  const std::string running =
      GENERATE("--key - --name b --listen :0 --join a:1",
               "--key - --name b --listen :0 --accept-jobs --join a:1");
  CHECK(WithUserOptionsOf(DaemonArguments(running + users),
                          DaemonArguments(generated)) ==
        DaemonArguments(generated + users));
}

}  // namespace
}  // namespace ssi::up
