// Sets up the fast path for path calls. Installs fds for the shared
// directories, the working directory and the program's open directories in the
// guest (SECCOMP_IOCTL_NOTIF_ADDFD), all within the ConfinedTree, and describes
// them in the shared page. Called by FileCalls.
#ifndef SSI_FS_FAST_PATH_FAST_PATH_DIRECTORIES_H_
#define SSI_FS_FAST_PATH_FAST_PATH_DIRECTORIES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <span>

#include "base/worker_threads.h"
#include "fs/away/guest_interfaces.h"
#include "fs/away/shared_paths.h"
#include "fs/fast_path/shared_page.h"
#include "fs/shared/confined_tree.h"

namespace ssi {

// The state comes from SharedPaths and is installed lazily, during the calls
// that are notified because it is missing.
//
// Owner:   the guest's RemoteFiles.
// Threads: event loop thread only.
class FastPathDirectories {
 public:
  FastPathDirectories(Loop& loop, GuestProcessInterface& guest,
                      const SharedDirectories& directories,
                      const SharedPaths& names)
      : guest_(guest),
        directories_(directories),
        names_(names),
        workers_(loop) {}

  void OnOpen(fast_path::Page& page) { page_ = &page; }
  // Null until the fast path has been set up for paths.
  [[nodiscard]] const std::shared_ptr<const ConfinedTree>& confined_tree()
      const {
    return confined_tree_;
  }
  [[nodiscard]] bool AreInstalled() const {
    return state_ == State::kGiven && names_.AreKnown();
  }

  // Installs any missing fds. `thread` is waiting in a call whose path may be
  // relative to `directory`.
  void InstallDirectories(GuestThreadInterface& thread, int directory);
  // Must be called after every change to SharedPaths except SharedPaths::Learn.
  void Follow();
  // Called when ssi's reserved fds have been closed in the guest.
  void OnLost();
  // Caches the file's owner after a successful stat, before the thread resumes.
  void OnStatResult(const Notification& call);

 private:
  enum class State : std::uint8_t { kUnasked, kMaking, kMade, kGiven, kNone };
  struct ConfinedDirectory {
    std::weak_ptr<const UniqueFd> of;
    std::shared_ptr<const UniqueFd> opened;  // null if pending or failed
  };
  void CreateTree();
  bool InstallRoots(GuestThreadInterface& thread);
  void ShowWayFromWorkingDirectory();
  bool Give(GuestThreadInterface& thread, int directory, int at);

  GuestProcessInterface& guest_;
  const SharedDirectories& directories_;
  const SharedPaths& names_;
  fast_path::Page* page_ = nullptr;
  State state_ = State::kUnasked;
  std::shared_ptr<const ConfinedTree> confined_tree_;
  std::uint32_t roots_ = 0;  // number of roots installed
  std::map<int, ConfinedDirectory> confined_;
  WorkerThreads workers_;
};

}  // namespace ssi

#endif  // SSI_FS_FAST_PATH_FAST_PATH_DIRECTORIES_H_
