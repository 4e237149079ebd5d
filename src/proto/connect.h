// Asynchronous TCP connect(2) with a timeout. Used by Dial, for the links
// between daemons, and by node/up/key_check.cc.
#ifndef SSI_PROTO_CONNECT_H_
#define SSI_PROTO_CONNECT_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::proto {

// TCP segment size of a connection, in both directions.
enum class Packets : std::uint8_t {
  kAny,    // as large as both endpoints allow
  kSmall,  // small enough for any path MTU
};

// Tries each address of "HOST:PORT" in turn, under one overall timeout.
// Destruction cancels the attempt. The callback runs once, from the loop, and
// may destroy the connector. The socket has been set up by PrepareSocket.
//
// Threads: event loop thread only.
// Errors:  kInvalid (bad address, unknown host), kGone (refused, no route,
//          timeout).
class Connector {
 public:
  using Callback = std::function<void(Result<UniqueFd>)>;

  Connector(Loop& loop, const std::string& address, Callback done,
            Nanos limit = std::chrono::seconds(5));
  Connector(Loop& loop, const std::string& address, Packets packets,
            Callback done, Nanos limit);
  Connector(const Connector&) = delete;
  Connector& operator=(const Connector&) = delete;
  Connector(Connector&&) = delete;
  Connector& operator=(Connector&&) = delete;
  ~Connector();

 private:
  class State;
  std::shared_ptr<State> state_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_CONNECT_H_
