#include "job/explain/file_call_prediction.h"

#include <fcntl.h>

#include <algorithm>

#include "files/home/open_files.h"
#include "files/route/routed_file.h"
#include "process/memory/memory.h"
#include "process/procfs/proc_files.h"
#include "supervisor/call_table.h"

namespace ssi {

using supervisor::DataRoute;

namespace {

SharedDirectories Seen(const std::vector<std::string>& directories) {
  SharedDirectories seen;
  for (const auto& directory : directories) {
    seen.push_back({directory});
  }
  return seen;
}

// Returns the call's last path argument as an absolute path. Without one,
// returns the path of its fd, or "".
std::string PathArgumentOf(HostPid thread, int call,
                           const supervisor::CallArgs& args) {
  using supervisor::ArgKind;
  const auto& kinds = supervisor::FindCall(call)->args;
  const auto last =
      std::find_if(kinds.rbegin(), kinds.rend(),
                   [](const auto& arg) { return arg.kind == ArgKind::kPath; });
  auto of_number = [&](std::size_t at) {
    return FdTarget(thread, static_cast<int>(args[at]));
  };
  if (last == kinds.rend()) {
    return of_number(0);
  }
  const auto at = static_cast<std::size_t>(kinds.rend() - last) - 1;
  std::string path = ReadPath(thread, RemoteAddr{args[at]}).value_or("");
  if (path.starts_with('/')) {
    return path;
  }
  const bool by_number = at > 0 && kinds[at - 1].kind == ArgKind::kDirFd &&
                         static_cast<int>(args[at - 1]) != AT_FDCWD;
  return (by_number ? of_number(at - 1) : ProcLink(thread, "cwd")) + "/" + path;
}

}  // namespace

DataRoute PredictPathCall(HostPid thread, int call,
                          const supervisor::CallArgs& args,
                          const std::vector<std::string>& directories) {
  return !directories.empty() && MayBeShared(Seen(directories),
                                             PathArgumentOf(thread, call, args))
             ? DataRoute::kThere
             : DataRoute::kAsTable;
}

DataRoute PredictDataCall(HostPid process, int call, int descriptor,
                          const std::vector<std::string>& directories) {
  const auto open = InspectOpenFile(process, descriptor);
  if (!open) {
    return DataRoute::kAsTable;
  }
  if (MayBeShared(Seen(directories), open->file.path) ||
      RouteOpenFile(process, descriptor, FileAccess::kRead, {}, {})
              .route.kind == FileRoute::Kind::kCached ||
      InspectDevice(process, descriptor)) {
    return DataRoute::kThere;
  }
  const auto does = supervisor::FileCallOf(call);
  const bool writes = does.use == supervisor::FileUse::kWrites && does.is_plain;
  return writes &&
                 RouteOpenFile(process, descriptor, FileAccess::kWrite, {}, {})
                         .route.kind == FileRoute::Kind::kWriteBehind
             ? DataRoute::kWriteBehind
             : DataRoute::kAsTable;
}

}  // namespace ssi
