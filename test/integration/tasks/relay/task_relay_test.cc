// Tests TaskRelay with shell scripts: start, save and stop, crashes, private
// directories and locks.
#include <sys/resource.h>

#include <algorithm>
#include <csignal>
#include <list>

#include "base/cpus.h"
#include "base/spawn.h"
#include "checkpoint/manifest.h"
#include "checkpoint/store/store.h"
#include "integration/tasks/relay/hosted_task.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

namespace fs = std::filesystem;
using Catch::Matchers::Contains;
using namespace std::chrono_literals;

constexpr const char* kAfresh = "starts again from the beginning";

checkpoint::Manifest NewestOf(const HostedTask& task) {
  return checkpoint::Store::OpenToRead(task.spec.checkpoints.directory)
      .value()
      .Read(task.newest)
      .value();
}

TEST_CASE("a short task ends as its command does, and stores nothing") {
  const TaskDirectory directory;
  HostedTask task("echo $TMPDIR; ls /proc/self/fd; exit 3");
  CHECK(task.Finish() == "exit 3");
  CHECK(task.out == "/tmp\n0\n1\n2\n3\n");
  CHECK(HostedTask("kill $$").Finish() == "signal 15");
  CHECK(fs::is_empty("."));

  task.spec.command = {"./script"};
  CHECK(task.Finish() == "exit 127");
  CHECK_THAT(task.out, Contains("cannot execute ./script"));
  std::ofstream("script") << "exit 4\n";
  CHECK(task.Finish() == "exit 126");
  fs::permissions("script", fs::perms::owner_all);
  CHECK(task.Finish() == "exit 4");
}

TEST_CASE("a task's background processes get a moment to finish") {
  const TaskDirectory directory;
  HostedTask task(
      "sleep 600 & (while [ -e /proc/$$ ]; do :; done; echo late) &");
  CHECK(task.Finish() == "exit 0");
  CHECK(task.out == "late\n");
}

TEST_CASE("a task takes its temporary files along") {
  const TaskDirectory directory;
  const TemporaryDirectory real;
  HostedTask task(R"(
    all="/tmp/ssi-mine /var/tmp/ssi-mine /dev/shm/ssi-mine"
    for d in $all; do mkdir $d; echo closed >$d/f; touch -d 2001-01-01 $d/f; done
    exec 3>/tmp/open 4>shared 5>$REAL/file; echo 1 >&3; (sleep 600 & echo $! >pid)
    gate one
    echo 2 >&3; echo real >&5; for d in $all; do cat $d/f; rm $d/f; done
    gate two
    cat /tmp/open; kill $(<pid); nproc)");
  task.spec.real_directories = {real.path()};
  task.spec.environment.push_back("REAL=" + real.path());
  task.RunTo("one");
  CHECK(!fs::exists("/tmp/ssi-mine"));
  REQUIRE(task.Stop() == "");
  CHECK(task.thaws == task.freezes - 1);
  CHECK(NewestOf(task).files_size() == 4);
  OpenGate("one");
  task.RunTo("two");
  CHECK(NameOf(task.relay->Processes().at(0)) == "bash");
  task.Crash();
  OpenGate("two");
  task.spec.cpus = {AllowedCpus().back()};
  CHECK(task.FinishResumed() == "one\nclosed\nclosed\nclosed\ntwo\n1\n2\n1\n");
  CHECK(ReadAllOf(real.path() + "/file") == "real\n");
  CHECK(fs::exists(fmt::format("/dev/shm/ssi-{}/criu.kdat", ::getuid())));
}

TEST_CASE("a task with an orphan is saved more than once") {
  const TaskDirectory directory;
  HostedTask task(R"(
    (until [ -e two ]; do sleep .05; done && echo orphan >result &)
    gate one; gate two; until [ -s result ]; do sleep .05; done; cat result)");
  for (const char* gate : {"one", "two"}) {
    task.RunTo(gate);
    REQUIRE(task.Checkpoint() == "");
    REQUIRE(task.Stop() == "");
    OpenGate(gate);
  }
  CHECK(task.FinishResumed() == "one\ntwo\norphan\n");
}

