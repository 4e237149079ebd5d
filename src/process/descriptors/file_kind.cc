#include "process/descriptors/file_kind.h"

#include <sys/sysmacros.h>

#include <string>

#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

struct stat StatOf(HostPid thread, int fd) {
  struct stat info {};
  std::string path = FdPath(thread, fd);
  if (::stat(path.c_str(), &info) != 0) {
    info = {};
  }
  return info;
}

}  // namespace

mode_t FileKind(HostPid thread, int fd) {
  return StatOf(thread, fd).st_mode;
}

bool NeverWaits(HostPid thread, int fd) {
  constexpr unsigned kMemoryDevices = 1;  // admin-guide/devices.txt
  constexpr unsigned kKernelLog = 11;     // /dev/kmsg, which does wait
  auto info = StatOf(thread, fd);
  return S_ISREG(info.st_mode) || S_ISBLK(info.st_mode) ||
         (S_ISCHR(info.st_mode) && major(info.st_rdev) == kMemoryDevices &&
          minor(info.st_rdev) != kKernelLog);
}

}  // namespace ssi
