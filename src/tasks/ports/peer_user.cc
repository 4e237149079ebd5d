#include "tasks/ports/peer_user.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cstring>

#include "base/unique_fd.h"

namespace ssi::tasks {

namespace {

template <typename Body>
struct DiagMessage {
  nlmsghdr header;
  Body body;
};

union InetAddress {
  sockaddr any;
  sockaddr_in v4;
  sockaddr_in6 v6;
};

void CopyHost(const InetAddress& address, void* to) {
  if (address.any.sa_family == AF_INET) {
    std::memcpy(to, &address.v4.sin_addr, sizeof address.v4.sin_addr);
  } else {
    std::memcpy(to, &address.v6.sin6_addr, sizeof address.v6.sin6_addr);
  }
}

}  // namespace

Result<uid_t> UserOfPeer(int socket) {
  InetAddress own{.v6 = {}};
  InetAddress peer{.v6 = {}};
  socklen_t size = sizeof own;
  if (::getsockname(socket, &own.any, &size) != 0 ||
      ::getpeername(socket, &peer.any, &size) != 0) {
    return Fail(ErrorCode::kGone, "it has closed already");
  }
  DiagMessage<inet_diag_req_v2> question{};
  question.header.nlmsg_len = sizeof question;
  question.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  question.header.nlmsg_flags = NLM_F_REQUEST;
  question.body.sdiag_family = static_cast<std::uint8_t>(own.any.sa_family);
  question.body.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = question.body.id;
  id.idiag_sport = peer.v4.sin_port;  // both families have it there
  id.idiag_dport = own.v4.sin_port;
  CopyHost(peer, &id.idiag_src);
  CopyHost(own, &id.idiag_dst);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;

  const UniqueFd netlink(
      ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  DiagMessage<inet_diag_msg> answer{};
  if (!netlink.valid() ||
      ::send(netlink.get(), &question, sizeof question, 0) < 0 ||
      ::recv(netlink.get(), &answer, sizeof answer, MSG_DONTWAIT) < 0) {
    return FailErrno(errno, "ask the kernel for its user");
  }
  // Without a connection, the lookup falls back on a listener at that address.
  if (answer.header.nlmsg_type != SOCK_DIAG_BY_FAMILY ||
      answer.body.idiag_inode == 0 || answer.body.idiag_state == TCP_LISTEN) {
    return Fail(ErrorCode::kGone, "its user is unknown");
  }
  return answer.body.idiag_uid;
}

}  // namespace ssi::tasks
