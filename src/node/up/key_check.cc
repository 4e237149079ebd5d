#include "node/up/key_check.h"

#include <memory>
#include <optional>
#include <utility>

#include "node/membership/reachable_address.h"
#include "proto/channel.h"
#include "proto/connect.h"
#include "proto/greeting.h"
#include "proto/preamble.h"
#include "proto/tls.h"

namespace ssi::up {

namespace {

// Owner:   CheckKeyOf, for one handshake.
// Threads: event loop thread only.
class Handshake {
 public:
  Handshake(Loop& loop, const std::string& address, const proto::Key& key)
      : loop_(loop),
        key_(key),
        connector_(loop, address, [this](Result<UniqueFd> socket) {
          socket ? Greet(*std::move(socket))
                 : End(std::unexpected(socket.error()));
        }) {}

  [[nodiscard]] Status result() const {
    return result_.value_or(Fail(ErrorCode::kGone, "it does not answer"));
  }

 private:
  void Greet(UniqueFd socket) {
    greeting_ = proto::Greeting::Connecting(
        loop_, std::move(socket), proto::Preamble{},
        [this](Result<proto::Greeted> greeted) {
          greeted ? StartTls(*std::move(greeted))
                  : End(std::unexpected(greeted.error()));
        });
  }

  void StartTls(proto::Greeted greeted) {
    auto context =
        proto::TlsContext::Make(key_, proto::TlsIdentity(greeted.preamble));
    if (!context) {
      End(std::unexpected(context.error()));
      return;
    }
    proto::Channel::Callbacks callbacks;
    callbacks.on_open = [this](Status opened) {
      End(std::move(opened));
    };
    channel_ = proto::Channel::Client(loop_, std::move(greeted.socket),
                                      *context, std::move(callbacks));
  }

  void End(Status result) {
    result_ = std::move(result);
    loop_.stop();
  }

  Loop& loop_;
  const proto::Key& key_;
  std::optional<Status> result_;
  proto::Connector connector_;
  std::unique_ptr<proto::Greeting> greeting_;
  std::unique_ptr<proto::Channel> channel_;
};

}  // namespace

Status CheckKeyOf(const std::string& address, const proto::Key& key) {
  Loop loop;
  const bool is_v6 = address.starts_with('[');
  Handshake handshake(loop, Reachable(address, is_v6 ? "[::1]" : "127.0.0.1"),
                      key);
  loop.run();
  return handshake.result();
}

}  // namespace ssi::up
