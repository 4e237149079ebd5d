#include "fs/shared/confined_tree.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include <fmt/format.h>

#include "base/mounts.h"
#include "base/path_names.h"
#include "base/user_namespace.h"
#include "base/worker_threads.h"
#include "fs/shared/beneath.h"
#include "fs/shared/file_stat.h"

namespace ssi {

namespace {

// State of the helper process, which runs in new namespaces, shares our memory
// and fds, and may only make system calls.
struct MountPlan {
  struct Part {
    const SharedDirectory* directory = nullptr;
    std::string source;
    std::string point;
    std::vector<std::string> to_cover{};  // the mount points below `point`
    int opened = -1;
  };
  IdMaps id_maps;
  std::vector<Part> parts;
  int tree = -1;
  int error = 0;
};

constexpr const char* kCoverDirectory = "/proc/directory";
constexpr const char* kCoverFile = "/proc/file";

// What the helper cannot reach, no guest can.
bool Cover(const std::string& point) {
  const auto bind = [&point](const char* cover) {
    return ::mount(cover, point.c_str(), nullptr, MS_BIND, nullptr) == 0;
  };
  return bind(kCoverDirectory) || errno == ENOENT || errno == EACCES ||
         bind(kCoverFile);
}

// Without MS_REC, the kernel refuses if there are mounts below the directory.
bool Bind(const MountPlan::Part& part) {
  const char* point = part.point.c_str();
  mount_attr limits{};
  limits.attr_set = MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV;
  limits.attr_set |= part.directory->shows_late ? MOUNT_ATTR_RDONLY : 0;
  return ::mkdir(point, 0) == 0 &&
         ::mount(part.source.c_str(), point, nullptr,
                 MS_BIND | (part.to_cover.empty() ? 0 : MS_REC),
                 nullptr) == 0 &&
         ::mount_setattr(AT_FDCWD, point, 0, &limits, sizeof limits) == 0 &&
         std::ranges::all_of(part.to_cover, Cover);
}

MountPlan::Part PartFor(const SharedDirectory& directory, std::size_t number,
                        const Mounts& mounts) {
  MountPlan::Part part{&directory, directory.LocalPathOf(directory.path),
                       "/proc/" + std::to_string(number)};
  for (const auto& [id, mount] : mounts) {
    if (directory.IsInMount() && mount.point != part.source &&
        IsInOrBelow(mount.point, part.source)) {
      part.to_cover.push_back(
          part.point +
          mount.point.substr(part.source == "/" ? 0 : part.source.size()));
    }
  }
  std::ranges::sort(part.to_cover);  // the outer ones hide the others
  return part;
}

// Builds the tree on /proc, a mount point that every machine has.
int Build(void* argument) {
  MountPlan& plan = *static_cast<MountPlan*>(argument);
  bool good =
      plan.id_maps.Write() &&
      ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
      ::mount("none", "/proc", "tmpfs", 0, "size=4k,mode=0") == 0 &&
      ::mkdir(kCoverDirectory, 0) == 0 && ::mknod(kCoverFile, S_IFREG, 0) == 0;
  for (MountPlan::Part& part : plan.parts) {
    part.opened = good && Bind(part) ? 0 : -1;
  }
  good = good && ::mount(nullptr, "/proc", nullptr, MS_REMOUNT | MS_RDONLY,
                         nullptr) == 0;
  plan.tree =
      good ? ::open_tree(AT_FDCWD, "/proc",
                         OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE)
           : -1;
  plan.error = errno;
  for (MountPlan::Part& part : plan.parts) {
    constexpr std::size_t kProcPrefixSize = sizeof "/proc";
    part.opened =
        part.opened < 0
            ? -1
            : ::openat(plan.tree, part.point.c_str() + kProcPrefixSize,
                       O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  }
  return 0;
}

Status BuildInHelper(MountPlan& plan) {
  std::vector<std::byte> stack(std::size_t{64} << 10);
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  const pid_t pid = ::clone(
      Build, stack.data() + stack.size(),
      CLONE_VM | CLONE_VFORK | CLONE_FILES | CLONE_NEWUSER | CLONE_NEWNS,
      &plan);
  const int error = pid < 0 ? errno : plan.error;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (pid > 0) {
    // Tearing down its namespaces takes milliseconds.
    WorkerThreads::Start([pid] { ::waitpid(pid, nullptr, __WALL); });
  }
  return plan.tree < 0 ? FailErrno(error, "mount the shared directories")
                       : Status();
}

std::string ProcPathOf(const UniqueFd& file) {
  return TargetOf(fmt::format("/proc/self/fd/{}", file.get()));
}

}  // namespace

Result<ConfinedTree> ConfinedTree::Make(const SharedDirectories& directories) {
  MountPlan plan;
  SSI_ASSIGN(const Mounts mounts, ReadMounts());
  for (const SharedDirectory& directory : directories) {
    plan.parts.push_back(PartFor(directory, plan.parts.size(), mounts));
  }
  SSI_TRY(BuildInHelper(plan));
  ConfinedTree made;
  made.directories_ = directories;
  made.tree_ = UniqueFd(plan.tree);
  for (const MountPlan::Part& part : plan.parts) {
    Root root{*part.directory, UniqueFd(part.opened)};
    const auto look = StatFile(part.opened);
    if (look && look->file_system == part.directory->device) {
      root.mount = look->mount;
      root.shown = ProcPathOf(root.opened);
      made.roots_.push_back(std::move(root));
    }
  }
  std::ranges::sort(made.roots_, std::greater(), [](const Root& root) {
    return root.directory.path.size();
  });
  return made;
}

Result<UniqueFd> ConfinedTree::OpenIn(const Root& root, const std::string& path,
                                      std::uint64_t inode) {
  const std::shared_ptr<const UniqueFd> from(&root.opened, [](auto*) {});
  SSI_ASSIGN(UniqueFd opened,
             OpenBeneath({from, "./" + path.substr(root.directory.path.size())},
                         O_RDONLY | O_DIRECTORY));
  SSI_ASSIGN(const FileStat found, StatFile(opened.get()));
  if (root.directory.InodeAtHome(found) != inode) {
    return Fail(ErrorCode::kUnsupported, "directory {} has been replaced",
                path);
  }
  return opened;
}

Result<UniqueFd> ConfinedTree::Open(const std::string& path,
                                    std::uint64_t inode) const {
  const auto root = std::ranges::find_if(roots_, [&path](const Root& one) {
    return IsInOrBelow(path, one.directory.path);
  });
  return root != roots_.end() ? OpenIn(*root, path, inode)
                              : Fail(ErrorCode::kUnsupported,
                                     "{} is not in a shared directory", path);
}

Result<UniqueFd> ConfinedTree::Open(const UniqueFd& outside,
                                    const std::string& mount_prefix) const {
  SSI_ASSIGN(const FileStat wanted, StatFile(outside.get()));
  const std::string path = mount_prefix + ProcPathOf(outside);
  const auto root = std::ranges::find_if(roots_, [&](const Root& one) {
    return one.directory.mount == wanted.mount &&
           IsInOrBelow(path, one.directory.path);
  });
  return root != roots_.end()
             ? OpenIn(*root, path, root->directory.InodeAtHome(wanted))
             : Fail(ErrorCode::kUnsupported, "{} is not in a shared directory",
                    path);
}

std::optional<ConfinedTree::Named> ConfinedTree::NameOf(
    const UniqueFd& file, std::uint64_t mount) const {
  const auto root = std::ranges::find(roots_, mount, &Root::mount);
  if (root == roots_.end()) {
    return std::nullopt;
  }
  const std::string shown = ProcPathOf(file);
  return Named{&*root,
               IsInOrBelow(shown, root->shown)
                   ? root->directory.path + shown.substr(root->shown.size())
                   : ""};
}

}  // namespace ssi
