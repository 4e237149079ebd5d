// Collects the facts about an fd that RouteOf needs, through /proc/PID/fd.
#ifndef SSI_FS_ROUTE_ROUTED_FILE_H_
#define SSI_FS_ROUTE_ROUTED_FILE_H_

#include "base/ids.h"
#include "fs/route/file_route.h"
#include "process/image.h"

namespace ssi {

struct RoutedFile {
  SharedFile file;  // what a node needs to open it
  FileFacts facts;
  FileRoute route;
};

// May block on a file server, but normally not in a coherent shared directory.
RoutedFile RouteOpenFile(HostPid pid, int fd, FileAccess access,
                         const SharedDirectories& directories,
                         const RouteContext& context);

}  // namespace ssi

#endif  // SSI_FS_ROUTE_ROUTED_FILE_H_
