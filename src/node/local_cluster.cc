#include "node/local_cluster.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <sstream>

#include "base/cpus.h"
#include "base/files.h"
#include "base/paths.h"
#include "base/spawn.h"
#include "base/unique_fd.h"
#include "checkpoint/criu/find_criu.h"
#include "fs/shared/canonical_paths.h"
#include "node/control/control_client.h"
#include "node/hosting/speed.h"
#include "node/local_view.h"
#include "node/membership/self.h"
#include "node/options.h"
#include "process/procfs/stat_fields.h"
#include "proto/key.h"
#include "proto/states.h"
#include "remote/sandbox/sandbox_kind.h"

namespace ssi {

namespace {

// Clock offset between consecutive nodes: large enough to expose a missing
// clock adjustment.
constexpr std::chrono::seconds kClockStep{1000};
constexpr int kStartLimitMs = 30000;

std::string Directory() {
  return RuntimeDir() + "/local";
}
std::string ListPath(const std::string& directory) {
  return directory + "/nodes";
}

// One line per node: name, pid, start time, address, control socket. The start
// time guards against pid reuse.
struct Entry {
  LocalNode node;
  std::uint64_t started = 0;
};

std::uint64_t StartTime(pid_t pid) {
  auto stat = StatFields::Read(HostPid{pid});
  constexpr std::size_t kStartTime = 22;
  return stat && stat->state() != 'Z' ? stat->Unsigned(kStartTime).value_or(0)
                                      : 0;
}

// The listed pids get killed, so no other user must be able to write the list.
Result<std::string> ReadTrustedList(const std::string& directory) {
  SSI_TRY(CheckPrivateDir(directory));
  return ReadFile(ListPath(directory));
}

Result<std::vector<Entry>> ReadList(const std::string& directory) {
  auto text = ReadTrustedList(directory);
  if (!text) {
    return Fail(ErrorCode::kGone,
                "no local cluster is up (ssictl local up starts one)");
  }
  std::vector<Entry> entries;
  std::istringstream stream(*text);
  for (Entry entry; stream >> entry.node.name >> entry.node.pid >>
                    entry.started >> entry.node.address >>
                    entry.node.control;) {
    entries.push_back(entry);
  }
  return entries;
}

// Tries all runtime directories: the cluster may have been started in a login
// session while this process is a cron job.
std::string FindClusterDirectory() {
  for (const auto& dir : RuntimeDirs()) {
    if (ReadTrustedList(dir + "/local")) {
      return dir + "/local";
    }
  }
  return Directory();
}

Status WriteList(const std::vector<Entry>& entries) {
  std::string text;
  for (const auto& entry : entries) {
    text += fmt::format("{} {} {} {} {}\n", entry.node.name, entry.node.pid,
                        entry.started, entry.node.address, entry.node.control);
  }
  return WriteFileAtomically(ListPath(Directory()), text, 0600);
}

bool Runs(const Entry& entry) {
  return entry.started != 0 && StartTime(entry.node.pid) == entry.started;
}

std::vector<unsigned> ShareOf(unsigned index, const LocalOptions& options) {
  const auto cpus = options.cpus.empty() ? AllowedCpus() : options.cpus;
  const unsigned nodes = options.nodes;
  std::vector<unsigned> share;
  for (std::size_t i = 0; i < cpus.size(); ++i) {
    bool mine = cpus.size() >= nodes ? i * nodes / cpus.size() == index
                                     : i == index % cpus.size();
    if (mine) {
      share.push_back(cpus[i]);
    }
  }
  return share;
}

struct NodePlan {
  unsigned index = 0;
  std::string name;
  std::string runtime_dir;
  std::vector<std::string> arguments;
  bool own_view = false;
  std::vector<std::string> keep;  // directories visible in its own view
};

NodePlan PlanOf(unsigned index, const LocalOptions& options,
                const std::string& join) {
  NodePlan plan;
  plan.index = index;
  plan.name = fmt::format("n{}", index + 1);
  plan.runtime_dir =
      index == 0 ? RuntimeDir() : fmt::format("{}/{}", Directory(), plan.name);
  std::uint64_t memory =
      options.memory != 0 ? options.memory : MemoryTotal({}) / options.nodes;
  plan.arguments = {"ssid",
                    "--name",
                    plan.name,
                    "--listen",
                    "127.0.0.1:0",
                    "--key",
                    Directory() + "/key",
                    "--foreground",
                    "--accept-jobs",
                    "--cpus",
                    FormatCpuList(ShareOf(index, options)),
                    "--memory-size",
                    std::to_string(memory),
                    "--speed",
                    fmt::format("{:.2f}", SpeedOfCpu(SpeedPath())),
                    "--owner",
                    options.owner,
                    "--grace",
                    fmt::format("{}", options.grace_seconds)};
  if (options.cpus.empty() && options.balance) {
    plan.arguments.insert(plan.arguments.end(),
                          {"--home-cpus", FormatCpuList(AllowedCpus())});
  }
  if (!options.balance) {
    plan.arguments.emplace_back("--no-balance");
  }
  if (options.login_node && index == 0) {
    plan.arguments.emplace_back("--login-node");
  }
  if (options.weak_sandbox) {
    plan.arguments.emplace_back("--weak-sandbox");
  }
  plan.keep = CanonicalPaths(options.shared);
  for (const auto& directory : plan.keep) {
    plan.arguments.insert(plan.arguments.end(), {"--dfsa", directory});
  }
  // Also keep the unresolved paths: a job's environment refers to the symlinks.
  for (const auto& directory : options.shared) {
    std::error_code unused;
    plan.keep.push_back(std::filesystem::absolute(directory, unused));
  }
  if (!join.empty()) {
    plan.arguments.insert(plan.arguments.end(), {"--join", join});
    plan.arguments.insert(plan.arguments.end(), options.more.begin(),
                          options.more.end());
  }
  return plan;
}

// Runs in the child. `binary` is an fd for ssid, because its path may become
// hidden.
[[noreturn]] void RunNode(const NodePlan& plan, int binary, int log,
                          int ready) {
  auto fail = [](const std::string& text) {
    (void)!::write(2, text.data(), text.size());
    ::_exit(1);
  };
  ::dup2(log, 1);
  ::dup2(log, 2);
  ::setsid();
  if (plan.own_view) {
    LocalView view;
    view.host_name = plan.name;
    view.clock_ahead = kClockStep * plan.index;
    view.keep = plan.keep;
    view.keep.push_back(RuntimeDir());
    // `ssictl get-criu` installs it in the user's home directory.
    if (auto criu = checkpoint::FindCriu()) {
      view.keep.push_back(std::filesystem::path(criu->path).parent_path());
    }
    if (auto status = EnterLocalView(view); !status) {
      fail(fmt::format("{}\n", status.error().message));
    }
  }
  // A new time namespace applies only to children.
  if (plan.index > 0 && ::fork() != 0) {
    ::_exit(0);
  }
  // The first node uses the default directory, like any other ssid.
  if (plan.index > 0) {
    ::setenv("SSI_RUNTIME_DIR", plan.runtime_dir.c_str(), 1);
  }
  ::unsetenv("SSI_CONTROL");
  // For tests: features to hide and faults to inject on the other nodes. A
  // "NAME:" prefix restricts the value to one node.
  for (const char* name : {"SSI_PROBE", "SSI_FAULT", "SSI_REALTIME_AHEAD"}) {
    std::string local = std::string("SSI_LOCAL_") + (name + 4);
    const char* value = std::getenv(local.c_str());
    if (plan.index == 0 || value == nullptr) {
      continue;
    }
    std::string_view text = value;
    auto colon = text.find(':');
    if (colon == std::string_view::npos) {
      ::setenv(name, value, 1);
    } else if (text.substr(0, colon) == plan.name) {
      ::setenv(name, value + colon + 1, 1);
    }
  }
  ::fcntl(ready, F_SETFD, 0);
  std::vector<std::string> words = plan.arguments;
  words.insert(words.end(), {"--ready-fd", std::to_string(ready)});
  ::fexecve(binary, ArgumentsOf(words).data(), environ);
  fail(fmt::format("execute ssid: {}\n", std::strerror(errno)));
  ::_exit(1);
}

Result<UniqueFd> OpenSsid(const LocalOptions& options) {
  return Open(
      options.ssid.empty() ? ProgramDirectory() + "/ssid" : options.ssid,
      O_RDONLY);
}

// Reads the line "PID ADDRESS" that a daemon writes when it is ready.
Result<std::string> ReadReady(int fd) {
  std::string line;
  for (;;) {
    pollfd ready{fd, POLLIN, 0};
    if (::poll(&ready, 1, kStartLimitMs) != 1) {
      return Fail(ErrorCode::kGone, "it did not start within {} s",
                  kStartLimitMs / 1000);
    }
    char byte = 0;
    ssize_t n = ::read(fd, &byte, 1);
    if (n <= 0) {
      return Fail(ErrorCode::kGone, "it exited immediately");
    }
    if (byte == '\n') {
      return line;
    }
    line += byte;
  }
}

Result<Entry> StartNode(const NodePlan& plan, const LocalOptions& options) {
  SSI_TRY(MakePrivateDir(plan.runtime_dir));
  std::string log_path = fmt::format("{}/{}.log", Directory(), plan.name);
  SSI_ASSIGN(UniqueFd log,
             Open(log_path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND, 0600));
  SSI_ASSIGN(UniqueFd binary, OpenSsid(options));
  std::array<int, 2> fds{};
  if (::pipe2(fds.data(), O_CLOEXEC) != 0) {
    return FailErrno(errno, "pipe");
  }
  UniqueFd ready(fds[0]);
  pid_t pid = ::fork();
  if (pid < 0) {
    return FailErrno(errno, "fork");
  }
  if (pid == 0) {
    ::close(fds[0]);
    RunNode(plan, binary.get(), log.get(), fds[1]);
  }
  ::close(fds[1]);
  auto line = ReadReady(ready.get());
  if (!line) {
    ::kill(-pid, SIGKILL);  // the group, in case it has forked
    ::kill(pid, SIGKILL);   // in case it has not called setsid
    ::waitpid(pid, nullptr, 0);
    auto text = ReadFile(log_path);
    return Fail(ErrorCode::kSystem, "node {}: {}; its log {} says: {}",
                plan.name, line.error().message, log_path,
                text ? *text : "nothing");
  }
  if (plan.index > 0) {
    ::waitpid(pid, nullptr, 0);
  }
  Entry entry;
  entry.node.name = plan.name;
  std::istringstream stream(*line);
  stream >> entry.node.pid >> entry.node.address;
  entry.node.control = plan.runtime_dir + "/control";
  entry.started = StartTime(entry.node.pid);
  return entry;
}

// Waits until every node sees every other node as up.
Status WaitUntilJoined(const std::vector<Entry>& entries) {
  constexpr int kTries = 500;
  constexpr long kPauseNs = 20'000'000;
  for (int i = 0; i < kTries; ++i) {
    std::size_t complete = 0;
    for (const auto& entry : entries) {
      wire::Request request;
      request.mutable_nodes();
      auto response = AskDaemon(entry.node.control, request);
      if (!response) {
        return std::unexpected(response.error());
      }
      const auto& nodes = response->nodes().nodes();
      auto up = std::count_if(nodes.begin(), nodes.end(), [](const auto& node) {
        return GetState(node) == NodeState::kUp;
      });
      complete += static_cast<std::size_t>(up) == entries.size() ? 1U : 0U;
    }
    if (complete == entries.size()) {
      return {};
    }
    timespec pause{0, kPauseNs};
    ::nanosleep(&pause, nullptr);
  }
  return Fail(ErrorCode::kGone, "the nodes cannot find each other; see {}",
              Directory());
}

void TerminateNodes(const std::vector<Entry>& entries) {
  for (int signal : {SIGTERM, SIGTERM, SIGKILL}) {
    for (const auto& entry : entries) {
      if (Runs(entry)) {
        ::kill(entry.node.pid, signal);
      }
    }
    constexpr int kTries = 100;
    constexpr long kPauseNs = 20'000'000;
    for (int i = 0; i < kTries; ++i) {
      // Node 1 is our child if this process has just started it.
      for (const auto& entry : entries) {
        ::waitpid(entry.node.pid, nullptr, WNOHANG);
      }
      if (std::none_of(entries.begin(), entries.end(), Runs)) {
        return;
      }
      timespec pause{0, kPauseNs};
      ::nanosleep(&pause, nullptr);
    }
  }
}

}  // namespace

Result<std::vector<LocalNode>> LocalUp(const LocalOptions& options) {
  if (options.nodes < 1 || options.nodes > 64) {
    return Fail(ErrorCode::kInvalid, "1 to 64 nodes");
  }
  SSI_TRY(MakePrivateDir(RuntimeDir()));
  SSI_TRY(MakePrivateDir(Directory()));
  wire::Request request;
  request.mutable_status();
  // If only the first node has left, the others are found only through the
  // list.
  auto earlier = ReadList(Directory());
  if (AskDaemon(RuntimeDir() + "/control", request) ||
      (earlier && std::any_of(earlier->begin(), earlier->end(), Runs))) {
    return Fail(ErrorCode::kDenied,
                "your ssid is already running on this machine (ssictl local "
                "down stops a local cluster)");
  }
  auto sandbox = StrongestSandbox(SandboxKind::kFilter);
  if (sandbox == SandboxKind::kFilter && !options.weak_sandbox &&
      options.nodes > 1) {
    return Fail(ErrorCode::kUnsupported,
                "this machine allows neither user namespaces nor Landlock, so "
                "only seccomp would isolate guests from your account: add "
                "--weak-sandbox to accept that");
  }
  std::string key_path = Directory() + "/key";
  ::unlink(key_path.c_str());
  SSI_TRY(proto::Key::Generate(key_path));
  std::vector<Entry> entries;
  Status status;
  for (unsigned i = 0; i < options.nodes && status; ++i) {
    NodePlan plan = PlanOf(i, options, i == 0 ? "" : entries[0].node.address);
    plan.own_view = i > 0 && sandbox == SandboxKind::kNamespaces;
    auto entry = StartNode(plan, options);
    if (entry) {
      entries.push_back(*entry);
      status = WriteList(entries);
    } else {
      status = std::unexpected(entry.error());
    }
  }
  if (status) {
    status = WaitUntilJoined(entries);
  }
  if (!status) {
    TerminateNodes(entries);
    ::unlink(ListPath(Directory()).c_str());
    return std::unexpected(status.error());
  }
  std::vector<LocalNode> nodes;
  nodes.reserve(entries.size());
  for (const auto& entry : entries) {
    nodes.push_back(entry.node);
  }
  return nodes;
}

Status LocalDown() {
  std::string directory = FindClusterDirectory();
  SSI_ASSIGN(auto entries, ReadList(directory));
  TerminateNodes(entries);
  // A killed daemon leaves its socket behind.
  for (const auto& entry : entries) {
    ::unlink(entry.node.control.c_str());
  }
  ::unlink(ListPath(directory).c_str());
  return {};
}

Result<std::vector<LocalNode>> LocalStatus() {
  SSI_ASSIGN(auto entries, ReadList(FindClusterDirectory()));
  std::vector<LocalNode> nodes;
  for (const auto& entry : entries) {
    nodes.push_back(entry.node);
    if (!Runs(entry)) {
      nodes.back().pid = -1;
    }
  }
  return nodes;
}

}  // namespace ssi
