// What programs that walk a tree still ask of home.
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/descriptors/shared.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

constexpr int kDirectories = 50;
constexpr int kFilesEach = 10;

// Has "tree" and the empty "none", also as archives.
class Trees {
 public:
  Trees() {
    for (int i = 0; i < kDirectories * kFilesEach; ++i) {
      const std::string directory =
          top() + "/tree/" + std::to_string(i / kFilesEach);
      std::filesystem::create_directories(directory);
      std::ofstream(directory + "/" + std::to_string(i)) << i;
    }
    Run("mkdir none x && tar cf tree.tar tree && tar cf none.tar none");
  }

  [[nodiscard]] const std::string& top() const {
    return shared_.directory.path();
  }
  void Run(const std::string& script) const {
    Spawn spawn = shared_.cluster.Ours({"sh", "-c", script});
    spawn.directory = top();
    const Output run = RunToEnd(spawn);
    CHECK(Describe(run.status) + run.out + run.err == "exit 0");
  }
  // Returns the calls at home for $T as "tree", less those for "none".
  [[nodiscard]] std::int64_t CallsFor(const std::string& arguments) const {
    std::int64_t calls = 0;
    for (const auto& [tree, sign] : {std::pair("tree", 1), {"none", -1}}) {
      Run(std::string("T=") + tree + "; " + SSI_BIN_DIR +
          "/ssirun --on n2 --stats " + stats_.path() + "/stats " + arguments +
          "; [ $? -le 1 ]");
      const wire::ProcessStats stats = StatsOf(stats_.path() + "/stats");
      REQUIRE(stats.classes_size() > 0);
      for (const auto& one : stats.classes()) {
        calls += sign *
                 static_cast<std::int64_t>(one.count() - one.answered_there());
      }
    }
    return calls;
  }

 private:
  ClusterWithDirectory shared_;
  TemporaryDirectory stats_;
};

const std::string kWalk = "python3 -S -c \"import os; list(os.walk('$T'))\"";

TEST_CASE("in a shared directory little more than the opens goes home",
          "[sample]") {
  const Trees trees;
  CHECK(trees.CallsFor("tar xf $T.tar -C x") <= 650);
  CHECK(trees.CallsFor("grep -r absent $T") <= 700);
  CHECK(trees.CallsFor("cp -r $T $T.copy") <= 1250);
  CHECK(trees.CallsFor(kWalk) <= 70);
  trees.Run("diff -r tree x/tree && diff -r tree tree.copy");
}

TEST_CASE("a static tree is searched without home", "[sample]") {
  const Trees trees;
  const std::string option = "--dfsa-static " + trees.top() + " ";
  CHECK(trees.CallsFor(option + "grep -r absent $T") <= 60);
  CHECK(trees.CallsFor(option + kWalk) <= 30);
}

}  // namespace
}  // namespace ssi::test