TEST_CASE("a task's own path on the node is saved and rolled back") {
  const TaskDirectory directory;
  const TemporaryDirectory disk;
  const std::string own = disk.path() + "/7";
  HostedTask task(R"(set -e
    gate one; mkdir $OWN; echo a >>$OWN/log
    gate two; mkdir $OWN/new; echo b >>$OWN/log
    gate three)");
  task.spec.real_directories = {disk.path()};
  task.spec.own_paths = {own};
  task.spec.environment.push_back("OWN=" + own);
  for (const char* gate : {"one", "two"}) {
    task.RunTo(gate);
    REQUIRE(task.Stop() == "");
    OpenGate(gate);
  }
  CHECK(ReadAllOf(own + "/log") == "a\n");
  std::ofstream(own + "/note") << "the user's";
  task.RunTo("three");
  CHECK(ReadAllOf(own + "/note") == "the user's");
  task.Crash();
  OpenGate("three");
  CHECK(task.FinishResumed() == "one\ntwo\nthree\n");
  CHECK(ReadAllOf(own + "/log") == "a\nb\n");
}

TEST_CASE("a large task is saved from a fork snapshot") {
  const TaskDirectory directory;
  HostedTask task("printf -v big %20000000s; gate one; echo ${#big}");
  task.RunTo("one");
  REQUIRE(task.Checkpoint() == "");
  REQUIRE(task.Stop() == "");
  OpenGate("one");
  CHECK(task.FinishResumed() == "one\n20000000\n");
}

TEST_CASE("a resumed task reads from its new pipe") {
  const TaskDirectory directory;
  HostedTask task("exec cat");
  for (const std::string word : {"one", "two"}) {
    Pipe pipe = MakePipe().value();
    task.input = std::move(pipe.out);
    REQUIRE(WriteAll(pipe.in.get(), (word + "\n").data(), word.size() + 1));
    task.RunTo(word);
    REQUIRE(task.Stop() == "");
  }
  CHECK(task.FinishResumed() == "one\ntwo\n");
}

TEST_CASE("a task runs on after a failed save") {
  const TaskDirectory directory;
  HostedTask task("seq 1000 >/tmp/big; gate one; wc -l </tmp/big");
  task.spec.checkpoints.save_limit = 100;
  task.RunTo("one");
  std::ofstream("saved").flush();
  CHECK_THAT(task.Stop(), Contains("Not a directory"));
  fs::remove("saved");
  task.settled = Fail(ErrorCode::kSystem, "no room for output");
  CHECK(task.Stop() == "no room for output");
  task.settled = {};
  CHECK_THAT(task.Stop(), Contains("--save-limit"));
  CHECK(task.thaws == task.freezes);
  OpenGate("one");
  CHECK(task.Finish() == "exit 0");
  CHECK(task.out == "one\n1000\n");
}

TEST_CASE("a task can be stopped at any moment") {
  const TaskDirectory directory;
  HostedTask task("echo start >>log; gate one");
  task.spec.checkpoints.every = 50ms;
  for (int i = 0; i < 2; ++i) {  // during the start, and during the restore
    task.Start();
    task.relay->Checkpoint(nullptr);
    REQUIRE(task.Stop() == "");
  }
  task.Start();
  REQUIRE(task.Checkpoint() == "");
  task.AwaitGate("one");
  task.Await([&task, before = task.freezes] { return task.freezes > before; });
  REQUIRE(task.Stop() == "");
  OpenGate("one");
  CHECK(task.FinishResumed() == "one\n");
  CHECK(ReadAllOf("log") == "start\n");
  CHECK(!fs::exists("saved/task/1"));
}

TEST_CASE("a task without a checkpoint gets one periodically") {
  const TaskDirectory directory;
  HostedTask task("gate one");
  task.spec.checkpoints.every = 100ms;
  task.Start();
  task.Await([&task] { return task.newest == 2; });
}

