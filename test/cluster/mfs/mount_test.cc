// ssictl mount: files of another node, used by programs that know nothing of
// it.
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/mfs/mounted.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// A cluster with one directory that both nodes see, and its nodes mounted.
class Mounted {
 public:
  explicit Mounted(unsigned nodes = 2)
      : cluster_(nodes, {"--shared", directory_.path()}),
        mount_(cluster_, mfs()) {}

  [[nodiscard]] std::string Unmount() const { return mount_.Unmount(); }
  Cluster& cluster() { return cluster_; }
  // Which n2 sees under the same name.
  [[nodiscard]] const std::string& directory() const {
    return directory_.path();
  }
  [[nodiscard]] std::string mfs() const { return directory() + "/mfs"; }
  [[nodiscard]] std::string there() const {
    return mfs() + "/n2" + directory();
  }

 private:
  TemporaryDirectory directory_;
  Cluster cluster_;
  Mount mount_;
};

std::string RunIn(const std::string& directory,
                  std::vector<std::string> command) {
  Spawn spawn;
  spawn.command = std::move(command);
  spawn.directory = directory;
  const auto result = RunToEnd(spawn);
  return Describe(result.status) + "\n" + result.out + result.err;
}

TEST_CASE("files of another node are used like others", "[sample]") {
  SkipWithoutFuse();
  Mounted nodes;
  const std::string steps = std::string(SSI_GUEST_DIR) + "/file_steps";
  const auto native = RunIn(nodes.directory(), {steps, "1", "1000"});
  CHECK_THAT(native, Catch::Contains("end\n"));
  CHECK(RunIn(nodes.there(), {steps, "1", "1000"}) == native);

  // Its own: n2 has another host name.
  CHECK(ReadAllOf(nodes.mfs() + "/n2/proc/sys/kernel/hostname") == "n2\n");
  std::ofstream(nodes.there() + "/made") << "text";
  CHECK(ReadAllOf(nodes.directory() + "/made") == "text");
  std::filesystem::create_symlink(nodes.directory() + "/made",
                                  nodes.directory() + "/link");
  std::ofstream(nodes.directory() + "/made") << "more";
  CHECK(ReadAllOf(nodes.there() + "/link") == "more");
  struct statvfs here {};
  struct statvfs there {};
  REQUIRE(::statvfs(nodes.directory().c_str(), &here) == 0);
  REQUIRE(::statvfs(nodes.there().c_str(), &there) == 0);
  CHECK(there.f_blocks == here.f_blocks);
  CHECK_FALSE(std::filesystem::exists(nodes.mfs() + "/n9"));

  // Whole trees, by programs that look at everything.
  const std::string tree =
      "mkdir -p src/a/b && seq 100 | while read i; do "
      "echo $i >src/a/b/$i; done && chmod 640 src/a/b/7 "
      "&& tar cf tar src && mkdir out && "
      "tar xf tar -C out && diff -r src out/src && "
      "rm -r src out tar && ls -A";
  std::filesystem::create_directory(nodes.there() + "/new");
  CHECK(RunIn(nodes.there() + "/new", {"sh", "-c", tree}) == "exit 0\n");
  CHECK(nodes.Unmount() == "exit 0");
  CHECK(std::filesystem::is_empty(nodes.mfs()));
}

TEST_CASE("the mount follows files that are changed on their node",
          "[sample]") {
  SkipWithoutFuse();
  const Mounted nodes;
  const auto run = [&nodes](const std::string& through,
                            const std::string& name) {
    std::filesystem::create_directory(nodes.directory() + name);
    return RunIn("/", {"python3",
                       std::string(SSI_SOURCE_DIR) +
                           "/test/cluster/mfs/same_as_native.py",
                       through + name, nodes.directory() + name});
  };
  const std::string native = run(nodes.directory(), "/native");
  CHECK_THAT(native, Catch::StartsWith("exit 0") && !Catch::Contains("failed"));
  CHECK(run(nodes.there(), "/mounted") == native);
}

// Programs know files by device and inode, and take two that have both alike
// for one.
TEST_CASE("files of different nodes are told apart", "[sample]") {
  SkipWithoutFuse();
  const Mounted nodes(3);
  // The first files of two file systems.
  const std::string archive =

      "for n in n2 n3; do echo of $n >$n/tmp/one; done && "
      "ln n2/tmp/one n2/tmp/two && "
      "tar cf ../archive n2/tmp/one n2/tmp/two n3/tmp/one && mkdir ../out && "
      "tar xf ../archive -C ../out && cd ../out && "
      "cat n2/tmp/two n3/tmp/one && stat -c %h n2/tmp/one n3/tmp/one";
  CHECK(RunIn(nodes.mfs(), {"sh", "-c", archive}) ==
        "exit 0\nof n2\nof n3\n2\n1\n");
  // Theirs are the same each time.
  const std::string look = "stat -c %i . n2 n2/etc .ssi .ssi/nodes/n2/state";
  CHECK(RunIn(nodes.mfs(), {"sh", "-c", look}) ==
        RunIn(nodes.mfs(), {"sh", "-c", look}));
  // Directories in directories of one number are a loop to these.
  CHECK(RunIn(nodes.mfs(),
              {"sh", "-c",
               "find .ssi/nodes -name state | sort && grep -rl up .ssi/nodes | "
               "sort && cp -r .ssi/nodes ../nodes && cat ../nodes/n3/state"}) ==
        "exit 0\n.ssi/nodes/n1/state\n.ssi/nodes/n2/state\n"
        ".ssi/nodes/n3/state\n.ssi/nodes/n1/state\n.ssi/nodes/n2/state\n"
        ".ssi/nodes/n3/state\nup\n");
}

TEST_CASE("a process is migrated by writing a file", "[sample]") {
  SkipWithoutFuse();
  Mounted nodes;
  const std::string control = nodes.mfs() + "/.ssi/";
  CHECK(ReadAllOf(control + "nodes/n2/state") == "up\n");
  Job job(nodes.cluster(), {}, {"sleep", "1000"});
  REQUIRE(job.CommandPid() > 0);
  const std::string process =
      control + "processes/" + std::to_string(job.CommandPid()) + "/";
  CHECK(ReadAllOf(process + "where") == "n1\n");
  std::ofstream(process + "goto") << "n2\n";
  CHECK(nodes.cluster().WaitForBodies("n2", 1));
  CHECK(ReadAllOf(process + "where") == "n2\n");
  CHECK_THAT(ReadAllOf(process + "why"), Catch::Contains("sleep 1000"));
  std::ofstream wrong(process + "goto");
  wrong << "n9\n" << std::flush;
  CHECK(wrong.bad());
  std::ofstream(process + "goto") << "home\n";
  CHECK(nodes.cluster().WaitForBodies("n2", 0));
  CHECK(::kill(job.CommandPid(), SIGTERM) == 0);
  CHECK(Describe(job.front().Wait(20s)) == "signal 15");
}

}  // namespace
}  // namespace ssi::test
