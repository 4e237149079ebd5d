// HTTP connection handling with Boost.Beast: parsing, keep-alive, limits and
// security headers. Used by web::Server.
#ifndef SSI_NODE_WEB_CONNECTIONS_H_
#define SSI_NODE_WEB_CONNECTIONS_H_

#include <functional>
#include <memory>

#include "base/loop.h"
#include "base/unique_fd.h"
#include "node/web/http.h"

namespace ssi::web {

// Any local user can connect, so request size, request time and connection
// count are limited. At the limit, the longest-idle connection is closed.
//
// Owner:   Server.
// Threads: event loop thread only.
class Connections {
 public:
  static constexpr std::size_t kMaxConnections = 64;
  static constexpr std::size_t kMaxHeaderBytes = 8192;
  static constexpr std::size_t kMaxBodyBytes = 16384;
  // Timeout for a complete request, counted from the end of the previous one.
  static constexpr Nanos kPatience = std::chrono::seconds(30);

  // Request handler. Must respond exactly once.
  using Handle = std::function<void(const HttpRequest&, HttpRespond)>;

  Connections(Loop& loop, Handle handle, Nanos patience = kPatience);
  ~Connections();
  Connections(const Connections&) = delete;
  Connections& operator=(const Connections&) = delete;
  Connections(Connections&&) = delete;
  Connections& operator=(Connections&&) = delete;

  void Add(UniqueFd socket);

 private:
  class Connection;
  struct State;
  Loop& loop_;
  std::shared_ptr<State> state_;
};

}  // namespace ssi::web

#endif  // SSI_NODE_WEB_CONNECTIONS_H_
