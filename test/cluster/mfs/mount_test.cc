// ssictl mount: files of another node, used by programs that know nothing of
// it.
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/mfs/mounted.h"
#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

using Arguments = std::vector<std::string>;

// A cluster with its nodes mounted.
class Mounted {
 public:
  explicit Mounted(unsigned nodes = 2, Arguments options = {})
      : cluster_(nodes, {"--shared", Created(path_on_node()), "--shared",
                         Created(shared())}),
        mount_(cluster_, mfs(), std::move(options)) {
    RenameAtHome(path_on_node(), directory());
  }

  [[nodiscard]] std::string Unmount() const { return mount_.Unmount(); }
  Cluster& cluster() { return cluster_; }
  [[nodiscard]] std::string mfs() const { return directory_.path() + "/mfs"; }
  // Three names of one directory: without the mount, on n2, and in the mount.
  [[nodiscard]] std::string directory() const {
    return directory_.path() + "/data";
  }
  [[nodiscard]] std::string path_on_node() const {
    return directory_.path() + "/node";
  }
  [[nodiscard]] std::string there() const {
    return mfs() + "/n2" + path_on_node();
  }
  // Which all nodes see under the same name.
  [[nodiscard]] std::string shared() const {
    return directory_.path() + "/shared";
  }
  // Returns the status and the output of `command` under ssirun.
  [[nodiscard]] std::string Ssirun(Arguments command) const {
    command.insert(command.begin(), std::string(SSI_BIN_DIR) + "/ssirun");
    const auto result = RunToEnd(cluster_.Ours(command));
    return Describe(result.status) + "\n" + result.out + result.err;
  }

