// Runs third-party programs that share memory, natively and with remote
// processes. Each runs until a file signals that it was seen remotely. Its
// output does not depend on how long that took.
#include <filesystem>
#include <set>

#include "cluster/descriptors/shared.h"
#include "cluster/memory/sharing.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

struct Sharing {
  std::string needs;    // a script that fails without the program
  std::string script;   // makes the file "begun", and waits for "seen"
  std::string name;     // of the processes that are sent away
  bool all = true;      // else all but the oldest
  std::string pages{};  // a file whose pages they are to use there
  long guests = 1;
  // They come home at once for their memory, so the test checks that they
  // arrived instead of their remote CPU time.
  bool only_visit = false;
  std::string refusal{};  // if they are to stay at home, part of the reason
};

std::vector<pid_t> Named(pid_t job, const Sharing& program) {
  std::vector<pid_t> named = DescendantsOf(job);
  std::erase_if(named, [&](pid_t pid) { return NameOf(pid) != program.name; });
  std::erase_if(named, [&](pid_t pid) {
    return !program.all && NameOf(ParentOf(pid)) != program.name;
  });
  return named;
}

void SendAway(const Cluster& cluster, pid_t job, const Sharing& program) {
  Witness witness(cluster, "n2");
  std::set<pid_t> visitors;
  auto was_away = [&] {
    const auto bodies = cluster.Bodies("n2");
    visitors.insert(bodies.begin(), bodies.end());
    return program.only_visit ? visitors.size() >= 10
                              : witness.AwaySeconds() > 0.3;
  };
  CHECK(Eventually(
      [&] {
        std::vector<Child> moves;
        for (const pid_t pid : Named(job, program)) {
          Spawn move = cluster.Ours({std::string(SSI_BIN_DIR) + "/ssictl",
                                     "migrate", std::to_string(pid), "n2"});
          move.out = move.err = "/dev/null";
          moves.emplace_back(move);
        }
        std::ranges::for_each(moves, [](Child& move) { move.Wait(30s); });
        return Eventually(
            [&] {
              return was_away() &&
                     (program.pages.empty() ||
                      GuestsWithPagesOf(cluster, "n2", program.pages) >=
                          program.guests);
            },
            500ms);
      },
      80s));
}

void CheckKeptHome(const Cluster& cluster, pid_t job, const Sharing& program) {
  const auto is_refused = [&](pid_t pid) {
    return cluster.Ssictl({"migrate", std::to_string(pid), "n2"})
        .err.contains(program.refusal);
  };
  CHECK(Eventually(
      [&] {
        return std::ranges::count_if(Named(job, program), is_refused) ==
               program.guests;
      },
      60s));
}

void CheckSharing(const Sharing& program) {
  Spawn spawn;
  spawn.command = {"sh", "-c", program.needs};
  if (Describe(RunToEnd(spawn).status) != "exit 0") {
    SkipTest("this fails: " + program.needs);
  }
  const ClusterWithDirectory shared;
  const std::string& directory = shared.directory.path();
  spawn.command = {"sh", "-ec", program.script};
  spawn.directory = directory;
  std::ofstream(directory + "/seen") << "\n";
  const Output native = RunToEnd(spawn, 100s);
  INFO(native.err);
  REQUIRE(Describe(native.status) == "exit 0");
  REQUIRE(!native.out.empty());
  std::filesystem::remove(directory + "/seen");
  std::filesystem::remove(directory + "/begun");

  spawn.out = shared.cluster.directory() + "/out";
  spawn.err = shared.cluster.directory() + "/err";
  Job job(shared.cluster, {}, spawn.command, spawn);
  CHECK(Eventually(
      [&] { return std::filesystem::exists(directory + "/begun"); }, 60s));
  if (program.refusal.empty()) {
    SendAway(shared.cluster, job.front().pid(), program);
  } else {
    CheckKeptHome(shared.cluster, job.front().pid(), program);
  }
  std::ofstream(directory + "/seen") << "\n";
  CHECK(Describe(job.front().Wait(100s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out) == native.out);
  CHECK(ReadAllOf(spawn.err) == native.err);
}

// `step()` gives the same each time.
Sharing Python(const std::string& modules, const std::string& text) {
  return {"python3 -c 'import " + modules + "'",
          "cat >job.py <<'END'\nimport os, " + modules + R"(
def work(n): return sum(i * i for i in range(n, n + 200000))
def repeat(step):
    first = step()
    open('begun', 'w').close()
    while not os.path.exists('seen'): assert step() == first
    print(first, step())
)" + text + "\nEND\nexec python3 job.py",
          "python3", false};
}

