// Tests TaskRelay with checkpoint zero, and with obstacles that last.
#include <sys/socket.h>

#include "checkpoint/manifest.h"
#include "checkpoint/restart/saved_task.h"
#include "checkpoint/sockets/tcp_socket.h"
#include "integration/tasks/relay/hosted_task.h"

namespace ssi::test {
namespace {

namespace fs = std::filesystem;
using Catch::Matchers::Contains;

constexpr const char* kStartsAgain = "starts again from the beginning";

class ZeroTask : public HostedTask {
 public:
  explicit ZeroTask(const std::string& script) : HostedTask(script) {
    spec.takes_checkpoint_zero = true;
  }

  [[nodiscard]] SavedTask Saved() const {
    return InspectSavedTask(spec.checkpoints.directory).value();
  }
  void CrashAt(const std::string& gate) {
    RunTo(gate);
    Crash();
    OpenGate(gate);
  }
};

// Listens outside of the task, and never answers.
class Driver {
 public:
  Driver() {
    REQUIRE(socket_.Bind(socket_.BoundAddress().OnLoopback()));
    REQUIRE(::listen(socket_.fd(), 2) == 0);
  }
  // Returns the command that sends it a request on fd 9.
  [[nodiscard]] std::string Connect() const {
    return fmt::format("exec 9<>/dev/tcp/127.0.0.1/{}; echo >&9; ",
                       socket_.BoundAddress().port);
  }

