// The init of a sandbox: leader of its process group, and pid 1 of its pid
// namespace if there is one. It is a separate program without libc, so that its
// children inherit only a few pages: no key, heap, thread-local storage or
// rseq.
//
// It is executed inside the sandbox's user namespace. Its children's memory
// then belongs to that namespace, so a guest that makes itself undumpable
// remains accessible to the supervisor.
//
// It exits when its command socket closes (with namespaces also on the
// parent-death signal set before its exec), and everything in the sandbox dies
// with it. The order matters: its fds, including copies of the seccomp
// listeners, close before the kernel kills the rest of the namespace, and a
// guest without a listener would get ENOSYS. So it kills the guests first; a
// thread with SIGKILL pending never returns to user space.
#include <linux/fcntl.h>
#include <linux/sched.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include "remote/sandbox/sandbox_protocol.h"

extern "C" {
extern const unsigned char ssi_agent_code[];      // NOLINT: assembler names
extern const unsigned char ssi_agent_code_end[];  // NOLINT
}

namespace {

using ssi::InitCommand;
using ssi::InitReply;
using ssi::InitRequest;

// NOLINTNEXTLINE(readability-function-size): a call has six arguments
long Call(long nr, uint64_t a = 0, uint64_t b = 0, uint64_t c = 0,
          uint64_t d = 0, uint64_t e = 0, uint64_t f = 0) {
  long result = 0;
  register uint64_t r10 __asm__("r10") = d;
  register uint64_t r8 __asm__("r8") = e;
  register uint64_t r9 __asm__("r9") = f;
  __asm__ volatile("syscall"
                   : "=a"(result)
                   : "a"(nr), "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
                   : "rcx", "r11", "memory");
  return result;
}

uint64_t Address(const void* pointer) {
  return reinterpret_cast<uint64_t>(pointer);
}

[[noreturn]] void Exit(int code) {
  for (;;) {
    Call(SYS_exit_group, static_cast<uint64_t>(code));
  }
}

constexpr size_t kMaxFds = 2;
constexpr uint64_t kSigchld = 17;

struct Received {
  long size;
  size_t fd_count;
  int fds[kMaxFds];
};

Received Receive(InitRequest* request) {
  Received received{};
  iovec vector{request, sizeof *request};
  alignas(cmsghdr) unsigned char control[CMSG_SPACE(sizeof received.fds)] = {};
  msghdr message{};
  message.msg_iov = &vector;
  message.msg_iovlen = 1;
  message.msg_control = control;
  message.msg_controllen = sizeof control;
  received.size = Call(SYS_recvmsg, ssi::kInitSocket, Address(&message), 0);
  if (received.size <= 0 || message.msg_controllen < CMSG_LEN(sizeof(int))) {
    return received;
  }
  const cmsghdr* header = CMSG_FIRSTHDR(&message);
  received.fd_count = (header->cmsg_len - CMSG_LEN(0)) / sizeof(int);
  const int* fds = reinterpret_cast<const int*>(CMSG_DATA(header));
  for (size_t i = 0; i < received.fd_count && i < kMaxFds; ++i) {
    received.fds[i] = fds[i];
  }
  return received;
}

// Passes `descriptor` along unless it is negative.
void Reply(long result, int descriptor) {
  InitReply reply{result};
  iovec vector{&reply, sizeof reply};
  alignas(cmsghdr) unsigned char control[CMSG_SPACE(sizeof(int))] = {};
  msghdr message{};
  message.msg_iov = &vector;
  message.msg_iovlen = 1;
  if (descriptor >= 0) {
    message.msg_control = control;
    message.msg_controllen = sizeof control;
    cmsghdr* header = CMSG_FIRSTHDR(&message);
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    header->cmsg_len = CMSG_LEN(sizeof(int));
    *reinterpret_cast<int*>(CMSG_DATA(header)) = descriptor;
  }
  Call(SYS_sendmsg, ssi::kInitSocket, Address(&message), 0);
}

// Runs in the new process: maps the code page and window, closes all fds except
// the file socket, and jumps into the agent.
[[noreturn]] void BecomeAgent(const InitRequest& request, int memory,
                              int socket) {
  constexpr uint64_t kPage = 4096;
  long code =
      Call(SYS_mmap, request.code, kPage, PROT_READ | PROT_WRITE,
           MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, ~uint64_t{0}, 0);
  long window = Call(SYS_mmap, request.window, request.window_size,
                     PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED_NOREPLACE,
                     static_cast<uint64_t>(memory), 0);
  if (code != static_cast<long>(request.code) ||
      window != static_cast<long>(request.window)) {
    Exit(1);
  }
  auto* to = reinterpret_cast<unsigned char*>(request.code);  // NOLINT
  for (const unsigned char* from = ssi_agent_code; from != ssi_agent_code_end;
       ++from) {
    *to++ = *from;
  }
  Call(SYS_mprotect, request.code, kPage, PROT_READ | PROT_EXEC);
  Call(SYS_dup3, static_cast<uint64_t>(socket), ssi::kFileSocket, 0);
  Call(SYS_close_range, ssi::kFileSocket + 1, ~0U, 0);
  __asm__ volatile(
      "mov %0, %%rbx\n\t"
      "xor %%esp, %%esp\n\t"
      "jmp *%1"
      :
      : "r"(request.window), "r"(request.code)
      : "rbx", "memory");
  __builtin_unreachable();
}

void Spawn(const InitRequest& request, const Received& received) {
  if (received.fd_count != 2) {
    Reply(-22, -1);  // EINVAL
    return;
  }
  int pid_fd = -1;
  int32_t wanted = request.pid;
  clone_args args{};
  args.flags = CLONE_PIDFD;
  // Serve() ignores SIGCHLD, so the child is reaped automatically. Without an
  // exit signal it would occupy its pid until init exits.
  args.exit_signal = kSigchld;
  args.pidfd = Address(&pid_fd);
  args.set_tid = Address(&wanted);
  args.set_tid_size = 1;
  // Containers refuse clone3.
  long made = wanted != 0 ? Call(SYS_clone3, Address(&args), sizeof args)
                          : Call(SYS_clone, CLONE_PIDFD | kSigchld, 0,
                                 Address(&pid_fd));
  if (made == 0) {
    BecomeAgent(request, received.fds[0], received.fds[1]);
  }
  Reply(made < 0 ? made : 0, made < 0 ? -1 : pid_fd);
  if (made > 0) {
    Call(SYS_close, static_cast<uint64_t>(pid_fd));
  }
  for (int fd : received.fds) {
    Call(SYS_close, static_cast<uint64_t>(fd));
  }
}

void Open(uint64_t file) {
  char name[21];  // 20 digits and a NUL
  char* first = name + sizeof name;
  *--first = 0;
  do {
    *--first = static_cast<char>('0' + file % 10);
    file /= 10;
  } while (file != 0);
  long opened = Call(SYS_openat, ssi::kFileMount, Address(first), O_CLOEXEC);
  Reply(opened < 0 ? opened : 0, static_cast<int>(opened));
  if (opened >= 0) {
    Call(SYS_close, static_cast<uint64_t>(opened));
  }
}

[[noreturn]] void Serve() {
  // The kernel reaps children whose parent ignores SIGCHLD, so a pid is free
  // again as soon as the tracer has waited for it.
  struct {
    uint64_t handler, flags, restorer, mask;
  } ignore = {1, 0, 0, 0};
  Call(SYS_rt_sigaction, kSigchld, Address(&ignore), 0, 8);
  for (;;) {
    InitRequest request{};
    Received received = Receive(&request);
    if (received.size == -4) {  // EINTR
      continue;
    }
    if (received.size != sizeof request) {
      constexpr uint64_t kSigkill = 9;
      // Kill the process group. Never use -1: without namespaces that would
      // kill all of the user's processes.
      Call(SYS_kill, 0, kSigkill);
      Exit(0);
    }
    if (request.command == InitCommand::kSpawn) {
      Spawn(request, received);
    } else if (request.command == InitCommand::kNewTime) {
      constexpr uint64_t kNewTimeNamespace = 0x80;
      Reply(Call(SYS_unshare, kNewTimeNamespace), -1);
    } else if (request.command == InitCommand::kHold) {
      Reply(received.fds[0], -1);
    } else if (request.command == InitCommand::kOpen) {
      Open(request.file);
    } else {
      Call(SYS_close, static_cast<uint64_t>(request.pid));
    }
  }
}

}  // namespace

extern "C" {
// The compiler may emit calls to these for struct copies.
void* memcpy(void* to, const void* from, size_t size) {  // NOLINT
  auto* out = static_cast<unsigned char*>(to);
  const auto* in = static_cast<const unsigned char*>(from);
  for (size_t i = 0; i < size; ++i) {
    out[i] = in[i];
  }
  return to;
}
void* memset(void* to, int value, size_t size) {  // NOLINT
  auto* out = static_cast<unsigned char*>(to);
  for (size_t i = 0; i < size; ++i) {
    out[i] = static_cast<unsigned char>(value);
  }
  return to;
}

[[noreturn]] void SandboxInitMain() {
  Serve();
}
}

// The kernel enters with rsp aligned to 16; a call makes the usual frame.
__asm__(
    ".globl _start\n"
    "_start:\n\t"
    "xor %ebp, %ebp\n\t"
    "call SandboxInitMain\n");