// A task that was rolled back ends only once it has caught up with the log.
void RunNeighbours(int count, int rounds) {
  const TaskDirectory directory;
  std::list<HostedTask> tasks;
  for (int i = 0; i < count; ++i) {
    tasks
        .emplace_back(R"(
      exec 3>>log; echo up
      until [ -e end ] && ! grep -qx "$0 "$((n+1)) log; do
        echo $0 $((++n)) >&3; echo $0 $n >>$0.own
        mkdir $0.$n && rmdir $0.$n || exit 1; sleep .03
      done)",
                      fmt::format("t{}", i))
        .RunTo("up");
  }
  for (int round = 0; round < rounds; ++round) {
    for (HostedTask& task : tasks) {
      const std::string own = task.spec.command.back() + ".own";
      task.Await(
          [&own, before = ReadAllOf(own)] { return ReadAllOf(own) != before; });
      if (round % 2 == 0) {
        REQUIRE(task.Stop() == "");
      } else {
        task.Crash();
      }
      task.RunTo("up");
    }
  }
  OpenGate("end");
  for (HostedTask& task : tasks) {
    CHECK(task.FinishResumed() == "up\n");
    const std::string name = task.spec.command.back();
    std::string logged;
    std::string expected;
    std::ifstream log("log");
    int number = 0;
    for (std::string line; std::getline(log, line);) {
      if (line.starts_with(name + " ")) {
        logged += line + "\n";
        expected += fmt::format("{} {}\n", name, ++number);
      }
    }
    INFO(task.notices);
    CHECK(logged == expected);
    CHECK(ReadAllOf(name + ".own") == expected);
    CHECK(fs::is_empty("saved/" + name + "/kept"));
  }
}

TEST_CASE("tasks with a common log repeat nothing") {
  RunNeighbours(2, 2);
}

TEST_CASE("many tasks with a common log repeat nothing", "[long]") {
  RunNeighbours(5, 6);
}

// Checkpoint 1 is at the first gate, and the task crashes at the second.
void CrashAfterCheckpoint(HostedTask& task) {
  task.RunTo("one");
  REQUIRE(task.Checkpoint() == "");
  OpenGate("one");
  task.AwaitGate("two");
  task.Crash();
  OpenGate("two");
}

// File times lag the clock by a tick, so a task's first files seem older.
constexpr const char* kTick = "sleep .02; ";

TEST_CASE("a task that can never resume starts again if that is exact") {
  const TaskDirectory directory;
  std::ofstream("count") << "0\n";
  std::string script;
  std::string damaged = "saved/task/1/criu/inventory.img.zst";
  SECTION("it has written only files of its own") {
    script = "echo 0 >own; gate one; echo 1 >own; gate two; cat own";
    damaged = "saved/task/ssi-undo/newest";
  }
  SECTION("its change can be undone") {
    script = "gate one; echo $(($(<count) + 1)) >count; gate two; cat count";
  }
  SECTION("its rows can be taken back") {
    script = "gate one; echo 1 >>rows; gate two; cat rows";
  }
  HostedTask task(kTick + script);
  CrashAfterCheckpoint(task);
  std::ofstream(damaged) << "damaged";
  CHECK(task.Finish() == "exit 0");
  CHECK(task.started_at == 0U);
  CHECK(task.out == "one\ntwo\n1\n");
  CHECK_THAT(task.notices, Contains(kAfresh) && !Contains("--"));
  CHECK(!fs::exists("saved/task/1"));
}

TEST_CASE("a task does not start again over its own changes") {
  const TaskDirectory directory;
  std::ofstream("data") << "0\n";
  const std::string change =
      GENERATE("echo $(($(<data) + 1)) >data", "echo row >>rows");
  HostedTask task(kTick + change + "; gate one; " + change + "; gate two");
  CrashAfterCheckpoint(task);
  std::ofstream("saved/task/1/criu/inventory.img.zst") << "damaged";
  CHECK_THAT(task.Finish(),
             Contains("is damaged") && Contains("since it has changed /"));
  CHECK(task.end->verdict == RestartVerdict::kDamaged);
  CHECK(fs::exists("saved/task/1/manifest"));
  task.spec.start_over = TaskRelay::StartOver::kNow;
  CHECK(task.Finish() == "exit 0");
  CHECK(task.started_at == 0U);
}