 private:
  checkpoint::TcpSocket socket_ = checkpoint::TcpSocket::Make(true).value();
};

TEST_CASE("a task with checkpoint zero ends as its command does") {
  const TaskDirectory directory;
  ZeroTask task("ls /proc/self/fd; grep SigBlk /proc/self/status; exit 3");
  CHECK(task.Finish() == "exit 3");
  CHECK(task.out == "0\n1\n2\n3\nSigBlk:\t0000000000000000\n");
  CHECK(task.newest == 0);
  task.spec.command = {"./script"};
  CHECK(task.Finish() == "exit 127");
  std::ofstream("script") << "exit 4\n";
  fs::permissions("script", fs::perms::owner_all);
  CHECK(task.Finish() == "exit 4");
}

TEST_CASE("crashes before the first checkpoint repeat no change") {
  const TaskDirectory directory;
  std::ofstream("count") << "0\n";
  std::ofstream("rows") << "old\n";
  std::ofstream("input") << "data\n";
  ZeroTask task(R"(set -e
    echo row >>rows; echo $(($(<count) + 1)) >count; mkdir new; mv input new
    echo private >>/tmp/own; gate one
    echo late >>rows; gate two; cat rows count new/input /tmp/own)");
  task.CrashAt("one");
  CHECK(task.Saved() == SavedTask::kZero);
  task.CrashAt("two");
  CHECK(task.Finish() == "exit 0");
  CHECK(task.out == "one\ntwo\nold\nrow\nlate\n1\ndata\nprivate\n");
  CHECK_THAT(task.notices, Contains("were undone") && !Contains(kStartsAgain));
}

TEST_CASE("a log that others share gets a task's first lines once") {
  const TaskDirectory directory;
  ZeroTask task("echo a >>log; gate one; echo b >>log; gate two; echo c >>log");
  for (const char* gate : {"one", "two"}) {
    task.CrashAt(gate);
    std::ofstream("log", std::ios::app) << "theirs\n";
  }
  CHECK(task.Finish() == "exit 0");
  CHECK(ReadAllOf("log") == "a\ntheirs\nb\ntheirs\nc\n");
}

TEST_CASE("a log that each job empties does not prevent a new start") {
  const TaskDirectory directory;
  if (GENERATE(false, true)) {
    std::ofstream("log") << "older\n";
  }
  ZeroTask task(
      ": >log; echo a >>log; echo row >>rows; gate one; echo b >>log");
  task.spec.logs = {"log"};
  task.CrashAt("one");
  std::ofstream("log", GENERATE(std::ios::trunc, std::ios::app)) << "theirs\n";
  CHECK(task.Finish() == "exit 0");
  CHECK(ReadAllOf("log") == "a\nb\n");
  CHECK(ReadAllOf("rows") == "row\n");
}

TEST_CASE("a rollback to checkpoint zero clears only what the task has made") {
  const TaskDirectory directory;
  const TemporaryDirectory disk;
  const std::string own = disk.path() + "/7";
  const std::string given = disk.path() + "/7.input";
  std::ofstream(given) << "data\n";
  ZeroTask task(
      "set -e; mkdir $OWN; echo more >>$OWN.input; gate one; cat $OWN.input");
  task.spec.real_directories = {disk.path()};
  task.spec.own_paths = {own, given};
  task.spec.environment.push_back("OWN=" + own);
  task.CrashAt("one");
  CHECK(task.Finish() == "exit 0");
  CHECK(task.out == "one\ndata\nmore\n");
}

TEST_CASE("a directory that holds the checkpoints is never cleared") {
  const TaskDirectory directory;
  const TemporaryDirectory disk;
  const std::string job = disk.path() + "/7";
  fs::create_directories(job + "/saved");
  std::ofstream(job + "/script") << "kept\n";
  ZeroTask task("gate one");
  task.spec.checkpoints.directory = job + "/saved/task";
  task.spec.real_directories = {disk.path()};
  task.spec.own_paths = {job};  // as release 0.8 has saved it
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  OpenGate("one");
  CHECK(task.FinishResumed() == "one\n");
  CHECK(ReadAllOf(job + "/script") == "kept\n");
}

TEST_CASE("checkpoint zero serves until it is the third newest") {
  const TaskDirectory directory;
  ZeroTask task("echo row >>rows; gate one; cat rows");
  task.RunTo("one");
  REQUIRE(task.Checkpoint() == "");
  SECTION("the first checkpoint is damaged") {
    task.Crash();
    std::ofstream("saved/task/1/criu/inventory.img.zst") << "damaged";
    OpenGate("one");
    CHECK(task.Finish() == "exit 0");
    CHECK(task.out == "one\nrow\n");
  }
  SECTION("a second one follows") {
    CHECK(fs::exists("saved/task/ssi-undo/2"));
    REQUIRE(task.Checkpoint() == "");
    CHECK(!fs::exists("saved/task/ssi-zero"));
    CHECK(!fs::exists("saved/task/ssi-undo/2"));
  }
}

TEST_CASE("a task whose checkpoint zero is damaged starts again only if safe") {
  const TaskDirectory directory;
  const bool appends = GENERATE(false, true);
  ZeroTask task(fmt::format("echo row {}rows; gate one", appends ? ">>" : ">"));
  task.CrashAt("one");
  std::ofstream(GENERATE("saved/task/ssi-zero", "saved/task/ssi-undo/newest"))
      << "damaged";
  CHECK_THAT(task.Finish(), Contains(appends ? "has changed /" : "exit 0"));
  CHECK(ReadAllOf("rows") == "row\n");
}

TEST_CASE("a task that has never been savable keeps what it has delivered") {
  const TaskDirectory directory;
  const Driver driver;
  ZeroTask task("gate one; " + driver.Connect() +
                "echo result >>results; gate two");
  task.spec.logs = {"log"};
  task.RunTo("one");
  if (GENERATE(false, true)) {
    REQUIRE(task.Checkpoint() == "");
  }
  OpenGate("one");
  task.AwaitGate("two");
  if (GENERATE(false, true)) {
    CHECK_THAT(task.Stop(), Contains("has a connection"));
  } else {  // a crash gives no notice
    task.Await([&] { return task.notices.contains("cannot be saved"); });
  }
  task.Crash();
  CHECK(task.Saved() == SavedTask::kVoid);
  OpenGate("two");
  CHECK(task.Finish() == "exit 0");
  CHECK(ReadAllOf("results") == "result\nresult\n");
  CHECK_THAT(task.notices, Contains(kStartsAgain) && Contains("first minute"));
  CHECK_THAT(ReadAllOf("log"), Contains("ssibatch: the job starts again"));
}

TEST_CASE("a task is saved as soon as its obstacle has passed") {
  const TaskDirectory directory;
  const Driver driver;
  ZeroTask task(driver.Connect() +
                "echo a >>rows; gate one; exec 9>&-; gate two; cat rows");
  task.RunTo("one");
  CHECK_THAT(task.Stop(), Contains("has a connection"));
  OpenGate("one");
  task.Await([&] { return task.newest == 1; });
  task.Crash();
  OpenGate("two");
  CHECK(task.FinishResumed() == "one\ntwo\na\n");
}

TEST_CASE("after a late obstacle, the log names the files that are displaced") {
  const TaskDirectory directory;
  const Driver driver;
  std::ofstream("log") << "begun\n";
  ZeroTask task("gate one; " + driver.Connect() +
                "echo result >>results; gate two");
  task.spec.logs = {"log"};
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  auto manifest = checkpoint::ReadManifestIn("saved/task/1").value();
  CHECK(Nanos(manifest.task().run_time()) < std::chrono::minutes(1));
  // Release 0.8 has stored no run time.
  manifest.mutable_task()->set_run_time(
      GENERATE(as<std::int64_t>(), 0, 61'000'000'000));
  std::ofstream("saved/task/1/manifest") << WriteManifest(manifest);
  OpenGate("one");
  task.RunTo("two");
  CHECK_THAT(task.Stop(), Contains("has a connection"));
  task.Crash();
  OpenGate("two");
  CHECK(task.FinishResumed() == "one\ntwo\n");
  CHECK(ReadAllOf("results") == "result\n");
  CHECK_THAT(ReadAllOf("log"), Contains("begun\nssibatch: the job repeats") &&
                                   Contains("task.rolled-back") &&
                                   Contains("/results"));
}

}  // namespace
}  // namespace ssi::test
