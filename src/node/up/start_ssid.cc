#include "node/up/start_ssid.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <utility>

#include "base/files.h"
#include "base/paths.h"
#include "base/spawn.h"
#include "base/unix_socket.h"
#include "base/version.h"
#include "node/control/control_client.h"
#include "node/hosting/releases.h"
#include "process/procfs/proc_files.h"
#include "proto/find_daemon.h"
#include "proto/key_line.h"

namespace ssi::up {

namespace {

using namespace std::chrono_literals;

constexpr int kExitLimitMs = 10000;

// Returns the read end of a pipe that holds the key and then end of file.
Result<UniqueFd> PipeWith(const proto::Key& key) {
  SSI_ASSIGN(Pipe pipe, MakePipe());
  const std::string line = proto::KeyLine(key);
  SSI_TRY(WriteAll(pipe.in.get(), line.data(), line.size()));
  return std::move(pipe.out);
}

// Lets nodes run this release's supervisors after a later upgrade.
std::string PathOfSsid() {
  (void)RememberRelease(SSI_VERSION);
  return ProgramDirectory() + "/ssid";
}

// Returns the last line of `file`, without the "ssid: " prefix.
std::string LastLine(int file) {
  auto text = ReadFile(fmt::format("/proc/self/fd/{}", file)).value_or("");
  while (text.ends_with('\n')) {
    text.pop_back();
  }
  text = text.substr(text.rfind('\n') + 1);
  constexpr std::string_view kName = "ssid: ";
  return text.starts_with(kName) ? text.substr(kName.size()) : text;
}

// Waits until ssid exits or daemonizes. Its last line is the result or the
// error.
Result<std::string> RunSsid(const std::string& program,
                            const std::vector<std::string>& words,
                            const UniqueFd& input) {
  SSI_ASSIGN(UniqueFd said, MakeMemFd("ssid"));
  SSI_ASSIGN(pid_t child,
             Spawn(words, {.streams = {input.get(), said.get(), said.get()},
                           .program = program}));
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  std::string text = LastLine(said.get());
  if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) {
    return Fail(ErrorCode::kSystem, "{}",
                text.empty() ? "ssid exited without a message" : text);
  }
  return text;
}

}  // namespace

Result<std::optional<RunningSsid>> FindSsid() {
  auto socket = proto::ConnectToDaemon(ControlSocketPaths());
  if (!socket) {
    return std::nullopt;
  }
  SSI_ASSIGN(auto peer, CredentialsOf(socket->get()));
  SSI_ASSIGN(auto process, ProcessHandle::Open(peer.pid));
  return RunningSsid{peer.pid, std::move(process)};
}

bool IsStartedHere(const RunningSsid& ssid) {
  using namespace std::string_view_literals;
  auto words = ReadProc(HostPid{ssid.pid}, "cmdline");
  return !words || words->empty() ||
         words->find("\0--key\0-\0"sv) != std::string::npos;
}

Result<wire::NodeInfo> QueryNodeInfo(const RunningSsid& ssid) {
  wire::Request request;
  request.mutable_status();
  auto answer = AskDaemon(ControlSocketPaths(), request);
  if (!answer) {
    return Fail(ErrorCode::kGone,
                "the ssid running there (process {}) does not answer; stop it "
                "with `kill -KILL {}`",
                ssid.pid, ssid.pid);
  }
  return answer->status().info();
}

Result<UniqueFd> LockStart(const FileLockHooks& hooks) {
  SSI_TRY(MakePrivateDir(RuntimeDir()));
  return AcquireFileLock(RuntimeDir() + "/start.lock", hooks);
}

Status StartSsid(const proto::Key& key, const std::vector<std::string>& options,
                 Logout logout) {
  SSI_ASSIGN(UniqueFd input, PipeWith(key));
  std::string program = PathOfSsid();
  std::vector<std::string> words = {"ssid"};
  if (logout != Logout::kKillsNothing) {
    words = UserScopePrefix();
    words.push_back(std::exchange(program, words[0]));
  }
  words.insert(words.end(), {"--key", "-"});
  words.insert(words.end(), options.begin(), options.end());
  SSI_TRY(RunSsid(program, words, input));
  return {};
}

Status CheckSsidOptions(const std::vector<std::string>& options) {
  SSI_ASSIGN(const UniqueFd input, Open("/dev/null", O_RDONLY));
  std::vector<std::string> words = {"ssid", "--check-options"};
  words.insert(words.end(), options.begin(), options.end());
  SSI_ASSIGN(const std::string said,
             RunSsid(ProgramDirectory() + "/ssid", words, input));
  return said == kOptionsAreValid
             ? Status()
             : Fail(ErrorCode::kInvalid,
                    "--help and --version start no daemon");
}

Error ExecSsid(const proto::Key& key, const std::vector<std::string>& options,
               UniqueFd told) {
  auto input = PipeWith(key);
  if (!input) {
    return input.error();
  }
  ::dup2(input->get(), STDIN_FILENO);
  ::fcntl(told.get(), F_SETFD, 0);
  const std::string program = PathOfSsid();
  std::vector<std::string> words = {"ssid",       "--key",
                                    "-",          "--foreground",
                                    "--ready-fd", std::to_string(told.get())};
  words.insert(words.end(), options.begin(), options.end());
  ::execv(program.c_str(), ArgumentsOf(words).data());
  return SystemError(errno, "execute " + program);
}

bool AwaitExit(const RunningSsid& ssid) {
  return ssid.process.AwaitExit(std::chrono::milliseconds(kExitLimitMs));
}

Status EndSsid(const RunningSsid& ssid, double limit_seconds) {
  wire::Request request;
  request.mutable_leave()->set_limit_seconds(limit_seconds);
  auto left = AskDaemon(ControlSocketPaths(), request,
                        std::chrono::duration_cast<std::chrono::milliseconds>(
                            std::chrono::duration<double>(limit_seconds) + 5s));
  if (left && AwaitExit(ssid)) {
    return {};
  }
  SSI_TRY(ssid.process.Kill());
  if (!AwaitExit(ssid)) {
    return Fail(ErrorCode::kSystem, "process {} did not exit after SIGKILL",
                ssid.pid);
  }
  return {};
}

}  // namespace ssi::up
