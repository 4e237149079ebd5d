#include "node/up/node_command.h"

#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <sstream>

#include "base/clock.h"
#include "base/paths.h"
#include "base/this_machine.h"
#include "base/version.h"
#include "node/check/check.h"
#include "node/check/check_table.h"
#include "node/control/control_client.h"
#include "node/membership/self.h"
#include "node/up/allocation.h"
#include "node/up/daemon_options.h"
#include "node/up/key_check.h"
#include "node/up/node_script.h"
#include "node/up/programs.h"
#include "node/up/replace_ssid.h"
#include "node/up/start_ssid.h"
#include "proto/key_line.h"
#include "proto/states.h"

namespace ssi::up {

namespace {

using namespace std::chrono_literals;

// Delay before reporting this node's address, so that home joins from its side.
constexpr Nanos kSeenAfter = 1s;
constexpr int kHomePollMs = 50;

// Returns the same name as the script uses.
std::string OwnHostName() {
  const char* in_slurm = std::getenv("SLURMD_NODENAME");
  return in_slurm != nullptr ? in_slurm : HostName();
}

void PrintNodeLine(NodeLine::Word word, std::vector<std::string> rest) {
  const std::string line =
      FormatNodeLine({word, OwnHostName(), std::move(rest)}) + "\n";
  (void)WriteAll(STDOUT_FILENO, line.data(), line.size());
}

int PrintFailed(const char* kind, const std::string& text) {
  std::string line = text;
  std::ranges::replace(line, '\n', ' ');
  PrintNodeLine(NodeLine::Word::kFailed, {kind, line});
  return 1;
}

// Returns the --join addresses among ssid's options.
std::vector<std::string> MembersOf(const std::vector<std::string>& options) {
  std::vector<std::string> members;
  for (std::size_t i = 0; i + 1 < options.size(); ++i) {
    if (options[i] == "--join") {
      members.push_back(options[i + 1]);
    }
  }
  return members;
}

// Whether this node sees the home node.
struct HomeStatus {
  bool up = false;
  std::string trouble{};      // why the join failed
  const char* kind = "join";  // of that failure
};

bool IsHome(const wire::NodeStatus& node, const NodeStart& start) {
  return node.info().name() == start.home &&
         (start.home_started.empty() ||
          std::to_string(node.info().incarnation()) == start.home_started);
}

HomeStatus QueryHomeStatus(const NodeStart& start) {
  wire::Request request;
  request.mutable_nodes();
  HomeStatus sight;
  auto answer = AskDaemon(ControlSocketPaths(), request);
  if (!answer) {
    sight.trouble = answer.error().message;
    return sight;
  }
  for (const auto& node : answer->nodes().nodes()) {
    sight.up =
        sight.up || (IsHome(node, start) && GetState(node) == NodeState::kUp);
    if (GetState(node) == NodeState::kNeverUp) {
      sight.trouble = node.info().address() + ": " + node.reason();
      sight.kind = node.is_other_release() ? "release" : "join";
    }
  }
  return sight;
}

// Waits until this node sees home. If that is slow or fails, reports this
// node's address so that home can connect.
HomeStatus AwaitHome(const NodeStart& start, const wire::NodeInfo& self) {
  if (start.home.empty()) {
    return {.up = true};
  }
  const SystemClock clock;
  const Nanos begin = clock.Monotonic();
  bool told = false;
  for (;;) {
    HomeStatus sight = QueryHomeStatus(start);
    const Nanos waited = clock.Monotonic() - begin;
    if (sight.up || waited > InNanos(start.limit_seconds)) {
      return sight;
    }
    if (!told && (!sight.trouble.empty() || waited > kSeenAfter)) {
      told = true;
      PrintNodeLine(NodeLine::Word::kSeen, {self.name(), self.address()});
    }
    (void)::poll(nullptr, 0, kHomePollMs);
  }
}

int PrintUp(const wire::NodeInfo& self, const char* how,
            const std::string& lack = "") {
  PrintNodeLine(NodeLine::Word::kUp, {self.name(), self.address(), how, lack});
  return 0;
}

// Returns the first missing prerequisite for guests, or an empty string.
std::string MissingGuestFeature(const wire::NodeInfo& self) {
  // ssid has already decided whether a weak sandbox is acceptable.
  const bool has_sandbox = self.sandbox() != "none";
  std::vector<CheckRow> rows;
  std::ranges::copy_if(
      CheckTable(), std::back_inserter(rows), [has_sandbox](const auto& row) {
        return (row.need == Need::kRequired || row.need == Need::kForGuests) &&
               !(has_sandbox && row.id == "sandbox");
      });
  const auto results = RunChecks(rows);
  const auto lack =
      std::ranges::find(results, CheckResult::kMissing, &CheckResult::state);
  return lack == results.end() ? "" : lack->what;
}

struct StartFailure {
  const char* kind = "start";
  std::string text{};
};

// Waits until a newly started ssid sees home, and stops it if it does not.
std::expected<wire::NodeInfo, StartFailure> AwaitUp(const NodeStart& start) {
  auto ssid = FindSsid();
  if (!ssid || !*ssid) {
    return std::unexpected(
        StartFailure{.text = "ssid exited immediately; see its log"});
  }
  auto self = QueryNodeInfo(**ssid);
  if (!self) {
    return std::unexpected(StartFailure{.text = self.error().message});
  }
  const HomeStatus sight = AwaitHome(start, *self);
  if (!sight.up) {
    (void)EndSsid(**ssid, 1);  // do not leave an orphaned node
    return std::unexpected(StartFailure{sight.kind, sight.trouble});
  }
  return *self;
}

int PrintStart(const std::expected<wire::NodeInfo, StartFailure>& self,
               const char* how) {
  return self ? PrintUp(*self, how, MissingGuestFeature(*self))
              : PrintFailed(self.error().kind, self.error().text);
}

// The ssid of home may be new, and have another address.
void JoinMembers(const NodeStart& start) {
  for (const auto& member : MembersOf(start.ssid)) {
    wire::Request request;
    request.mutable_join()->set_address(member);
    (void)AskDaemon(ControlSocketPaths(), request);  // AwaitHome checks
  }
}

// Reports that the ssid here runs with its previous options.
int PrintKept(const NodeStart& start, const std::string& why) {
  if (const auto ssid = FindSsid();
      ssid && *ssid && !QueryHomeStatus(start).up) {
    JoinMembers(start);
    (void)AwaitHome(start, QueryNodeInfo(**ssid).value_or(wire::NodeInfo()));
  }
  return PrintFailed("kept", why);
}

// `previous` has the options of the ssid that was stopped for this one, if any.
int StartDaemon(const NodeStart& start, const proto::Key& key,
                const std::vector<std::string>& previous, const char* how,
                UniqueFd& lock) {
  const Logout logout = QueryLogoutPolicy();
  if (logout == Logout::kKillsAll) {
    return PrintFailed("logout", "KillUserProcesses");  // would die at logout
  }
  const Status started = StartSsid(key, start.ssid, logout);
  lock.Reset();
  const auto self =
      started ? AwaitUp(start)
              : std::unexpected(StartFailure{.text = started.error().message});
  if (!self && !AreSameOptions(previous, start.ssid) &&
      StartAsBefore(key, previous)) {
    return PrintKept(start, (started ? "it does not join the cluster: " : "") +
                                self.error().text);
  }
  return PrintStart(self, how);
}

int ReuseRunningSsid(const NodeStart& start, const RunningSsid& ssid,
                     const proto::Key& key) {
  auto self = QueryNodeInfo(ssid);
  if (!self) {
    return PrintFailed("start", self.error().message);
  }
  const char* how = IsStartedHere(ssid) ? "running" : "by-hand";
  if (std::to_string(self->incarnation()) == start.home_started ||
      QueryHomeStatus(start).up) {
    return PrintUp(*self, how);
  }
  auto same_key = CheckKeyOf(self->address(), key);
  if (!same_key && same_key.error().code == ErrorCode::kDenied) {
    return PrintFailed("cluster", "an ssid of another cluster runs there");
  }
  if (self->version() != SSI_VERSION ||
      (!same_key && same_key.error().code == ErrorCode::kUnsupported)) {
    return PrintFailed("cluster", fmt::format("an ssid of ssi {} runs there",
                                              self->version()));
  }
  JoinMembers(start);
  HomeStatus sight = AwaitHome(start, *self);
  return sight.up ? PrintUp(*self, how)
                  : PrintFailed(sight.kind, sight.trouble);
}

// Stops `ssid` if it belongs to this cluster and is outdated. Returns the word
// for the `up` line of its successor, or "" if it stays. Fails with kInvalid if
// the successor would reject its options.
Result<std::string> StopIfOutdated(const NodeStart& start,
                                   const RunningSsid& ssid,
                                   const proto::Key& key) {
  const auto self = QueryNodeInfo(ssid);
  if (!self || start.foreground || !IsStartedHere(ssid) ||
      !IsStartedAsHost(ssid) ||
      std::to_string(self->incarnation()) == start.home_started) {
    return "";
  }
  const std::string outdated = WhatIsOutdated(ssid, *self, start.ssid);
  const Status same_key =
      outdated.empty() ? Status() : CheckKeyOf(self->address(), key);
  if (outdated.empty() ||
      !(same_key ||
        (start.is_known && same_key.error().code == ErrorCode::kUnsupported))) {
    return "";
  }
  if (const Status valid = CheckSsidOptions(start.ssid); !valid) {
    return Fail(ErrorCode::kInvalid, "{}", valid.error().message);
  }
  SSI_TRY(DrainAndStop(ssid, [](const std::string& text) {
    PrintNodeLine(NodeLine::Word::kBusy, {text});
  }));
  return IsOtherRelease(*self) ? "upgraded" : "restarted";
}

// Forks a helper that reports when a foreground ssid is up. The double fork
// keeps ssid from seeing the helper's exit.
void ReportWhenUp(const NodeStart& start, Pipe& ready, UniqueFd& lock) {
  pid_t child = ::fork();
  if (child != 0) {
    ::waitpid(child, nullptr, 0);
    return;
  }
  if (::fork() == 0) {
    ready.in.Reset();
    char byte = 0;
    // Wait until ssid completes its --ready-fd line or exits.
    while (::read(ready.out.get(), &byte, 1) == 1 && byte != '\n') {
    }
    lock.Reset();
    (void)(byte == '\n' ? PrintStart(AwaitUp(start), "started")
                        : PrintFailed("start", "ssid has not started"));
  }
  ::_exit(0);
}

int StartInForeground(const NodeStart& start, const proto::Key& key,
                      UniqueFd& lock) {
  auto pipe = MakePipe();
  if (!pipe) {
    return PrintFailed("start", pipe.error().message);
  }
  ReportWhenUp(start, *pipe, lock);
  auto failed = ExecSsid(key, start.ssid, std::move(pipe->in));
  return PrintFailed("start", failed.message);
}

}  // namespace

int RunNodeStart(NodeStart start) {
  auto key = proto::ReadKeyLine(STDIN_FILENO, "standard input");
  if (!key) {
    return PrintFailed("start", key.error().message);
  }
  std::ranges::transform(start.ssid, start.ssid.begin(), DecodeWord);
  if (auto directory = LinkStablePath(ProgramDirectory())) {
    PrintNodeLine(NodeLine::Word::kPlace, {*directory + "/ssictl"});
  }
  auto options = SsidOptionsHere();
  if (!options) {
    return PrintFailed("start", options.error().message);
  }
  start.ssid.insert(start.ssid.begin(), options->begin(), options->end());
  auto lock = LockStart();
  if (!lock) {
    return PrintFailed("start", lock.error().message);
  }
  auto running = FindSsid();
  if (!running) {
    return PrintFailed("start", running.error().message);
  }
  const auto previous =
      *running ? OptionsOf(**running) : std::vector<std::string>();
  if (start.saved && !previous.empty() && IsStartedHere(**running)) {
    start.ssid.resize(start.ssid.size() -
                      std::min(*start.saved, start.ssid.size()));
    start.ssid = WithUserOptionsOf(previous, start.ssid);
  }
  const auto how =
      *running ? StopIfOutdated(start, **running, *key) : "started";
  if (!how) {
    return how.error().code == ErrorCode::kInvalid
               ? PrintKept(start, how.error().message)
               : PrintFailed("replace", how.error().message);
  }
  if (how->empty()) {
    lock->Reset();
    return ReuseRunningSsid(start, **running, *key);
  }
  if (start.foreground) {
    return StartInForeground(start, *key, *lock);
  }
  return StartDaemon(start, *key, previous, how->c_str(), *lock);
}

int RunNodeEnd(double limit_seconds) {
  auto ssid = FindSsid();
  if (!ssid) {
    return PrintFailed("end", ssid.error().message);
  }
  if (*ssid && !IsStartedHere(**ssid)) {
    PrintNodeLine(NodeLine::Word::kEnded, {"by-hand"});
    return 0;
  }
  if (*ssid) {
    if (auto ended = EndSsid(**ssid, limit_seconds); !ended) {
      return PrintFailed("end", ended.error().message);
    }
  }
  PrintNodeLine(NodeLine::Word::kEnded, {});
  return 0;
}

}  // namespace ssi::up