TEST_CASE("concurrent.futures", "[sample]") {
  CheckSharing(Python("concurrent.futures", R"(
with concurrent.futures.ProcessPoolExecutor(3) as pool:
    repeat(lambda: list(pool.map(work, range(6)))))"));
}

TEST_CASE("joblib") {
  CheckSharing(Python("joblib, numpy", R"(
data = numpy.arange(1 << 20)
def part(data, n): return int(data[n::7].sum()) + work(n)
with joblib.Parallel(2) as pool:
    repeat(lambda: pool(joblib.delayed(part)(data, n) for n in range(6))))"));
}

// As joblib's workers do for each task.
TEST_CASE("a user of a semaphore maps a file read-only without a visit",
          "[sample]") {
  const Cluster cluster;
  Spawn spawn;
  spawn.directory = cluster.directory();
  spawn.out = spawn.directory + "/out";
  std::ofstream(spawn.directory + "/data") << 'a';
  Job job(cluster, {}, {kPython, "-c", R"(
import mmap, multiprocessing, os, time
def stop(name):
    print(name, flush=True)
    while not os.path.exists(name): time.sleep(0.01)
def view(): return mmap.mmap(os.open('data', os.O_RDONLY), 1, prot=mmap.PROT_READ)
lock = multiprocessing.Lock(); stop('locked')
views = [view()]; stop('mapped')
del lock  # one of these views takes its address
views += [view() for _ in range(50)]; stop('replaced')
assert all(one[:] == b'a' for one in views))"},
          spawn);
  const auto reaches = [&](const std::string& stop) {
    return Eventually([&] { return ReadAllOf(spawn.out).contains(stop); }, 20s);
  };
  REQUIRE(reaches("locked"));
  REQUIRE(job.CommandPid() > 0);
  REQUIRE(job.MoveTo("n2"));
  const auto guests = cluster.Bodies("n2");
  std::ofstream(spawn.directory + "/locked").close();
  REQUIRE(reaches("mapped"));
  CHECK(cluster.Bodies("n2") == guests);
  std::ofstream(spawn.directory + "/mapped").close();
  REQUIRE(reaches("replaced"));
  CHECK(Eventually([&] { return job.MoveTo("n1"); }, 20s));
  std::ofstream(spawn.directory + "/replaced").close();
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
}

// As a DataLoader's workers do. Each batch takes a visit home, so the work for
// it must be worth a stay on the node.
TEST_CASE("workers hand batches over in shared memory") {
  CheckSharing(Python("multiprocessing.shared_memory as m, numpy", R"(
import multiprocessing, multiprocessing.resource_tracker
def load(n):
    batch = numpy.arange(50000) * (sum(map(work, range(n, n + 15))) % 1000)
    room = m.SharedMemory(create=True, size=batch.nbytes)
    room.buf[:] = batch.tobytes(); room.close()
    return room.name
def take(name):
    room = m.SharedMemory(name)
    batch = numpy.frombuffer(bytes(room.buf), int)
    room.close(); room.unlink()
    return int(batch.sum())
multiprocessing.resource_tracker.ensure_running()
with multiprocessing.Pool(2) as pool:
    repeat(lambda: [take(name) for name in pool.imap(load, range(4))]))"));
}

TEST_CASE("numpy.memmap in a shared directory", "[sample]") {
  Sharing program = Python("numpy", R"(
array = numpy.memmap('array', 'f8', 'w+', shape=1 << 18)
def step():
    array[:] = numpy.arange(len(array)); array[:] *= 3; array.flush()
    return float(numpy.fromfile('array').sum())
repeat(step))");
  program.all = true;
  program.pages = "/array";
  CheckSharing(program);
}

TEST_CASE("java without flags") {
  CheckSharing({"command -v javac", R"(cat >Job.java <<'END'
import java.io.File;
public class Job {
  static long work() { long s = 0; for (int i = 0; i < 5000000; i++) s += ("" + i).length(); return s; }
  public static void main(String[] none) throws Exception {
    long first = work();
    new File("begun").createNewFile();
    while (!new File("seen").exists()) if (work() != first) System.exit(1);
    System.out.println(first);
  }
}
END
java Job.java)",
                "java"});
}

// ScaLAPACK solves 20 systems, and says of each whether the residual is small.
Sharing Solver(const std::string& mpi, const std::string& options, int ranks) {
  const std::string program =
      "/usr/lib/x86_64-linux-gnu/scalapack/" + mpi + "-tests/xdlu";
  return {"test -x " + program + " && command -v mpirun." + mpi,
          R"sh(sizes=$(yes 400 | head -n 20 | xargs)
printf '%s\n' "'LU'" "'MPI'" "'out'" 6 20 "$sizes" "$sizes" 1 32 1 1 1 1 1 1 )sh" +
              std::to_string(ranks) + R"sh( 1.0 F >LU.dat
export OMPI_ALLOW_RUN_AS_ROOT=1 OMPI_ALLOW_RUN_AS_ROOT_CONFIRM=1
export GFORTRAN_UNBUFFERED_ALL=y
solve() {
  mpirun.)sh" +
              mpi + " " + options + " -n " + std::to_string(ranks) + " " +
              program + R"sh( 2>errors | while read -r line; do
    case $line in WALL*) : >begun; echo "${line##* }"; esac
  done | uniq -c
}
while solve >result; do
  grep -q '20 PASSED' result || { cat result errors >&2; exit 1; }
  if test -e seen; then break; fi
done
cat result)sh",
          "xdlu"};
}

