#include "cluster/guests/guest_run.h"

#include <sys/stat.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>

#include <google/protobuf/util/json_util.h>

#include "proto/control.pb.h"

namespace ssi::test {

namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

const std::string kSsirun = std::string(SSI_BIN_DIR) + "/ssirun";

// The pid in the innermost pid namespace, which is the same at home and in the
// sandbox.
pid_t InnermostPid(pid_t pid) {
  std::istringstream status(
      ReadAllOf("/proc/" + std::to_string(pid) + "/status"));
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("NSpid:")) {
      return std::stoi(line.substr(line.find_last_of(" \t") + 1));
    }
  }
  return -1;
}

// A node without namespaces gives a body another number. It has the stack of
// its stand-in, which the kernel has placed by chance.
bool IsBodyOf(pid_t body, pid_t stand_in) {
  auto stack_of = [](pid_t pid) {
    const std::string stat =
        ReadAllOf("/proc/" + std::to_string(pid) + "/stat");
    std::istringstream fields(stat.substr(stat.rfind(')') + 1));
    std::string field;
    for (int i = 3; i <= 28; ++i) {  // startstack in proc(5)
      fields >> field;
    }
    return field;
  };
  if (InnermostPid(body) != body) {
    return InnermostPid(body) == stand_in;
  }
  const std::string stack = stack_of(body);
  return stack.size() > 1 && stack == stack_of(stand_in);
}

// Three seconds of lines, one at a time, into a fifo.
Child WriterOf(const std::string& fifo) {
  Spawn spawn;
  spawn.command = {"sh", "-c",
                   "exec >\"$0\"; i=0; while [ $i -lt 100 ]; do i=$((i + 1)); "
                   "echo \"$i of a hundred lines\"; sleep 0.03; done",
                   fifo};
  return Child(spawn);
}

// In /tmp, which is another one on n2.
std::string ViewDirectory(const Cluster& cluster) {
  std::string directory = cluster.directory() + "/view";
  std::filesystem::create_directories(directory + "/of home");
  return directory;
}

void CountCalls(const wire::ProcessStats& process, GuestOutcome& outcome) {
  for (const auto& call : process.came_home()) {
    if (call.name() == "instruction") {
      continue;  // not a call; counted_moves covers it
    }
    outcome.came_home[call.name().empty() ? "NUMBER" : call.name()] +=
        call.count();
  }
  for (const auto& call : process.home_calls()) {
    outcome.home_calls[call.name()] += call.count();
  }
}

void Count(const std::string& path, GuestOutcome& outcome) {
  wire::JobStats stats;
  google::protobuf::util::JsonParseOptions options;
  auto parsed = google::protobuf::util::JsonStringToMessage(ReadAllOf(path),
                                                            &stats, options);
  if (!parsed.ok()) {
    outcome.failed_moves.insert("no stats: " + parsed.ToString());
    return;
  }
  for (const auto& process : stats.processes()) {
    for (const auto& hop : process.hops()) {
      // It ended on the way: what breaks first then says why.
      bool last = &hop == &process.hops(process.hops_size() - 1);
      bool over =
          hop.reason().find("ended") != std::string::npos ||
          hop.reason().find("exited") != std::string::npos ||
          (last && hop.reason().find("connection broke") != std::string::npos);
      // Such a move is repeated by way of home, or else is among the refusals.
      const bool is_repeated =
          hop.from() != "n1" &&
          hop.reason().contains("cannot open a mapped file");
      if (hop.moved()) {
        ++outcome.counted_moves;
        outcome.recalls_for_signals +=
            hop.reason().contains("signals arrive faster") ? 1 : 0;
      } else if (!over && !is_repeated) {
        outcome.failed_moves.insert(hop.from() + " -> " + hop.to() + ": " +
                                    hop.reason());
      }
    }
    CountCalls(process, outcome);
  }
}

}  // namespace

const char* NameOf(GuestMode mode) {
  switch (mode) {
    case GuestMode::kNative:
      return "natively";
    case GuestMode::kHome:
      return "at home";
    case GuestMode::kAway:
      return "--on n2";
    case GuestMode::kHopping:
      return "hopping";
  }
  return "?";
}

GuestInMode::GuestInMode(const Cluster& cluster, const GuestRun& guest,
                         GuestMode mode, const GuestPace& pace,
                         std::string directory)
    : cluster_(cluster),
      guest_(guest),
      mode_(mode),
      pace_(pace),
      directory_(std::move(directory)),
      child_(Start()),
      started_(Clock::now()),
      next_hop_(started_ + pace.hop_every / 2) {}

