#ifndef SSI_FILES_AWAY_SHARED_NAMES_H_
#define SSI_FILES_AWAY_SHARED_NAMES_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/unique_fd.h"
#include "fs/beneath.h"
#include "fs/shared_directories.h"
#include "proto/session.pb.h"

namespace ssi {

// A file system that both nodes see, and the numbers that it has on each.
struct SeenFileSystem {
  dev_t device = 0;
  dev_t home_device = 0;
  std::uint64_t home_mount = 0;
  bool waits = true;  // maybe, for a file server
  // It shows changes late, and so they are home's to make.
  bool only_to_look = false;
  // Nothing in the folder changes, so home can open a file later.
  bool is_static = false;
};

// Where the names of a guest lead that are in folders which this node sees as
// home does: its working folder, those that it has open, and its umask. Home
// says all of that once it is asked; then calls on such names can be made here.
//
// Home's side is files/home/process_names.h; name_calls.h makes the calls,
// below the folder and never out of it (fs/beneath.h).
//
// Owner:      the guest. Its children begin with a copy.
// Threads:    the loop's.
// Invariants: finds nothing that could be wrong by now.
class SharedNames {
 public:
  struct Place {
    Beneath at;
    SeenFileSystem in;
  };
  // Of a call's arguments; nothing: it is home's.
  [[nodiscard]] std::optional<Place> Find(int directory, std::string path) const;
  // Of something that the guest has open here, under this name.
  [[nodiscard]] std::optional<Place> FindOpen(
      const std::string& path, std::shared_ptr<const UniqueFd> file) const;
  [[nodiscard]] std::optional<Place> FindOpenDirectory(int number) const;
  [[nodiscard]] bool AreKnown() const {
    return state_ == State::kKnown && changes_ == 0;
  }
  [[nodiscard]] mode_t umask() const { return umask_; }
  [[nodiscard]] bool IsWorkingDirectoryStatic() const;

  // ---- what home says ----
  // The number of the question that home is to be asked now.
  std::optional<std::uint64_t> WantsToAsk(const SharedDirectories& directories);
  struct Directory {
    std::shared_ptr<const UniqueFd> opened;
    std::uint64_t mount = 0;  // of this node's
  };
  struct Root {
    std::string path;
    Directory directory;
    SeenFileSystem in;
    bool has_fixed_path = false;  // else absolute paths are home's
  };
  // Of the shared folder with exactly this path; null if it is not used.
  [[nodiscard]] const Root* RootAt(const std::string& path) const;
  struct Opened {
    std::vector<Root> roots;
    std::map<int, Directory> directories;  // by numbers
    std::string working;            // where it is in none of the roots
    mode_t umask = 0;
  };
  // Opens what `names` tells of; nothing where home has to use them. May wait
  // for a file server, in any thread.
  static std::optional<Opened> Open(const SharedDirectories& directories,
                                    const wire::Names& names);
  static std::optional<Directory> Open(const SharedDirectories& directories,
                                    const wire::OpenDirectory& directory);
  void Learn(std::uint64_t question, std::optional<Opened> opened);
  // One that the guest has just opened: what it is here comes with Add, if
  // nothing else is under that number by then.
  void Await(const wire::OpenDirectory& directory) {
    awaited_[directory.number()] = directory.inode();
  }
  void Add(const wire::OpenDirectory& directory, std::optional<Directory> opened);

  // ---- what the guest does ----
  // One of its calls changes how names are found, until that has ended.
  void BeginChange();
  void EndChange();
  // Something else may be under these numbers soon.
  void Forget(int first, int last);
  void Copy(int number, int copy);
  // For a process that has the same now, and changes it for itself.
  [[nodiscard]] SharedNames ForChild() const;
  // For good, as where somebody else can change all of it, too.
  void LeaveToHome() { BeginChange(); }

 private:
  enum class State : std::uint8_t { kUnknown, kAsked, kKnown, kOfHome };
  [[nodiscard]] std::optional<Place> FindFromRoot(
      const std::string& path) const;
  [[nodiscard]] std::optional<Place> FindFrom(const Directory& directory,
                                              std::string path) const;

  State state_ = State::kUnknown;
  std::uint64_t question_ = 0;  // the last one
  int changes_ = 0;             // under way
  // While home is asked: what it says of these numbers can be over.
  std::vector<std::pair<int, int>> forgotten_;
  std::vector<Root> roots_;
  std::map<int, Directory> directories_;
  std::map<int, std::uint64_t> awaited_;  // numbers, and inodes
  std::string working_;
  mode_t umask_ = 0;
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_SHARED_NAMES_H_
