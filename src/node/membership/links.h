// Pool of TLS connections between daemons, which carry requests and full
// membership states in both directions. Connections are opened on demand and
// closed a minute after their last use. Used by Peers.
#ifndef SSI_NODE_MEMBERSHIP_LINKS_H_
#define SSI_NODE_MEMBERSHIP_LINKS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "node/log_deduplicator.h"
#include "proto/channel.h"
#include "proto/connect.h"
#include "proto/control.pb.h"
#include "proto/greeting.h"
#include "proto/key.h"

namespace ssi {

// Either side may use an existing connection. To close it, the initiator sends
// a goodbye and stops using it; the other side closes it once all requests are
// answered. Thus no request is lost.
//
// Owner:   Peers.
// Threads: event loop thread only.
class Links {
 public:
  using Respond = std::function<void(wire::Response)>;
  using OnResponse = std::function<void(Result<wire::Response>)>;
  struct Hooks {
    // Handles a request from another daemon. If there are several responses,
    // all but the last have `more` set.
    std::function<void(const wire::Request&, Respond)> on_request;
    // Reports the peer's identity and address, before any other callback.
    std::function<void(const wire::NodeInfo&)> on_hello;
    std::function<void(const std::string& node, const proto::FrameHeader&,
                       std::span<const std::byte>)>
        on_frame;
  };
  struct Target {
    std::string node;  // empty: any node at `address`
    std::string address;
  };
  // The error message for a connection to this very node, which is not a
  // failure.
  static constexpr const char* kItself = "that is this node itself";
  static std::string NameConflictMessage(const std::string& name);

  // `self` is sent to peers and must outlive this object.
  Links(Loop& loop, const Clock& clock, const proto::Key& cluster_key,
        const wire::NodeInfo& self, Hooks hooks);
  ~Links();
  Links(const Links&) = delete;
  Links& operator=(const Links&) = delete;
  Links(Links&&) = delete;
  Links& operator=(Links&&) = delete;

  void Accept(proto::Greeted greeted);
  // Calls `then` with the node's name once connected, immediately if already
  // so. Send() can be used from that callback.
  void Open(const Target& target,
            std::function<void(Result<std::string>)> then);
  void Ask(const Target& target, wire::Request request, OnResponse on_response);
  // Does nothing if there is no connection to `node`.
  void Send(const std::string& node, proto::FrameType type, std::uint16_t flags,
            std::span<const std::byte> payload);
  // Closes idle connections. Call once a second.
  void Tick();

 private:
  struct Link;
  using LinkPointer = std::shared_ptr<Link>;
  using Action = std::function<void(Result<LinkPointer>)>;

  void With(const Target& target, Action action);
  LinkPointer Connect(const Target& target);
  void Call(const LinkPointer& link, proto::Packets packets);
  [[nodiscard]] LinkPointer Find(const Target& target) const;
  void StartTls(const LinkPointer& link, proto::Greeted greeted);
  void OnFrame(const LinkPointer& link, const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  void OnHello(const LinkPointer& link, std::span<const std::byte> payload);
  void OnRequest(const LinkPointer& link, std::span<const std::byte> payload);
  void OnResponseFrame(std::span<const std::byte> payload);
  void OnLost(const LinkPointer& link, const Error& error);
  [[nodiscard]] bool IsAwaited(const LinkPointer& link) const;

  Loop& loop_;
  const Clock& clock_;
  const proto::Key& key_;
  const wire::NodeInfo& self_;
  Hooks hooks_;
  std::vector<LinkPointer> links_;
  struct Waiting {
    LinkPointer link;
    OnResponse on_response;
  };
  std::map<std::uint64_t, Waiting> waiting_;
  std::uint64_t next_id_ = 1;
  LogDeduplicator repeats_;
};

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_LINKS_H_
