// Attributes a guest's forwarded calls to files, for `--stats` and `ssictl
// why`. Only a sample of the calls is looked up in /proc.
#ifndef SSI_FS_ROUTE_FORWARDED_CALLS_H_
#define SSI_FS_ROUTE_FORWARDED_CALLS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <utility>

#include "base/ids.h"
#include "fs/route/routed_call.h"
#include "fs/route/slow_files.h"
#include "supervisor/call_payload.h"

namespace ssi {

// Owner:   the process's FileRouter.
// Threads: event loop thread only.
class ForwardedCalls {
 public:
  struct Routes {
    std::function<FileRoute(int fd, FileAccess)> of_fd;
    std::function<RoutedPath(const PathArgument&, FileAccess)> of_path;
  };
  explicit ForwardedCalls(HostPid pid) : pid_(pid) {}

  // Called before home executes a call.
  void OnCall(std::span<const std::byte> payload, const Routes& routes);
  // Write-behind waits for an occasional write, which is no sign of slowness.
  void OnWriteBehind(std::span<const std::byte> payload);
  void OnFence();
  void ForgetFds() { fds_.clear(); }

  [[nodiscard]] const SlowFiles& slow_files() const { return slow_files_; }

 private:
  struct Fd {
    std::uint64_t calls = 0;
    std::string path;
    FileRoute route;
  };

  void OnTransfer(const supervisor::FileCall& call, FileAccess access,
                  const supervisor::CallArgs& args, const Routes& routes);
  void OnPath(const supervisor::RequestView& request, int directory,
              FileAccess access, const Routes& routes);

  HostPid pid_;
  std::map<std::pair<int, FileAccess>, Fd> fds_;
  std::uint64_t path_calls_ = 0;
  SlowFiles slow_files_;
};

}  // namespace ssi

#endif  // SSI_FS_ROUTE_FORWARDED_CALLS_H_
