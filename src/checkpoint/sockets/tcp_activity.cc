#include "checkpoint/sockets/tcp_activity.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <span>

#include "base/unique_fd.h"

namespace ssi::checkpoint {

namespace {

struct TcpQuestion {
  nlmsghdr header;
  inet_diag_req_v2 request;
};

struct TcpAnswer {
  nlmsghdr header;
  inet_diag_msg socket;
  std::array<std::byte, 2048> attributes;
};

TcpQuestion QuestionAbout(const TcpLine& connection) {
  const bool is_ipv4 = connection.own.IsIpv4();
  const auto put = [is_ipv4](const TcpAddress& address, void* host) {
    const auto bytes = std::span(address.host).last(is_ipv4 ? 4 : 16);
    std::memcpy(host, bytes.data(), bytes.size());
    return htons(address.port);
  };
  TcpQuestion question{};
  question.header.nlmsg_len = sizeof question;
  question.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  question.header.nlmsg_flags = NLM_F_REQUEST;
  question.request.sdiag_family = is_ipv4 ? AF_INET : AF_INET6;
  question.request.sdiag_protocol = IPPROTO_TCP;
  question.request.idiag_ext = 1U << (INET_DIAG_INFO - 1);
  inet_diag_sockid& id = question.request.id;
  id.idiag_sport = put(connection.own, &id.idiag_src);
  id.idiag_dport = put(connection.peer, &id.idiag_dst);
  std::ranges::fill(id.idiag_cookie, INET_DIAG_NOCOOKIE);
  return question;
}

// `info` is a struct tcp_info, of which the C library knows only the beginning.
bool HasSentLast(const rtattr& info) {
  constexpr std::size_t kLastDataSent =
      offsetof(tcp_info, tcpi_last_data_sent) / 4;
  constexpr std::size_t kLastDataReceived =
      offsetof(tcp_info, tcpi_last_data_recv) / 4;
  constexpr std::size_t kDataSegmentsIn = 38;
  constexpr std::size_t kDataSegmentsOut = 39;
  std::array<std::uint32_t, kDataSegmentsOut + 1> words{};
  std::memcpy(words.data(), RTA_DATA(&info),
              std::min<std::size_t>(RTA_PAYLOAD(&info), sizeof words));
  return words[kDataSegmentsOut] > 0 &&
         (words[kDataSegmentsIn] == 0 ||
          words[kLastDataSent] < words[kLastDataReceived]);
}

}  // namespace

bool IsAtRest(const TcpLine& connection) {
  const UniqueFd netlink(
      ::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  const TcpQuestion question = QuestionAbout(connection);
  TcpAnswer answer{};
  const ssize_t size = ::send(netlink.get(), &question, sizeof question, 0) < 0
                           ? 0
                           : ::recv(netlink.get(), &answer, sizeof answer, 0);
  if (answer.header.nlmsg_type != SOCK_DIAG_BY_FAMILY ||
      answer.socket.idiag_state != TCP_ESTABLISHED ||
      answer.socket.idiag_rqueue != 0 || answer.socket.idiag_wqueue != 0) {
    return false;
  }
  auto left = static_cast<std::size_t>(size) - offsetof(TcpAnswer, attributes);
  for (const auto* one = reinterpret_cast<const rtattr*>(&answer.attributes);
       RTA_OK(one, left); one = RTA_NEXT(one, left)) {
    if (one->rta_type == INET_DIAG_INFO) {
      return !HasSentLast(*one);
    }
  }
  return false;
}

}  // namespace ssi::checkpoint
