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

// Nodes of a cluster that find each other on a link (ssid --discover): who is
// alone says by multicast where it is, sealed with the cluster's key, and a
// member that hears it lets it in.
//
// Owner:   the daemon.
// Threads: the loop's.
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
