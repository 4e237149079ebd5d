// What a node measures of itself and of processes.
#include <signal.h>
#include <time.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "base/cpus.h"
#include "node/balancing/home_affinity.h"
#include "node/balancing/process_meter.h"
#include "node/hosting/hours.h"
#include "node/hosting/load_meter.h"
#include "node/hosting/speed.h"
#include "process/procfs/cgroup_limits.h"
#include "process/procfs/processes.h"
#include "support/child.h"
#include "support/fake_clock.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;

class Files {
 public:
  void Write(const std::string& path, const std::string& text) const {
    std::filesystem::path whole = directory_.path() + path;
    std::filesystem::create_directories(whole.parent_path());
    std::ofstream(whole) << text;
  }
  [[nodiscard]] std::string root() const { return directory_.path(); }

 private:
  TemporaryDirectory directory_;
};

TEST_CASE("control groups, version 2: the tightest of all levels counts") {
  Files files;
  files.Write("/cpu.max", "max 100000\n");
  files.Write("/a/cpu.max", "150000 100000\n");
  files.Write("/a/b/cpu.max", "800000 100000\n");
  files.Write("/a/memory.max", std::to_string(100 * kMiB) + "\n");
  files.Write("/a/memory.current", std::to_string(70 * kMiB) + "\n");
  files.Write("/a/memory.stat",
              "anon 1\ninactive_file " + std::to_string(20 * kMiB) + "\n");
  files.Write("/a/b/memory.max", "max\n");
  auto limits = ReadCgroupLimits("0::/a/b\n", files.root());
  CHECK(limits.cpus == 1.5);
  CHECK(limits.memory == 100 * kMiB);
  CHECK(limits.memory_free == 50 * kMiB);
  CHECK_FALSE(ReadCgroupLimits("0::/\n", files.root()).cpus);
  CHECK_FALSE(ReadCgroupLimits("nonsense\n", files.root()).memory);
}

TEST_CASE("control groups, version 1") {
  Files files;
  files.Write("/cpu/a/cpu.cfs_quota_us", "50000\n");
  files.Write("/cpu/a/cpu.cfs_period_us", "100000\n");
  files.Write("/cpu/cpu.cfs_quota_us", "-1\n");
  files.Write("/cpu/cpu.cfs_period_us", "100000\n");
  files.Write("/memory/memory.limit_in_bytes", "9223372036854771712\n");
  files.Write("/memory/b/memory.limit_in_bytes", std::to_string(kMiB) + "\n");
  files.Write("/memory/b/memory.usage_in_bytes", std::to_string(2 * kMiB));
  auto limits = ReadCgroupLimits("4:memory:/b\n3:cpu,cpuacct:/a\n1:name=x:/\n",
                                 files.root());
  CHECK(limits.cpus == 0.5);
  CHECK(limits.memory == kMiB);
  CHECK(limits.memory_free == 0U);
}

TEST_CASE("pressure is the fraction of time in which a task waited") {
  CHECK(ParsePressure("some avg10=25.50 avg60=1.00 avg300=0.10 total=9\n"
                      "full avg10=3.00 avg60=0.00 avg300=0.00 total=1\n") ==
        Approx(0.255));
  CHECK(ParsePressure("") == 0);
}

TEST_CASE("hours of the day go over midnight") {
  auto hours = ParseHours("18-8");
  REQUIRE(hours);
  std::tm parts{};
  parts.tm_year = 126;
  parts.tm_mday = 1;
  parts.tm_isdst = -1;
  auto within = [&](const Hours& allowed, int hour) {
    parts.tm_hour = hour;
    std::tm copy = parts;
    return Within(allowed, std::chrono::seconds(::mktime(&copy)));
  };
  CHECK(within(*hours, 18));
  CHECK(within(*hours, 3));
  CHECK_FALSE(within(*hours, 8));
  CHECK_FALSE(within(*hours, 17));
  CHECK(within({}, 12));
  CHECK(within(*ParseHours("8-18"), 8));
  CHECK_FALSE(within(*ParseHours("8-18"), 18));
  parts.tm_hour = 22;
  parts.tm_min = 15;
  const std::chrono::seconds evening(::mktime(&parts));
  CHECK(TimeLeftInWindow(*hours, evening) == std::chrono::minutes(9 * 60 + 45));
  CHECK(TimeLeftInWindow(*ParseHours("20-24"), evening) ==
        std::chrono::minutes(105));
  CHECK_FALSE(TimeLeftInWindow({}, evening));
  for (const char* wrong : {"", "8", "8-8", "-1-5", "8-25", "24-3", "a-b"}) {
    CHECK_FALSE(ParseHours(wrong));
  }
}

TEST_CASE("the speed of a CPU is measured once") {
  Files files;
  std::string path = files.root() + "/speed";
  double speed = SpeedOfCpu(path);
  CHECK(speed > 0.01);
  CHECK(speed < 100);
  std::string kept = ReadAllOf(path);
  auto space = kept.find(' ');
  REQUIRE(space != std::string::npos);
  files.Write("/speed", "7.25" + kept.substr(space));
  CHECK(SpeedOfCpu(path) == 7.25);
  files.Write("/speed", "7.25 another model\n");
  CHECK(SpeedOfCpu(path) != 7.25);
  files.Write("/speed", "nonsense\n");
  CHECK(SpeedOfCpu(path) < 100);
}

