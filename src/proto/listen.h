// Listening socket on the event loop, using accept4(2). Used by the daemon for
// its TCP port, its control sockets and the web server.
#ifndef SSI_PROTO_LISTEN_H_
#define SSI_PROTO_LISTEN_H_

#include <functional>
#include <memory>
#include <string>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::proto {

// Accepts connections and sets each up with PrepareSocket. Retries after a
// delay if the process is out of fds. The callback may destroy the listener.
//
// Threads: event loop thread only.
class Listener {
 public:
  using Callback = std::function<void(UniqueFd)>;

  // Port 0: the kernel chooses; see address().
  static Result<std::unique_ptr<Listener>> Make(Loop& loop,
                                                const std::string& address,
                                                Callback on_connection);
  // Wraps a non-blocking listening socket of any address family.
  static std::unique_ptr<Listener> Of(Loop& loop, UniqueFd socket,
                                      Callback on_connection);
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;
  Listener(Listener&&) = delete;
  Listener& operator=(Listener&&) = delete;
  ~Listener();

  // Returns the bound address with its numeric port; empty if created by Of().
  [[nodiscard]] const std::string& address() const { return address_; }

 private:
  class State;
  Listener(std::shared_ptr<State> state, std::string address);

  std::shared_ptr<State> state_;
  std::string address_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_LISTEN_H_
