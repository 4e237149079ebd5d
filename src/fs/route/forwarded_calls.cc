#include "fs/route/forwarded_calls.h"

#include <algorithm>
#include <cstring>
#include <string_view>

#include "process/descriptors/async_write.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

// A prime, so that the sample does not keep step with a program's loop.
constexpr std::uint64_t kCallsPerSample = 17;

// A call's first path is its first input buffer.
std::string_view FirstPathOf(const supervisor::RequestView& request) {
  const std::string_view data(
      reinterpret_cast<const char*>(request.data.data()), request.data.size());
  return data.substr(0, data.find('\0'));
}

// The node has declined a route that home allows.
SlowCause CauseOfTransfer(FileRoute route) {
  if (route.kind == FileRoute::Kind::kForwarded) {
    return route.cause;
  }
  return route.kind == FileRoute::Kind::kWriteBehind ? SlowCause::kOrdering
                                                     : SlowCause::kHandedBack;
}

}  // namespace

void ForwardedCalls::OnCall(std::span<const std::byte> payload,
                            const Routes& routes) {
  const auto request = supervisor::DecodeRequest(payload);
  if (!request) {
    return;
  }
  const auto call = supervisor::FileCallOf(static_cast<int>(request->head.nr),
                                           request->head.args);
  const auto access = AccessOf(call);
  if (call.use == supervisor::FileUse::kCloses) {
    fds_.erase(fds_.lower_bound({call.number, FileAccess::kRead}),
               fds_.upper_bound({call.other, FileAccess::kWrite}));
  } else if (access && IsPathAccess(*access)) {
    OnPath(*request, call.directory, *access, routes);
  } else if (access) {
    OnTransfer(call, *access, request->head.args, routes);
  }
}

void ForwardedCalls::OnTransfer(const supervisor::FileCall& call,
                                FileAccess access,
                                const supervisor::CallArgs& args,
                                const Routes& routes) {
  constexpr std::size_t kMaxFds = 4096;
  if (fds_.size() > kMaxFds) {
    ForgetFds();
  }
  Fd& fd = fds_[{call.number, access}];
  if (++fd.calls % kCallsPerSample != 0) {
    return;
  }
  if (std::string path = FdTarget(pid_, call.number); path != fd.path) {
    fd.path = std::move(path);
    fd.route = routes.of_fd(call.number, access);
  }
  if (!fd.path.empty()) {
    slow_files_.Add(fd.path, access,
                    CauseOfTransfer(RouteOfWrite(fd.route, call, args)),
                    kCallsPerSample);
  }
}

void ForwardedCalls::OnPath(const supervisor::RequestView& request,
                            int directory, FileAccess access,
                            const Routes& routes) {
  const std::string_view given = FirstPathOf(request);
  if (given.empty() || ++path_calls_ % kCallsPerSample != 0) {
    return;
  }
  const auto [path, route] =
      routes.of_path({pid_, directory, std::string(given)}, access);
  slow_files_.Add(
      path, access,
      route.cause == SlowCause::kNone ? SlowCause::kNotResolved : route.cause,
      kCallsPerSample);
}

void ForwardedCalls::OnWriteBehind(std::span<const std::byte> payload) {
  AsyncWrite write;
  if (payload.size() >= sizeof write) {
    std::memcpy(&write, payload.data(), sizeof write);
    fds_.erase({write.number, FileAccess::kWrite});
  }
}

void ForwardedCalls::OnFence() {
  slow_files_.Add("(several files)", FileAccess::kLookup, SlowCause::kOrdering,
                  1);
}

}  // namespace ssi
