#include "process/descriptors/devices.h"

#include <fcntl.h>
#include <linux/major.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <string>

#include <fmt/format.h>

#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

struct NamedDevice {
  Device device;
  const char* path;
};
constexpr std::array kNamedDevices = {
    NamedDevice{Device::kNull, "/dev/null"},
    NamedDevice{Device::kZero, "/dev/zero"},
    NamedDevice{Device::kFull, "/dev/full"},
    NamedDevice{Device::kRandom, "/dev/random"},
    NamedDevice{Device::kUrandom, "/dev/urandom"}};

Device DeviceIn(const struct stat& info) {
  return S_ISCHR(info.st_mode) && major(info.st_rdev) == MEM_MAJOR
             ? DeviceFromMinor(minor(info.st_rdev))
             : Device::kNone;
}

bool OwnsDevices() {
  static const bool kOwns = [] {
    struct stat info {};
    return ::stat("/dev/null", &info) == 0 && info.st_uid == ::geteuid();
  }();
  return kOwns;
}

// Returns a read-only clone of the /dev mount, for a user who owns the devices.
int ReadOnlyDevices() {
  static const UniqueFd kTree = [] {
    UniqueFd tree(::open_tree(
        AT_FDCWD, "/dev", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE));
    mount_attr fixed{};
    fixed.attr_set = MOUNT_ATTR_RDONLY;
    fixed.propagation = MS_PRIVATE;
    return ::mount_setattr(tree.get(), "", AT_EMPTY_PATH | AT_RECURSIVE, &fixed,
                           sizeof fixed) == 0
               ? std::move(tree)
               : UniqueFd();
  }();
  return kTree.get();
}

}  // namespace

bool AreDevicesSafe() {
  return !OwnsDevices() || ReadOnlyDevices() >= 0;
}

Device DeviceFromMinor(std::uint32_t minor) {
  const auto* found = std::ranges::find_if(kNamedDevices, [minor](auto one) {
    return static_cast<std::uint32_t>(one.device) == minor;
  });
  return found == kNamedDevices.end() ? Device::kNone : found->device;
}

Device DeviceOf(HostPid thread, int fd) {
  struct stat info {};
  // Check the path first, because stat may block on a file server. A device
  // opened through ReadOnlyDevices has no /dev prefix.
  const std::filesystem::path name = FdTarget(thread, fd);
  const bool may_be =
      name.native().starts_with("/dev/") || name.parent_path() == "/";
  return may_be && ::stat(FdPath(thread, fd).c_str(), &info) == 0
             ? DeviceIn(info)
             : Device::kNone;
}

Result<UniqueFd> OpenDevice(Device device, int flags) {
  const auto* named =
      std::ranges::find(kNamedDevices, device, &NamedDevice::device);
  if (named == kNamedDevices.end()) {
    return Fail(ErrorCode::kInvalid, "no such device");
  }
  const std::string path =
      OwnsDevices() && ReadOnlyDevices() >= 0
          ? fmt::format("/proc/self/fd/{}/{}", ReadOnlyDevices(),
                        named->path + sizeof "/dev")
          : named->path;
  SSI_ASSIGN(UniqueFd opened,
             Open(path, flags & (O_ACCMODE | O_NONBLOCK | O_APPEND)));
  struct stat info {};
  if (::fstat(opened.get(), &info) != 0 || DeviceIn(info) != device) {
    return Fail(ErrorCode::kUnsupported, "{} is not the expected device here",
                named->path);
  }
  return opened;
}

bool IsDeviceReadCutShort(HostPid thread, const Registers& registers) {
  if (!registers.InCall() || registers.result() <= 0) {
    return false;
  }
  // The most that one syscall transfers (read(2), NOTES).
  constexpr std::uint64_t kMaxTransfer = 0x7ffff000;
  auto lacks = [&registers, kMaxTransfer](std::uint64_t wanted) {
    return static_cast<std::uint64_t>(registers.result()) <
           std::min(wanted, kMaxTransfer);
  };
  const CallArgs args = registers.args();
  switch (registers.call_number()) {
    case SYS_getrandom:
      return lacks(args[1]);
    case SYS_read:
    case SYS_pread64: {
      const Device device = lacks(args[2])
                                ? DeviceOf(thread, static_cast<int>(args[0]))
                                : Device::kNone;
      // /dev/null has no data, so another thread has since replaced the fd.
      return device != Device::kNone && device != Device::kNull;
    }
    default:
      return false;
  }
}

}  // namespace ssi
