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
#include "node/repeats.h"
#include "proto/channel.h"
#include "proto/connect.h"
#include "proto/control.pb.h"
#include "proto/greeting.h"
#include "proto/key.h"

namespace ssi {

// Connections to other daemons: made when there is something to say, kept while
// they are used, and closed after a while. Either side uses one that is there.
//
// Who has made a connection and needs it no more says so, and uses it no more;
// the other one closes it when all has been answered. So no request is lost.
//
// They are TLS, carry requests and the full state of the membership, both ways,
// and are closed a minute after their last use.
//
// Owner:   Peers.
// Threads: the loop's.
class Links {
 public:
  using Respond = std::function<void(wire::Response)>;
  using OnResponse = std::function<void(Result<wire::Response>)>;
  struct Hooks {
    // A request of another daemon; answered once, or several times: all but the
    // last answer have `more`.
    std::function<void(const wire::Request&, Respond)> on_request;
    // Who is at the other end, and where it is reached: before all else.
    std::function<void(const wire::NodeInfo&)> on_hello;
    std::function<void(const std::string& node, const proto::FrameHeader&,
                       std::span<const std::byte>)>
        on_frame;
  };
  struct Target {
    std::string node;  // empty: whoever answers there
    std::string address;
  };
  // Of the reasons why there is no connection, the one that is no failure.
  static constexpr const char* kItself = "that is this node itself";
  static std::string TextOfNamesake(const std::string& name);

  // `self` is what the others are told; it outlives this.
  Links(Loop& loop, const Clock& clock, const proto::Key& cluster_key,
        const wire::NodeInfo& self, Hooks hooks);
  ~Links();
  Links(const Links&) = delete;
  Links& operator=(const Links&) = delete;
  Links(Links&&) = delete;
  Links& operator=(Links&&) = delete;

  void Accept(proto::Greeted greeted);
  // Calls `then` with the name of the node once there is a connection: at once
  // where there is one. From there Send reaches it.
  void Open(const Target& target,
            std::function<void(Result<std::string>)> then);
  void Ask(const Target& target, wire::Request request, OnResponse on_response);
  // Nothing where there is no connection to the node.
  void Send(const std::string& node, proto::FrameType type, std::uint16_t flags,
            std::span<const std::byte> payload);
  // Once a second: closes what is not used.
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
  Repeats repeats_;
};

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_LINKS_H_
