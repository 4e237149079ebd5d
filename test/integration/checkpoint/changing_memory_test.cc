// Tests that a checkpoint is a consistent snapshot of memory that changes
// constantly, also right after the job resumes.
#include <chrono>

#include <catch2/catch.hpp>

#include "checkpoint/store/store.h"
#include "integration/checkpoint/saved_job.h"

namespace ssi::test {
namespace {

// Each writer goes through its pages again and again, and what it finds in one
// must be what it wrote there the last time. The areas are such that a fork has
// (plain), does not have (madvise 10, MADV_DONTFORK), has empty (18,
// MADV_WIPEONFORK) or shares. A thread and two more processes do the same.
constexpr const char* kWriters = R"(cat >writers.py <<'END'
import mmap, os, struct, sys, threading
PAGE, ROUNDS = 4096, 1000

def area(megabytes, advice=None, shared=False):
    flags = mmap.MAP_ANONYMOUS | (mmap.MAP_SHARED if shared else mmap.MAP_PRIVATE)
    memory = mmap.mmap(-1, megabytes << 20, flags=flags)
    if advice:
        memory.madvise(advice)
    return memory

def write(areas, wrong):
    word = struct.Struct('Q')
    for round in range(ROUNDS):
        for number, memory in enumerate(areas):
            for at in range(0, len(memory), PAGE):
                found, = word.unpack_from(memory, at)
                if found != round:
                    wrong.append((number, at // PAGE, found, round))
                    return
                word.pack_into(memory, at, round + 1)

def work():
    wrong = []
    own = [area(8), area(4, 10), area(4, 18), area(4, shared=True)]
    thread = threading.Thread(target=write, args=([area(4)], wrong))
    thread.start()
    write(own, wrong)
    thread.join()
    return wrong

common = area(1, shared=True)
children = []
for number in range(2):
    pid = os.fork()
    if pid == 0:
        wrong = work()
        common[number] = 1 + len(wrong)
        if wrong:
            print('child', wrong, flush=True)
        os._exit(0)
    children.append(pid)
print('wrong:', work())
for pid in children:
    os.waitpid(pid, 0)
print(common[0], common[1])
END
python3 writers.py)";

constexpr std::uint64_t kAllAreas = std::uint64_t{60} << 20;  // 3 x 20 MB

// Of the processes, in the newest checkpoint.
std::uint64_t PagesIn(const std::string& directory) {
  auto store = checkpoint::Store::OpenToWrite(directory);
  REQUIRE(store);
  auto manifest = store->Read(store->Numbers()->back());
  REQUIRE(manifest);
  std::uint64_t size = 0;
  for (const auto& file : manifest->stored()) {
    size += file.path().starts_with("criu/pages-") ? file.size() : 0;
  }
  return size;
}

TEST_CASE("memory is saved as it was when the job was stopped") {
  SavedJob job(kWriters);
  const auto begin = std::chrono::steady_clock::now();
  const std::string expected = job.Undisturbed();
  const auto lasts = std::chrono::duration_cast<std::chrono::milliseconds>(
      std::chrono::steady_clock::now() - begin);
  REQUIRE(expected == "exit 0\nwrong: []\n1 1\n");
  REQUIRE(job.SaveAndKill(lasts / 2, lasts / 10) == "saved");
  REQUIRE(PagesIn(job.checkpoints()) > kAllAreas);
  CHECK(job.Restart() == expected);
}

}  // namespace
}  // namespace ssi::test
