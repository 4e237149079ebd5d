// Tests programs that are checkpointed, killed and restarted. Realistic jobs
// are tested in cluster/checkpoint.
#include <signal.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <numeric>
#include <random>
#include <vector>

#include <catch2/catch.hpp>

#include "base/cpus.h"
#include "checkpoint/processes/stopped_job.h"
#include "checkpoint/store/store.h"
#include "integration/checkpoint/saved_job.h"
#include "support/seed.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr int kMostTries = 10;

void SaveKillAndRestart(const std::string& command,
                        const std::string& input = "") {
  SavedJob job(command, input);
  const auto begin = std::chrono::steady_clock::now();
  const std::string expected = job.Undisturbed();
  const auto lasts = std::chrono::duration_cast<std::chrono::milliseconds>(
      std::chrono::steady_clock::now() - begin);
  std::mt19937 random(TestSeed());
  std::uniform_int_distribution<std::int64_t> moments(0, lasts.count() * 3 / 4);
  // The first look at its programs takes long, and so the job may have ended.
  for (int i = 0; i < kMostTries; ++i) {
    const std::chrono::milliseconds moment(moments(random) / (i + 1));
    const std::chrono::milliseconds more(moments(random));
    INFO(command << "\nsaved after " << moment.count() << " ms of "
                 << lasts.count() << ", killed " << more.count()
                 << " ms later");
    const std::string saved = job.SaveAndKill(moment, more);
    if (saved != "ended") {
      REQUIRE(saved == "saved");
      CHECK(job.Restart() == expected);
      return;
    }
  }
  FAIL("it always ended before it could be saved");
}

TEST_CASE("python: threads with conditions") {
  SaveKillAndRestart(R"(python3 - <<'END'
import threading, hashlib
lock = threading.Condition()
turn = 0
digests = []
def work(own):
    global turn
    for step in range(1000):
        with lock:
            while turn % 4 != own:
                lock.wait(0.05)
            digests.append(hashlib.sha256(b'%d' % turn * 20000).hexdigest())
            turn += 1
            lock.notify_all()
threads = [threading.Thread(target=work, args=(i,)) for i in range(4)]
[t.start() for t in threads]
[t.join() for t in threads]
print(turn, hashlib.sha256(''.join(digests).encode()).hexdigest())
END)");
}

// One of them in a session whose leader has ended, too.
TEST_CASE("a large job with a memfd open") {
  SaveKillAndRestart(R"(python3 - <<'END'
import ctypes, hashlib, os
kept = ctypes.CDLL(None).memfd_create(b"kept", 1)
os.write(kept, b"inside")
memory = bytearray(40 << 20)
for i in range(200):
    at = i * 200_000
    memory[at:at + 1000] = hashlib.sha512(bytes(memory[at - 1000:at])).digest() * 20
    for _ in range(2000):
        hashlib.sha256(memory[at:at + 1000])
os.lseek(kept, 0, 0)
print(os.read(kept, 9), hashlib.sha256(memory).hexdigest())
END)");
}

TEST_CASE("processes that have outlived their parents") {
  SaveKillAndRestart(
      "mkfifo pipe; "
      "(for i in $(seq 60); do sleep 0.02; echo $i; done >pipe & ); "
      "setsid sh -c '(md5sum <pipe >sum; echo end >>sum) & exit'; "
      "until grep -qs end sum; do sleep 0.02; done; cat sum; exit 4");
}

TEST_CASE("a shell that reads its input bit by bit") {
  std::string input;
  for (int i = 0; i < 600; ++i) {
    input += std::to_string(i) + "\n";
  }
  SaveKillAndRestart(
      "while read -r line; do sum=$((sum + line)); true | true; done; "
      "echo $sum; exit 6",
      input);
}

