#include "support/cluster.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <catch2/catch.hpp>

namespace ssi::test {

namespace {

using namespace std::chrono_literals;

const std::string kBin = SSI_BIN_DIR;

std::vector<std::string> With(std::string program,
                              const std::vector<std::string>& arguments) {
  std::vector<std::string> command = {kBin + "/" + std::move(program)};
  command.insert(command.end(), arguments.begin(), arguments.end());
  return command;
}

// With this before it, a program is killed when this one has ended.
const std::vector<std::string> kEndsWithUs = {"setpriv", "--pdeathsig", "KILL",
                                              "--"};

// The daemons are nobody's children. Once this program has ended, however it
// did, another one ends the clusters whose directories it was told and that
// nobody has ended.
void EndWithUs(const std::string& directory) {
  static const int keeper = [] {
    std::array<int, 2> fds{};
    REQUIRE(::pipe2(fds.data(), O_CLOEXEC) == 0);
    Spawn spawn;
    spawn.command = {"sh", "-c",
                     "while IFS= read -r folder; do set -- \"$@\" \"$folder\"; "
                     "done; ssictl=$1; shift; for folder; do "
                     "[ -d \"$folder\" ] && [ ! -e \"$folder/ended\" ] || "
                     "continue; export SSI_RUNTIME_DIR=\"$folder/run\"; "
                     // It may be starting still.
                     "for i in 1 2 3 4 5 6 7 8 9 10; do "
                     "\"$ssictl\" local down && break; sleep 1; done; "
                     "rm -rf \"$folder\"; done",
                     "sh", kBin + "/ssictl"};
    spawn.in = "/proc/self/fd/" + std::to_string(fds[0]);
    spawn.out = spawn.err = "/dev/null";
    spawn.new_session = true;
    (void)Child(spawn).Release();
    ::close(fds[0]);
    return fds[1];
  }();
  std::string line = directory + "\n";
  REQUIRE(::write(keeper, line.data(), line.size()) ==
          static_cast<ssize_t>(line.size()));
}

void HasEnded(const std::string& directory) {
  std::ofstream(directory + "/ended") << "\n";
}

}  // namespace

Cluster::Cluster(unsigned nodes, std::vector<std::string> options)
    : runtime_dir_(directory_.path() + "/run") {
  std::vector<std::string> arguments = {"local", "up", "-n",
                                        std::to_string(nodes)};
  // Tests say where a process is, but for those of the balancer.
  if (std::erase(options, "--balance") == 0) {
    arguments.emplace_back("--no-balance");
  }
  arguments.insert(arguments.end(), {"--cpus", CpuOrder()});
  arguments.insert(arguments.end(), options.begin(), options.end());
  auto spawn = Ours(With("ssictl", arguments));
  spawn.cpus = AllCpus();
  StayAtHome();
  EndWithUs(directory_.path());
  auto up = RunToEnd(spawn);
  if (Describe(up.status) != "exit 0") {
    HasEnded(directory_.path());
  }
  INFO(up.out << up.err);
  REQUIRE(Describe(up.status) == "exit 0");
  std::istringstream lines(up.out);
  std::string name;
  std::string state;
  std::string word;
  pid_t pid = 0;
  for (std::string address; lines >> name >> state >> word >> pid >> address;) {
    daemons_[name] = pid;
    addresses_[name] = address;
  }
  REQUIRE(daemons_.size() == nodes);
}

Cluster::~Cluster() {
  (void)Ssictl({"local", "down"});
  for (const auto& [name, pid] : daemons_) {
    if (StateOf(pid) != '-' && StateOf(pid) != 'Z') {
      ::kill(pid, SIGKILL);
    }
  }
  HasEnded(directory_.path());
}

std::map<std::string, std::string> Cluster::environment() const {
  return {{"SSI_RUNTIME_DIR", runtime_dir_},
          {"XDG_STATE_HOME", runtime_dir_ + "/state"}};
}

Spawn Cluster::Ours(std::vector<std::string> command) const {
  Spawn spawn;
  spawn.command = std::move(command);
  spawn.environment = environment();
  spawn.directory = directory_.path();
  return spawn;
}

Output Cluster::Ssictl(const std::vector<std::string>& arguments,
                       std::chrono::milliseconds limit) const {
  return RunToEnd(Ours(With("ssictl", arguments)), limit);
}

pid_t Cluster::daemon(const std::string& node) const {
  return daemons_.at(node);
}

std::string Cluster::address(const std::string& node) const {
  return addresses_.at(node);
}

std::string Cluster::log(const std::string& node) const {
  return ReadAllOf(runtime_dir_ + "/local/" + node + ".log");
}

const std::vector<unsigned>& Cluster::AllCpus() {
  static const std::vector<unsigned> all = [] {
    cpu_set_t set;
    CPU_ZERO(&set);
    ::sched_getaffinity(0, sizeof set, &set);
    std::vector<unsigned> cpus;
    for (unsigned cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
      if (CPU_ISSET(cpu, &set)) {
        cpus.push_back(cpu);
      }
    }
    // Tests that run beside each other do not all have their home on one CPU.
    if (::getpid() % 2 == 1) {
      std::ranges::reverse(cpus);
    }
    return cpus;
  }();
  return all;
}

std::string Cluster::CpuOrder() {
  std::string order;
  for (unsigned cpu : AllCpus()) {
    order += (order.empty() ? "" : ",") + std::to_string(cpu);
  }
  return order;
}

std::vector<unsigned> Cluster::HomeCpus() {
  auto cpus = AllCpus();
  cpus.resize(std::max<std::size_t>(1, cpus.size() / 2));
  return cpus;
}

void Cluster::StayAtHome() {
  (void)::setsid();  // not possible where a shell has started it alone
  KeepTo(HomeCpus());
}

std::vector<pid_t> Cluster::BodiesBelow(pid_t daemon) {
  std::vector<pid_t> bodies;
  for (pid_t supervisor : ChildrenOf(daemon)) {
    for (pid_t child : ChildrenOf(supervisor)) {
      // The init of a sandbox, not the watchdog.
      if (NameOf(child).starts_with("memfd:ssi") ||
          NameOf(child).starts_with("ssi-sandbox") || NameOf(child) == "3") {
        auto inside = ChildrenOf(child);
        bodies.insert(bodies.end(), inside.begin(), inside.end());
      }
    }
  }
  return bodies;
}

bool Cluster::WaitForBodies(const std::string& node, std::size_t count,
                            std::chrono::seconds limit) const {
  return Eventually([&] { return Bodies(node).size() == count; }, limit);
}

bool Cluster::SeenComputing(const std::string& node) const {
  constexpr unsigned long kTicks = 3;
  std::map<pid_t, unsigned long> first;
  return Eventually(
      [&] {
        auto bodies = Bodies(node);
        if (bodies.size() != 1) {
          return false;
        }
        unsigned long ticks = UserTicks(bodies[0]);
        auto [seen, is_new] = first.try_emplace(bodies[0], ticks);
        return !is_new && ticks >= seen->second + kTicks;
      },
      15s);
}

Job::Job(const Cluster& cluster, std::vector<std::string> options,
         std::vector<std::string> command, Spawn rest)
    : cluster_(cluster), front_([&] {
        Spawn spawn = std::move(rest);
        if (spawn.directory == ".") {
          spawn.directory = cluster.directory();
        }
        spawn.environment.merge(cluster.environment());
        spawn.command = kEndsWithUs;
        auto ssirun = With("ssirun", options);
        spawn.command.insert(spawn.command.end(), ssirun.begin(), ssirun.end());
        spawn.command.emplace_back("--");
        spawn.command.insert(spawn.command.end(), command.begin(),
                             command.end());
        return spawn;
      }()) {}

pid_t Job::CommandPid() {
  (void)Eventually(
      [this] {
        for (pid_t supervisor : ChildrenOf(front_.pid())) {
          auto children = ChildrenOf(supervisor);
          // Until it has executed CMD it still has its parent's name.
          const std::string name =
              children.empty() ? "ssirun" : NameOf(children[0]);
          if (name != "ssirun" && name != "ssi-home") {
            command_ = children[0];
          }
        }
        return command_ > 0 || !front_.Runs();
      },
      10s);
  return command_;
}

bool Job::CommandRuns() {
  char state = StateOf(command_);
  return state != '-' && state != 'Z' && front_.Runs();
}

bool Job::MoveTo(const std::string& node) {
  auto moved = cluster_.Ssictl(
      node == "n1" ? std::vector<std::string>{"home", std::to_string(command_)}
                   : std::vector<std::string>{"migrate",
                                              std::to_string(command_), node});
  refusal_ = moved.err;
  return Describe(moved.status) == "exit 0";
}

Witness::Witness(const Cluster& cluster, std::string node, bool in_kernel)
    : cluster_(cluster),
      node_(std::move(node)),
      in_kernel_(in_kernel),
      thread_([this] {
        while (!stop_) {
          Look();
          PauseBriefly();
        }
      }) {}

Witness::~Witness() {
  stop_ = true;
  thread_.join();
}

void Witness::Look() {
  for (pid_t body : cluster_.Bodies(node_)) {
    unsigned long ticks = in_kernel_ ? CpuTicks(body) : UserTicks(body);
    std::lock_guard lock(mutex_);
    ticks_[body] = std::max(ticks_[body], ticks);
  }
}

double Witness::AwaySeconds() {
  Look();
  std::lock_guard lock(mutex_);
  unsigned long sum = 0;
  for (const auto& [body, ticks] : ticks_) {
    sum += ticks;
  }
  return static_cast<double>(sum) / static_cast<double>(::sysconf(_SC_CLK_TCK));
}

}  // namespace ssi::test
