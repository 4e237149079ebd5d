// How a process sees the file system. In a container, the paths that /proc
// shows for its files lead to other files in the supervisor, or to none.
#ifndef SSI_FS_MAPPED_FILE_VIEW_H_
#define SSI_FS_MAPPED_FILE_VIEW_H_

#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "process/memory/vmas.h"

namespace ssi {

// Whether the thread is in another namespace of this kind ("mnt", "user", ...)
// than the caller. False if the kernel lacks the kind or denies access.
bool IsInOtherNamespace(HostPid thread, const std::string& kind);

// A snapshot, which chroot(2), setns(2) and unshare(2) make stale.
class FileView {
 public:
  explicit FileView(HostPid thread);

  // Whether its root directory or mount namespace differs from ours.
  [[nodiscard]] bool is_separate() const { return is_separate_; }
  // Converts a path that /proc shows to us into the one that the process sees.
  [[nodiscard]] std::string PathInside(const std::string& shown) const;
  // Returns the path by which we reach what the process calls `inside`.
  [[nodiscard]] std::string PathOutside(const std::string& inside) const;
  // Fails if the file is deleted, replaced, hidden or unreadable.
  [[nodiscard]] Result<UniqueFd> OpenMapped(const Vma& vma) const;

 private:
  HostPid thread_;
  std::string root_;
  bool is_separate_;
};

}  // namespace ssi

#endif  // SSI_FS_MAPPED_FILE_VIEW_H_
