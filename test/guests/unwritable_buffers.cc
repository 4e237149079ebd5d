// Reads into buffers that were writable a moment ago. Each read must fail and
// leave its data in the pipe.
#include <fcntl.h>
#include <sys/mman.h>

#include <atomic>
#include <thread>

#include "guest.h"

namespace {

constexpr std::size_t kPage = 4096;
constexpr int kAnonymous = MAP_PRIVATE | MAP_ANONYMOUS;

void Protect(void* page) {
  SSI_OK(mprotect(page, kPage, PROT_READ));
}

void Hide(void* page) {
  SSI_OK(mprotect(page, kPage, PROT_NONE));
}

void MapAgain(void* page) {
  SSI_OK(munmap(page, kPage));
  SSI_TRUE(mmap(page, kPage, PROT_READ, kAnonymous, -1, 0) == page);
}

void MapFile(void* page) {
  const int file = SSI_OK(open("/proc/self/exe", O_RDONLY | O_CLOEXEC));
  SSI_TRUE(mmap(page, kPage, PROT_READ, MAP_PRIVATE | MAP_FIXED, file, 0) ==
           page);
  close(file);
}

void MoveOver(void* page) {
  void* read_only = static_cast<char*>(page) + kPage;
  SSI_TRUE(mremap(read_only, kPage, kPage, MREMAP_MAYMOVE | MREMAP_FIXED,
                  page) == page);
}

void CheckRead(const auto& change) {
  int ends[2];
  SSI_OK(pipe2(ends, O_CLOEXEC | O_NONBLOCK));
  SSI_EQ(write(ends[1], "ab", 2), 2);
  void* page = mmap(nullptr, 2 * kPage, PROT_READ, kAnonymous, -1, 0);
  SSI_OK(mprotect(page, kPage, PROT_READ | PROT_WRITE));
  SSI_EQ(read(ends[0], page, 1), 1);
  change(page);
  SSI_FAILS(read(ends[0], page, 1), EFAULT);
  SSI_OK(mprotect(page, kPage, PROT_READ | PROT_WRITE));
  SSI_EQ(read(ends[0], page, 1), 1);
  SSI_EQ(*static_cast<char*>(page), 'b');
  munmap(page, 2 * kPage);
  close(ends[0]);
  close(ends[1]);
}

void BySameThread() {
  for (const auto change : {Protect, Hide, MapAgain, MapFile, MoveOver}) {
    CheckRead(change);
  }
  guest::Pace();
}

void ByOtherThread() {
  for (const auto change : {Protect, Hide, MapAgain, MapFile, MoveOver}) {
    std::atomic<void*> asked = nullptr;
    std::thread other([&] {
      asked.wait(nullptr);
      change(asked);
      asked = nullptr;
      asked.notify_all();
      asked.wait(nullptr);
    });
    CheckRead([&](void* page) {
      asked = page;
      asked.notify_all();
      asked.wait(page);
    });
    asked = &other;
    asked.notify_all();
    other.join();
  }
  guest::Pace();
}

}  // namespace

int main(int argc, char** argv) {
  return guest::Run(
      guest::Seconds(argc, argv),
      {{"same thread", BySameThread}, {"other thread", ByOtherThread}});
}
