#include "remote/sandbox/sandbox.h"

#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <string>

#include "base/disabled_features.h"
#include "base/files.h"
#include "base/unix_socket.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"
#include "process/tracing/agent_site.h"
#include "remote/sandbox/sandbox_protocol.h"

namespace ssi {

namespace {

Result<ClockOffsets> ParseOffsets(const std::string& text) {
  ClockOffsets offsets;
  for (auto [name, field] : {std::pair("monotonic", &offsets.monotonic),
                             std::pair("boottime", &offsets.boot)}) {
    auto at = text.find(name);
    long long seconds = 0;
    long long nanoseconds = 0;
    if (at == std::string::npos ||
        std::sscanf(text.c_str() + at + std::strlen(name), "%lld %lld",
                    &seconds, &nanoseconds) != 2) {
      return Fail(ErrorCode::kUnsupported, "timens_offsets: {}", text);
    }
    *field =
        std::chrono::seconds(seconds) + std::chrono::nanoseconds(nanoseconds);
  }
  return offsets;
}

std::string FormatOffset(const char* name, std::chrono::nanoseconds offset) {
  const timespec parts = InTimespec(offset);
  return fmt::format("{} {} {}\n", name, parts.tv_sec, parts.tv_nsec);
}

Result<HostPid> PidOf(const UniqueFd& pid_fd) {
  const FdInfo info = FdInfo::ReadOwn(pid_fd.get());
  const auto pid = ParseNumber<pid_t>(StatusField(info.text, "Pid"));
  if (!pid || *pid <= 0) {
    return Fail(ErrorCode::kGone, "the new process is gone");
  }
  return HostPid{*pid};
}

}  // namespace

// The process group id is init's pid, which is not reused until init is reaped.
bool KillSandboxOf(const UniqueFd& init_pid_fd) {
  auto init = PidOf(init_pid_fd);
  if (init) {
    ::kill(-Raw(*init), SIGKILL);
  }
  return ::syscall(SYS_pidfd_send_signal, init_pid_fd.get(), SIGKILL, nullptr,
                   0) == 0;
}

Result<ClockOffsets> OwnClockOffsets() {
  SSI_ASSIGN(std::string text, ReadFile("/proc/self/timens_offsets"));
  return ParseOffsets(text);
}

Sandbox::~Sandbox() {
  if (init_pid_fd_.valid()) {
    Kill();
  }
}

void Sandbox::Kill() {
  if (!init_pid_fd_.valid()) {
    return;
  }
  ::kill(-Raw(init_pid_), SIGKILL);
  ::kill(Raw(init_pid_), SIGKILL);  // it may have no group yet
  while (::waitpid(Raw(init_pid_), nullptr, __WALL) < 0 && errno == EINTR) {
  }
  init_pid_fd_.Reset();
}

Result<ReceivedMessage> Sandbox::Ask(const InitRequest& request,
                                     std::span<const int> fds,
                                     const std::string& what) {
  SSI_TRY(
      SendWithFds(socket_.get(), std::as_bytes(std::span(&request, 1)), fds));
  SSI_ASSIGN(auto answer, ReceiveWithFds(socket_.get(), sizeof(InitReply)));
  InitReply reply{};
  if (answer.data.size() != sizeof reply) {
    return Fail(ErrorCode::kGone, "{}: the sandbox's init died", what);
  }
  std::memcpy(&reply, answer.data.data(), sizeof reply);
  if (reply.result < 0) {
    return FailErrno(static_cast<int>(-reply.result), "sandbox: {}", what);
  }
  return answer;
}

Status Sandbox::SetClockOffsets(const ClockOffsets& offsets) {
  if (IsFeatureDisabled("time_namespace")) {
    return FailErrno(EINVAL, "sandbox: create a time namespace");
  }
  InitRequest request{};
  request.command = InitCommand::kNewTime;
  SSI_TRY(Ask(request, {}, "create a time namespace"));
  return WriteProcFile(ProcPath(init_pid_, "timens_offsets"),
                       FormatOffset("monotonic", offsets.monotonic) +
                           FormatOffset("boottime", offsets.boot));
}

Result<SpawnedProcess> Sandbox::Spawn(HomePid pid, RemoteAddr code) {
  const bool numbered = HasNamespaces(kind_);
  if (numbered && IsFeatureDisabled("set_tid")) {
    return FailErrno(EINVAL, "sandbox: create process {}", Raw(pid));
  }
  SSI_ASSIGN(UniqueFd memory, MakeMemFd("ssi-window"));
  if (::ftruncate(memory.get(), kWindowSize) != 0) {
    return FailErrno(errno, "size of an agent's window");
  }
  SSI_ASSIGN(auto files, MakeSocketPair(SOCK_SEQPACKET));
  RemoteAddr window_at = code + kAgentCodeSize;
  InitRequest request{InitCommand::kSpawn, numbered ? Raw(pid) : 0,
                      Raw(code),           Raw(window_at),
                      kWindowSize,         0};
  std::array fds{memory.get(), files.second.get()};
  SSI_ASSIGN(auto answer,
             Ask(request, fds, fmt::format("create process {}", Raw(pid))));
  if (answer.fds.size() != 1) {
    return Fail(ErrorCode::kGone, "the sandbox's init sent no pidfd");
  }
  SSI_ASSIGN(HostPid host_pid, PidOf(answer.fds[0]));
  SSI_ASSIGN(auto site, AgentSite::Map(memory, code, 1));
  return SpawnedProcess{host_pid, std::move(answer.fds[0]), std::move(site),
                        std::move(files.first)};
}

Result<Sandbox::Held> Sandbox::Hold(const UniqueFd& listener) {
  InitRequest request{};
  request.command = InitCommand::kHold;
  std::array fds{listener.get()};
  SSI_ASSIGN(auto answer, Ask(request, fds, "hold the listener"));
  InitReply reply{};
  std::memcpy(&reply, answer.data.data(), sizeof reply);
  return Held{init_pid_, static_cast<int>(reply.result)};
}

void Sandbox::LetGo(const Held& held) {
  if (held.init == init_pid_ && held.number > kInitSocket) {
    InitRequest request{};
    request.command = InitCommand::kLetGo;
    request.pid = held.number;
    (void)SendWithFds(socket_.get(), std::as_bytes(std::span(&request, 1)), {});
  }
}

Result<UniqueFd> Sandbox::TakeFileDevice() {
  if (!HasNamespaces(kind_)) {
    return Fail(ErrorCode::kUnsupported, "no mount without namespaces");
  }
  auto device = PidFdGetFd(init_pid_fd_.get(), kFileDevice);
  LetGo({init_pid_, kFileDevice});
  return device;
}

Result<UniqueFd> Sandbox::OpenFile(std::uint64_t name) {
  InitRequest request{};
  request.command = InitCommand::kOpen;
  request.file = name;
  SSI_ASSIGN(auto answer, Ask(request, {}, "open a home node file"));
  if (answer.fds.size() != 1) {
    return Fail(ErrorCode::kGone, "the sandbox's init sent no file");
  }
  return std::move(answer.fds[0]);
}

bool Sandbox::Serves() const {
  pollfd look{socket_.get(), POLLRDHUP, 0};
  return ::poll(&look, 1, 0) == 0;
}

bool Sandbox::TryReap() {
  if (init_pid_fd_.valid()) {
    ::kill(-Raw(init_pid_), SIGKILL);  // without namespaces guests outlive init
  }
  if (init_pid_fd_.valid() &&
      ::waitpid(Raw(init_pid_), nullptr, __WALL | WNOHANG) != 0) {
    init_pid_fd_.Reset();
  }
  return !init_pid_fd_.valid();
}

Status SendFile(const UniqueFd& file_socket, const UniqueFd& file) {
  std::array<std::byte, 1> data{};
  std::array fds{file.get()};
  return SendWithFds(file_socket.get(), data, fds);
}

}  // namespace ssi
