// Creates the daemon's listening Unix sockets, and recreates them if they are
// deleted, as happens when systemd removes the runtime directory at the user's
// last logout. Used by ControlServer.
#ifndef SSI_NODE_CONTROL_CONTROL_SOCKETS_H_
#define SSI_NODE_CONTROL_CONTROL_SOCKETS_H_

#include <sys/types.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/routine_timer.h"
#include "base/unique_fd.h"
#include "proto/listen.h"

namespace ssi {

// One socket is in the daemon's runtime directory. A second one, at the last of
// ControlSocketPaths(), serves programs outside the login session that started
// the daemon.
//
// Owner:   the control server.
// Threads: event loop thread only.
class ControlSockets {
 public:
  using OnConnection = std::function<void(UniqueFd)>;

  // Fails if the socket at `path` cannot be created. The second path may belong
  // to another daemon.
  static Result<std::unique_ptr<ControlSockets>> Listen(
      Loop& loop, const std::string& path, OnConnection on_connection);
  // Unlinks the sockets.
  ~ControlSockets();
  ControlSockets(const ControlSockets&) = delete;
  ControlSockets& operator=(const ControlSockets&) = delete;
  ControlSockets(ControlSockets&&) = delete;
  ControlSockets& operator=(ControlSockets&&) = delete;

 private:
  struct Place {
    std::string path;
    std::unique_ptr<proto::Listener> listener;
    // Identity of the socket file, to detect its replacement.
    dev_t device = 0;
    ino_t inode = 0;
    int pause = 0;  // polls to skip after failing to create the socket
  };

  ControlSockets(Loop& loop, OnConnection on_connection)
      : loop_(loop),
        on_connection_(std::move(on_connection)),
        poll_timer_(loop) {}
  static bool IsIntact(const Place& place);
  Status Make(Place& place);
  void Look();

  Loop& loop_;
  OnConnection on_connection_;
  std::vector<Place> places_;
  RoutineTimer poll_timer_;
};

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_CONTROL_SOCKETS_H_
