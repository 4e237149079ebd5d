#ifndef SSI_NODE_CONTROL_CONTROL_SOCKETS_H_
#define SSI_NODE_CONTROL_CONTROL_SOCKETS_H_

#include <sys/types.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "proto/listen.h"

namespace ssi {

// The sockets at which this user's programs find the daemon: one in its runtime
// folder, and one at the last of the ControlSocketPaths(), where those look
// that know nothing of the login session in which it was started. What is
// removed while it serves, as systemd removes the folder of a session at a
// user's last logout, is made anew.
//
// Owner:   the control server.
// Threads: the loop's.
class ControlSockets {
 public:
  using OnConnection = std::function<void(UniqueFd)>;

  // Fails where the socket at `path` cannot be had; the other one may be
  // another daemon's.
  static Result<std::unique_ptr<ControlSockets>> Listen(
      Loop& loop, const std::string& path, OnConnection on_connection);
  // Takes the sockets away.
  ~ControlSockets();
  ControlSockets(const ControlSockets&) = delete;
  ControlSockets& operator=(const ControlSockets&) = delete;
  ControlSockets(ControlSockets&&) = delete;
  ControlSockets& operator=(ControlSockets&&) = delete;

 private:
  struct Place {
    std::string path;
    std::unique_ptr<proto::Listener> listener;
    // Of the socket's file, which somebody may have replaced.
    dev_t device = 0;
    ino_t inode = 0;
    int pause = 0;  // so many looks: somebody else has it, or it cannot be made
  };

  ControlSockets(Loop& loop, OnConnection on_connection)
      : loop_(loop), on_connection_(std::move(on_connection)), look_(loop) {}
  static bool Stands(const Place& place);
  Status Make(Place& place);
  void Look();

  Loop& loop_;
  OnConnection on_connection_;
  std::vector<Place> places_;
  Timer look_;
};

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_CONTROL_SOCKETS_H_
