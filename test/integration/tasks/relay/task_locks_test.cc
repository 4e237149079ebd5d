// Tests TaskRelay with locks that a task shares with other programs.
#include <sys/file.h>

#include "integration/tasks/relay/hosted_task.h"

namespace ssi::test {
namespace {

// Returns the arguments of a program that has the database open as `db`.
std::vector<std::string> DatabaseUser(const std::string& name,
                                      const std::string& program) {
  std::ofstream(name) << R"py(
import os, sqlite3, time
db = sqlite3.connect("db", timeout=30)
def add(row): db.execute("insert into rows values(?)", [row]); db.commit()
def rows(): return "".join(row for row, in db.execute("select * from rows"))
def gate(name):
    print(name, flush=True)
    while not os.path.exists(name): time.sleep(.02)
)py" << program;
  return {"python3", name};
}

std::string RunOnDatabase(const std::string& program) {
  Spawn spawn;
  spawn.command = DatabaseUser("once.py", program + "\ndb.close()");
  const Output output = RunToEnd(spawn);
  REQUIRE(output.err == "");
  return output.out;
}

// It stays connected until the gate `end`.
Child KeepDatabaseOpen(const std::string& program) {
  Spawn spawn;
  spawn.command = DatabaseUser("other.py", program + "; gate('end')");
  spawn.out = "other.out";
  Child other(spawn);
  REQUIRE(Eventually([] { return ReadAllOf("other.out") == "end\n"; },
                     std::chrono::seconds(30)));
  return other;
}

constexpr const char* kCreateDatabase =
    "db.execute('pragma journal_mode=wal'); db.execute('create table rows(x)')";

TEST_CASE("a task takes its shared lock on an empty file again") {
  const TaskDirectory directory;
  const UniqueFd lock = Open("lock", O_RDWR | O_CREAT, 0600).value();
  HostedTask task("exec 3<lock; flock --shared 3; gate one; gate two");
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  OpenGate("one");
  task.RunTo("two");
  CHECK(::flock(lock.get(), LOCK_EX | LOCK_NB) != 0);
  OpenGate("two");
  CHECK(task.FinishResumed() == "one\ntwo\n");
}

TEST_CASE("a resumed task has its record lock on a file that it has mapped") {
  const TaskDirectory directory;
  const UniqueFd lock = Open("lock", O_RDWR | O_CREAT, 0600).value();
  (void)DatabaseUser("task.py", R"py(
import fcntl, mmap
file = open("lock", "r+b"); file.truncate(8192); view = mmap.mmap(file.fileno(), 0)
fcntl.lockf(file, fcntl.LOCK_EX, 7, 100); gate("one"); gate("two"))py");
  HostedTask task("python3 task.py");
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  OpenGate("one");
  task.RunTo("two");
  struct flock held{};
  held.l_type = F_RDLCK;
  REQUIRE(::fcntl(lock.get(), F_GETLK, &held) == 0);
  CHECK((held.l_type == F_WRLCK && held.l_start == 100 && held.l_len == 7));
  OpenGate("two");
  CHECK(task.FinishResumed() == "one\ntwo\n");
}

TEST_CASE("a database in WAL mode stays open through several saves") {
  const TaskDirectory directory;
  RunOnDatabase(kCreateDatabase);
  (void)DatabaseUser("task.py",
                     "add('a'); gate('one'); add('c'); gate('two'); "
                     "add('e'); print(rows())");
  HostedTask task("python3 task.py");
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  RunOnDatabase("add('b')");
  OpenGate("one");
  task.RunTo("two");
  REQUIRE(task.Stop() == "");
  RunOnDatabase("add('d')");
  OpenGate("two");
  CHECK(task.FinishResumed() == "one\ntwo\nabcde\n");
}

TEST_CASE("others write to a database in WAL mode while a task is saved") {
  const TaskDirectory directory;
  RunOnDatabase(kCreateDatabase);
  (void)DatabaseUser("task.py",
                     "add('a'); gate('one'); add('c'); print(rows())");
  HostedTask task("python3 task.py");
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  std::optional<Child> other;
  if (GENERATE(false, true)) {
    other.emplace(KeepDatabaseOpen("add('b')"));
  } else {
    RunOnDatabase("add('b')");
    REQUIRE(!std::filesystem::exists("db-wal"));
  }
  OpenGate("one");
  CHECK(task.FinishResumed() == "one\nabc\n");
  CHECK(
      RunOnDatabase(
          "print(rows(), *db.execute('pragma integrity_check').fetchone())") ==
      "abc ok\n");
}

// It has last seen an empty log, and finds another that is empty too.
TEST_CASE("a resumed reader of a database does not trust its cache") {
  const TaskDirectory directory;
  RunOnDatabase(kCreateDatabase);
  (void)DatabaseUser("task.py", "rows(); gate('one'); print(rows())");
  HostedTask task("python3 task.py");
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  RunOnDatabase("add('a')");
  const Child other = KeepDatabaseOpen("rows()");
  OpenGate("one");
  CHECK(task.FinishResumed() == "one\na\n");
}

TEST_CASE("a save waits for the end of a transaction") {
  const TaskDirectory directory;
  RunOnDatabase(kCreateDatabase);
  (void)DatabaseUser("task.py", R"py(
db.execute("insert into rows values('a')"); print("one", flush=True); time.sleep(1)
db.commit(); gate("two"); print(rows()))py");
  HostedTask task("python3 task.py");
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  RunOnDatabase("add('b')");
  OpenGate("two");
  CHECK(task.FinishResumed() == "one\ntwo\nab\n");
}

}  // namespace
}  // namespace ssi::test
