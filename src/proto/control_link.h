// Asynchronous client for the Unix control socket of the local ssid. Used by
// programs that must not block: ssimon, ssirun's batch mode, and `ssictl up`
// and `ssictl down`.
#ifndef SSI_PROTO_CONTROL_LINK_H_
#define SSI_PROTO_CONTROL_LINK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/message_socket.h"
#include "base/result.h"
#include "proto/control.pb.h"
#include "proto/control_message.h"

namespace ssi::proto {

// Connects on the first request, and again after losing the daemon.
//
// Owner:   the program's main object.
// Threads: event loop thread only.
// Errors:  kGone if no daemon runs or it exits before answering; kDenied with
//          the daemon's error message.
class ControlLink {
 public:
  using OnResponse = std::function<void(Result<wire::Response>)>;

  // `socket_paths` lists the control sockets to try (find_daemon.h).
  ControlLink(Loop& loop, std::vector<std::string> socket_paths);
  // Calls `on_response` from the loop for each response, up to the first
  // without `more`. No callback runs after this object is destroyed.
  void Ask(wire::Request request, OnResponse on_response);

 private:
  Status Send(const wire::Request& request);
  Status Connect();
  void OnMessage(std::span<const std::byte> data);
  void OnClosed();

  Loop& loop_;
  std::vector<std::string> paths_;
  std::unique_ptr<MessageSocket> socket_;
  ControlReader reader_;
  std::map<std::uint64_t, OnResponse> waiting_;
  std::uint64_t next_id_ = 1;
  Later later_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_CONTROL_LINK_H_
