// Kinds of memory that once made a migrated process hang or crash.
// Usage: special_memory execute-only | populate | locked | sweep
#include <fcntl.h>
#include <sys/shm.h>

#include "staged.h"

namespace {

constexpr std::size_t kPage = 4096;

char* MakeExecuteOnly() {
  auto* code = guest::MapOrFail<char>(kPage, PROT_READ | PROT_WRITE,
                                      MAP_PRIVATE | MAP_ANONYMOUS);
  code[0] = static_cast<char>(0xc3);  // ret
  SSI_OK(mprotect(code, kPage, PROT_EXEC));
  return code;
}

void CallAndRewrite(char* code) {
  reinterpret_cast<void (*)()>(code)();
  SSI_OK(mprotect(code, kPage, PROT_READ | PROT_WRITE));
  code[1] = 1;
}

// One area is made at home, one away, and one makes the round trip.
void ExecuteOnly() {
  const int key = pkey_alloc(0, 0);  // fails on a CPU without protection keys
  char* first = MakeExecuteOnly();
  char* second = MakeExecuteOnly();
  guest::Stage("ready");
  CallAndRewrite(first);
  char* third = MakeExecuteOnly();
  guest::Stage("away");
  CallAndRewrite(second);
  CallAndRewrite(third);
  SSI_OK(key < 0 ? 0 : pkey_mprotect(first, kPage, PROT_READ, key));
}

void MapLargeFile(int flag) {
  constexpr std::size_t kSize = 2 << 20;
  const int file = SSI_OK(open("data", O_RDWR | O_CREAT, 0600));
  SSI_EQ(pwrite(file, "x", 1, kSize - 1), 1);
  guest::Stage("ready");
  const char* bytes =
      guest::MapOrFail<char>(kSize, PROT_READ, MAP_PRIVATE | flag, file);
  SSI_EQ(bytes[kSize - 1], 'x');
}

void Sweep() {
  constexpr long kSize = 1 << 16;
  const int id = SSI_OK(shmget(IPC_PRIVATE, kSize, 0600));
  void* at = shmat(id, nullptr, 0);
  SSI_OK(shmctl(id, IPC_RMID, nullptr));
  memset(at, 1, kSize);
  guest::Stage("ready");
  long sum = 0;
  for (long i = 0; i < kSize; ++i) {
    sum += static_cast<volatile char*>(at)[i];
  }
  SSI_EQ(sum, kSize);
}

}  // namespace

int main(int, char** argv) {
  if (strcmp(argv[1], "execute-only") == 0) {
    ExecuteOnly();
  } else if (strcmp(argv[1], "sweep") == 0) {
    Sweep();
  } else {
    MapLargeFile(strcmp(argv[1], "locked") == 0 ? MAP_LOCKED : MAP_POPULATE);
  }
  guest::Stage("done");
}
