#include "fs/mapped/file_view.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "fs/shared/file_stat.h"
#include "fs/shared/hash_cache.h"
#include "process/kernel.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

// On btrfs and overlayfs, /proc/PID/maps shows another device than stat(2).
bool ShowsDeviceWhenMapped(const UniqueFd& file, const Vma& vma) {
  void* mapped =
      ::mmap(nullptr, kPageSize, PROT_NONE, MAP_PRIVATE, file.get(), 0);
  if (mapped == MAP_FAILED) {
    return false;
  }
  const auto own = VmaFinder().At(HostPid{::getpid()},
                                  reinterpret_cast<std::uint64_t>(mapped));
  ::munmap(mapped, kPageSize);
  return own && own->device_major == vma.device_major &&
         own->device_minor == vma.device_minor;
}

}  // namespace

bool IsInOtherNamespace(HostPid thread, const std::string& kind) {
  const std::string its = ProcLink(thread, "ns/" + kind);
  return !its.empty() && its != TargetOf("/proc/self/ns/" + kind);
}

FileView::FileView(HostPid thread)
    : thread_(thread),
      root_(ProcLink(thread, "root")),
      is_separate_(root_.size() > 1 || IsInOtherNamespace(thread, "mnt")) {}

std::string FileView::PathInside(const std::string& shown) const {
  return shown.starts_with(root_ + '/') ? shown.substr(root_.size()) : shown;
}

std::string FileView::PathOutside(const std::string& inside) const {
  return is_separate_ ? ProcPath(thread_, "root") + inside : inside;
}

Result<UniqueFd> FileView::OpenMapped(const Vma& vma) const {
  if (vma.Deleted() || !vma.name.starts_with("/")) {
    return Fail(ErrorCode::kGone, "{} cannot be reopened", vma.name);
  }
  const auto open = [&](const std::string& path) -> Result<UniqueFd> {
    // O_NONBLOCK: if the path is a FIFO by now, do not wait for a writer.
    SSI_ASSIGN(UniqueFd fd, Open(path, O_RDONLY | O_NONBLOCK));
    SSI_ASSIGN(const FileIdentity file, IdentifyFile(fd.get()));
    if (file.inode != vma.inode ||
        (is_separate_ &&
         file.device != makedev(vma.device_major, vma.device_minor) &&
         !ShowsDeviceWhenMapped(fd, vma))) {
      return Fail(ErrorCode::kGone, "{} has been replaced", vma.name);
    }
    return fd;
  };
  auto fd = open(PathOutside(PathInside(vma.name)));
  if (!fd && is_separate_) {
    return open(vma.name);  // mapped before the process entered the container
  }
  return fd;
}

}  // namespace ssi
