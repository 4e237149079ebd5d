#include "node/membership/links.h"

#include <algorithm>
#include <cerrno>

#include <spdlog/spdlog.h>

#include "node/membership/gossip_wire.h"
#include "node/membership/reachable_address.h"
#include "proto/address.h"
#include "proto/message.h"
#include "proto/session_frames.h"

namespace ssi {

namespace session = proto::session;

namespace {

using namespace std::chrono_literals;

// A daemon sends something every second, so this much silence means it is gone.
constexpr Nanos kSilence = 10s;
// Longer than a user's pause between two commands.
constexpr Nanos kIdle = 60s;
// Time allowed for the last response to be delivered before closing.
constexpr Nanos kCloseLinger = 1s;
// Limit on the actions queued for a connection that is being established.
// Hundreds of `ssirun --direct` may ask at once.
constexpr std::size_t kMaxActions = 4096;

}  // namespace

struct Links::Link {
  Target target;     // the address is empty if inbound
  std::string host;  // the other end
  std::string node;  // set by the peer's hello
  std::unique_ptr<proto::Connector> connector;
  std::unique_ptr<proto::Greeting> greeting;
  std::unique_ptr<proto::Channel> channel;
  std::vector<Action> actions;  // to run once it is open
  unsigned answering = 0;       // requests that have no response yet
  bool closing = false;         // takes no new requests
  Nanos used{};

