#include "supervisor/tracer/id_proxy.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "base/unix_socket.h"

namespace ssi {

namespace {

Status SendIdCall(int socket, const IdCall& call, int file) {
  const std::string bytes = EncodeIdCall(call);
  return SendWithFds(socket, std::as_bytes(std::span(bytes)),
                     std::span(&file, file < 0 ? 0 : 1));
}

Result<IdCall> ReceiveIdCall(int socket, UniqueFd& file) {
  SSI_ASSIGN(auto message,
             ReceiveWithFds(socket, sizeof(IdCall::Head) + XATTR_SIZE_MAX));
  if (!message.fds.empty()) {
    file = std::move(message.fds.front());
  }
  return DecodeIdCall({reinterpret_cast<const char*>(message.data.data()),
                       message.data.size()});
}

// Returns the size of the reply's data, or a negative number with errno set.
ssize_t PerformIdCall(IdCall& call, int file) {
  IdCall::Head& head = call.head;
  const std::string path = fmt::format("/proc/self/fd/{}", file);
  const char* acl = head.is_default_acl != 0 ? kDefaultAcl : kAccessAcl;
  switch (head.kind) {
    case IdCall::Kind::kGetOwner: {
      struct stat info {};
      const int result = ::fstat(file, &info);
      head.owner = info.st_uid;
      head.group = info.st_gid;
      return result;
    }
    case IdCall::Kind::kSetOwner:
      return ::fchownat(file, "", head.owner, head.group, AT_EMPTY_PATH);
    case IdCall::Kind::kGetAcl:
      call.data.resize(XATTR_SIZE_MAX);
      return ::getxattr(path.c_str(), acl, call.data.data(), call.data.size());
    case IdCall::Kind::kSetAcl:
      return ::setxattr(path.c_str(), acl, call.data.data(), call.data.size(),
                        head.flags);
    case IdCall::Kind::kGetGroups:
      call.data.resize(XATTR_SIZE_MAX);
      return ::getgroups(XATTR_SIZE_MAX / sizeof(gid_t),
                         reinterpret_cast<gid_t*>(call.data.data())) *
             ssize_t{sizeof(gid_t)};
  }
  errno = EINVAL;
  return -1;
}

}  // namespace

std::string EncodeIdCall(const IdCall& call) {
  return std::string(reinterpret_cast<const char*>(&call.head),
                     sizeof call.head) +
         call.data;
}

Result<IdCall> DecodeIdCall(std::string_view bytes) {
  IdCall call;
  if (bytes.size() < sizeof call.head) {
    return Fail(ErrorCode::kGone, "the peer is gone");
  }
  std::memcpy(&call.head, bytes.data(), sizeof call.head);
  call.data = bytes.substr(sizeof call.head);
  return call;
}

IdCall AnswerIdCall(IdCall call, int file) {
  const ssize_t size = PerformIdCall(call, file);
  call.head.error = size < 0 ? errno : 0;
  call.data.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return call;
}

Result<IdCall> CallIdProxy(int socket, const IdCall& call, int file) {
  SSI_TRY(SendIdCall(socket, call, file));
  UniqueFd unused;
  return ReceiveIdCall(socket, unused);
}

Status ServeIdCall(int socket) {
  UniqueFd file;
  SSI_ASSIGN(IdCall call, ReceiveIdCall(socket, file));
  call = AnswerIdCall(std::move(call), file.get());
  file.Reset();  // first, or NFS would silly-rename a file that is removed next
  return SendIdCall(socket, call, -1);
}

}  // namespace ssi
