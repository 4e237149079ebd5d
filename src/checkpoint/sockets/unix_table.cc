#include "checkpoint/sockets/unix_table.h"

#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>

#include "base/paths.h"
#include "base/unique_fd.h"

namespace ssi::checkpoint {

namespace {

// Their directories vary between distributions.
constexpr std::array<std::string_view, 3> kNameServiceSuffixes = {
    "/sss/pipes/nss", "/winbindd/pipe", "/.winbindd/pipe"};

// Documented in sock_diag(7), not in unix(7).
struct UnixQuestion {
  nlmsghdr header;
  unix_diag_req request;
};

Status AskForUnixSockets(int netlink) {
  UnixQuestion question{};
  question.header.nlmsg_len = sizeof(question);
  question.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  question.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
  question.request.sdiag_family = AF_UNIX;
  question.request.udiag_states = ~0U;
  question.request.udiag_show = UDIAG_SHOW_PEER | UDIAG_SHOW_NAME |
                                UDIAG_SHOW_VFS | UDIAG_SHOW_ICONS |
                                UDIAG_SHOW_RQLEN;
  if (::send(netlink, &question, sizeof(question), 0) < 0) {
    return FailErrno(errno, "query Unix sockets");
  }
  return {};
}

void TakeUnixAttribute(const rtattr* attribute, UnixSocketInfo& info) {
  const std::string_view bytes(static_cast<const char*>(RTA_DATA(attribute)),
                               RTA_PAYLOAD(attribute));
  std::vector<std::uint32_t> numbers(bytes.size() / sizeof(std::uint32_t));
  bytes.copy(reinterpret_cast<char*>(numbers.data()),
             numbers.size() * sizeof(std::uint32_t));
  if (attribute->rta_type == UNIX_DIAG_NAME) {
    info.name = UnixNameOf(bytes);
  } else if (attribute->rta_type == UNIX_DIAG_PEER && numbers.size() == 1) {
    info.peer = numbers[0];
  } else if (attribute->rta_type == UNIX_DIAG_RQLEN && numbers.size() == 2) {
    info.has_unread_input = numbers[0] != 0;
    info.has_unread_output = numbers[1] != 0;
  } else if (attribute->rta_type == UNIX_DIAG_VFS && !numbers.empty()) {
    info.file_inode = numbers[0];
  } else if (attribute->rta_type == UNIX_DIAG_ICONS) {
    info.clients = std::move(numbers);
  }
}

void TakeUnixSocket(const nlmsghdr* header, UnixTable& table) {
  if (header->nlmsg_len < NLMSG_LENGTH(sizeof(unix_diag_msg))) {
    return;
  }
  const auto* socket = static_cast<const unix_diag_msg*>(NLMSG_DATA(header));
  UnixSocketInfo& info = table[socket->udiag_ino];
  info.type = socket->udiag_type;
  const auto* attribute = reinterpret_cast<const rtattr*>(socket + 1);
  auto left = header->nlmsg_len - NLMSG_LENGTH(sizeof(unix_diag_msg));
  for (; RTA_OK(attribute, left); attribute = RTA_NEXT(attribute, left)) {
    TakeUnixAttribute(attribute, info);
  }
}

// Returns true after the last message.
Result<bool> TakeAnswer(const char* data, std::size_t size, UnixTable& table) {
  const auto* header = reinterpret_cast<const nlmsghdr*>(data);
  for (; NLMSG_OK(header, size); header = NLMSG_NEXT(header, size)) {
    if (header->nlmsg_type == NLMSG_DONE) {
      return true;
    }
    if (header->nlmsg_type == NLMSG_ERROR) {
      return Fail(ErrorCode::kUnsupported,
                  "the kernel does not list Unix sockets");
    }
    TakeUnixSocket(header, table);
  }
  return false;
}

UnixTable::const_iterator FindListenerOf(const UnixTable& table,
                                         std::uint64_t client) {
  return std::ranges::find_if(table, [client](const auto& entry) {
    return std::ranges::contains(entry.second.clients, client);
  });
}

std::string PeerNameOf(const UnixTable& table, std::uint64_t inode) {
  const std::uint64_t peer = table.at(inode).peer.value_or(0);
  const auto found =
      peer == 0 ? FindListenerOf(table, inode) : table.find(peer);
  return found == table.end() ? "" : found->second.name;
}

}  // namespace

std::string_view UnixNameOf(std::string_view sun_path) {
  return sun_path.starts_with('\0') ? sun_path
                                    : sun_path.substr(0, sun_path.find('\0'));
}

Result<UnixTable> ReadUnixTable() {
  UniqueFd netlink(
      ::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (!netlink.valid()) {
    return FailErrno(errno, "socket");
  }
  SSI_TRY(AskForUnixSockets(netlink.get()));
  UnixTable table;
  alignas(nlmsghdr) std::array<char, 32768> buffer;
  for (bool done = false; !done;) {
    ssize_t n = ::recv(netlink.get(), buffer.data(), buffer.size(), 0);
    if (n <= 0) {
      return FailErrno(errno, "read the list of Unix sockets");
    }
    SSI_ASSIGN(done,
               TakeAnswer(buffer.data(), static_cast<std::size_t>(n), table));
  }
  return table;
}

UnixPeer ClassifyUnixPeer(const UnixTable& table,
                          const std::set<std::uint64_t>& job,
                          std::uint64_t inode) {
  const auto own = table.find(inode);
  if (own == table.end() || !own->second.peer) {
    return UnixPeer::kNone;
  }
  if (*own->second.peer == 0) {
    const auto listener = FindListenerOf(table, inode);
    if (listener == table.end()) {
      return UnixPeer::kClosed;
    }
    return job.contains(listener->first) ? UnixPeer::kNotAccepted
                                         : UnixPeer::kOutside;
  }
  if (job.contains(*own->second.peer)) {
    return UnixPeer::kOfJob;
  }
  const std::string name = PeerNameOf(table, inode);
  if (own->second.type == SOCK_DGRAM) {
    return name.empty() ? UnixPeer::kOutside : UnixPeer::kNamedReceiver;
  }
  if (std::ranges::contains(ControlSocketPaths(), name)) {
    return UnixPeer::kNameService;
  }
  return std::ranges::any_of(
             kNameServiceSuffixes,
             [&name](auto suffix) { return name.ends_with(suffix); })
             ? UnixPeer::kNameService
             : UnixPeer::kOutside;
}

std::string DescribeOutsidePeer(const UnixTable& table, std::uint64_t inode) {
  std::string name = PeerNameOf(table, inode);
  std::ranges::replace(name, '\0', '@');
  return fmt::format(
      "has a connection to a process outside of the job{}, which cannot be "
      "preserved",
      name.empty() ? "" : " (" + name + ")");
}

}  // namespace ssi::checkpoint
