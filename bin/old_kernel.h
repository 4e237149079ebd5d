// Detects a kernel on which ssi cannot work at all, such as RHEL 8's, so that
// each program says so in one line instead of failing in some system call.
// Newer kernels are judged by their features (`ssictl check`).
#ifndef SSI_BIN_OLD_KERNEL_H_
#define SSI_BIN_OLD_KERNEL_H_

#include <sys/utsname.h>

#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <utility>

namespace ssi {

// Prints the message and returns true if the kernel is too old, unless the
// first argument only asks for help or the version.
inline bool RejectOldKernel(const char* program, int argc, char** argv) {
  constexpr std::pair kOldestThatRuns{5L, 10L};
  utsname system{};
  ::uname(&system);
  char* rest = nullptr;
  const long major = std::strtol(system.release, &rest, 10);
  const long minor = *rest == '.' ? std::strtol(rest + 1, nullptr, 10) : 0;
  const std::string_view first = argc > 1 ? argv[1] : "";
  if (std::pair(major, minor) >= kOldestThatRuns || first == "--help" ||
      first == "-h" || first == "--version") {
    return false;
  }
  (void)std::fprintf(stderr,
                     "%s: Linux %s is too old: ssi needs 5.14 or newer (RHEL "
                     "9, Debian 12, Ubuntu 22.04)\n",
                     program, system.release);
  return true;
}

}  // namespace ssi

#endif  // SSI_BIN_OLD_KERNEL_H_
