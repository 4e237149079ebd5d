// The listening sockets of `ssirun --port` at home, and who may connect to
// them.
#ifndef SSI_TASKS_PORTS_HOME_PORT_H_
#define SSI_TASKS_PORTS_HOME_PORT_H_

#include <functional>
#include <set>
#include <string>

#include "proto/listen.h"
#include "tasks/ports/port_option.h"

namespace ssi::tasks {

// Owner:   Service.
// Threads: event loop thread only.
class HomePort {
 public:
  using Say = std::function<void(const std::string&)>;

  HomePort(const PortOption& option, Say say, proto::Listener::Callback admit)
      : option_(option), say_(std::move(say)), admit_(std::move(admit)) {}

  Status Listen(Loop& loop);

 private:
  void OnConnection(UniqueFd socket);
  [[nodiscard]] std::string WhyRefused(const UniqueFd& socket) const;

  const PortOption& option_;
  Say say_;
  proto::Listener::Callback admit_;
  std::unique_ptr<proto::Listener> listener_;
  std::unique_ptr<proto::Listener> ipv6_listener_;
  std::set<std::string> said_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_PORTS_HOME_PORT_H_
