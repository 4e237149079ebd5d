// Writes to a file, of which a reader learns without a system call at home.
// Usage: write_order lock | mapping | flag FLAG_FILE
#include <fcntl.h>
#include <sched.h>
#include <semaphore.h>

#include "staged.h"

namespace {

constexpr long kSteps = 100;

long ReadCount(int file) {
  long count = 0;
  SSI_EQ(pread(file, &count, sizeof count, 0), sizeof count);
  return count;
}

void WriteCount(int file, long count) {
  SSI_EQ(pwrite(file, &count, sizeof count, 0), sizeof count);
}

// Two processes take turns, by semaphores in shared memory.
void CountUnderLock(int file) {
  auto* turns = *guest::MapShared<sem_t[2]>();
  SSI_OK(sem_init(&turns[0], 1, 1));
  SSI_OK(sem_init(&turns[1], 1, 0));
  guest::Stage("ready");
  const pid_t child = SSI_OK(fork());
  const int own = child == 0 ? 1 : 0;
  for (long step = 0; step < kSteps; ++step) {
    while (sem_trywait(&turns[own]) != 0) {
      sched_yield();
    }
    SSI_EQ(ReadCount(file), 2 * step + own);
    WriteCount(file, 2 * step + own + 1);
    SSI_OK(sem_post(&turns[1 - own]));
  }
  if (child == 0) {
    _exit(0);
  }
  int status = 0;
  SSI_OK(waitpid(child, &status, 0));
  SSI_EQ(status, 0);
}

// The mapping is made after write-behind has begun.
void ReadThroughMapping(int file) {
  constexpr std::size_t kSize = 2 << 20;
  SSI_OK(ftruncate(file, kSize));
  guest::Stage("ready");
  for (long step = 0; step < 10; ++step) {
    WriteCount(file, -1);
  }
  const auto* mapped =
      guest::MapOrFail<volatile long>(kSize, PROT_READ, MAP_PRIVATE, file);
  for (long step = 0; step < kSteps; ++step) {
    WriteCount(file, step);
    SSI_EQ(*mapped, step);
  }
}

// The test compares the two files.
void AnnounceInSharedFile(int file, const char* flag_path) {
  const int flag = SSI_OK(open(flag_path, O_WRONLY));
  guest::Stage("ready");
  for (long step = 1; step <= 10; ++step) {
    WriteCount(file, step);
    WriteCount(flag, step);
  }
  usleep(200000);  // no call at home, which would flush the writes
}

}  // namespace

int main(int, char** argv) {
  const int file = SSI_OK(open("count", O_RDWR | O_CREAT, 0600));
  WriteCount(file, 0);
  if (strcmp(argv[1], "lock") == 0) {
    CountUnderLock(file);
  } else if (strcmp(argv[1], "mapping") == 0) {
    ReadThroughMapping(file);
  } else {
    AnnounceInSharedFile(file, argv[2]);
  }
  guest::Stage("done");
}
