#include "cluster/slurm/slurm.h"

#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <random>

#include <catch2/catch.hpp>

namespace ssi::test {

namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

constexpr const char* kConfiguration = R"(
ClusterName=test
SlurmUser=root
AuthType=auth/munge
CredType=cred/munge
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
JobAcctGatherType=jobacct_gather/none
MpiDefault=none
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SchedulerParameters=sched_interval=1,sched_min_interval=0,bf_interval=1
ReturnToService=2
KillWait=5
PartitionName=all Nodes=ALL Default=YES MaxTime=INFINITE State=UP
)";

// Free a moment ago; all of them different.
std::array<int, 3> FreePorts() {
  std::array<int, 3> ports{};
  std::array<int, 3> sockets{};
  for (std::size_t i = 0; i < ports.size(); ++i) {
    sockets[i] = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    REQUIRE(::bind(sockets[i], reinterpret_cast<sockaddr*>(&address), size) ==
            0);
    REQUIRE(::getsockname(sockets[i], reinterpret_cast<sockaddr*>(&address),
                          &size) == 0);
    ports[i] = ntohs(address.sin_port);
  }
  for (int socket : sockets) {
    ::close(socket);
  }
  return ports;
}

std::string HostName() {
  std::array<char, 256> name{};
  REQUIRE(::gethostname(name.data(), name.size() - 1) == 0);
  return name.data();
}

void WriteKey(const std::string& path) {
  std::random_device random;
  std::ofstream file(path);
  for (int i = 0; i < 1024; ++i) {
    file.put(static_cast<char>(random()));
  }
  file.close();
  fs::permissions(path, fs::perms::owner_read);
}

bool HasEntry(pid_t pid, const std::string& entry) {
  std::ifstream file("/proc/" + std::to_string(pid) + "/environ");
  for (std::string line; std::getline(file, line, '\0');) {
    if (line == entry) {
      return true;
    }
  }
  return false;
}

// All whose environment has this entry.
std::vector<pid_t> ProcessesWith(const std::string& entry) {
  std::vector<pid_t> found;
  for (const auto& process : fs::directory_iterator("/proc")) {
    const std::string name = process.path().filename();
    if (name.find_first_not_of("0123456789") == std::string::npos &&
        HasEntry(std::stoi(name), entry)) {
      found.push_back(std::stoi(name));
    }
  }
  return found;
}

}  // namespace

Slurm::Needs::Needs() {
  if (::geteuid() != 0) {
    SkipTest("slurmd needs root");
  }
  for (const char* program : {"slurmctld", "slurmd", "sbatch", "munged"}) {
    SkipTestWithout(program);
  }
}

Slurm::Slurm(const std::map<std::string, std::string>& environment, Nodes nodes)
    : work_(directory_.path() + "/work") {
  for (const char* name : {"work", "home", "state", "spool.n1", "spool.n2"}) {
    fs::create_directory(directory_.path() + "/" + name);
  }
  const char* path = std::getenv("PATH");
  environment_ = {
      {"SLURM_CONF", directory_.path() + "/slurm.conf"},
      {"HOME", directory_.path() + "/home"},
      {"PATH",
       std::string(SSI_BIN_DIR) + ":" + (path ? path : "/usr/bin:/bin")},
      {"SSI_RUNTIME_DIR", ""},
      {"XDG_RUNTIME_DIR", ""},
  };
  for (const auto& [name, value] : environment) {
    environment_[name] = value;
  }
  WriteKey(directory_.path() + "/munge.key");
  WriteConfiguration(nodes);
  const std::string munge = directory_.path() + "/munge";
  Start("munged",
        {"munged", "--foreground",
         "--force",  // a directory that only root can enter will do
         "--key-file=" + munge + ".key", "--socket=" + munge,
         "--pid-file=" + munge + ".pid", "--log-file=" + munge + ".log",
         "--seed-file=" + munge + ".seed"});
  REQUIRE(Eventually([&] { return fs::exists(munge); }, 10s));
  Start("slurmctld", {"slurmctld", "-D", "-i"});
  Start("n1", {"slurmd", "-D", "-N", "n1"});
  Start("n2", {"slurmd", "-D", "-N", "n2"});
  bool ready = Eventually(
      [&] {
        return Run({"sinfo", "-h", "-o", "%D %T"}).out == "2 idle\n";
      },
      30s);
  INFO(Run({"sinfo"}).out << ReadAllOf(directory_.path() + "/slurmctld.log"));
  REQUIRE(ready);
}

