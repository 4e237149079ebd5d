// Prints whether CPUID shows ADX: plainly, with SIGSEGV blocked, in a child,
// and in a library that is loaded late; then whether a fault of its own finds
// its handler. After SIGUSR1 it prints them all again. This file is also that
// library.
#include <cpuid.h>
#include <dlfcn.h>
#include <sys/wait.h>
#include <ucontext.h>

#include "guest.h"

extern "C" int HasAdx() {
  unsigned eax = 0;
  unsigned ebx = 0;
  unsigned ecx = 0;
  unsigned edx = 0;
  __cpuid_count(7, 0, eax, ebx, ecx, edx);
  return (ebx & bit_ADX) != 0 ? 1 : 0;
}

namespace {

volatile int faults = 0;

void OnFault(int, siginfo_t*, void* context) {
  faults = faults + 1;
  static_cast<ucontext_t*>(context)->uc_mcontext.gregs[REG_RIP] += 2;
}

void Report(const char* library) {
  int (*const volatile has_adx)() = HasAdx;
  printf("%d", has_adx());
  sigset_t fault;
  sigemptyset(&fault);
  sigaddset(&fault, SIGSEGV);
  sigprocmask(SIG_BLOCK, &fault, nullptr);
  printf("%d", has_adx());
  sigset_t now;
  sigprocmask(SIG_UNBLOCK, &fault, &now);
  if (fork() == 0) {
    _exit(has_adx());
  }
  int status = 0;
  wait(&status);
  auto* in_library =
      reinterpret_cast<int (*)()>(dlsym(dlopen(library, RTLD_NOW), "HasAdx"));
  printf("%d%d", WEXITSTATUS(status), in_library());
  asm volatile("cli\n\tnop");  // a fault of its own
  printf(" %s %d\n", sigismember(&now, SIGSEGV) == 1 ? "blocked" : "open",
         faults);
  (void)fflush(stdout);
}

}  // namespace

int main(int, char** argv) {
  struct sigaction action = {};
  action.sa_sigaction = OnFault;
  action.sa_flags = SA_SIGINFO;
  sigaction(SIGSEGV, &action, nullptr);
  sigset_t go;
  sigemptyset(&go);
  sigaddset(&go, SIGUSR1);
  sigprocmask(SIG_BLOCK, &go, nullptr);
  Report(argv[1]);
  int got = 0;
  sigwait(&go, &got);
  Report(argv[1]);
}