// They wait for each other by spinning, so they need the CPU to themselves.
TEST_CASE("ranks of MPICH", "[.][alone]") {
  const int ranks = GENERATE(1, 2, 4);
  Sharing program =
      Solver("mpich", ranks > 1 ? "-genv UCX_TLS ^cma,tcp" : "", ranks);
  program.only_visit = ranks > 1;  // System V memory stays at home
  CheckSharing(program);
}

TEST_CASE("ranks that read each other's memory stay at home") {
  Sharing program = GENERATE(
      Solver("mpich", "", 2),
      Solver("openmpi",
             "--oversubscribe --bind-to none --mca mpi_yield_when_idle 1", 2));
  program.refusal = "other MPI ranks read its memory directly; start the job ";
  if (program.script.contains("mpirun.mpich")) {
    program.refusal += "with UCX_TLS=^cma,tcp ";
  }
  program.guests = 2;
  CheckSharing(program);
}

TEST_CASE("ranks of Open MPI") {
  const int ranks = GENERATE(1, 2, 4);
  Sharing program =
      Solver("openmpi",
             "--oversubscribe --bind-to none --mca mpi_yield_when_idle 1 "
             "--mca btl_vader_backing_directory \"$PWD\"",
             ranks);
  program.pages = ranks > 1 ? "/vader_segment" : "";
  program.guests = ranks;
  CheckSharing(program);
}

// The sum of all accounts is that of all that was booked.
TEST_CASE("pgbench against PostgreSQL") {
  CheckSharing({"ls /usr/lib/postgresql/*/bin/pgbench && test $(id -u) != 0",
                R"sh(PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
export PGDATA=$PWD/data PGHOST=$PWD PGDATABASE=postgres
rm -rf data; initdb -N >/dev/null
pg_ctl -s -l log start -o "-k $PWD -h '' -F -c shared_buffers=16MB"
trap 'pg_ctl -s stop' EXIT
pgbench -iq 2>/dev/null; : >begun
until pgbench -n -c 2 -t 500 >/dev/null || exit; test -e seen; do :; done
psql -Atc 'select (select sum(abalance) from pgbench_accounts) =
  (select sum(delta) from pgbench_history)')sh",
                "postgres", true, kFollowed, 3});
}

}  // namespace
}  // namespace ssi::test
