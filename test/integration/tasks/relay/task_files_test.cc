// Tests that a task's files, and the node's, end up as after a native run.
#include "checkpoint/objects/directory_listings.h"
#include "integration/tasks/relay/hosted_task.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

// A directory of the node that a private one would hide. It has the user's
// name, so that each of its entries is a mount point.
class NodeDirectory {
 public:
  explicit NodeDirectory(const std::string& parent)
      : path_(parent + "/tester-XXXXXX") {
    REQUIRE(::mkdtemp(path_.data()) != nullptr);
  }
  ~NodeDirectory() { std::filesystem::remove_all(path_); }
  NodeDirectory(const NodeDirectory&) = delete;
  NodeDirectory& operator=(const NodeDirectory&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }

  void ShowTo(HostedTask& task) const {
    task.spec.uses_node_directories = true;
    task.spec.takes_checkpoint_zero = true;
    task.spec.user = "tester";
    task.spec.environment.push_back("D=" + path_);
  }

  // Runs `script` natively.
  std::string Run(const std::string& script) const {  // NOLINT(*-nodiscard)
    Spawn spawn;
    spawn.command = {"bash", "-ec", "gate() { echo $1; }; D=$0; " + script,
                     path_};
    const auto ended = RunToEnd(spawn);
    REQUIRE(ended.status == 0);
    return ended.out;
  }

  [[nodiscard]] std::string Contents() const {
    return Run(
        "cd $D; find . -printf '%p %y %m %l\\n' | sort; grep -r . | sort");
  }

 private:
  std::string path_;
};

TEST_CASE("a submitted job finds and leaves the files of a native run") {
  const TaskDirectory directory;
  const std::string parent = GENERATE("/tmp", "/dev/shm");
  const std::string setup = R"(cd $D; mkdir tree old empty; ln -s input link
    for f in input log gone moved replaced tree/f old/f; do echo $f >$f; done)";
  const std::string script = R"(set -e
    cat $D/link $D/tree/f; echo 1 >>$D/log; rm $D/gone; echo new >$D/result
    gate one
    echo 2 >>$D/log; mv $D/moved $D/arrived; sed -i s/re/RE/ $D/replaced
    rm -r $D/old $D/link; mkdir $D/old; echo 3 | tee $D/{old,tree,empty}/g
    gate two
    ls $D; cat $D/log)";
  const NodeDirectory native(parent);
  const NodeDirectory node(parent);
  native.Run(setup);
  node.Run(setup);
  HostedTask task(script);
  node.ShowTo(task);
  task.RunTo("one");
  task.Crash();
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  OpenGate("one");
  task.RunTo("two");
  task.Crash();
  task.RunTo("two");
  REQUIRE(task.Stop() == "");
  OpenGate("two");
  CHECK(task.FinishResumed() == native.Run(script));
  CHECK(task.relay->LeaveFiles().value().empty());
  CHECK(node.Contents() == native.Contents());
}

TEST_CASE("a job's end destroys no file that has appeared meanwhile") {
  const TaskDirectory directory;
  const NodeDirectory node("/tmp");
  node.Run("echo old >$D/gone");
  HostedTask task("rm $D/gone; echo ours | tee $D/file >$D/tree; gate one");
  node.ShowTo(task);
  task.RunTo("one");
  node.Run(
      "cd $D; mkdir tree; echo theirs | tee file new >tree/f; mv new gone");
  OpenGate("one");
  REQUIRE(task.Finish() == "exit 0");
  CHECK(task.relay->LeaveFiles().value().size() == 2);
  CHECK(node.Run("cd $D; cat file file.* gone tree/f tree.*") ==
        "ours\ntheirs\ntheirs\ntheirs\nours\n");
}