TEST_CASE("a neighbour's change costs a task no checkpoint") {
  const TaskDirectory directory;
  HostedTask task("echo 1 >data; gate one; echo 2 >data; gate two");
  CrashAfterCheckpoint(task);
  std::ofstream("data") << "theirs\n";
  CHECK_THAT(task.Finish(), Contains("another program") && !Contains("--"));
  CHECK(task.end->verdict == RestartVerdict::kNeedsUser);
  CHECK(ReadAllOf("data") == "theirs\n");
  task.spec.checkpoints.restart = ChangedFiles::kRollBackSome;
  CHECK(task.FinishResumed() == "one\ntwo\n");
}

TEST_CASE("a line that came and went in a job's log is no obstacle") {
  const TaskDirectory directory;
  HostedTask task("exec 3>>log; echo a >&3; gate one; echo b >&3");
  task.spec.logs = {fs::absolute("log")};
  task.RunTo("one");
  REQUIRE(task.Checkpoint() == "");
  task.Crash();
  fs::last_write_time("log",
                      fs::last_write_time("log") + std::chrono::seconds(5));
  OpenGate("one");
  CHECK(task.FinishResumed() == "one\n");
  CHECK(ReadAllOf("log") == "a\nb\n");
}

TEST_CASE("a task goes on from the checkpoint before a damaged one") {
  const TaskDirectory directory;
  HostedTask task("gate one; echo row >>rows; gate two; gate three; cat rows");
  task.RunTo("one");
  REQUIRE(task.Checkpoint() == "");
  OpenGate("one");
  task.AwaitGate("two");
  REQUIRE(task.Stop() == "");
  std::ofstream("saved/task/2/manifest") << "damaged";
  OpenGate("two");
  task.RunTo("three");
  REQUIRE(task.Stop() == "");
  OpenGate("three");
  CHECK(task.FinishResumed() == "one\ntwo\nthree\nrow\n");
  CHECK_THAT(task.notices, Contains("checkpoint 2 is skipped"));
}

TEST_CASE("a task whose undo log has a gap is saved at once") {
  const TaskDirectory directory;
  std::ofstream("large") << std::string(1 << 20, 'x');
  HostedTask task("gate one; echo small >large; gate two");
  task.spec.checkpoints.save_limit = 1000;
  task.RunTo("one");
  REQUIRE(task.Checkpoint() == "");
  OpenGate("one");
  task.Await([&task] { return task.newest == 2; });
}

TEST_CASE("a task that meets a missing instruction keeps its checkpoint") {
  if (!__builtin_cpu_supports("adx")) {
    SkipTest("this CPU has no ADX");
  }
  const TaskDirectory directory;
  HostedTask task("ulimit -c 0; gate one; [ -e fine ] || kill -ILL $$");
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  OpenGate("one");
  {
    const Environment older_cpu("SSI_PROBE", "-adx");
    CHECK_THAT(task.Finish(), Contains("got SIGILL") && Contains("lacks adx"));
    CHECK(task.end->kind == HostedTask::Kind::kUnfit);
  }
  OpenGate("fine");
  CHECK(task.FinishResumed() == "one\n");
}

TEST_CASE("an unfit node leaves a task's checkpoint intact") {
  const TaskDirectory directory;
  HostedTask task("gate one");
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  const checkpoint::Manifest original = NewestOf(task);
  checkpoint::Manifest other = original;
  other.set_node("another");
  other.add_open_paths()->set_path("/its-scratch/file");
  std::ofstream("saved/task/1/manifest") << WriteManifest(other);
  CHECK_THAT(task.Finish(), Contains("/its-scratch/file"));
  CHECK(task.end->kind == HostedTask::Kind::kUnfit);
  std::ofstream("saved/task/1/manifest") << WriteManifest(original);
  {
    const Environment older_cpu("SSI_PROBE", "-sse4_2");
    CHECK_THAT(task.Finish(), Contains("the CPU here lacks"));
    CHECK(task.end->kind == HostedTask::Kind::kUnfit);
  }
  OpenGate("one");
  CHECK(task.FinishResumed() == "one\n");
}

