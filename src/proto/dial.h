// Client side of opening a session connection: TCP connect, then the greeting.
// Used by the reconnector, outgoing migrations and mfs.
#ifndef SSI_PROTO_DIAL_H_
#define SSI_PROTO_DIAL_H_

#include <functional>
#include <memory>

#include "base/loop.h"
#include "base/result.h"
#include "proto/connect.h"
#include "proto/control.pb.h"
#include "proto/greeting.h"
#include "proto/preamble.h"
#include "proto/tls.h"

namespace ssi::proto {

// Connects to a session's address and exchanges the greeting. The caller does
// the TLS handshake. A greeting timeout may indicate a path MTU black hole, so
// it causes one retry with small packets. Destruction cancels the attempt. The
// callback runs once, from the loop, and may destroy this object.
//
// Threads: event loop thread only.
// Errors:  those of Connector and Greeting; kProtocol (no session key).
class Dial {
 public:
  struct Dialed {
    UniqueFd socket;
    TlsContext context;
  };
  using Callback = std::function<void(Result<Dialed>)>;

  Dial(Loop& loop, const wire::SessionOpened& where, Purpose purpose,
       Callback done);
  Dial(const Dial&) = delete;
  Dial& operator=(const Dial&) = delete;
  Dial(Dial&&) = delete;
  Dial& operator=(Dial&&) = delete;
  ~Dial() = default;

 private:
  void Connect(Loop& loop, Purpose purpose, Packets packets);
  void Greet(Loop& loop, Purpose purpose, Packets packets, UniqueFd socket);
  void End(Result<Dialed> result);
  [[nodiscard]] Preamble PreambleFor(Purpose purpose) const;
  [[nodiscard]] Result<Dialed> Finish(Result<Greeted> greeted) const;

  wire::SessionOpened where_;
  Callback done_;
  std::unique_ptr<Connector> connector_;
  std::unique_ptr<Greeting> greeting_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_DIAL_H_
