#include "fs/route/file_router.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "base/path_names.h"
#include "fs/home/directory_watchers.h"
#include "fs/order/channels.h"
#include "fs/shared/mount_directories.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi {

RouteContext FileRouter::ContextOn(Node node) const {
  RouteContext context = parts_.options;
  context.node_has_fuse = node.has_fuse;
  context.refused_directories = node.refused_directories;
  context.node = node.name;
  context.records_writes = MayRollBack(parts_.recorder);
  if (!node.knows_directories) {
    context.no_dfsa = SlowCause::kNotOnNode;
  }
  if (!why_no_dfsa_.empty()) {
    context.no_coherent_dfsa =
        is_watched_ ? SlowCause::kWatched : SlowCause::kMapsHomeFile;
  }
  return context;
}

RoutedFile FileRouter::Route(int fd, FileAccess access, Node node) const {
  RouteContext context = ContextOn(node);
  if (IsRecording(parts_.recorder) &&
      AreaOf(parts_.directories, FdTarget(parts_.pid, fd)) != Area::kMount &&
      parts_.recorder->AllowsDirectWrites(parts_.pid, fd)) {
    context.records_writes = false;
  }
  RoutedFile routed =
      RouteOpenFile(parts_.pid, fd, access, parts_.directories, context);
  if (routed.route.kind == FileRoute::Kind::kWriteBehind) {
    routed.facts.is_mapped = IsMappedOnNode(fd);
    routed.route = RouteOf(access, routed.facts, context);
  }
  return routed;
}

// Such a mapping would not show a write that is still on its way.
bool FileRouter::IsMappedOnNode(int fd) const {
  struct stat info{};
  return ::stat(FdPath(parts_.pid, fd).c_str(), &info) != 0 ||
         parts_.mapped.Has(info.st_dev, info.st_ino) ||
         std::ranges::any_of(parts_.mapped.All(), [&](const MappedFile* file) {
           return file->is_mapped_alike && file->in_maps.inode == info.st_ino &&
                  MayBeShared(parts_.directories, file->path);
         });
}

// ---- coherent shared directories --------------------------------------------

// A writer could change a file of which the node has a copy, and announce that
// in a shared directory. The process would see the announcement before the
// invalidation arrives.
bool FileRouter::CanOvertakeInvalidation(const MappedFile& file) const {
  const SharedDirectories coherent = CoherentDirectories(parts_.directories);
  auto is_static = [&file](const SharedDirectory& directory) {
    return directory.is_static && IsInOrBelow(file.path, directory.path);
  };
  // The pages of a shared mapping in the mount are in home's cache.
  const SharedDirectory* directory = InnermostDirectory(coherent, file.path);
  if (directory != nullptr && directory->IsInMount() && file.at_home) {
    return true;
  }
  const bool is_on_node =
      directory != nullptr && !IsOfOtherNode(*directory, file.path, node_);
  return !coherent.empty() &&
         std::ranges::none_of(parts_.directories, is_static) &&
         file.check != FileCheck::kTimes &&
         (file.inode == 0 || file.path.ends_with(" (deleted)") ||
          (!is_on_node && (::access(file.path.c_str(), W_OK) == 0 ||
                           FileView(LivingThread(parts_.pid)).is_separate())));
}

void FileRouter::RouteSharedMemory(std::span<MappedFile> files) const {
  if (std::ranges::any_of(files, [this](const MappedFile& file) {
        return CanOvertakeInvalidation(file);
      })) {
    for (MappedFile& file : files) {
      file.is_mapped_alike = false;
    }
  }
}

std::string FileRouter::WhyNoDfsa() const {
  for (const MappedFile* file : parts_.mapped.All()) {
    if (CanOvertakeInvalidation(*file)) {
      return fmt::format("it has mapped {}, which exists only on the home node",
                         file->path);
    }
  }
  return is_watched_ ? "a process at home may be watching them (inotify)" : "";
}

SharedDirectories FileRouter::UsableDirectories() const {
  SharedDirectories directories = parts_.directories;
  if (!why_no_dfsa_.empty()) {
    std::erase_if(directories, IsChannel);
  }
  return directories;
}

void FileRouter::OnDeparture(Node node) {
  node_ = node.name;
  const SharedDirectories coherent = CoherentDirectories(parts_.directories);
  is_watched_ = !coherent.empty() && AreWatched(coherent);
  OnMappingsChanged();
  forwarded_.ForgetFds();
  refusals_.clear();
}

void FileRouter::InheritFrom(const FileRouter& parent) {
  node_ = parent.node_;
  why_no_dfsa_ = parent.why_no_dfsa_;
  is_watched_ = parent.is_watched_;
  path_state_ = parent.path_state_;
}

// ---- forwarded calls --------------------------------------------------------

void FileRouter::OnCacheAnswer(const SharedFile& file, SlowCause refusal) {
  for (const int fd : file.fds) {
    refusals_[fd] = {file.inode, refusal};
  }
}

FileRoute FileRouter::RouteTaken(int fd, FileAccess access, Node node) const {
  const RoutedFile routed = Route(fd, access, node);
  if (routed.route.kind == FileRoute::Kind::kCached && refusals_.contains(fd)) {
    const auto [inode, refusal] = refusals_.at(fd);
    if (inode == routed.file.inode && refusal != SlowCause::kNone) {
      return {FileRoute::Kind::kForwarded, refusal};
    }
  }
  return routed.route;
}

void FileRouter::OnCall(std::span<const std::byte> payload, Node node) {
  node_ = node.name;
  const auto of_fd = [&](int fd, FileAccess access) {
    return RouteTaken(fd, access, node);
  };
  const auto of_path = [&](const PathArgument& path, FileAccess access) {
    return RoutePath(path, access, parts_.directories, path_state_,
                     ContextOn(node));
  };
  forwarded_.OnCall(payload, {of_fd, of_path});
}

}  // namespace ssi
