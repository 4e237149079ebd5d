#include "fs/shared/parked_file.h"

#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/unix_socket.h"

namespace ssi {

namespace {

std::string AddressOfToken(const std::string& token) {
  return '\0' + ("ssi-parked-" + token);
}

bool IsOwnUser(const UniqueFd& socket) {
  const auto peer = CredentialsOf(socket.get());
  return peer && peer->uid == ::geteuid();
}

}  // namespace

Result<std::unique_ptr<ParkedFile>> ParkedFile::Park(Loop& loop, File file) {
  std::unique_ptr<ParkedFile> parked(new ParkedFile());
  parked->file_ = std::move(file);
  parked->token_ = fmt::format("{:016x}", RandomId());
  SSI_ASSIGN(parked->listener_, ListenUnix(AddressOfToken(parked->token_)));
  parked->watch_ = std::make_unique<ReadWatch>(
      loop, parked->listener_.get(),
      [self = parked.get()] { self->OnConnection(); });
  return parked;
}

void ParkedFile::OnConnection() const {
  const UniqueFd peer(::accept4(listener_.get(), nullptr, nullptr,
                                SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (peer.valid() && IsOwnUser(peer)) {
    (void)SendWithFds(peer.get(), std::array<std::byte, 1>{},
                      std::array{file_->get()});
  }
}

std::string ParkedFile::PathIn(const std::string& mount_prefix) const {
  return fmt::format("{}/{}{}", mount_prefix, kNamePrefix, token_);
}

Result<UniqueFd> ParkedFile::Fetch(const std::string& token) {
  const auto socket = ConnectUnix(AddressOfToken(token));
  const timeval limit{30, 0};
  if (socket && IsOwnUser(*socket) &&
      ::setsockopt(socket->get(), SOL_SOCKET, SO_RCVTIMEO, &limit,
                   sizeof limit) == 0) {
    if (auto message = ReceiveWithFds(socket->get(), 1);
        message && message->fds.size() == 1) {
      return std::move(message->fds[0]);
    }
  }
  return FailErrno(ENOENT, "fetch a parked file");
}

}  // namespace ssi
