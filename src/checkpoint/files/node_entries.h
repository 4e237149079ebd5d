// Shows a task, in its private directories, the entries that the node has at
// the same paths, such as an input that was staged in /tmp. They are bind
// mounts, so the task shares them with the node; the files that it creates
// remain private. The task's init shows them, and the recorder of the undo log
// reports the calls that would fail on a mount point.
#ifndef SSI_CHECKPOINT_FILES_NODE_ENTRIES_H_
#define SSI_CHECKPOINT_FILES_NODE_ENTRIES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/manifest.h"

namespace ssi::checkpoint {

// Users' checkpoints store these values.
struct NodeEntry {
  enum class State : char {
    kRoot = 'R',       // a private directory
    kDirectory = 'D',  // is private too, and shows the entries of the node's
    kLink = 'L',       // a copy of a symbolic link
    kMounted = 'M',    // on an empty file or directory
    kRemoved = 'X',    // by the task; the node keeps it until the task's end
  };

  State state = State::kRoot;
  std::uint64_t inode = 0;       // on the node
  std::int64_t modified_at = 0;  // likewise, in ns
};
using NodeEntryMap = std::map<std::string, NodeEntry>;  // by path

// The list is a file in the task's private `storage`, so that it is saved and
// rolled back with the mount points.
Result<NodeEntryMap> ReadNodeEntries(const std::string& storage);

// Removes the mount point or the link that stands for `entry` at `path`.
void RemovePlaceholder(const NodeEntry& entry, const std::string& path);

// Whether ssi makes temporary files of this name for itself. Pure.
bool IsNameOfRuntimeFile(const std::string& name);

// Owner:   the process of a task's init, which becomes its home supervisor.
// Threads: event loop thread only.
class NodeEntries {
 public:
  static NodeEntries& OfTask();

  // Call before the private directories are mounted.
  void OpenNodeDirectories(const TaskState& task);
  // Call once they have their contents. `user` is the user's name.
  Status Show(const TaskState& task, const std::string& storage,
              const std::string& user);

  [[nodiscard]] bool empty() const { return entries_.empty(); }
  // Whether `path` is in or below a mounted entry, and so not private.
  [[nodiscard]] bool IsShared(std::string path) const;
  [[nodiscard]] std::vector<std::string> Mounted() const;

  // These return the call's result, or nullopt if it is to run.
  std::optional<std::int64_t> BeforeRemove(const std::string& path,
                                           bool is_rmdir);
  std::optional<std::int64_t> BeforeRename(const std::string& from,
                                           const std::string& to,
                                           std::uint64_t flags);

 private:
  struct Walk {
    const TaskState& task;
    const std::string& user;
    bool is_first = false;  // the task has not run yet
  };

  Status ShowDirectory(const Walk& walk, const std::string& source,
                       const std::string& path);
  Status ShowEntry(const Walk& walk, const std::string& source,
                   const std::string& path);
  [[nodiscard]] bool HasState(const std::string& path,
                              NodeEntry::State state) const;
  [[nodiscard]] bool IsShown(const std::string& path) const;

  std::map<std::string, UniqueFd> node_directories_;  // until Show()
  std::string list_;
  NodeEntryMap entries_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_NODE_ENTRIES_H_
