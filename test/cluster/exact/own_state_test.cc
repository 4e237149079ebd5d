// Tests a migrated program's view of its own resources, timers and waits.

#include <catch2/catch.hpp>

#include "cluster/exact/staged_run.h"
#include "cluster/guests/plain_node.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

TEST_CASE("mkdir on a node without namespaces keeps the umask", "[sample]") {
  SkipTestWithoutLandlock();
  const Environment probe("SSI_LOCAL_PROBE", "-user_namespace,-gate_patience");
  const Cluster cluster;
  StagedRun(cluster, Python(R"(
os.umask(0o027)
stage("ready")
for i in range(300):
    os.getpid(); os.mkdir("made"); print(os.stat("made").st_mode); os.rmdir("made")
stage("done"))"))
      .StayOnN2();
}

TEST_CASE("mlockall of future mappings survives migration", "[sample]") {
  const Cluster cluster;
  StagedRun run(cluster, Python(R"(
import ctypes, mmap
def is_locked():
    try: mmap.mmap(-1, 4096, mmap.MAP_PRIVATE).madvise(mmap.MADV_DONTNEED)
    except OSError: return True
stage("ready")
assert ctypes.CDLL(None).mlockall(2) == 0
for name in "away", "done":
    stage(name)
    assert is_locked())"));
  run.MoveTo("n2");
  run.Release("ready");
  run.AwaitOnN2("away");
  run.MoveTo("n1");
  run.Release("away");
  run.CheckEnd();
}

TEST_CASE("a migration during clone(CLONE_PTRACE) lets the child run",
          "[sample]") {
  const Cluster cluster;
  StagedRun run(cluster, Python(R"(
import ctypes, mmap
areas = [mmap.mmap(-1, 4096, mmap.MAP_PRIVATE, 1 + i % 2 * 2) for i in range(1000)]
waiter = os.fork()
if waiter == 0: stage("ready"); os._exit(0)
flags = 0x2000 | 17
while os.waitpid(waiter, os.WNOHANG)[0] == 0:
    flags ^= 0x4000  # CLONE_VFORK
    child = ctypes.PyDLL(None).syscall(56, flags, 0, 0, 0, 0)
    if child == 0: os._exit(0)
    assert os.waitpid(child, 0) == (child, 0)
stage("away")
stage("done"))"));
  // StagedRun::MoveTo would count its children, too.
  for (int i = 0; i <= 20; ++i) {
    REQUIRE(Eventually(
        [&] {
          const Output moved = cluster.Ssictl(
              {"migrate", std::to_string(run.pid()), i % 2 == 0 ? "n2" : "n1"});
          return Describe(moved.status) == "exit 0";
        },
        std::chrono::seconds(20)));
  }
  run.Release("ready");
  run.AwaitOnN2("away");
  run.Release("away");
  run.CheckEnd();
}

TEST_CASE("a signal reaches a thread before the sender's next wake-up does",
          "[sample]") {
  const Cluster cluster;
  StagedRun run(cluster, Python(R"(
import signal, threading
handled = []
signal.signal(signal.SIGUSR1, lambda *_: handled.append(1))
asked, sent = threading.Lock(), threading.Lock()
asked.acquire(); sent.acquire()
def send():
    for i in range(400):
        asked.acquire()
        if i % 2: os.kill(os.getpid(), signal.SIGUSR1)
        else: signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)
        sent.release()
stage("ready")
threading.Thread(target=send).start()
late = 0
for i in range(400):
    asked.release(); sent.acquire()
    os.sched_yield()
    late += len(handled) <= i
    while len(handled) <= i: os.getcwd()
    os.getcwd()
print(late, len(handled))
stage("done"))"));
  run.StayOnN2();
}

TEST_CASE("a signal from another process is not overtaken by shared memory",
          "[sample]") {
  const Cluster cluster;
  StagedRun run(cluster, Python(R"(
import ctypes, mmap, signal
libc, memory = ctypes.CDLL(None), mmap.mmap(-1, 4096)
asked, sent = (ctypes.byref(ctypes.c_long.from_buffer(memory, at)) for at in (0, 64))
libc.sem_init(asked, 1, 0); libc.sem_init(sent, 1, 0)
handled, parent = [], os.getpid()
signal.signal(signal.SIGUSR1, lambda *_: handled.append(1))
stage("ready")
if os.fork() == 0:
    for i in range(400):
        while libc.sem_wait(asked): pass
        os.kill(parent, signal.SIGUSR1)
        libc.sem_post(sent)
    os._exit(0)
late = 0
for i in range(400):
    libc.sem_post(asked)
    while libc.sem_wait(sent): pass
    os.sched_yield()
    late += len(handled) <= i
    while len(handled) <= i: os.getcwd()
    os.getcwd()
os.wait()
print(late, len(handled))
stage("done"))"));
  run.StayOnN2();
}

TEST_CASE("peak memory and CPU time survive migration", "[sample]") {
  const Cluster cluster(3);
  StagedRun run(cluster, Python(R"(
import re, resource
def check():
    used = resource.getrusage(resource.RUSAGE_SELF)
    shown = int(re.search(r"VmHWM:\s*(\d+) kB", open("/proc/self/status").read())[1])
    for peak in used.ru_maxrss, shown: assert 200 << 10 <= peak < 260 << 10, peak
    for cpu in used.ru_utime + used.ru_stime, sum(os.times()[:2]):
        assert abs(cpu - time.process_time()) < 0.15, cpu
stage("ready")
len(b"x" * (200 << 20))
while time.process_time() < 0.8: sum(range(100000))
check()
stage("away")
check()
if os.fork() == 0: os._exit(sum(os.times()[:2]) > 0.3)
assert os.wait()[1] == 0
stage("done"))"));
  run.MoveTo("n2");
  run.Release("ready");
  run.AwaitOnN2("away");
  for (const char* node : GENERATE(values<std::vector<const char*>>(
           {{"n1"}, {"n3"}, {"n1", "n2"}, {"n1", "n2", "n1"}}))) {
    run.MoveTo(node);
  }
  run.Release("away");
  run.CheckEnd();
}

TEST_CASE("a parent learns the peak memory of a child that exits remotely",
          "[sample]") {
  const Cluster cluster;
  StagedRun(cluster, Python(R"(
stage("ready")
if os.fork() == 0: os._exit(len(b"x" * (200 << 20)) == 0)
peak = os.wait4(-1, 0)[2].ru_maxrss
assert 195 << 10 <= peak < 260 << 10, peak
stage("done"))"))
      .StayOnN2();
}

TEST_CASE("a timer faster than a round trip does not starve the program",
          "[sample]") {
  const Environment latency("SSI_DELAY", "5000");
  const Cluster cluster;
  StagedRun(cluster, Python(R"(
import signal
signal.signal(signal.SIGALRM, lambda *_: None)
stage("ready")
signal.setitimer(signal.ITIMER_REAL, 0.001, 0.001)
print(sum(range(5000000)))
signal.setitimer(signal.ITIMER_REAL, 0)
stage("done"))"))
      .FinishOnN2();
}

// The guest's clock lags by the time that its move's messages were under way.
TEST_CASE("a futex wait at home does not end before its deadline", "[sample]") {
  const Cluster cluster;
  StagedRun(cluster, Python(R"(
import ctypes, mmap
libc = ctypes.CDLL(None)
with open("word", "w+b") as f: f.truncate(4096); memory = mmap.mmap(f.fileno(), 0)
word = ctypes.byref(ctypes.c_int.from_buffer(memory))
stage("ready")
for i in range(300):
    end = time.monotonic_ns() + 1000000
    assert libc.syscall(202, word, 9, 0, (ctypes.c_long * 2)(*divmod(end, 10**9)), None, -1) == -1
    assert time.monotonic_ns() >= end
stage("done"))"))
      .StayOnN2();
}

TEST_CASE("an interrupted sleep that cannot store its remainder is EFAULT",
          "[sample]") {
  const Cluster cluster;
  StagedRun(cluster, Python(R"(
import ctypes, signal
libc = ctypes.CDLL(None, use_errno=True)
signal.signal(signal.SIGALRM, lambda *_: None)
stage("ready")
signal.setitimer(signal.ITIMER_REAL, 0.1, 0.1)
libc.syscall(230, 0, 0, (ctypes.c_long * 2)(50, 0), ctypes.c_void_p(8))
print(ctypes.get_errno())
signal.setitimer(signal.ITIMER_REAL, 0)
stage("done"))"))
      .StayOnN2();
}

}  // namespace

}  // namespace ssi::test