std::vector<std::string> GuestInMode::Command() const {
  std::vector<std::string> command;
  if (mode_ != GuestMode::kNative) {
    command = {kSsirun, "--stats", directory_ + "/stats"};
    if (mode_ == GuestMode::kAway) {
      command.insert(command.end(), {"--on", "n2"});
    }
    command.emplace_back("--");
  }
  for (const auto& word : guest_.command) {
    command.push_back(word == "@"       ? std::to_string(pace_.seconds)
                      : word == "@view" ? ViewDirectory(cluster_)
                                        : word);
  }
  return command;
}

Child GuestInMode::Start() {
  std::filesystem::create_directories(directory_ + "/work");
  Spawn spawn;
  spawn.environment = cluster_.environment();
  if (pace_.enough_hops > 0) {
    spawn.environment["GUEST_UNTIL"] = directory_ + "/until";
  }
  spawn.command = Command();
  spawn.directory = directory_ + "/work";
  spawn.out = directory_ + "/out";
  spawn.err = directory_ + "/err";
  if (guest_.Is("lines")) {
    spawn.in = directory_ + "/in";
    if (::mkfifo(spawn.in.c_str(), 0600) != 0) {
      throw std::runtime_error("mkfifo " + spawn.in);
    }
    writer_.emplace(WriterOf(spawn.in));
  }
  return Child(spawn);
}

bool GuestInMode::Tick() {
  if (!child_.Runs()) {
    return false;
  }
  if (Clock::now() - started_ > pace_.limit) {
    return false;
  }
  if (mode_ == GuestMode::kNative) {
    return true;
  }
  FindCommand();
  if (command_ > 0) {
    Look();
    if (mode_ == GuestMode::kHopping && Clock::now() >= next_hop_) {
      Hop();
    }
  }
  return true;
}

// front -> home supervisor -> the guest, once it has executed it.
void GuestInMode::FindCommand() {
  if (command_ > 0) {
    return;
  }
  for (pid_t supervisor : ChildrenOf(child_.pid())) {
    for (pid_t child : ChildrenOf(supervisor)) {
      if (command_ < 0 && NameOf(child) != "ssirun") {
        command_ = child;
      }
    }
  }
}

void GuestInMode::Look() {
  if (outcome_.witnessed) {
    return;
  }
  for (const char* node : {"n2", "n3"}) {
    for (pid_t body : cluster_.Bodies(node)) {
      outcome_.witnessed |= IsBodyOf(body, command_);
    }
  }
  if (outcome_.witnessed && mode_ == GuestMode::kAway) {
    EndEarly();
  }
}

void GuestInMode::EndEarly() const {
  if (pace_.enough_hops > 0) {
    std::ofstream(directory_ + "/until").close();
  }
}

void GuestInMode::Hop() {
  std::string pid = std::to_string(command_);
  // Two hops of four are from one node away straight to another.
  static constexpr std::array kRoute = {"n2", "n3", "n2", "n1"};
  const std::size_t stops = guest_.Is("peeks") ? 2 : kRoute.size();
  auto moved = cluster_.Ssictl({"migrate", pid, kRoute.at(hops_ % stops)});
  if (Describe(moved.status) == "exit 0") {
    ++outcome_.moves;
    ++hops_;
  } else if (moved.err.find("ended") == std::string::npos &&
             !Eventually([this] { return StateOf(command_) == '-'; }, 300ms)) {
    outcome_.refusals.insert(moved.err);
    ++hops_;
  }
  // One that comes home by itself may not be moved as often.
  if (outcome_.moves >= pace_.enough_hops ||
      hops_ >= 2 * static_cast<std::size_t>(pace_.enough_hops)) {
    EndEarly();
  }
  next_hop_ = Clock::now() + pace_.hop_every;
}

// For whoever reads the report: what each part of the job waits in.
std::string GuestInMode::WhereItHangs() const {
  std::string text =
      "it hangs: " + cluster_.Ssictl({"why", std::to_string(command_)}).out +
      cluster_.Ssictl({"ps"}).out + cluster_.log("n2");
  auto pids = DescendantsOf(child_.pid());
  auto bodies = cluster_.Bodies("n2");
  pids.insert(pids.end(), bodies.begin(), bodies.end());
  for (pid_t pid : pids) {
    std::string proc = "/proc/" + std::to_string(pid);
    text += NameOf(pid) + " " + StateOf(pid) + " " +
            ReadAllOf(proc + "/wchan") + " " + ReadAllOf(proc + "/syscall");
  }
  return text;
}

GuestOutcome GuestInMode::Outcome() {
  auto status = child_.Wait(0ms);
  if (!status && mode_ != GuestMode::kNative) {
    outcome_.failed_moves.insert(WhereItHangs());
  }
  outcome_.result = ResultOf(directory_, Describe(status), "");
  if (mode_ != GuestMode::kNative) {
    Count(directory_ + "/stats", outcome_);
  }
  return outcome_;
}

}  // namespace ssi::test
