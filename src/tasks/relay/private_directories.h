// Gives a direct task its own /tmp, /var/tmp, /dev/shm and scratch directories,
// which its checkpoints save. TaskRelay plans them, and the task's init mounts
// them.
#ifndef SSI_TASKS_RELAY_PRIVATE_DIRECTORIES_H_
#define SSI_TASKS_RELAY_PRIVATE_DIRECTORIES_H_

#include <optional>
#include <string>

#include "checkpoint/manifest.h"
#include "checkpoint/store/scratch_directory.h"
#include "tasks/relay/task_relay.h"

namespace ssi {

// The init keeps two directories open that its mounts may hide.
inline constexpr int kPrivateStorageFd = 4;
inline constexpr int kNodeMemoryFd = 5;  // the node's /dev/shm
// Checkpoints name the private files by this path. It is the same on each node,
// and does not lead into the real directories that are mounted among them.
inline constexpr const char* kPrivateStorage = "/proc/1/fd/4";
inline constexpr const char* kNodeMemory = "/proc/1/fd/5";
// Shows the directory of the current node's control socket, whose own path may
// differ from node to node.
inline constexpr const char* kNodeRuntime = "/var/tmp/.ssi-node";
// Has the scratch directories that a task knows only by a variable.
inline constexpr const char* kMovedScratch = "/var/tmp/job";

// Where the node keeps a task's private files.
struct PrivateStorage {
  // Returns the place of one of the task's private directories.
  [[nodiscard]] std::string PathOf(const std::string& directory) const;

  std::string disk;
  std::string memory;  // for its /dev/shm; empty: a tmpfs that ends with it
};

// Creates the directory for a task's private files, in `parent` or else in this
// node's TMPDIR.
Result<checkpoint::ScratchDirectory> MakePrivateStorage(
    const std::string& parent);

// Removes the directories when it is destroyed.
struct OwnedStorage {
  static Result<OwnedStorage> Make(const TaskRelay::Spec& spec);
  [[nodiscard]] PrivateStorage Paths() const;

  std::optional<checkpoint::ScratchDirectory> disk;
  std::optional<checkpoint::ScratchDirectory> memory;
};

// Returns the bytes in use there. Gives up after a few milliseconds.
std::uint64_t SizeOfPrivateStorage(const std::string& storage);

// Chooses the private directories and the real ones below them. Repeated calls
// for the tasks of a batch do no I/O.
checkpoint::TaskState PlanDirectories(const TaskRelay::Spec& spec,
                                      const std::string& working_directory,
                                      const std::string& criu);

// Returns the plan for a resumed task, which keeps its scratch directories and
// local files.
Result<checkpoint::TaskState> PlanToResume(checkpoint::TaskState plan,
                                           const checkpoint::TaskState& saved);

// Returns an entry of the last node's directories that the task has named or
// has in use, and that this node lacks; or "".
std::string MissingNodeEntry(const TaskRelay::Spec& spec,
                             const checkpoint::Manifest& manifest);

// Call in the task's init, before it opens anything else.
Status OpenHiddenDirectories(const std::string& storage);
// Call once it has its own /proc.
Status MountDirectories(const checkpoint::TaskState& plan,
                        const PrivateStorage& storage);

// Removes those that the task's init had to create on the node.
void RemoveMountPoints(const std::string& storage);

}  // namespace ssi

#endif  // SSI_TASKS_RELAY_PRIVATE_DIRECTORIES_H_