Slurm::~Slurm() {
  (void)Run({"scancel", "--user=root"});
  CHECK(Eventually([&] { return Run({"squeue", "-h"}).out.empty(); }, 60s));
  // Whose jobs they were: also what has left their trees.
  const std::string ours = "SLURM_CONF=" + environment_["SLURM_CONF"];
  bool alone = Eventually(
      [&] { return ProcessesWith(ours).size() <= daemons_.size() + 1; }, 20s);
  CHECK(alone);
  while (!daemons_.empty()) {
    daemons_.back().Kill(SIGTERM);
    CHECK(daemons_.back().Wait(20s));
    daemons_.pop_back();
  }
  for (pid_t pid : ProcessesWith(ours)) {
    FAIL_CHECK("left behind: " << pid << " " << NameOf(pid));
    ::kill(pid, SIGKILL);
  }
}

void Slurm::WriteConfiguration(Nodes nodes) const {
  const auto ports = FreePorts();
  const std::string host = HostName();
  const std::string& directory = directory_.path();
  std::ofstream file(directory + "/slurm.conf");
  file << kConfiguration << "SlurmctldHost=" << host << "(127.0.0.1)\n"
       << "SlurmctldPort=" << ports[0]
       << "\n"
       // `ssictl up` tells jobs apart by their numbers, also those of another
       // test that runs beside this one. Each gets 100 ids, below MaxJobId.
       << "FirstJobId=" << ::getpid() % 600'000 * 100 + 1
       << "\n"
       // How long a job that is queued again waits, too.
       << "AuthInfo=socket=" << directory << "/munge,cred_expire=5\n"
       << "StateSaveLocation=" << directory << "/state\n"
       << "SlurmdSpoolDir=" << directory << "/spool.%n\n"
       << "SlurmctldPidFile=" << directory << "/slurmctld.pid\n"
       << "SlurmdPidFile=" << directory << "/slurmd.%n.pid\n";
  const char* has = "CPUs=1";
  if (nodes == Nodes::kWithGpus) {
    // Any device will do for Slurm.
    std::ofstream(directory + "/gres.conf") << "Name=gpu File=/dev/tty[1-2]\n";
    file << "GresTypes=gpu\nSlurmdParameters=config_overrides\n";
    has = "CPUs=2 Gres=gpu:2";
  }
  for (int i : {1, 2}) {
    file << "NodeName=n" << i << " NodeHostname=" << host
         << " NodeAddr=127.0.0.1 RealMemory=500 " << has
         << " Port=" << ports[static_cast<std::size_t>(i)] << "\n";
  }
}

void Slurm::Start(const std::string& name, std::vector<std::string> command) {
  Spawn spawn;
  spawn.out = directory_.path() + "/" + name + ".out";
  spawn.err = directory_.path() + "/" + name + ".log";
  spawn.command = std::move(command);
  spawn.environment = environment_;
  daemons_.emplace_back(spawn);
}

Spawn Slurm::Typed(std::vector<std::string> command) const {
  Spawn spawn;
  spawn.command = std::move(command);
  spawn.environment = environment_;
  spawn.directory = work_;
  return spawn;
}

Output Slurm::Run(std::vector<std::string> command,
                  std::chrono::milliseconds limit) const {
  return RunToEnd(Typed(std::move(command)), limit);
}

Output Slurm::RunIn(const std::string& job, const std::string& node,
                    std::vector<std::string> command) const {
  Spawn spawn = Typed(std::move(command));
  spawn.environment["SLURM_JOB_ID"] = job;
  spawn.environment["SLURMD_NODENAME"] = node;
  return RunToEnd(spawn);
}

std::string Slurm::Submit(std::vector<std::string> words) const {
  words.insert(words.begin(), {"sbatch", "--parsable"});
  auto submitted = Run(std::move(words));
  INFO(submitted.err);
  REQUIRE(Describe(submitted.status) == "exit 0");
  return submitted.out.substr(0, submitted.out.find('\n'));
}

std::string Slurm::StateOf(const std::string& job) const {
  const std::string text = Run({"scontrol", "show", "job", job}).out;
  const std::string name = "JobState=";
  auto at = text.find(name);
  return at == std::string::npos
             ? ""
             : text.substr(at + name.size(),
                           text.find(' ', at) - at - name.size());
}

pid_t Slurm::SsidOf(const std::string& job, const std::string& node) {
  for (pid_t pid : ProcessesWith("SLURM_JOB_ID=" + job)) {
    if (NameOf(pid) == "ssid" && HasEntry(pid, "SLURMD_NODENAME=" + node)) {
      return pid;
    }
  }
  return -1;
}

}  // namespace ssi::test