TEST_CASE("processes outside ssi count as the owner's load") {
  Spawn spawn;
  spawn.command = {"sh", "-c", "while :; do :; done"};
  Child loop(spawn);
  SystemClock clock;
  LoadMeter meter({});
  CHECK(Eventually(
      [&] {
        meter.Look(clock.Boot(), true, {});
        return meter.owner() > 0.3 && meter.runnable() >= 0.3;
      },
      20s));
}

// A node that is a part of the machine, with the whole machine for its jobs.
TEST_CASE("jobs running at home count only towards their home's load") {
  Files files;
  std::string name = files.root() + "/" + kSupervisorName;
  std::filesystem::create_symlink("/bin/sh", name);
  Spawn spawn;
  // The loop must not have its parent's name: it would be a supervisor, too.
  spawn.command = {name, "-c", "sh -c 'while :; do :; done' & wait"};
  Child supervisor(spawn);
  SystemClock clock;
  LoadMeter home(AllowedCpus());
  LoadMeter other(AllowedCpus());
  auto look = [&] {
    home.Look(clock.Boot(), true, {supervisor.pid()});
    other.Look(clock.Boot(), true, {});
  };
  look();
  look();  // from here on they count threads
  CHECK(Eventually(
      [&] {
        look();
        return home.runnable() > other.runnable() + 0.5;
      },
      20s));
  for (pid_t loop : ChildrenOf(supervisor.pid())) {
    ::kill(loop, SIGKILL);
  }
}

TEST_CASE("home processes keep to their node's CPUs while others are remote") {
  const auto all = AllowedCpus();
  if (all.size() < 2) {
    return;
  }
  Spawn spawn;
  spawn.command = {"sleep", "100"};
  Child child(spawn);
  auto has = [&child] {
    const std::string field = "Cpus_allowed_list:\t";
    auto text = ReadAllOf("/proc/" + std::to_string(child.pid()) + "/status");
    auto at = text.find(field) + field.size();
    return text.substr(at, text.find('\n', at) - at);
  };
  const std::string before = has();
  wire::ProcessesResponse list;
  auto& here = *list.add_processes();
  here.set_pid(child.pid());
  here.set_home("n1");
  here.set_where("n1");
  auto& other = *list.add_processes();
  other.set_pid(::getpid());
  other.set_home("n1");
  other.set_where("n1");
  HomeAffinity share({all[0]}, all);
  share.Look(list);
  CHECK(has() == before);
  other.set_where("n2");
  share.Look(list);
  CHECK(has() == std::to_string(all[0]));
  share.Look(list);
  other.set_where("n1");
  share.Look(list);
  CHECK(has() == before);
}

TEST_CASE("rates of a process are averages, and begin anew with a program") {
  Spawn spawn;
  spawn.command = {"sh", "-c",
                   "trap 'exec sleep 100' USR1; while :; do sleep 0.02; done"};
  Child child(spawn);
  // Its trap is set.
  REQUIRE(Eventually([&] { return !ChildrenOf(child.pid()).empty(); }, 10s));
  FakeClock clock;
  clock.now = 1s;  // before any process began
  ProcessMeter meter(clock);
  wire::ProcessesResponse list;
  auto& process = *list.add_processes();
  process.set_pid(child.pid());
  process.set_job("job");
  process.set_where("n1");
  process.set_state("home");
  auto look = [&](double cpu, std::uint64_t memory) {
    clock.now += 1s;
    process.set_cpu_home(process.cpu_home() + cpu);
    process.set_memory(memory);
    meter.Look(list, [](const std::string&) { return ProcessMeter::Node(); });
    const auto* rates = meter.Find(process);
    REQUIRE(rates != nullptr);
    return *rates;
  };
  CHECK(look(1, kMiB).cpu == 0);  // since when?
  CHECK(look(1, kMiB).cpu == Approx(1));
  CHECK(process.cpu() == Approx(1));
  auto less = look(0, 11 * kMiB);
  CHECK(less.cpu > 0.1);
  CHECK(less.cpu < 0.9);
  CHECK(less.growth > 5.0 * kMiB);
  CHECK(less.used == Approx(2));
  child.Kill(SIGUSR1);
  CHECK(Eventually([&] { return look(0, kMiB).used == 0; }, 10s));
  CHECK(look(1, kMiB).used == Approx(1));
}

// Asked twice a second, the home of a process away finds the same time twice.
TEST_CASE("remote CPU time reported once a second gives a steady rate") {
  FakeClock clock;
  clock.now = 1s;  // before any process began
  ProcessMeter meter(clock);
  wire::ProcessesResponse list;
  auto& process = *list.add_processes();
  process.set_pid(::getpid());
  process.set_job("job");
  process.set_where("n2");
  process.set_state("away");
  for (int looks = 0; looks < 20; ++looks) {
    clock.now += 500ms;
    bool told = looks % 2 == 0;
    process.set_cpu_away(process.cpu_away() + (told ? 1 : 0));
    process.set_cpu_age(told ? 0.1 : 0.6);
    meter.Look(list, [](const std::string&) { return ProcessMeter::Node(); });
    if (looks >= 2) {
      CHECK(meter.Find(process)->work == Approx(1));
    }
  }
}

}  // namespace
}  // namespace ssi::test
