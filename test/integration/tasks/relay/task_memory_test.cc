// Tests what the checkpoints of large tasks write, when they are taken, and how
// much memory a task has after a resume.
#include "checkpoint/pages/pack_file.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/store.h"
#include "integration/tasks/relay/hosted_task.h"
#include "job/save/save_turn.h"
#include "process/procfs/status_text.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kMega = 1 << 20;

std::string InPython(const std::string& program) {
  std::ofstream("task.py") << R"(
import mmap, os, random, time, zlib
def gate(name):
    print(name, flush=True)
    while not os.path.exists(name): time.sleep(.05)
random.seed(1)
)" << program;
  return "exec python3 task.py";
}

std::uint64_t ProportionalMemoryOf(const HostedTask& task) {
  std::uint64_t kilobytes = 0;
  for (const pid_t pid : task.relay->Processes()) {
    kilobytes +=
        StatusNumber(ReadAllOf(fmt::format("/proc/{}/smaps_rollup", pid)),
                     "Pss")
            .value();
  }
  return kilobytes << 10;
}

TEST_CASE("a task's checkpoints add only what is new, also after a resume") {
  const TaskDirectory directory;
  HostedTask task(InPython(R"(
data = bytearray(random.randbytes(24 << 20))
shared = mmap.mmap(-1, 8 << 20); shared[:] = random.randbytes(8 << 20)
with open("/tmp/scratch", "w+b", 0) as scratch:
    scratch.write(random.randbytes((8 << 20) + 5))
    for name in "one", "two", "three":
        gate(name)
        data[random.randrange(len(data))] ^= 1
        shared[random.randrange(len(shared))] ^= 1
        os.pwrite(scratch.fileno(), name.encode(), random.randrange(8 << 20))
print(zlib.crc32(data), zlib.crc32(shared), zlib.crc32(open("/tmp/scratch", "rb").read()))
)"));
  task.RunTo("one");
  REQUIRE(task.Checkpoint() == "");
  CHECK(task.relay->cost().pages.new_bytes > 32 * kMega);
  CHECK(task.relay->cost().pause > 0s);
  OpenGate("one");
  task.AwaitGate("two");
  REQUIRE(task.Stop() == "");
  CHECK(task.relay->cost().pages.new_bytes < 2 * kMega);
  OpenGate("two");
  task.RunTo("three");
  REQUIRE(task.Stop() == "");
  CHECK(task.relay->cost().pages.new_bytes < 2 * kMega);
  OpenGate("three");
  HostedTask undisturbed("exec python3 task.py", "undisturbed");
  REQUIRE(undisturbed.Finish() == "exit 0");
  CHECK(task.FinishResumed() == undisturbed.out);
}

TEST_CASE("forked workers share their memory again after a resume") {
  const TaskDirectory directory;
  // Small blocks come from the heap, which each worker then extends.
  HostedTask task(InPython(R"(
blocks = [random.randbytes(64 << 10) for _ in range(512)]
for worker in 1, 2, 3:
    if os.fork() == 0:
        blocks += [random.randbytes(64 << 10) for _ in range(8 * worker)]
        before = [zlib.crc32(block) for block in blocks]
        os.mkdir(str(worker))
        while not os.path.exists("two"): time.sleep(.05)
        blocks += [bytes(64 << 10) for _ in range(64)]
        os._exit(before != [zlib.crc32(block) for block in blocks[:-64]])
while not all(map(os.path.exists, "123")): time.sleep(.05)
gate("one"); gate("two")
print([os.wait()[1] for _ in range(3)])
)"));
  task.RunTo("one");
  const std::uint64_t before = ProportionalMemoryOf(task);
  REQUIRE(task.Stop() == "");
  CHECK(task.relay->cost().pages.new_bytes < 56 * kMega);
  OpenGate("one");
  task.RunTo("two");
  CHECK(ProportionalMemoryOf(task) < before + 12 * kMega);
  REQUIRE(task.Stop() == "");
  OpenGate("two");
  CHECK(task.FinishResumed() == "one\ntwo\n[0, 0, 0]\n");
}

TEST_CASE("a damaged pack is passed over, and never built on") {
  const TaskDirectory directory;
  HostedTask task(InPython(R"(
random.seed(2); gate("one")
data = random.randbytes(8 << 20); gate("two"); gate("three")
random.seed(2); print(data == random.randbytes(8 << 20))
)"));
  task.spec.checkpoints.keep = 3;
  task.RunTo("one");
  REQUIRE(task.Checkpoint() == "");
  OpenGate("one");
  task.AwaitGate("two");
  REQUIRE(task.Stop() == "");
  const std::string second = task.spec.checkpoints.directory + "/2";
  const auto pack =
      *checkpoint::ReadManifestIn(second).value().packs().rbegin();
  std::fstream(PathOfPack(second, pack), std::ios::in | std::ios::out)
          .seekp(4 << 20)
      << "damage";
  OpenGate("two");
  task.RunTo("three");
  CHECK_THAT(task.notices, Catch::Contains("checkpoint 2 is skipped"));
  REQUIRE(task.Stop() == "");
  OpenGate("three");
  task.notices.clear();
  CHECK(task.FinishResumed() == "one\ntwo\nthree\nTrue\n");
  CHECK(task.notices == "");
}

TEST_CASE("a large task waits for its turn to be saved, unless it must stop") {
  const TaskDirectory directory;
  const TemporaryDirectory storage;
  HostedTask task(InPython("data = b'x' * (80 << 20); gate('one')"));
  task.spec.storage = storage.path();
  task.RunTo("one");
  const std::string node = *checkpoint::NamesIn(storage.path())->begin();
  std::vector<UniqueFd> turns;
  while (
      turns.emplace_back(TakeSaveTurn(storage.path() + "/" + node)).valid()) {
    REQUIRE(turns.size() <= kSaveTurns);
  }
  REQUIRE(turns.size() == kSaveTurns + 1);
  task.relay->Checkpoint([](const auto&) {}, TaskRelay::When::kInTurn);
  // A smaller task is saved several times meanwhile.
  HostedTask small("gate one", "small");
  small.spec.storage = storage.path();
  small.RunTo("one");
  for (int i = 0; i < 3; ++i) {
    small.relay->Checkpoint([](const auto&) {}, TaskRelay::When::kInTurn);
    small.Await([&] { return std::cmp_greater(small.newest, i); });
    task.Await([polls = 0]() mutable { return ++polls > 5; });
  }
  CHECK(task.freezes == 0);
  if (GENERATE(true, false)) {
    turns.front().Reset();
    task.Await([&task] { return task.newest == 1; });
  } else {
    CHECK(task.Stop() == "");
  }
}

}  // namespace
}  // namespace ssi::test
