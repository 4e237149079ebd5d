// Tests that real programs, as direct tasks, survive saves and crashes.
#include "integration/tasks/relay/hosted_task.h"

namespace ssi::test {
namespace {

// The program passes the gates "one" to "three", and changes files in between.
void CheckSurvives(const std::string& command, const std::string& file,
                   const std::string& source, const std::string& result) {
  const TaskDirectory directory;
  std::ofstream(file) << source;
  HostedTask task(command);
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  OpenGate("one");
  task.RunTo("two");
  task.Crash();
  task.RunTo("two");
  REQUIRE(task.Checkpoint() == "");
  OpenGate("two");
  task.AwaitGate("three");
  task.Crash();
  task.RunTo("three");
  REQUIRE(task.Stop() == "");
  OpenGate("three");
  CHECK(task.FinishResumed() == "one\ntwo\nthree\n" + result);
  CHECK_THAT(task.notices, !Catch::Matchers::Contains("starts again"));
}

void SkipWithoutModule(const std::string& name) {
  test::Spawn probe;
  probe.command = {"python3", "-c", "import " + name};
  if (RunToEnd(probe).status != 0) {
    SkipTest("python3 lacks " + name);
  }
}

const std::string kPythonGates = R"(
import os, sys, time
def gates():
    for name in "one", "two", "three":
        print(name, flush=True)
        while not os.path.exists(name): time.sleep(.02)
        yield name
)";

TEST_CASE("a task with HDF5 goes on", "[long][programs]") {
  SkipWithoutModule("h5py");
  CheckSurvives("python3 p.py", "p.py", kPythonGates + R"(
import h5py
with h5py.File("data.h5", "w") as f:
    f.create_dataset("sum", (100000,), "i8")
    for name in gates():
        f["sum"][:] += 1
        f[name] = 1
        f.flush()
with h5py.File("data.h5") as f: print(len(f), f["sum"][:].sum())
)",
                "4 300000\n");
}

TEST_CASE("a task with SQLite goes on", "[long][programs]") {
  const std::string mode = GENERATE("delete", "wal");
  CAPTURE(mode);
  CheckSurvives("python3 p.py " + mode, "p.py", kPythonGates + R"(
import sqlite3
db = sqlite3.connect('db')
db.execute('pragma journal_mode=' + sys.argv[1])
db.execute('begin')
db.execute('create table t(x)')
for name in gates():
    db.commit()
    db.execute('insert into t values(1)')
db.commit()
db.close()
print(*sqlite3.connect('db').execute('select sum(x) from t').fetchone())
)",
                "3\n");
}

TEST_CASE("a task with R goes on", "[long][programs]") {
  SkipTestWithout("Rscript");
  CheckSurvives("Rscript p.R", "p.R", R"(
files <- c(tempfile(), "log")
for (name in c("one", "two", "three")) {
  for (f in files) write(name, f, append = TRUE)
  writeLines(name)
  while (!file.exists(name)) Sys.sleep(.02)
}
for (f in files) cat(length(readLines(f)))
)",
                "33");
}

TEST_CASE("a task with a cluster of R goes on", "[long][programs]") {
  SkipTestWithout("Rscript");
  CheckSurvives("Rscript p.R", "p.R", R"(
library(parallel)
cluster <- makeCluster(2)
sums <- clusterEvalQ(cluster, n <- 0)
for (name in c("one", "two", "three")) {
  writeLines(name)
  while (!file.exists(name)) Sys.sleep(.02)
  sums <- clusterEvalQ(cluster, n <- n + 1)
}
stopCluster(cluster)
cat(unlist(sums))
)",
                "3 3");
}

TEST_CASE("a task with Java goes on", "[long][programs]") {
  SkipTestWithout("javac");
  CheckSurvives("java P.java", "P.java", R"(
import java.nio.file.*;
class P {
  public static void main(String[] unused) throws Exception {
    Path[] files = {Files.createTempFile("p", ""), Files.createFile(Path.of("log"))};
    for (String name : "one two three".split(" ")) {
      for (Path f : files) Files.writeString(f, Files.readString(f) + "x");
      System.out.println(name);
      while (!Files.exists(Path.of(name))) Thread.sleep(20);
    }
    for (Path f : files) System.out.print(Files.size(f));
  }
})",
                "33");
}

TEST_CASE("a task with two MPI ranks goes on", "[long][programs]") {
  SkipTestWithout("mpirun.openmpi");
  SkipWithoutModule("mpi4py");
  CheckSurvives(
      "mpirun.openmpi --allow-run-as-root --oversubscribe -np 2 python3 p.py "
      "&& cat log",
      "p.py", kPythonGates + R"(
from mpi4py import MPI
world, total = MPI.COMM_WORLD, 1
for _ in range(3) if world.rank else gates():
    total = world.allreduce(total)
    if world.rank == 0:
        with open("log", "a") as log: log.write(str(total))
)",
      "248");
}

TEST_CASE("psutil still knows a process and its children after two resumes") {
  const TaskDirectory directory;
  std::ofstream("watch.py") << R"(
import os, psutil, subprocess, time
def gate(name):
    print(name, flush=True)
    while not os.path.exists(name): time.sleep(.02)
me, helper = psutil.Process(), psutil.Popen(["sleep", "900"])
gate("one"); gate("two")
print(me.children() == [helper], helper.is_running())
helper.suspend()
while "stop" not in helper.status(): time.sleep(.02)
print(subprocess.call("unshare -Urpf --mount-proc true".split()))
helper.kill(); helper.wait(); print(helper.is_running()))";
  HostedTask task("/usr/bin/python3 watch.py");
  for (const char* gate : {"one", "two"}) {
    task.RunTo(gate);
    REQUIRE(task.Stop() == "");
    OpenGate(gate);
  }
  CHECK(task.FinishResumed() == "one\ntwo\nTrue True\n0\nFalse\n");
}

TEST_CASE("Java ends its child after a resume", "[long]") {
  SkipTestWithout("javac");
  const TaskDirectory directory;
  std::ofstream("Watch.java") << R"(
class Watch { public static void main(String[] none) throws Exception {
  Process helper = new ProcessBuilder("sleep", "900").start();
  System.out.println("one");
  while (!new java.io.File("one").exists()) Thread.sleep(20);
  System.out.println(helper.toHandle().isAlive());
  helper.destroy();
  System.out.println(helper.waitFor()); } })";
  HostedTask task("java -Xmx64m Watch.java");
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  OpenGate("one");
  CHECK(task.FinishResumed() == "one\ntrue\n143\n");
}

}  // namespace
}  // namespace ssi::test
