// Probes of the sandbox. Its building blocks are tested individually, to show
// which one is refused, and then the real sandbox (remote/sandbox/sandbox.h).
#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <string>

#include "base/clock.h"
#include "base/user_namespace.h"
#include "fs/away/file_server.h"
#include "node/check/check_probes.h"
#include "node/check/probe_helper.h"
#include "process/memory/memory.h"
#include "process/tracing/agent_site.h"
#include "process/tracing/tracee.h"
#include "remote/sandbox/sandbox.h"

namespace ssi::probes {

namespace {

using std::chrono::nanoseconds;
using namespace std::chrono_literals;

struct NamespaceKind {
  int flag;
  const char* name;
};
constexpr std::array kKinds = {
    NamespaceKind{CLONE_NEWPID, "pid"}, NamespaceKind{CLONE_NEWNS, "mount"},
    NamespaceKind{CLONE_NEWNET, "net"}, NamespaceKind{CLONE_NEWIPC, "ipc"},
    NamespaceKind{CLONE_NEWUTS, "uts"}};

// Address of the agent in a sandboxed process.
constexpr RemoteAddr kCode{kSiteFrom};

// Lists the namespace types that are refused even when requested individually.
std::string RefusedKinds() {
  std::string names;
  for (const auto& kind : kKinds) {
    auto helper = Helper::Start([&kind](int) -> int {
      auto done = EnterUserNamespace(kind.flag);
      return done ? 0 : done.error().sys_errno;
    });
    auto code = helper ? helper->ExitCode() : std::unexpected(helper.error());
    if (code && *code != 0) {
      names += fmt::format("{}{} ({})", names.empty() ? "" : ", ", kind.name,
                           ErrnoName(*code));
    }
  }
  return names;
}

// Executes a call in a process that runs nothing but the agent.
Result<std::int64_t> CallInside(SpawnedProcess& process, std::uint64_t nr,
                                const CallArgs& args) {
  AgentCall& call = process.site.window(0).calls()[0];
  call.number = nr;
  call.args = args;
  process.site.window(0).Post(1);
  if (!process.site.window(0).WaitDone(2s)) {
    return Fail(ErrorCode::kGone, "the process in the sandbox does not answer");
  }
  return call.result;
}

nanoseconds MonotonicNow() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  return InNanos(now);
}

// Creates the strongest available sandbox, as ssid does.
Result<Sandbox> Strongest() {
  SSI_ASSIGN(SandboxKind kind, StrongestSandbox(SandboxKind::kFilter));
  return Sandbox::Make(kind);
}

Status Trace(const SpawnedProcess& process, const Tracee& tracee) {
  SSI_TRY(tracee.Interrupt());
  SSI_ASSIGN(Stop stop, tracee.Wait());
  if (stop.kind != Stop::Kind::kInterrupted) {
    return Fail(ErrorCode::kUnsupported, "expected an interrupt stop, got: {}",
                stop.Describe());
  }
  auto code = AgentCode();
  std::vector<std::byte> found(code.size());
  SSI_TRY(ReadMemory(process.pid, kCode, found));
  if (!std::equal(code.begin(), code.end(), found.begin())) {
    return Fail(ErrorCode::kUnsupported, "read the wrong data");
  }
  return {};
}

}  // namespace

Result<Probed> UserNamespace() {
  SSI_TRY(EnterUserNamespace(0));
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, 2> data{};
  if (::syscall(SYS_capget, &header, data.data()) != 0) {
    return FailErrno(errno, "capget");
  }
  if ((data[0].effective & 1U << CAP_SYS_ADMIN) == 0) {
    return Fail(ErrorCode::kDenied, "it gives no capabilities");
  }
  return Probed{};
}

Result<Probed> Namespaces() {
  int all = 0;
  for (const auto& kind : kKinds) {
    all |= kind.flag;
  }
  if (auto done = EnterUserNamespace(all); !done) {
    std::string refused = RefusedKinds();
    return std::unexpected(
        refused.empty() ? done.error()
                        : Error{done.error().code, "refused: " + refused, 0});
  }
  SSI_ASSIGN(auto first, Helper::Start([](int) -> int { return ::getpid(); }));
  SSI_ASSIGN(int pid, first.ExitCode());
  if (pid != 1) {
    return Fail(ErrorCode::kUnsupported, "its first process has pid {}", pid);
  }
  return Probed{};
}

