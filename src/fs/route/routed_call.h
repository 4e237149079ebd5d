// Applies RouteOf to one system call of a process at home or of a stand-in.
#ifndef SSI_FS_ROUTE_ROUTED_CALL_H_
#define SSI_FS_ROUTE_ROUTED_CALL_H_

#include <optional>
#include <string>

#include "base/ids.h"
#include "fs/route/file_route.h"
#include "proto/session.pb.h"
#include "supervisor/file_use.h"

namespace ssi {

// Returns nullopt for a call that neither transfers data nor takes a path.
std::optional<FileAccess> AccessOf(const supervisor::FileCall& call);

// Narrows the route of an fd for writing to that of one call.
FileRoute RouteOfWrite(FileRoute of_fd, const supervisor::FileCall& call,
                       const supervisor::CallArgs& args);

struct RoutedPath {
  std::string path;  // absolute
  FileRoute route;
};
struct PathArgument {
  HostPid thread{};
  int directory = -1;  // FileCall::directory
  std::string path;
};
// Follows no symbolic links, and never blocks on a file server. `state` is the
// result of DescribePathState.
RoutedPath RoutePath(const PathArgument& argument, FileAccess access,
                     const SharedDirectories& directories,
                     const wire::Names& state, const RouteContext& context);

}  // namespace ssi

#endif  // SSI_FS_ROUTE_ROUTED_CALL_H_
