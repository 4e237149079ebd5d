#include "node/hosting/session_hosts.h"

#include <sys/socket.h>

#include <utility>

#include "node/hosting/releases.h"
#include "node/hosting/sessions.h"
#include "proto/message.h"

namespace ssi {

Result<wire::SessionOpened> SessionHosts::Open(const wire::GuestSetup& setup,
                                               const std::string& release) {
  SSI_ASSIGN(const std::string ssid, SsidOfRelease(release, setup.node()));
  SSI_ASSIGN(auto opened, NewSession());
  SSI_ASSIGN(auto sockets, MakeSocketPair(SOCK_SEQPACKET));
  SSI_ASSIGN(const pid_t pid,
             SpawnSsid(ssid, role_, std::move(sockets.second)));
  const std::string id = opened.session();
  hosts_[id].pid = pid;
  hosts_[id].socket = std::make_unique<MessageSocket>(
      loop_, std::move(sockets.first),
      [this, id](std::span<const std::byte> data, const auto&) {
        wire::GuestMessage message;
        if (on_message_ && proto::DecodeMessage(data, message)) {
          on_message_(id, message);
        }
      },
      [this, id] {
        ended_(id);
        hosts_.erase(id);  // destroys this lambda too
      });
  wire::GuestMessage first;
  *first.mutable_setup() = setup;
  Send(id, first);
  wire::GuestMessage session;
  session.mutable_session()->set_session(opened.session());
  session.mutable_session()->set_key(opened.key());
  Send(id, session);
  return opened;
}

void SessionHosts::Send(const std::string& session,
                        const wire::GuestMessage& message,
                        std::vector<UniqueFd> fds) const {
  auto host = hosts_.find(session);
  auto bytes = proto::EncodeMessage(message);
  if (host != hosts_.end() && bytes) {
    (void)host->second.socket->Send(*bytes, std::move(fds));
  }
}

void SessionHosts::SendToAll(const wire::GuestMessage& message) const {
  for (const auto& [session, host] : hosts_) {
    Send(session, message);
  }
}

std::vector<pid_t> SessionHosts::Pids() const {
  std::vector<pid_t> pids;
  for (const auto& [session, host] : hosts_) {
    pids.push_back(host.pid);
  }
  return pids;
}

bool SessionHosts::Has(const proto::SessionId& session) const {
  return hosts_.contains(TextOf(session));
}

void SessionHosts::Connect(proto::Greeted greeted) {
  if (!proto::Accept(greeted)) {
    return;
  }
  const wire::GuestMessage message = ConnectionOf(greeted);
  std::vector<UniqueFd> fds;
  fds.push_back(std::move(greeted.socket));
  Send(TextOf(greeted.preamble.session), message, std::move(fds));
}

}  // namespace ssi
