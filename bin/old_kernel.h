// Detects kernels on which a mode of ssi cannot work at all, so that a program
// says so in one line instead of failing in some system call. A version would
// mislead: RHEL 8 calls itself 4.18, and has many later calls.
#ifndef SSI_BIN_OLD_KERNEL_H_
#define SSI_BIN_OLD_KERNEL_H_

#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <string_view>

namespace ssi {

// The arguments are invalid for each of the calls below.
inline bool LacksSystemCall(long number) {
  return ::syscall(number, -1, 0, 0) < 0 && errno == ENOSYS;
}

// Prints the message and returns true if the kernel is too old even for direct
// tasks, unless the first argument only asks for help or the version.
inline bool RejectOldKernel(const char* program, int argc, char** argv) {
  const std::string_view first = argc > 1 ? argv[1] : "";
  if (!LacksSystemCall(SYS_close_range) || first == "--help" || first == "-h" ||
      first == "--version") {
    return false;
  }
  (void)std::fprintf(stderr,
                     "%s: this kernel is too old, since it lacks close_range: "
                     "ssi needs RHEL 8.10, or Linux 5.14 or newer\n",
                     program);
  return true;
}

// A kernel without pidfd_open has no usable seccomp notifications either.
inline bool RunsOnlyDirectTasks() {
  return LacksSystemCall(SYS_pidfd_open);
}

}  // namespace ssi

#endif  // SSI_BIN_OLD_KERNEL_H_