TEST_CASE("a task's lock is not lost unnoticed") {
  const TaskDirectory directory;
  HostedTask task("exec 3<>data; flock 3; n=$(<data); gate one; echo $((n+1))");
  SECTION("a lock file prevents the save") {
    task.RunTo("one");
    CHECK_THAT(task.Stop(), Contains("holds a lock on"));
  }
  SECTION("so does one with a note in it") {
    std::ofstream("data") << "1\n";
    task.RunTo("one");
    CHECK_THAT(task.Stop(), Contains("holds a lock on"));
  }
  SECTION("and a large one that the task does not write") {
    std::ofstream("data") << std::string(5000, ' ') << "1\n";
    fs::last_write_time("data", fs::file_time_type::clock::now() - 1h);
    task.RunTo("one");
    CHECK_THAT(task.Stop(), Contains("holds a lock on"));
  }
  SECTION("a locked output is saved, and again after a long wait") {
    HostedTask writer("exec 3>>log; flock 3; seq 2000 >&3; gate one; gate two");
    writer.RunTo("one");
    REQUIRE(writer.Stop() == "");
    OpenGate("one");
    writer.RunTo("two");
    fs::last_write_time("log", fs::file_time_type::clock::now() - 1h);
    CHECK(writer.Stop() == "");
  }
  SECTION("a locked file must not change") {
    std::ofstream("data") << std::string(5000, ' ') << "1\n";
    task.RunTo("one");
    REQUIRE(task.Stop() == "");
    std::ofstream("data") << "5\n";
    OpenGate("one");
    CHECK(task.Finish() == "exit 0");
    CHECK(task.out == "one\n6\n");
    CHECK_THAT(task.notices, Contains(kAfresh) && Contains("had locked"));
  }
  SECTION("a save waits for a moment without locks") {
    HostedTask busy(
        "while flock lock sh -c 'echo in; sleep .3'; do sleep .05; done");
    busy.RunTo("in");
    CHECK(busy.Stop() == "");
  }
}

TEST_CASE("a task that cannot be saved says so early, and once", "[long]") {
  const TaskDirectory directory;
  HostedTask task("ipcmk -S 1; gate one");
  task.spec.takes_checkpoint_zero = true;
  task.Start();
  task.Await([&task] { return task.notices.contains("cannot be saved"); });
  CHECK(task.freezes == 0);
  CHECK_THAT(task.Stop(), Contains("System V"));
  CHECK(std::ranges::count(task.notices, '\n') == 1);
}

double CpuSecondsOfAll() {
  Nanos sum{};
  for (const int who : {RUSAGE_SELF, RUSAGE_CHILDREN}) {
    rusage used{};
    ::getrusage(who, &used);
    sum += InNanos(used.ru_utime) + InNanos(used.ru_stime);
  }
  return InSeconds(sum);
}

TEST_CASE("a trivial task costs at most five times its shell", "[long]") {
  const TaskDirectory directory;
  HostedTask task("");
  task.spec.command = {"bash", "-c", "echo x"};
  const UniqueFd null = Open("/dev/null", O_RDWR).value();
  const auto variables = ArgumentsOf(task.spec.environment);
  const SpawnOptions options{.streams = {null.get(), null.get(), null.get()},
                             .environment = variables.data()};
  double native = 0;
  double relayed = 0;
  for (int i = 0; i < 500; ++i) {
    const double start = CpuSecondsOfAll();
    ::waitpid(ssi::Spawn(task.spec.command, options).value(), nullptr, 0);
    const double middle = CpuSecondsOfAll();
    REQUIRE(task.Finish() == "exit 0");
    native += middle - start;
    relayed += CpuSecondsOfAll() - middle;
  }
  CAPTURE(native, relayed);
  CHECK(relayed / native <= 5);
}

}  // namespace
}  // namespace ssi::test