 private:
  static std::string Created(const std::string& path) {
    std::filesystem::create_directory(path);
    return path;
  }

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

std::string ScriptPath(const std::string& name) {
  return std::string(SSI_SOURCE_DIR) + "/test/cluster/mfs/" + name;
}

// Runs a script that changes one directory under two names.
void CompareWithNative(const Mounted& nodes, const std::string& script,
                       const Arguments& rest = {}) {
  const auto run = [&](const std::string& through, const std::string& name) {
    std::filesystem::create_directory(nodes.directory() + name);
    Arguments command = {"python3", ScriptPath(script), through + name,
                         nodes.directory() + name};
    command.append_range(rest);
    return RunIn("/", command);
  };
  const std::string native = run(nodes.directory(), "/native");
  CHECK_THAT(native, Catch::StartsWith("exit 0") &&
                         !Catch::Contains("failed") &&
                         !Catch::Contains("Traceback"));
  CHECK(run(nodes.there(), "/mounted") == native);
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
  std::filesystem::create_symlink(nodes.path_on_node() + "/made",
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
  CompareWithNative(Mounted(), "same_as_native.py", {"stores_to_a_mapping"});
  CompareWithNative(Mounted(2, {"--allow-mmap"}), "same_as_native.py");
}

TEST_CASE("locks and appends hold between the mount and the node", "[sample]") {
  SkipWithoutFuse();
  CompareWithNative(Mounted(), "both_sides.py");
}

TEST_CASE("the mount refuses mappings that could become stale", "[sample]") {
  SkipWithoutFuse();
  const Mounted nodes;
  const std::string mappings = "exit 0\nENODEV ENODEV text text\n";
  const std::string script = ScriptPath("mappings.py");
  CHECK(RunIn("/", {"python3", script, nodes.there()}) == mappings);
  CHECK(nodes.Ssirun({"--on", "n2", "python3", script, nodes.there()}) ==
        mappings);
}

TEST_CASE("a database in WAL mode is open on one side of the mount at a time") {
  SkipWithoutFuse();
  const Mounted nodes;
  CHECK(RunIn("/", {"python3", ScriptPath("wal_database.py"), nodes.there(),
                    nodes.directory()}) ==
        "exit 0\nTrue False 1\nTrue False 1\n");
}

TEST_CASE("a file is not copied or moved onto itself", "[sample]") {
  SkipWithoutFuse();
  const Mounted nodes(3);
  const std::string script = R"sh(
    for command in cp mv; do for from in "$0" "$@"; do for to in "$0" "$@"; do
      echo text >"$0/file"
      $command "$from/file" "$to/" 2>/dev/null && echo "$command $from $to: no error"
      read -r text <"$0/file"; [ "$text" = text ] || echo "$command $from $to: lost"
    done; done; done)sh";
  const std::string shared = nodes.shared();
  const std::string own = nodes.mfs() + "/n1" + shared;
  const std::string second = nodes.mfs() + "/n2" + shared;
  const std::string third = nodes.mfs() + "/n3" + shared;
  CHECK(RunIn("/", {"sh", "-c", script, shared, own, second, third}) ==
        "exit 0\n");
  CHECK(nodes.Ssirun({"--on", "n2", "sh", "-c", script, shared, second}) ==
        "exit 0\n");
  const int error = ::unlink(second.c_str()) == 0 ? 0 : errno;
  CHECK(error == EBUSY);
}

TEST_CASE("a node that hangs does not stall the others", "[sample]") {
  SkipWithoutFuse();
  Mounted nodes(3);
  const std::string other = nodes.mfs() + "/n3/tmp/file";
  std::ofstream(other) << "answered";
  REQUIRE(std::filesystem::exists(nodes.there()));
  const auto signal_file_host = [&nodes](int signal) {
    for (const pid_t child : ChildrenOf(nodes.cluster().daemon("n2"))) {
      ::kill(child, signal);
    }
  };
  signal_file_host(SIGSTOP);
  Spawn spawn;
  spawn.command = {"python3", ScriptPath("hung_calls.py"), nodes.there(),
                   other};
  spawn.out = nodes.shared() + "/out";
  Child calls(spawn);
  CHECK(Eventually([&] { return ReadAllOf(spawn.out) == "answered True\n"; },
                   10s));
  signal_file_host(SIGCONT);
  CHECK(Describe(calls.Wait(30s)) == "exit 0");
}

TEST_CASE("a process keeps its lock in the mount when it migrates",
          "[sample]") {
  SkipWithoutFuse();
  const Mounted nodes;
  // Closing any fd of the file ends the lock, also one that the node opened.
  const std::string program = R"py(if True:
    import fcntl, os, sys
    path, control = sys.argv[1], f"{sys.argv[2]}/.ssi/processes/{os.getpid()}/"
    def is_free():
      if os.fork() == 0:
        try: fcntl.lockf(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError: os._exit(1)
        os._exit(0)
      return os.wait()[1] == 0
    fd = os.open(path, os.O_RDWR | os.O_CREAT)
    os.close(os.open(path + ".other", os.O_RDWR | os.O_CREAT))
    fcntl.lockf(fd, fcntl.LOCK_EX)
    with open(control + "goto", "w") as goto: goto.write("n2")
    with open(control + "where") as where: print(where.read().strip(), is_free())
    for _ in range(500): os.close(os.open(path + ".other", os.O_RDONLY))
    os.close(os.open(path, os.O_RDONLY))
    print(is_free()))py";
  CHECK(nodes.Ssirun({"python3", "-S", "-c", program, nodes.there() + "/file",
                      nodes.mfs()}) == "exit 0\nn2 False\nTrue\n");
}

TEST_CASE("a job is not saved without its lock in the mount") {
  SkipWithoutFuse();
  CriuOrSkip();
  Mounted nodes;
  Job job(nodes.cluster(),
          {"--checkpoint", nodes.shared() + "/store", "--every", "0"},
          {"flock", nodes.there() + "/lock", "sh", "-c",
           "echo >\"$0\"; exec sleep 1000", nodes.shared() + "/held"});
  REQUIRE(Eventually(
      [&] { return std::filesystem::exists(nodes.shared() + "/held"); }, 30s));
  const auto saved =
      nodes.cluster().Ssictl({"checkpoint", std::to_string(job.front().pid())});
  CHECK(Describe(saved.status) != "exit 0");
  CHECK_THAT(saved.err,
             Catch::Contains("whose lock on another node cannot be saved"));
}

TEST_CASE("a process migrates itself by writing a file", "[sample]") {
  SkipWithoutFuse();
  const Mounted nodes(3);
  const std::string script = R"sh(
    cd "$0/.ssi/processes/$$" || exit
    for node in n2 n3 home n9; do
      echo $node 2>/dev/null >goto || echo refused
      read -r node <where; echo "$node"
    done)sh";
  CHECK(nodes.Ssirun({"sh", "-c", script, nodes.mfs()}) ==
        "exit 0\nn2\nn3\nn1\nrefused\nn1\n");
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
