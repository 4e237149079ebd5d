#include "checkpoint/criu/orphans.h"

#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <limits>
#include <vector>

#include "checkpoint/criu/edit_image.h"
#include "checkpoint/criu_images.pb.h"
#include "checkpoint/processes/held_process.h"
#include "checkpoint/space/fork_into.h"
#include "process/procfs/stat_fields.h"

namespace ssi::checkpoint {

namespace {

// Derives them from those of the first process.
Status WriteZombieImages(const std::string& images, pid_t root, pid_t zombie) {
  auto path_of = [&images](const char* kind, pid_t pid) {
    return fmt::format("{}/{}-{}.img", images, kind, pid);
  };
  SSI_ASSIGN(auto core, ReadImage<criu::CoreEntry>(path_of("core", root)));
  SSI_ASSIGN(auto ids, ReadImage<criu::SharingIds>(path_of("ids", root)));
  if (core.entries.empty() || ids.entries.empty()) {
    return UnknownImage();
  }
  constexpr unsigned kDead = 2;  // COMPEL_TASK_DEAD
  core.entries[0].mutable_task()->set_state(kDead);
  core.entries[0].clear_thread();
  constexpr unsigned kUnshared = std::numeric_limits<int>::max();
  ids.entries[0].set_memory(kUnshared);
  ids.entries[0].set_files(kUnshared);
  ids.entries[0].set_directories(kUnshared);
  ids.entries[0].set_handlers(kUnshared);
  SSI_TRY(WriteImage(path_of("core", zombie), core));
  return WriteImage(path_of("ids", zombie), ids);
}

}  // namespace

void SaveOrphans(std::span<const HostPid> tree, Manifest& manifest) {
  const HostPid root = tree.front();
  for (const HostPid pid : tree.subspan(1)) {
    // CRIU itself gives a temporary parent to the members of other sessions.
    const pid_t session = ::getsid(Raw(pid));
    if (ParentOf(pid) == ParentOf(root) &&
        (session == Raw(pid) || session == ::getsid(Raw(root)))) {
      manifest.add_orphans(Raw(pid));
    }
  }
}

Result<std::optional<HostPid>> AddParentOfOrphans(const std::string& images,
                                                  const Manifest& manifest) {
  if (manifest.orphans().empty()) {
    return std::nullopt;
  }
  const std::string path = images + "/pstree.img";
  SSI_ASSIGN(auto tree, ReadImage<criu::TreeEntry>(path));
  if (tree.entries.empty()) {
    return UnknownImage();
  }
  std::vector<pid_t> taken(manifest.numbers().begin(),
                           manifest.numbers().end());
  for (const criu::TreeEntry& entry : tree.entries) {
    taken.insert(taken.end(), {entry.group(), entry.session()});
  }
  constexpr pid_t kLowestUsualPidMax = 32768;
  criu::TreeEntry zombie = tree.entries.front();
  zombie.set_parent(zombie.pid());
  zombie.set_pid(PidInLargestGap(taken, kLowestUsualPidMax));
  zombie.clear_threads();
  zombie.add_threads(zombie.pid());
  for (criu::TreeEntry& entry : tree.entries) {
    if (std::ranges::contains(manifest.orphans(), entry.pid())) {
      entry.set_parent(zombie.pid());
    }
  }
  tree.entries.insert(tree.entries.begin() + 1, zombie);  // parents come first
  SSI_TRY(WriteImage(path, tree));
  SSI_TRY(WriteZombieImages(images, zombie.parent(), zombie.pid()));
  return HostPid{zombie.pid()};
}

Status ReapParentOfOrphans(HostPid root, HostPid zombie) {
  SSI_ASSIGN(auto process, HeldProcess::Hold(root));
  // The call fails harmlessly if the process ignores SIGCHLD.
  SSI_TRY(process->calls().Call(
      SYS_wait4, {static_cast<std::uint64_t>(Raw(zombie)), 0, WNOHANG, 0}));
  return {};
}

}  // namespace ssi::checkpoint
