#include "job/explain/file_call_prediction.h"

#include "fs/home/open_files.h"
#include "fs/home/path_state.h"
#include "fs/route/routed_file.h"
#include "process/memory/memory.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi {

using supervisor::DataRoute;

RoutedPath FileCallPrediction::RouteOfFd(HostPid thread, int fd,
                                         FileAccess access) {
  RoutedPath& known = threads_[thread].fds[{fd, access}];
  if (std::string path = FdTarget(thread, fd); path != known.path) {
    known = {
        std::move(path),
        InspectDevice(thread, fd)
            ? RouteOf(access, {FileFacts::Kind::kCommonDevice}, context_)
            : RouteOpenFile(thread, fd, access, directories_, context_).route};
  }
  return known;
}

RoutedPath FileCallPrediction::RouteOfPath(const PathArgument& argument,
                                           FileAccess access) {
  auto& state = threads_[argument.thread].path_state;
  if (!state) {
    state = directories_.empty()
                ? wire::Names()
                : DescribePathState(argument.thread, directories_);
  }
  return RoutePath(argument, access, directories_, *state, context_);
}

DataRoute FileCallPrediction::PredictOtherCall(
    HostPid thread, const supervisor::FileCall& call) {
  using supervisor::FileUse;
  if (call.use == FileUse::kCloses) {
    threads_[thread].fds.erase({call.number, FileAccess::kRead});
    threads_[thread].fds.erase({call.number, FileAccess::kWrite});
  } else if (call.use == FileUse::kWatches) {
    threads_[thread].path_state.reset();
  }
  const bool is_data = supervisor::IsDataCall(call.use);
  if (!is_data && !supervisor::IsPathCall(call.use)) {
    return DataRoute::kAsTable;
  }
  const int fd = call.number >= 0 ? call.number : call.directory;
  const auto kind = RouteOfFd(thread, fd, FileAccess::kRead).route.kind;
  return kind == FileRoute::Kind::kDirect ||
                 (kind == FileRoute::Kind::kCached && is_data)
             ? DataRoute::kThere
             : DataRoute::kAsTable;
}

DataRoute FileCallPrediction::Predict(HostPid thread, int nr,
                                      const supervisor::CallArgs& args) {
  const auto call = supervisor::FileCallOf(nr, args);
  const auto access = AccessOf(call);
  const std::string given =
      access && IsPathAccess(*access)
          ? ReadPath(thread, RemoteAddr{call.path}).value_or("")
          : "";
  if (!access || (IsPathAccess(*access) && given.empty())) {
    return PredictOtherCall(thread, call);
  }
  const RoutedPath routed =
      given.empty() ? RouteOfFd(thread, call.number, *access)
                    : RouteOfPath({thread, call.directory, given}, *access);
  const FileRoute route = RouteOfWrite(routed.route, call, args);
  if (route.cause != SlowCause::kNone) {
    slow_files_.Add(routed.path, *access, route.cause, 1);
  }
  if (route.kind == FileRoute::Kind::kForwarded) {
    return DataRoute::kAsTable;
  }
  return route.kind == FileRoute::Kind::kWriteBehind ? DataRoute::kWriteBehind
                                                     : DataRoute::kThere;
}

}  // namespace ssi