  [[nodiscard]] bool ours() const { return !target.address.empty(); }
  void Send(proto::FrameType type, std::uint16_t flags,
            std::span<const std::byte> payload) const {
    if (channel && channel->is_open()) {
      channel->Send(type, flags, 0, payload);
    }
  }
};

Links::Links(Loop& loop, const Clock& clock, const proto::Key& cluster_key,
             const wire::NodeInfo& self, Hooks hooks)
    : loop_(loop),
      clock_(clock),
      key_(cluster_key),
      self_(self),
      hooks_(std::move(hooks)) {}

Links::~Links() = default;

// ---- connections ------------------------------------------------------------

Links::LinkPointer Links::Find(const Target& target) const {
  auto found = std::ranges::find_if(links_, [&](const LinkPointer& link) {
    bool meant = target.node.empty() ? link->target.address == target.address
                                     : link->node == target.node ||
                                           (link->node.empty() &&
                                            link->target.node == target.node);
    return meant && !link->closing;
  });
  return found == links_.end() ? nullptr : *found;
}

void Links::With(const Target& target, Action action) {
  auto link = Find(target);
  if (link && !link->node.empty()) {
    link->used = clock_.Boot();
    action(link);
    return;
  }
  if (!link) {
    link = Connect(target);
  }
  if (link->actions.size() >= kMaxActions) {
    action(Fail(ErrorCode::kGone, "no connection to {} yet", target.address));
    return;
  }
  link->actions.push_back(std::move(action));
}

Links::LinkPointer Links::Connect(const Target& target) {
  auto link = std::make_shared<Link>();
  link->target = target;
  links_.push_back(link);
  Call(link, proto::Packets::kAny);
  return link;
}

// If the greeting times out, the route may be dropping large packets. Retry
// once with small ones.
void Links::Call(const LinkPointer& link, proto::Packets packets) {
  constexpr Nanos kLimit = 5s;
  const bool first = packets == proto::Packets::kAny;
  std::weak_ptr<Link> weak = link;
  auto greeted = [this, weak, first](Result<proto::Greeted> result) {
    auto strong = weak.lock();
    if (strong && result) {
      StartTls(strong, *std::move(result));
    } else if (strong && first && result.error().sys_errno == ETIMEDOUT) {
      Call(strong, proto::Packets::kSmall);
    } else if (strong) {
      OnLost(strong, result.error());
    }
  };
  link->connector = std::make_unique<proto::Connector>(
      loop_, link->target.address, packets,
      [this, weak, greeted, first](Result<UniqueFd> socket) {
        auto strong = weak.lock();
        if (strong && socket) {
          strong->greeting = proto::Greeting::Connecting(
              loop_, *std::move(socket), proto::Preamble{}, greeted,
              first ? proto::kFirstGreetingTimeout : proto::kGreetingTimeout);
        } else if (strong) {
          OnLost(strong, socket.error());
        }
      },
      kLimit);
}

void Links::Accept(proto::Greeted greeted) {
  auto link = std::make_shared<Link>();
  links_.push_back(link);
  StartTls(link, std::move(greeted));
}

void Links::StartTls(const LinkPointer& link, proto::Greeted greeted) {
  auto context =
      proto::TlsContext::Make(key_, proto::TlsIdentity(greeted.preamble));
  if (!context) {
    OnLost(link, context.error());
    return;
  }
  if (auto peer = proto::PeerAddress(greeted.socket.get())) {
    link->host = HostOf(*peer);
  }
  std::weak_ptr<Link> weak = link;
  proto::Channel::Callbacks callbacks;
  callbacks.on_open = [this, weak](Status status) {
    auto strong = weak.lock();
    if (strong && !status) {
      OnLost(strong, status.error());
    } else if (auto bytes = proto::EncodeMessage(self_); strong && bytes) {
      strong->Send(session::kHello, 0, *bytes);
    }
  };
  callbacks.on_frame = [this, weak](const proto::FrameHeader& header,
                                    std::span<const std::byte> payload) {
    if (auto strong = weak.lock()) {
      OnFrame(strong, header, payload);
    }
  };
  callbacks.on_closed = [this, weak](const Error& error) {
    if (auto strong = weak.lock()) {
      OnLost(strong, error);
    }
  };
  proto::ChannelLimits limits;
  limits.silence = kSilence;
  auto make = link->ours() ? &proto::Channel::Client : &proto::Channel::Server;
  link->channel = make(loop_, std::move(greeted.socket), *context,
                       std::move(callbacks), limits);
}

void Links::OnLost(const LinkPointer& link, const Error& error) {
  if (std::erase(links_, link) == 0) {
    return;
  }
  if (!link->ours() && link->node.empty() &&
      repeats_.IsNew(link->host + error.message)) {
    spdlog::warn("connection from {}: {}", link->host, error.message);
  }
  // Defer destruction: this runs inside the link's own callback.
  loop_.Post([link] {});
  for (auto& action : std::exchange(link->actions, {})) {
    action(std::unexpected(error));
  }
  std::vector<OnResponse> in_vain;
  std::erase_if(waiting_, [&](auto& entry) {
    if (entry.second.link != link) {
      return false;
    }
    in_vain.push_back(std::move(entry.second.on_response));
    return true;
  });
  for (auto& on_response : in_vain) {
    on_response(Fail(ErrorCode::kGone, "the connection to node {} is lost: {}",
                     link->node, error.message));
  }
}

// ---- closing ----------------------------------------------------------------

bool Links::IsAwaited(const LinkPointer& link) const {
  return std::ranges::any_of(
      waiting_, [&](const auto& entry) { return entry.second.link == link; });
}

void Links::Tick() {
  for (const auto& link : std::vector(links_)) {
    Nanos unused = clock_.Boot() - link->used;
    if (link->node.empty() || link->answering > 0 || IsAwaited(link)) {
      continue;
    }
    if (link->ours() && unused > kIdle && !link->closing) {
      link->closing = true;
      link->Send(session::kGoodbye, 0, {});
    } else if (!link->ours() && link->closing && unused > kCloseLinger) {
      link->channel->Close();
      std::erase(links_, link);
    }
  }
}

// ---- frames -----------------------------------------------------------------

void Links::OnFrame(const LinkPointer& link, const proto::FrameHeader& header,
                    std::span<const std::byte> payload) {
  if (header.type == session::kHello) {
    OnHello(link, payload);
    return;
  }
  if (link->node.empty()) {
    return;  // ignore frames before the hello
  }
  link->used = clock_.Boot();
  if (header.type == session::kRequest) {
    OnRequest(link, payload);
  } else if (header.type == session::kResponse) {
    OnResponseFrame(payload);
  } else if (header.type == session::kGoodbye) {
    link->closing = true;
  } else {
    hooks_.on_frame(link->node, header, payload);
  }
}

std::string Links::NameConflictMessage(const std::string& name) {
  return fmt::format("another node has this one's name, {}", name);
}

void Links::OnHello(const LinkPointer& link,
                    std::span<const std::byte> payload) {
  wire::NodeInfo info;
  bool good = proto::DecodeMessage(payload, info) && IsNodeName(info.name());
  if (!good || !link->node.empty()) {
    OnLost(link, Error{ErrorCode::kProtocol, "no hello", 0});
    return;
  }
  if (info.name() == self_.name()) {
    bool itself = info.incarnation() == self_.incarnation();
    OnLost(link, {ErrorCode::kDenied,
                  itself ? kItself : NameConflictMessage(self_.name()), 0});
    return;
  }
  const std::string& wanted = link->target.node;
  if (!wanted.empty() && wanted != info.name()) {
    OnLost(link, Fail(ErrorCode::kGone, "the node at {} is {}, not {}",
                      link->target.address, info.name(), wanted)
                     .error());
    return;
  }
  link->node = info.name();
  link->used = clock_.Boot();
  info.set_address(Reachable(info.address(), link->host));
  hooks_.on_hello(info);
  for (auto& action : std::exchange(link->actions, {})) {
    action(link);
  }
}

void Links::OnRequest(const LinkPointer& link,
                      std::span<const std::byte> payload) {
  wire::Request request;
  if (!proto::DecodeMessage(payload, request)) {
    return;
  }
  ++link->answering;
  hooks_.on_request(request, [this, weak = std::weak_ptr(link),
                              id = request.id()](wire::Response response) {
    auto strong = weak.lock();
    if (!strong) {
      return;
    }
    response.set_id(id);
    if (auto bytes = proto::EncodeMessage(response)) {
      strong->Send(session::kResponse, 0, *bytes);
    }
    strong->answering -= response.more() ? 0U : 1U;
    strong->used = clock_.Boot();
  });
}

void Links::OnResponseFrame(std::span<const std::byte> payload) {
  wire::Response response;
  if (!proto::DecodeMessage(payload, response)) {
    return;
  }
  auto waiting = waiting_.find(response.id());
  if (waiting != waiting_.end()) {
    auto on_response = waiting->second.on_response;
    if (!response.more()) {
      waiting_.erase(waiting);
    }
    on_response(std::move(response));
  }
}

// ---- sending ----------------------------------------------------------------

void Links::Open(const Target& target,
                 std::function<void(Result<std::string>)> then) {
  With(target, [then = std::move(then)](Result<LinkPointer> link) {
    if (link) {
      then((*link)->node);
    } else {
      then(std::unexpected(link.error()));
    }
  });
}

void Links::Ask(const Target& target, wire::Request request,
                OnResponse on_response) {
  request.set_id(next_id_++);
  auto bytes = proto::EncodeMessage(request);
  if (!bytes) {
    on_response(std::unexpected(bytes.error()));
    return;
  }
  With(target,
       [this, node = target.node, id = request.id(), bytes = *std::move(bytes),
        on_response = std::move(on_response)](Result<LinkPointer> link) {
         if (!link) {
           on_response(Fail(ErrorCode::kGone, "node {} cannot be reached: {}",
                            node, link.error().message));
           return;
         }
         waiting_[id] = {*link, on_response};
         (*link)->Send(session::kRequest, 0, bytes);
       });
}

void Links::Send(const std::string& node, proto::FrameType type,
                 std::uint16_t flags, std::span<const std::byte> payload) {
  auto link = Find({node, ""});
  if (link && !link->node.empty()) {
    link->Send(type, flags, payload);
  }
}

}  // namespace ssi
