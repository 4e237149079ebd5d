// Blocking client for the daemon's Unix control socket. Used by ssictl and the
// other command-line tools.
#ifndef SSI_NODE_CONTROL_CONTROL_CLIENT_H_
#define SSI_NODE_CONTROL_CONTROL_CLIENT_H_

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi {

// Sends one request to the daemon at one of `socket_paths`
// (proto/find_daemon.h) and waits for the response. An error from the daemon is
// returned as kDenied. If there are several responses, `on_more` receives all
// but the last, which is returned. `limit` applies to each response.
Result<wire::Response> AskDaemon(
    const std::vector<std::string>& socket_paths, const wire::Request& request,
    std::chrono::milliseconds limit = std::chrono::seconds(10),
    const std::function<void(const wire::Response&)>& on_more = {});
// The same for a single socket path.
Result<wire::Response> AskDaemon(
    const std::string& socket_path, const wire::Request& request,
    std::chrono::milliseconds limit = std::chrono::seconds(10),
    const std::function<void(const wire::Response&)>& on_more = {});

// Sends a request and passes each response to `more` until it returns false.
Status FollowDaemon(const std::vector<std::string>& socket_paths,
                    const wire::Request& request,
                    const std::function<bool(const wire::Response&)>& more);

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_CONTROL_CLIENT_H_
