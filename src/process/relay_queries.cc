#include "process/relay_queries.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>

#include "base/unix_socket.h"

namespace ssi {

namespace {

constexpr std::size_t kMaxQueryBytes = 128 << 10;
constexpr timeval kAnswerTimeout{5, 0};

int relay_socket = -1;

std::vector<std::string>& PipesRelayedToFiles() {
  static std::vector<std::string> pipes;
  return pipes;
}

bool CarriesOutput(RelayQuery query) {
  return query == RelayQuery::kWriteOutput ||
         query == RelayQuery::kFilterAppend || query == RelayQuery::kAppend;
}

}  // namespace

void UseRelay(int socket, std::vector<std::string> file_outputs) {
  relay_socket = socket;
  PipesRelayedToFiles() = std::move(file_outputs);
}

bool IsRelayedToFile(std::string_view pipe) {
  return std::ranges::contains(PipesRelayedToFiles(), pipe);
}

bool HasRelay() {
  return relay_socket >= 0;
}

// Each query brings a socket for its answer, so threads need no lock, and a
// late answer cannot be taken for that of the next query.
Result<std::string> AskRelay(RelayQuery query, std::string_view text, int fd) {
  SSI_ASSIGN(auto sockets, MakeSocketPair(SOCK_STREAM));
  const int ours = sockets.first.get();
  if (!CarriesOutput(query)) {
    ::setsockopt(ours, SOL_SOCKET, SO_RCVTIMEO, &kAnswerTimeout,
                 sizeof kAnswerTimeout);
  }
  std::string message(1, static_cast<char>(query));
  message += text;
  const std::array fds = {sockets.second.get(), fd};
  SSI_TRY(SendWithFds(relay_socket, std::as_bytes(std::span(message)),
                      std::span(fds).first(fd < 0 ? 1 : 2)));
  sockets.second.Reset();
  std::size_t size = 0;
  SSI_TRY(ReadAll(ours, &size, sizeof size));
  std::string answer(size, '\0');
  SSI_TRY(ReadAll(ours, answer.data(), size));
  return answer;
}

Result<std::string> AskRelayAbout(HostPid process, RelayQuery query,
                                  std::string_view text) {
  SSI_ASSIGN(const UniqueFd pid_fd, PidFdOpen(Raw(process)));
  return AskRelay(query, text, pid_fd.get());
}

void ReceivedQuery::Answer(std::string_view answer) const {
  const std::size_t size = answer.size();
  if (WriteAll(answer_socket.get(), &size, sizeof size)) {
    (void)WriteAll(answer_socket.get(), answer.data(), size);
  }
}

bool ServeRelayQuery(const UniqueFd& socket,
                     const std::function<void(ReceivedQuery)>& on_query) {
  if (pollfd waits{socket.get(), POLLIN, 0}; ::poll(&waits, 1, 0) <= 0) {
    return true;
  }
  auto message = ReceiveWithFds(socket.get(), kMaxQueryBytes);
  if (!message || message->data.empty() || message->fds.empty()) {
    return false;
  }
  auto& [data, fds] = *message;
  fds.resize(2);
  on_query({static_cast<RelayQuery>(data[0]),
            {reinterpret_cast<const char*>(data.data()) + 1, data.size() - 1},
            std::move(fds[1]),
            std::move(fds[0])});
  return true;
}

}  // namespace ssi
