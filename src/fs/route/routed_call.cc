#include "fs/route/routed_call.h"

#include <algorithm>
#include <filesystem>

#include "base/path_names.h"
#include "fs/shared/mount_directories.h"
#include "process/descriptors/async_write.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

std::string BaseOf(const PathArgument& argument) {
  if (argument.path.starts_with('/')) {
    return "";
  }
  return argument.directory >= 0 ? FdTarget(argument.thread, argument.directory)
                                 : ProcLink(argument.thread, "cwd");
}

}  // namespace

std::optional<FileAccess> AccessOf(const supervisor::FileCall& call) {
  using supervisor::FileUse;
  if (call.use == FileUse::kReads || call.use == FileUse::kWrites) {
    return call.use == FileUse::kReads ? FileAccess::kRead : FileAccess::kWrite;
  }
  if (call.use == FileUse::kOpens) {
    return FileAccess::kOpen;
  }
  if (call.path == 0 || !supervisor::IsPathCall(call.use)) {
    return std::nullopt;
  }
  return call.use == FileUse::kLooks ? FileAccess::kLookup
                                     : FileAccess::kChange;
}

FileRoute RouteOfWrite(FileRoute of_fd, const supervisor::FileCall& call,
                       const supervisor::CallArgs& args) {
  return of_fd.kind == FileRoute::Kind::kWriteBehind &&
                 (!call.is_plain || args[2] > AsyncWrite::kMaxWriteSize)
             ? FileRoute{FileRoute::Kind::kForwarded, SlowCause::kLargeWrites}
             : of_fd;
}

RoutedPath RoutePath(const PathArgument& argument, FileAccess access,
                     const SharedDirectories& directories,
                     const wire::Names& state, const RouteContext& context) {
  const std::string base = BaseOf(argument);
  const std::string path =
      (std::filesystem::path(base) / argument.path).lexically_normal();
  FileFacts facts;
  if (IsInOrBelow(path, "/proc") || IsInOrBelow(path, "/sys")) {
    facts.kind = FileFacts::Kind::kOther;
  }
  // They are sorted, so the innermost one wins.
  for (const SharedDirectory& directory : directories) {
    if (IsInOrBelow(path, directory.path)) {
      const auto root = std::find_if(
          state.roots().begin(), state.roots().end(),
          [&](const auto& one) { return one.path() == directory.path; });
      facts.directory = directory;
      facts.is_of_other_node = IsOfOtherNode(directory, path, context.node);
      facts.needs_path_state_of_home = root == state.roots().end();
      facts.may_be_renamed = !facts.needs_path_state_of_home &&
                             !root->has_fixed_path() &&
                             !IsInOrBelow(base, directory.path);
    }
  }
  return {path, RouteOf(access, facts, context)};
}

}  // namespace ssi
