// Part of the LD_PRELOAD library for CRIU (hidden_areas_module.cc). SIGCONT
// makes every seized thread trap (ptrace(2), PTRACE_EVENT_STOP). CRIU does not
// expect that while a thread runs its injected code, and gives up in a state
// that can kill the process. So such a thread is resumed behind CRIU's back.
// The injected code also gets a known address.
#include <elf.h>
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/user.h>
#include <sys/wait.h>
#include <unistd.h>

#include "checkpoint/criu/hidden_list.h"
#include "process/tracing/parasite_address.h"

namespace {

constexpr long kNotResumed = -1;

// A dump injects code into one thread at a time, and first blocks its signals.
// CRIU also waits in a signal handler.
volatile pid_t injected_thread = 0;
volatile long resumed_by = kNotResumed;

void NoteRequest(long request, pid_t thread) {
  if (request == PTRACE_SETSIGMASK &&
      getenv(ssi::checkpoint::kHiddenListVariable) != nullptr) {
    resumed_by = kNotResumed;
    injected_thread = thread;
  }
  if (thread != injected_thread) {
    return;
  }
  if (request == PTRACE_CONT || request == PTRACE_SYSCALL) {
    resumed_by = request;
  } else if (request == PTRACE_INTERRUPT || request == PTRACE_DETACH) {
    resumed_by = kNotResumed;
  }
}

// CRIU maps it as shared code, which programs hardly ever do.
void PlaceParasite(const iovec& set) {
  auto& call = *static_cast<user_regs_struct*>(set.iov_base);
  if (set.iov_len == sizeof call && call.rax == SYS_mmap && call.rdi == 0 &&
      (call.rdx & PROT_EXEC) != 0 && (call.r10 & MAP_TYPE) == MAP_SHARED) {
    call.rdi = ssi::kParasiteAddress;
  }
}

bool IsUnexpectedTrap(pid_t thread, int status) {
  return thread == injected_thread && resumed_by != kNotResumed &&
         status >> 16 == PTRACE_EVENT_STOP;
}

}  // namespace

extern "C" {

[[gnu::visibility("default")]] long ptrace(__ptrace_request request,
                                           ...) noexcept {
  va_list arguments;
  va_start(arguments, request);
  const auto thread = va_arg(arguments, pid_t);
  void* address = va_arg(arguments, void*);
  void* data = va_arg(arguments, void*);
  va_end(arguments);
  NoteRequest(request, thread);
  if (request == PTRACE_SETREGSET && thread == injected_thread &&
      reinterpret_cast<unsigned long>(address) == NT_PRSTATUS) {
    PlaceParasite(*static_cast<const iovec*>(data));
  }
  if (request < PTRACE_PEEKTEXT || request > PTRACE_PEEKUSER) {
    return syscall(SYS_ptrace, request, thread, address, data);
  }
  long word = -1;
  if (syscall(SYS_ptrace, request, thread, address, &word) == 0) {
    errno = 0;
  }
  return word;
}

[[gnu::visibility("default")]] pid_t wait4(pid_t pid, int* stat_loc,
                                           int options,
                                           struct rusage* usage) noexcept {
  for (;;) {
    const auto got =
        static_cast<pid_t>(syscall(SYS_wait4, pid, stat_loc, options, usage));
    if (got <= 0 || stat_loc == nullptr || !IsUnexpectedTrap(got, *stat_loc) ||
        syscall(SYS_ptrace, resumed_by, got, nullptr, nullptr) != 0) {
      return got;
    }
  }
}

[[gnu::visibility("default")]] pid_t waitpid(pid_t pid, int* stat_loc,
                                             int options) {
  return wait4(pid, stat_loc, options, nullptr);
}

}  // extern "C"
