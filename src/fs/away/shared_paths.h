// Resolves a guest's paths to locations in the directories that this node
// shares with home (DFSA). Caches the process's working directory, directory
// fds and umask, which home reports on request. Used by path_calls.h and
// FastPathDirectories to execute path calls locally.
#ifndef SSI_FS_AWAY_SHARED_PATHS_H_
#define SSI_FS_AWAY_SHARED_PATHS_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/unique_fd.h"
#include "fs/file_state.h"
#include "fs/shared/beneath.h"
#include "fs/shared/shared_directories.h"
#include "proto/session.pb.h"

namespace ssi {

// A file system that both nodes see, with its device and mount ids.
struct SharedFileSystem {
  dev_t device = 0;
  dev_t home_device = 0;
  std::uint64_t home_mount = 0;
  bool waits = true;  // access may block on a file server
  // Only home may make changes: they become visible late, or must be recorded.
  bool lookups_only = false;
  // Nothing in the directory changes, so home can open a file later.
  bool is_static = false;
  // The process sees only its own user and group.
  bool hides_other_ids = false;
  // As in SharedDirectory.
  std::string mount_prefix{};
  mfs::MountView view{};

  [[nodiscard]] bool IsInMount() const { return !mount_prefix.empty(); }
};

// The home side is fs/home/path_state.h. Lookups are confined to the
// shared directory (fs/shared/beneath.h).
//
// Owner:      the guest. A child starts with a copy.
// Threads:    event loop thread only.
// Invariants: never resolves a path from state that could be stale.
class SharedPaths {
 public:
  struct Place {
    Beneath at;
    SharedFileSystem in;
  };
  // Resolves a call's directory fd and path. Returns nullopt if home must do
  // so.
  [[nodiscard]] std::optional<Place> Find(int directory,
                                          std::string path) const;
  // Returns the location of a file that is open locally under `path`.
  [[nodiscard]] std::optional<Place> FindOpen(
      const std::string& path, std::shared_ptr<const UniqueFd> file) const;
  [[nodiscard]] std::optional<Place> FindOpenDirectory(int fd) const;
  [[nodiscard]] bool AreKnown() const {
    return state_ == State::kKnown && changes_ == 0;
  }
  [[nodiscard]] mode_t umask() const { return umask_; }
  // The working directory's path if it is outside all roots, else "".
  [[nodiscard]] const std::string& working_outside() const { return working_; }
  // For a directory that FindOpenDirectory finds.
  [[nodiscard]] Area AreaOfDirectory(int fd) const;

  // ---- state reported by home ----
  // Returns a request id if the state should be requested from home now.
  std::optional<std::uint64_t> BeginQuery(const SharedDirectories& directories);
  struct Directory {
    std::shared_ptr<const UniqueFd> opened;
    std::uint64_t mount = 0;  // mount id on this node
    bool is_in_mount = false;
  };
  struct Root {
    std::string path;
    Directory directory;
    SharedFileSystem in;
    bool has_fixed_path = false;  // if false, home resolves absolute paths
  };
  // Returns the shared directory with exactly this path, or null if it is
  // unused.
  [[nodiscard]] const Root* RootAt(const std::string& path) const;
  struct Opened {
    std::vector<Root> roots;
    std::map<int, Directory> directories;  // by fd
    std::string working;  // working directory, if outside all roots
    mode_t umask = 0;
  };
  // Opens the directories listed in `names`. Returns nullopt if home must
  // resolve the paths. Thread-safe; may block on a file server.
  static std::optional<Opened> Open(const SharedDirectories& directories,
                                    const wire::Names& names);
  static std::optional<Directory> Open(const SharedDirectories& directories,
                                       const wire::OpenDirectory& directory);
  void Learn(std::uint64_t question, std::optional<Opened> opened);
  // Registers a directory that the guest has just opened. Add() supplies its
  // local counterpart, unless the fd has been reused by then.
  void Await(const wire::OpenDirectory& directory) {
    awaited_[directory.number()] = directory.inode();
  }
  void Add(const wire::OpenDirectory& directory,
           std::optional<Directory> opened);

  // ---- calls of the guest ----
  // These two bracket a call that changes path resolution, such as chdir.
  void BeginChange();
  void EndChange();
  // Drops these fds, which may soon refer to other files.
  void Forget(int first, int last);
  void Copy(int fd, int copy);
  // Returns a copy for a child that does not share this state with its parent.
  [[nodiscard]] SharedPaths ForChild() const;
  // Disables local resolution permanently, for example because another process
  // can change the state.
  void LeaveToHome() { BeginChange(); }

 private:
  enum class State : std::uint8_t { kUnknown, kAsked, kKnown, kOfHome };
  [[nodiscard]] std::optional<Place> FindFromRoot(
      const std::string& path) const;
  [[nodiscard]] std::optional<Place> FindFrom(const Directory& directory,
                                              std::string path) const;

  State state_ = State::kUnknown;
  std::uint64_t question_ = 0;  // id of the latest request
  int changes_ = 0;             // calls in progress that change resolution
  // Fd ranges dropped during a request; home's reply may be stale for them.
  std::vector<std::pair<int, int>> forgotten_;
  std::vector<Root> roots_;
  std::map<int, Directory> directories_;
  std::map<int, std::uint64_t> awaited_;  // fd -> inode
  std::string working_;
  mode_t umask_ = 0;
};

}  // namespace ssi

#endif  // SSI_FS_AWAY_SHARED_PATHS_H_
