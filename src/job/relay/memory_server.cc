#include "job/relay/memory_server.h"

#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <span>
#include <utility>
#include <vector>

#include "base/unix_socket.h"
#include "checkpoint/memory/job_pre_copy.h"
#include "process/procfs/processes.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

std::vector<HostPid> LivingBelow(HostPid supervisor) {
  std::vector<HostPid> found;
  std::vector<pid_t> parents = {Raw(supervisor)};
  while (!parents.empty()) {
    const pid_t parent = parents.back();
    parents.pop_back();
    for (pid_t child : ChildrenOf(parent)) {
      parents.push_back(child);
      if (!HasExited(HostPid{child})) {
        found.push_back(HostPid{child});
      }
    }
  }
  return found;
}

}  // namespace

Status InstallMemory(memory::MemoryReceiver& memory, HostPid supervisor) {
  return checkpoint::InstallPages(memory, LivingBelow(supervisor));
}

std::string MemorySocketIn(const std::string& directory) {
  return directory + "/memory";
}

MemoryServer::MemoryServer(Loop& loop, UniqueFd listener,
                           memory::MemoryReceiver& memory)
    : listener_(std::move(listener)),
      memory_(memory),
      watch_(loop, listener_.get(), [this] { OnRelay(); }) {}

// Only this user can access the socket's directory.
void MemoryServer::OnRelay() {
  UniqueFd relay(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  pid_t supervisor = 0;
  auto asked = relay.valid() ? ReceiveWithFds(relay.get(), sizeof supervisor)
                             : std::unexpected(SystemError(errno, "accept"));
  if (!asked || asked->data.size() != sizeof supervisor) {
    return;
  }
  std::memcpy(&supervisor, asked->data.data(), sizeof supervisor);
  auto given = InstallMemory(memory_, HostPid{supervisor});
  const std::string answer = given ? "given" : given.error().message;
  (void)SendWithFds(relay.get(), std::as_bytes(std::span(answer)), {});
}

Status RequestMemory(const std::string& directory, HostPid supervisor) {
  constexpr std::size_t kMaxReplyBytes = 4096;
  SSI_ASSIGN(UniqueFd socket, ConnectUnix(MemorySocketIn(directory)));
  const pid_t pid = Raw(supervisor);
  SSI_TRY(SendWithFds(socket.get(), std::as_bytes(std::span(&pid, 1)), {}));
  SSI_ASSIGN(auto answer, ReceiveWithFds(socket.get(), kMaxReplyBytes));
  const std::string words(reinterpret_cast<const char*>(answer.data.data()),
                          answer.data.size());
  return words == "given"
             ? Status()
             : Fail(ErrorCode::kGone, "its memory is unavailable: {}", words);
}

}  // namespace ssi
