#include "proto/dial.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <span>
#include <utility>

namespace ssi::proto {

Dial::Dial(Loop& loop, const wire::SessionOpened& where, Purpose purpose,
           Callback done)
    : where_(where), done_(std::move(done)) {
  Connect(loop, purpose, Packets::kAny);
}

void Dial::Connect(Loop& loop, Purpose purpose, Packets packets) {
  constexpr std::chrono::seconds kLimit{5};
  connector_ = std::make_unique<Connector>(
      loop, where_.address(), packets,
      [this, &loop, purpose, packets](Result<UniqueFd> socket) {
        if (socket) {
          Greet(loop, purpose, packets, *std::move(socket));
        } else {
          End(std::unexpected(socket.error()));
        }
      },
      kLimit);
}

void Dial::Greet(Loop& loop, Purpose purpose, Packets packets,
                 UniqueFd socket) {
  const bool first = packets == Packets::kAny;
  greeting_ = Greeting::Connecting(
      loop, std::move(socket), PreambleFor(purpose),
      [this, &loop, purpose, first](Result<Greeted> greeted) {
        if (first && !greeted && greeted.error().sys_errno == ETIMEDOUT) {
          Connect(loop, purpose, Packets::kSmall);
        } else {
          End(Finish(std::move(greeted)));
        }
      },
      first ? kFirstGreetingTimeout : kGreetingTimeout);
}

void Dial::End(Result<Dialed> result) {
  auto callback = std::move(done_);
  callback(std::move(result));
}

Preamble Dial::PreambleFor(Purpose purpose) const {
  Preamble preamble;
  preamble.purpose = purpose;
  preamble.number = where_.number();
  auto id = std::as_bytes(std::span(where_.session()));
  std::copy_n(id.begin(), std::min(id.size(), preamble.session.size()),
              preamble.session.begin());
  return preamble;
}

Result<Dial::Dialed> Dial::Finish(Result<Greeted> greeted) const {
  if (!greeted) {
    return std::unexpected(greeted.error());
  }
  auto key = std::as_bytes(std::span(where_.key()));
  if (key.size() != kKeySize) {
    return Fail(ErrorCode::kProtocol, "no session key");
  }
  SSI_ASSIGN(auto context,
             TlsContext::Make(Key::FromBytes(key.first<kKeySize>()),
                              TlsIdentity(greeted->preamble), "session key"));
  return Dialed{std::move(greeted->socket), std::move(context)};
}

}  // namespace ssi::proto
