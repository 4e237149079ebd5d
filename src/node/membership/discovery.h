// Node discovery on the local network by UDP multicast (ssid --discover). A
// node without peers announces its address, sealed with the cluster key, and a
// member that receives the announcement connects to it. Started by the daemon.
#ifndef SSI_NODE_MEMBERSHIP_DISCOVERY_H_
#define SSI_NODE_MEMBERSHIP_DISCOVERY_H_

#include <functional>
#include <memory>
#include <random>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "proto/control.pb.h"
#include "proto/datagram.h"
#include "proto/datagram_socket.h"
#include "proto/key.h"

namespace ssi {

// Owner:   the daemon.
// Threads: event loop thread only.
class Discovery {
 public:
  struct Hooks {
    std::function<bool()> is_alone;
    std::function<bool(const std::string& node)> knows;
    std::function<void(const std::string& address)> join;
  };

  // `self` outlives this.
  static Result<std::unique_ptr<Discovery>> Start(Loop& loop,
                                                  const Clock& clock,
                                                  const proto::Key& cluster_key,
                                                  const wire::NodeInfo& self,
                                                  Hooks hooks);

 private:
  Discovery(Loop& loop, const Clock& clock, const proto::Key& key,
            const wire::NodeInfo& self, Hooks hooks);
  void Tick();
  void OnDatagram(std::span<const std::byte> datagram,
                  const proto::SocketAddress& from);

  const Clock& clock_;
  const wire::NodeInfo& self_;
  Hooks hooks_;
  proto::DatagramSealer sealer_;
  proto::DatagramOpener opener_;
  std::unique_ptr<proto::DatagramSocket> socket_;
  std::mt19937_64 random_;
  Timer tick_;
  Timer join_;
};

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_DISCOVERY_H_