TEST_CASE("a job does not resume without the node's files that it uses") {
  const TaskDirectory directory;
  const NodeDirectory node("/tmp");
  node.Run("echo data | tee $D/input >$D/other");
  HostedTask task("gate one; ls $D; cat $D/input");
  node.ShowTo(task);
  task.spec.named_paths = {node.path() + "/input"};
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  OpenGate("one");
  node.Run("rm $D/*");
  CHECK_THAT(task.Finish(), Catch::Contains(node.path() + "/input"));
  CHECK(task.end->verdict == RestartVerdict::kTryAnotherNode);
  node.Run("echo data >$D/input");
  CHECK(task.FinishResumed() == "one\ninput\ndata\n");
}

TEST_CASE("a task's later calls run a program that was replaced") {
  const TaskDirectory directory;
  std::filesystem::copy_file("/bin/bash", "tool");
  HostedTask task(R"(export -f gate
    ./tool -c 'gate one; gate two; echo old'; ./tool new)");
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  std::filesystem::remove("tool");
  std::ofstream("tool") << "#!/bin/sh\necho $1\n";
  std::filesystem::permissions("tool", std::filesystem::perms::owner_all);
  OpenGate("one");
  task.RunTo("two");
  REQUIRE(task.Stop() == "");
  OpenGate("two");
  CHECK(task.FinishResumed() == "one\ntwo\nold\nnew\n");
}

TEST_CASE("a half-read private directory yields each entry once") {
  const TaskDirectory directory;
  std::ofstream("list.py") << R"(
import os, random, sys, tempfile, time
top = tempfile.mkdtemp(dir=sys.argv[1])
names = [f"entry-{n:04}" for n in range(2500)]
for name in random.Random(1).sample(names, len(names)):
    open(f"{top}/{name}", "w").close()
seen = []
for entry in os.scandir(top):
    seen.append(entry.name)
    if len(seen) % 3 == 0: os.unlink(entry.path)
    if gate := {10: "one", 1000: "two", 2499: "three"}.get(len(seen)):
        print(gate, flush=True)
        while not os.path.exists(gate): time.sleep(.02)
print(len(seen), len(set(seen)))
)";
  HostedTask task(std::string("python3 list.py ") +
                  GENERATE("/tmp", "/dev/shm"));
  for (const char* gate : {"one", "two", "three"}) {
    task.RunTo(gate);
    REQUIRE(task.Checkpoint() == "");
    REQUIRE(task.Stop() == "");
    OpenGate(gate);
  }
  CHECK(task.FinishResumed() == "one\ntwo\nthree\n2500 2500\n");
}

TEST_CASE("a task does not go on in a shared directory of another order") {
  const TaskDirectory directory;
  const NodeDirectory node("/dev/shm");
  node.Run("cd $D; touch entry-{1000..3000}");
  std::ofstream("list.py") << R"(
import os, sys, time
entries = os.scandir(sys.argv[1])
next(entries)
print("one", flush=True)
time.sleep(600)
)";
  HostedTask task("python3 list.py " + node.path());
  task.spec.real_directories = {node.path()};
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  node.Run("cd $D; rm *; touch entry-{{1000..3000..2},{1001..3000..2}}");
  CHECK_THAT(task.Finish(), Catch::Contains("listing " + node.path()));
  CHECK(task.end->verdict == RestartVerdict::kTryAnotherNode);
}

TEST_CASE("a listing goes on between its read and its unread entries") {
  using checkpoint::OffsetToGoOn;
  const std::vector<checkpoint::ListedEntry> entries = {
      {"a", 10}, {"new", 20}, {"b", 30}, {"c", 40}};
  CHECK(OffsetToGoOn(entries, {{"a", "gone"}, {"b", "c"}}) == 20);
  CHECK(OffsetToGoOn(entries, {{"gone"}, {"a", "b", "c"}}) == 0);
  CHECK(OffsetToGoOn(entries, {{"a", "b", "c"}, {}}) == 40);
  CHECK(!OffsetToGoOn(entries, {{"a", "c"}, {"b"}}));
}

}  // namespace
}  // namespace ssi::test