Result<Probed> Mount() {
  SSI_TRY(EnterUserNamespace(CLONE_NEWNS));
  if (!EnterEmptyRoot(0)) {
    return FailErrno(errno, "mount an empty root");
  }
  return Probed{};
}

Result<Probed> WholeSandbox() {
  SSI_ASSIGN(SandboxKind kind, StrongestSandbox(SandboxKind::kFilter));
  const std::string words =
      fmt::format("{}: {}", NameOf(kind), MeaningOf(kind));
  if (kind == SandboxKind::kFilter) {
    return Fail(ErrorCode::kUnsupported, "{}", words);
  }
  return Probed{words, kind == SandboxKind::kNamespaces
                           ? Probed::Quality::kGood
                           : Probed::Quality::kPoor};
}

// Requests this process's pid, which is as good a test as any pid at home.
Result<Probed> ChosenPid() {
  SSI_ASSIGN(auto sandbox, Strongest());
  if (!HasNamespaces(sandbox.kind())) {
    return Probed{"not needed: the guest supervisor emulates the pid"};
  }
  SSI_ASSIGN(auto process, sandbox.Spawn(HomePid{::getpid()}, kCode));
  SSI_ASSIGN(std::int64_t pid, CallInside(process, SYS_getpid, {}));
  if (pid != ::getpid()) {
    return Fail(ErrorCode::kUnsupported, "asked for pid {}, got {}", ::getpid(),
                pid);
  }
  return Probed{};
}

Result<Probed> TimeNamespace() {
  constexpr nanoseconds kAhead = 5000s;
  SSI_ASSIGN(auto sandbox, Sandbox::Make(SandboxKind::kFewNamespaces));
  SSI_ASSIGN(auto offsets, OwnClockOffsets());
  offsets.monotonic += kAhead;
  offsets.boot += kAhead;
  SSI_TRY(sandbox.SetClockOffsets(offsets));
  SSI_ASSIGN(auto process, sandbox.Spawn(HomePid{::getpid()}, kCode));
  auto before = MonotonicNow();
  SSI_ASSIGN(
      std::int64_t result,
      CallInside(process, SYS_clock_gettime,
                 {CLOCK_MONOTONIC, Raw(process.site.window(0).remote_data())}));
  auto after = MonotonicNow();
  if (result != 0) {
    return FailErrno(static_cast<int>(-result), "clock_gettime");
  }
  timespec inside{};
  std::memcpy(&inside, process.site.window(0).data().data(), sizeof inside);
  Nanos there = InNanos(inside);
  if (there < before + kAhead || there > after + kAhead) {
    return Fail(ErrorCode::kUnsupported,
                "the offset has no effect in the namespace");
  }
  return Probed{};
}

Result<Probed> TraceInside() {
  SSI_ASSIGN(auto sandbox, Strongest());
  SSI_ASSIGN(auto process, sandbox.Spawn(HomePid{::getpid()}, kCode));
  // Wait for a reply, which shows that the agent is running.
  SSI_TRY(CallInside(process, SYS_getpid, {}));
  Tracee tracee(process.pid);
  SSI_TRY(tracee.Seize(PTRACE_O_EXITKILL));
  auto status = Trace(process, tracee);
  // Reap it first; otherwise the sandbox's init cannot finish exiting.
  ::kill(Raw(process.pid), SIGKILL);
  ::waitpid(Raw(process.pid), nullptr, __WALL);
  SSI_TRY(status);
  return Probed{};
}

Result<Probed> FuseFiles() {
  SSI_TRY(Open("/dev/fuse", O_RDWR));
  SSI_ASSIGN(auto sandbox, Strongest());
  SSI_ASSIGN(UniqueFd device, sandbox.TakeFileDevice());
  Loop loop;
  SSI_ASSIGN(auto server, FileServer::Start(loop, std::move(device)));
  const std::string bytes = "known";
  const auto name = server->Add(bytes.size(), bytes, {});
  SSI_ASSIGN(UniqueFd file, sandbox.OpenFile(name));
  std::array<char, 10> found{};
  if (::read(file.get(), found.data(), found.size()) != std::ssize(bytes) ||
      found.data() != bytes) {
    return Fail(ErrorCode::kUnsupported, "read the wrong data");
  }
  return Probed{};
}

}  // namespace ssi::probes
