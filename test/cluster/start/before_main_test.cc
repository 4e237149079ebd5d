// Programs whose libraries do something before the program begins.
#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

// `script` of sh, with the library in what it executes at its end.
Output Run(const Cluster& cluster, const std::string& what,
           const std::vector<std::string>& before) {
  Spawn spawn = cluster.Ours(before);
  spawn.directory = cluster.directory();
  spawn.environment["BEFORE_MAIN"] = what;
  spawn.command.insert(
      spawn.command.end(),
      {"/bin/sh", "-c",
       std::string("test -d / && LD_PRELOAD=") + SSI_GUEST_DIR +
           "/before_main.so exec perl -e 'print qq(42\\n); exit 4'"});
  return RunToEnd(spawn);
}

TEST_CASE("library constructors run correctly before main", "[sample]") {
  Cluster cluster;
  const std::string ssirun = std::string(SSI_BIN_DIR) + "/ssirun";
  for (const char* what :
       {"thread", "waits for thread", "thread ends", "child", "program",
        "two of it", "signals", "executes", "thread executes", "exits",
        "thread exits", "is killed"}) {
    const auto natively = Run(cluster, what, {});
    for (const std::vector<std::string>& how :
         {std::vector<std::string>{ssirun},
          {ssirun, "--on", "n2"},
          {ssirun, "--best"}}) {
      INFO(what << ": " << how.back());
      const auto run = Run(cluster, what, how);
      CHECK(Describe(run.status) == Describe(natively.status));
      CHECK(run.out == natively.out);
      CHECK(run.err == natively.err);
    }
  }
  CHECK_THAT(cluster.log("n2"), Catch::Contains("runs here"));
}

// What it says natively, it needs its privilege for.
TEST_CASE("a set-uid program has its privilege wherever its job begins",
          "[sample]") {
  Cluster cluster;
  auto run = [&cluster](const std::string& before) {
    Spawn spawn = cluster.Ours(
        {"/bin/sh", "-c", before + "sh -c 'test -d / && exec passwd -S'"});
    return RunToEnd(spawn);
  };
  const auto natively = run("");
  const auto away = run(std::string(SSI_BIN_DIR) + "/ssirun --on n2 ");
  CHECK(Describe(away.status) == Describe(natively.status));
  CHECK(away.out == natively.out);
  CHECK_THAT(cluster.log("n2"), Catch::Contains("runs here (sh"));
}

}  // namespace
}  // namespace ssi::test
