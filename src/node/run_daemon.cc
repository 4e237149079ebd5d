// Process setup for a Daemon: loading the key, logging and daemonizing.
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <filesystem>

#include <spdlog/spdlog.h>

#include "base/cpus.h"
#include "base/files.h"
#include "base/log.h"
#include "base/paths.h"
#include "checkpoint/criu/kerndat_cache.h"
#include "deputy/stand_in/yama.h"
#include "node/daemon.h"
#include "node/hosting/sessions.h"
#include "node/membership/self.h"
#include "proto/key_line.h"
#include "proto/task_numbers.h"

namespace ssi {

namespace {

// Forks. The parent waits until the child is ready or fails, and exits
// accordingly. Returns, in the child only, the pipe on which to report
// readiness.
UniqueFd Daemonize() {
  std::array<int, 2> fds{};
  if (::pipe2(fds.data(), O_CLOEXEC) != 0) {
    return UniqueFd();
  }
  pid_t pid = ::fork();
  if (pid != 0) {
    ::close(fds[1]);
    char good = 0;
    _exit(::read(fds[0], &good, 1) == 1 ? 0 : 1);
  }
  ::setsid();
  ::close(fds[0]);
  return UniqueFd(fds[1]);
}

// Redirects the output of the daemon and its supervisors to the log, so that
// none of them holds the terminal. Returns the original stderr.
Result<UniqueFd> DetachStdio(const std::string& log_path) {
  SSI_ASSIGN(UniqueFd null, Open("/dev/null", O_RDONLY));
  SSI_ASSIGN(UniqueFd log, Open(log_path, O_WRONLY | O_CREAT | O_APPEND, 0600));
  UniqueFd terminal(::fcntl(2, F_DUPFD_CLOEXEC, 3));
  ::dup2(null.get(), 0);
  ::dup2(log.get(), 1);
  ::dup2(log.get(), 2);
  return terminal;
}

// `path` is the value of --key: empty for the default, "-" for standard input.
Result<proto::Key> ReadKey(const std::string& path) {
  if (path == "-") {
    return proto::ReadKeyLine(STDIN_FILENO, "standard input");
  }
  std::string file = path;
  if (file.empty()) {
    SSI_ASSIGN(file, DefaultKeyPath());
  }
  auto key = proto::Key::Load(file);
  if (!key) {
    return Fail(
        key.error().code,
        "{}{}; create a key with `ssictl init` and copy it to every node",
        key.error().message, path.empty() ? HomeNote() : "");
  }
  return key;
}

Result<proto::Key> ReadPoolKey(const std::string& path) {
  auto key = proto::Key::Load(path);
  if (!key) {
    return Fail(key.error().code,
                "cannot join home: {}; the pool's directory must be on a file "
                "system that the compute nodes share",
                key.error().message);
  }
  return key;
}

Status Serve(DaemonOptions options, const UniqueFd& background) {
  // Probe the sandbox first: the child of a non-dumpable process cannot write
  // its own uid_map unless it runs as root (proc(5)).
  const auto sandbox = StrongestSandbox(
      options.weak_sandbox ? SandboxKind::kFilter : SandboxKind::kLandlock);
  SSI_ASSIGN(proto::Key key, options.allocation.is_worker()
                                 ? ReadPoolKey(options.key_path)
                                 : ReadKey(options.key_path));
  // Keeps other processes from reading the key from memory.
  ::prctl(PR_SET_DUMPABLE, 0);
  PinTo(0, options.cpus);  // inherited by all guests
  RaiseDaemonFileLimit();
  Loop loop;
  const Loop::Work work(loop);
  int ready_fd = options.ready_fd;
  std::string name = options.name;
  std::string log_path = RuntimeDir() + "/ssid.log";
  UniqueFd terminal;
  if (background.valid()) {
    SSI_ASSIGN(terminal, DetachStdio(log_path));
  }
  options.sandbox = AnnounceSandbox(sandbox);
  if (const auto why = options.adopt ? WhyNothingIsAdopted() : "";
      !why.empty()) {
    spdlog::warn("{}", why);
  }
  Daemon daemon(loop, std::move(options), std::move(key));
  if (auto started = daemon.Start(); !started) {
    if (terminal.valid()) {
      ::dup2(terminal.get(), 2);
    }
    if (started.error().sys_errno == EADDRINUSE) {
      return Fail(ErrorCode::kDenied,
                  "{}; if that is your ssid, `ssictl nodes` shows it; "
                  "otherwise choose another port: --listen 0.0.0.0:PORT",
                  started.error().message);
    }
    return started;
  }
  if (ready_fd >= 0) {
    std::string line = fmt::format("{} {}\n", ::getpid(), daemon.address());
    (void)WriteAll(ready_fd, line.data(), line.size());
    ::close(ready_fd);
  }
  if (background.valid()) {
    SSI_TRY(LogToFile("ssid", log_path, LogLevel::kInfo));
    std::string line = fmt::format("ssid: node {} listens on {}; log {}\n",
                                   name, daemon.address(), log_path);
    (void)WriteAll(terminal.get(), line.data(), line.size());
    terminal.Reset();
    (void)!::write(background.get(), "y", 1);
  }
  loop.run();
  spdlog::info("ends");
  return {};
}

// A worker inherits home's environment, and may share its machine with others.
Status ServeAsWorker(DaemonOptions options) {
  std::string directory = fmt::format("/tmp/ssi-{}-worker-XXXXXX", ::getuid());
  if (::mkdtemp(directory.data()) == nullptr) {
    return FailErrno(errno, "create {}", directory);
  }
  ::setenv("SSI_RUNTIME_DIR", directory.c_str(), 1);
  ::unsetenv("SSI_CONTROL");
  ::setenv(proto::kWorkerStartVariable,
           std::to_string(SystemClock().Real().count()).c_str(), 1);
  Status status = Serve(std::move(options), UniqueFd());
  std::error_code ignored;
  std::filesystem::remove_all(directory, ignored);
  return status;
}

}  // namespace

int RunDaemon(DaemonOptions options) {
  LogToStderr("ssid", LogLevel::kInfo);
  // Name resolution blocks the event loop, which must not stall for longer than
  // the other nodes' timeouts (resolv.conf(5)).
  ::setenv("RES_OPTIONS", "timeout:1 attempts:1", 0);
  UniqueFd background;
  if (!options.foreground) {
    if (auto status = MakePrivateDir(RuntimeDir()); !status) {
      spdlog::error("{}", status.error().message);
      return 1;
    }
    background = Daemonize();
  }
  // An inherited SIG_IGN would discard the exit statuses of children.
  (void)::signal(SIGCHLD, SIG_DFL);
  (void)BlockSignals(
      {SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGPIPE, SIGUSR1, SIGUSR2});
  const Status status = options.allocation.is_worker()
                            ? ServeAsWorker(std::move(options))
                            : Serve(std::move(options), background);
  if (!status) {
    spdlog::error("{}", status.error().message);
    return 1;
  }
  checkpoint::KerndatCache::Forget();  // direct tasks leave it for each other
  if (auto dir = SlurmJobDir(); !dir.empty() && dir == RuntimeDir()) {
    std::error_code ignored;
    std::filesystem::remove_all(dir, ignored);
  }
  return 0;
}

}  // namespace ssi