TEST_CASE("a restarted job finds directories, links and pipes unchanged") {
  SavedJob job(
      "set -e; mkdir -p a own/empty; mkfifo own/pipe; ln -s a own/link; "
      "touch begun; sleep 1; mkdir b; ln -s b c; mkfifo d; mkdir -p b/e/f; "
      "rmdir a; test -p own/pipe -a -L own/link; rm -r own; touch late; "
      "sleep 0.2; ls -R");
  const std::string expected = job.Undisturbed();
  REQUIRE(job.SaveAndKill("begun", "late") == "saved");
  CHECK(job.Restart() == expected);
}

// The timer has expired whenever the job is stopped.
TEST_CASE("a signal ends a wait in which a job was saved") {
  SavedJob job(R"(exec perl -e '
use Time::HiRes qw(setitimer ITIMER_REAL sleep);
$SIG{ALRM} = sub { $n++ };
open(F, ">begun");
setitimer(ITIMER_REAL, 0.01, 0.01);
sleep 5 while $n < 100;
print "done\n"')");
  const std::string expected = job.Undisturbed();
  REQUIRE(job.SaveAndKill("begun", 100ms) == "saved");
  CHECK(job.Restart() == expected);
}

TEST_CASE("processes keep to the CPUs that they have chosen") {
  const std::string last = std::to_string(AllowedCpus().back());
  SavedJob job(
      "taskset -c " + last +
      " bash -c 'touch begun; sleep 1; taskset -cp $$ | sed s/.*://'; nproc");
  const std::string expected = job.Undisturbed();
  REQUIRE(job.SaveAndKill("begun", 100ms) == "saved");
  CHECK(job.Restart() == expected);
}

// Two processes share 200 MB, of which they use little: without a name, and of
// a memfd that stays open. Each counts in both, in turn.
constexpr const char* kSparse = R"(python3 -c "
import ctypes, mmap, os, time
size = 200 << 20
fd = ctypes.CDLL(None).memfd_create(b'x', 1)
os.ftruncate(fd, size)
both = [mmap.mmap(-1, size), mmap.mmap(fd, size)]
for m in both:
    for i in range(0, size, 4 << 20):
        m[i + 1] = 7
child = os.fork() == 0
for turn in range(child, 60, 2):
    while both[0][0] != turn or both[1][0] != turn:
        time.sleep(0.001)
    time.sleep(0.02)
    for m in both:
        m[0] += 1
if child:
    os._exit(0)
os.wait()
print(os.pread(fd, 2, 0), [m[:2] for m in both])
print([sum(m[1::4 << 20]) for m in both], os.listdir('/proc/self/fd'))
")";

std::uint64_t SizeOfImages(const SavedJob& job) {
  auto store = checkpoint::Store::OpenToRead(job.checkpoints());
  REQUIRE(store);
  auto manifest = store->Read(store->Numbers()->back());
  REQUIRE(manifest);
  return std::accumulate(
      manifest->stored().begin(), manifest->stored().end(), std::uint64_t{0},
      [](std::uint64_t sum, auto& file) { return sum + file.size(); });
}

TEST_CASE("large shared memory is saved without its holes") {
  SavedJob job(kSparse);
  const std::string expected = job.Undisturbed();
  REQUIRE(job.SaveAndKill(500ms, 100ms) == "saved");
  CHECK(SizeOfImages(job) < std::uint64_t{50} << 20);
  REQUIRE(job.RestartSaveAndKill(100ms, 100ms) == "saved");
  CHECK(SizeOfImages(job) < std::uint64_t{50} << 20);
  CHECK(job.Restart() == expected);
}

// Counts slowly enough to be met in the middle, and tells if a step was lost.
constexpr const char* kCounter = R"(python3 -c "
import time, os
data = os.urandom(60 << 20)
first = hash(data)
for i in range(100):
    time.sleep(0.03)
    print(i, flush=True)
print(hash(data) == first)
")";

TEST_CASE("a job that was restarted is saved and restarted again") {
  SavedJob job(kCounter);
  const std::string expected = job.Undisturbed();
  REQUIRE(job.SaveAndKill(300ms, 100ms) == "saved");
  REQUIRE(job.RestartSaveAndKill(200ms, 300ms) == "saved");
  CHECK(job.Restart() == expected);
}

TEST_CASE("a job continues when the disk is too small for a checkpoint") {
  SavedJob job(kCounter);
  const std::string expected = job.Undisturbed();
  const std::string went = job.OnFullDisk("50m");
  CHECK_THAT(went, Catch::StartsWith("exit 0\n") && Catch::Contains("full"));
  CHECK_THAT(went, Catch::EndsWith(expected.substr(expected.find('\n'))));
}

TEST_CASE("a job restarts with its original executable after that was changed",
          "[long]") {
  SkipTestWithout("/usr/bin/gawk");
  TemporaryDirectory programs;
  const std::string program = programs.path() + "/counter";
  std::filesystem::copy_file("/usr/bin/gawk", program);
  SavedJob job(
      program +
      " 'BEGIN { for (i = 0; i < 60000000; ++i) n += i % 7; print n }'");
  const std::string expected = job.Undisturbed();
  REQUIRE(job.SaveAndKill(300ms, 0ms) == "saved");
  std::filesystem::remove(program);
  SECTION("another one") {
    std::filesystem::copy_file("/bin/true", program);
  }
  SECTION("nothing") {}
  CHECK(job.Restart() == expected);
}

TEST_CASE("large data that a job has mapped must be there as it was") {
  TemporaryDirectory directory;
  const std::string data = directory.path() + "/data";
  // More than any program of ours has.
  constexpr std::size_t kSize = std::size_t{64} << 20;
  std::ofstream(data) << std::string(kSize, 'x');
  SavedJob job("python3 -c \"import mmap, time; f = open('" + data +
               "'); m = mmap.mmap(f.fileno(), 0, access=mmap.ACCESS_COPY); "
               "f.close(); open('begun', 'w'); time.sleep(1); print(m[-1])\"");
  REQUIRE(job.SaveAndKill("begun", 0ms) == "saved");
  std::uintmax_t kept = 0;
  for (const auto& file :
       std::filesystem::directory_iterator(job.checkpoints() + "/kept")) {
    kept = std::max(kept, file.file_size());
  }
  CHECK(kept < kSize);
  SECTION("it is") {
    CHECK(job.Restart() == "exit 0\n120\n");
  }
  SECTION("it is not") {
    std::ofstream(data, std::ios::app) << "x";
    CHECK_THAT(job.Restart(),
               Catch::StartsWith(data) && Catch::Contains("changed"));
  }
}

// As compilers are started: the parent waits in the kernel until its child has
// executed a program, and cannot be stopped.
TEST_CASE("a job is stopped while a process starts another one") {
  pid_t parent = ::fork();
  if (parent == 0) {
    if (::vfork() == 0) {  // NOLINT: as compilers are started
      const timespec pause{0, 300'000'000};
      ::nanosleep(&pause, nullptr);
      ::execl("/bin/sleep", "sleep", "60", nullptr);
      ::_exit(127);
    }
    ::pause();
  }
  REQUIRE(Eventually([&] { return StateOf(parent) == 'D'; },
                     std::chrono::seconds(10)));
  std::vector<pid_t> all = {parent, ChildrenOf(parent).at(0)};
  {
    auto still =
        checkpoint::StoppedJob::Stop(HostPid{parent}, std::chrono::seconds(10));
    INFO((still ? "" : still.error().message));
    CHECK(still);
    for (pid_t pid : all) {
      CHECK(StateOf(pid) == 'T');
    }
    CHECK(NameOf(all[1]) == "sleep");
  }
  for (pid_t pid : all) {
    CHECK(StateOf(pid) != 'T');
    ::kill(pid, SIGKILL);
  }
  ::waitpid(parent, nullptr, 0);
}

}  // namespace
}  // namespace ssi::test
