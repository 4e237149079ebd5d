// Reads a pipe into private memory through an io_uring, one step for each file
// "goN" that appears, and prints N before it waits for that file. Argument:
// plain, polled (by a kernel thread), pending (the read is submitted a step
// early), fixed (a registered buffer), provided (a buffer ring), private (a
// second ring in its own memory) or exits (like polled, but without the last
// read).
#include <fcntl.h>
#include <linux/io_uring.h>
#include <sys/mman.h>

#include <atomic>
#include <string>

#include "guest.h"

namespace {

constexpr int kSkipped = 77;
constexpr unsigned kRegisterBufferRing = 22;
constexpr unsigned kRegisterBufferStatus = 26;

alignas(4096) char buffer[4096];
io_uring_params params;
int ring;
char* queues;
io_uring_sqe* entries;

void* Map(off_t offset) {
  void* at =
      mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, ring, offset);
  SSI_TRUE(at != MAP_FAILED);
  return at;
}

std::atomic<unsigned>& Word(std::size_t offset) {
  return *reinterpret_cast<std::atomic<unsigned>*>(queues + offset);
}

void Submit(unsigned step) {
  Word(params.sq_off.tail) = step + 1;
  if ((params.flags & IORING_SETUP_SQPOLL) == 0 ||
      (Word(params.sq_off.flags) & IORING_SQ_NEED_WAKEUP) != 0) {
    SSI_OK(syscall(SYS_io_uring_enter, ring, 1, 0, IORING_ENTER_SQ_WAKEUP,
                   nullptr, 0));
  }
}

void AddPrivateRing() {
  alignas(4096) static char pages[2][4096];
  // An io_uring_params; older headers do not name these fields.
  std::uint64_t words[15] = {0, 1U << 14};               // IORING_SETUP_NO_MMAP
  words[9] = reinterpret_cast<std::uint64_t>(pages[0]);  // sq_off.user_addr
  words[14] = reinterpret_cast<std::uint64_t>(pages[1]);  // cq_off.user_addr
  SSI_OK(syscall(SYS_io_uring_setup, 4, words));
}

void Await(unsigned step) {
  dprintf(STDOUT_FILENO, "%u\n", step);
  while (access(("go" + std::to_string(step)).c_str(), F_OK) != 0) {
    SSI_EQ(Word(params.cq_off.tail).load(), step);
    guest::Compute(10);
  }
}

}  // namespace

int main(int argc, char** argv) {
  SSI_EQ(argc, 2);
  const std::string mode = argv[1];
  params.flags = mode == "polled" || mode == "exits" ? IORING_SETUP_SQPOLL : 0;
  params.sq_thread_idle = 60'000;  // so that a store alone submits
  ring = static_cast<int>(syscall(SYS_io_uring_setup, 4, &params));
  if (syscall(SYS_io_uring_register, ring, kRegisterBufferStatus, buffer, 1) ==
          0 ||
      errno != ENOENT) {
    return kSkipped;
  }
  queues = static_cast<char*>(Map(IORING_OFF_SQ_RING));
  entries = static_cast<io_uring_sqe*>(Map(IORING_OFF_SQES));
  const auto address = reinterpret_cast<std::uint64_t>(buffer);
  if (mode == "fixed") {
    const iovec whole{buffer, sizeof buffer};
    SSI_OK(syscall(SYS_io_uring_register, ring, IORING_REGISTER_BUFFERS, &whole,
                   1));
  } else if (mode == "provided") {
    const std::uint64_t group[5] = {address, 1 | 4711UL << 32};  // entries, id
    SSI_OK(syscall(SYS_io_uring_register, ring, kRegisterBufferRing, group, 1));
  } else if (mode == "private") {
    AddPrivateRing();
  }
  int ends[2];
  SSI_OK(pipe2(ends, O_CLOEXEC));
  for (unsigned step = 0; step < 3; ++step) {
    entries[step].opcode = IORING_OP_READ;
    entries[step].fd = ends[0];
    entries[step].addr = address + step;
    entries[step].len = 1;
    Word(params.sq_off.array + step * sizeof(unsigned)) = step;
    if (mode == "pending") {
      Submit(step);
    }
    Await(step);
    if (mode == "exits" && step == 2) {
      break;
    }
    SSI_OK(write(ends[1], "x", 1));
    Submit(step);
    while (Word(params.cq_off.tail) == step) {
      guest::Compute(1);
    }
    SSI_EQ(buffer[step], 'x');
  }
  puts("PASS");
}
