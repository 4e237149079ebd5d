// Tests pre-copy: large memory is sent while the program runs and dirties it.
#include <signal.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <random>
#include <regex>
#include <sstream>

#include <catch2/catch.hpp>

#include "cluster/channel/behind_proxy.h"
#include "cluster/steer/on_node.h"
#include "support/environment.h"
#include "support/places.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

constexpr std::uint64_t kHundredMbit = 12'500'000;

// Runs a case with this kernel's features, and again with those of RHEL 9.
Environment EachKernel() {
  return {"SSI_PROBE", GENERATE(as<std::string>(), "", "rhel9")};
}

class Changing {
 public:
  Changing(const Cluster& cluster, const std::string& pace)
      : cluster_(cluster),
        job_(cluster, {},
             {std::string(SSI_GUEST_DIR) + "/changing_memory", pace},
             Streams(cluster)),
        pid_(std::to_string(job_.CommandPid())) {
    REQUIRE(Eventually([this] { return Checks() == 1; }, 30s));
  }
  Job& job() { return job_; }
  [[nodiscard]] const std::string& pid() const { return pid_; }
  [[nodiscard]] std::string Why() const {
    return cluster_.Ssictl({"why", pid_}).out;
  }
  // It runs, and finds all as it has left it.
  bool IsWell() {
    const std::size_t before = Checks();
    ::kill(job_.CommandPid(), SIGUSR1);
    const bool is_well = Eventually([&] { return Checks() > before; }, 30s);
    UNSCOPED_INFO(ReadAllOf(cluster_.directory() + "/err"));
    return is_well;
  }
  [[nodiscard]] bool IsAway() const {
    return cluster_.Ssictl({"where", pid_}).out.find("n2") != std::string::npos;
  }
  // Megabytes, of the move that is under way; -1: none is.
  [[nodiscard]] double HasComeAcross() const {
    const std::string why = Why();
    std::smatch found;
    return std::regex_search(why, found, std::regex("([0-9.]+) MiB of "))
               ? std::stod(found[1])
               : -1;
  }
  Child Ask(const std::string& node) {
    Spawn spawn = cluster_.Ours(
        {std::string(SSI_BIN_DIR) + "/ssictl", "migrate", pid_, node});
    spawn.out = spawn.err = cluster_.directory() + "/told";
    return Child(spawn);
  }
  // Comes back when memory is on its way.
  Child BeginMove(const std::string& node) {
    Child move = Ask(node);
    REQUIRE(Eventually(
        [this] { return Why().find("it keeps running") != std::string::npos; },
        30s));
    return move;
  }
  void End() {
    CHECK(IsWell());
    ::kill(job_.CommandPid(), SIGTERM);
    CHECK(Describe(job_.front().Wait(20s)) == "exit 0");
  }

 private:
  static Spawn Streams(const Cluster& cluster) {
    Spawn spawn;
    spawn.out = cluster.directory() + "/out";
    spawn.err = cluster.directory() + "/err";
    return spawn;
  }
  [[nodiscard]] std::size_t Checks() const {
    return ReadAllOf(cluster_.directory() + "/out").size();
  }

  const Cluster& cluster_;
  Job job_;
  std::string pid_;
};

void CheckHops(int laps) {
  const Environment kernel = EachKernel();
  const Cluster cluster(3, {"--no-balance"});
  Changing program(cluster, "briskly");
  for (int lap = 0; lap < laps; ++lap) {
    for (const std::string node : {"n2", "n3", "n1"}) {
      REQUIRE(program.job().MoveTo(node));
      CHECK((node == "n1" || cluster.SeenComputing(node)));
      REQUIRE(program.IsWell());
    }
  }
  CHECK_THAT(program.Why(), Contains("pre-copied while it ran"));
  program.End();
}

TEST_CASE("memory dirtied during pre-copy is intact out, onward and back home",
          "[sample]") {
  CheckHops(4);
}

TEST_CASE("memory dirtied during pre-copy is intact after many migrations",
          "[long]") {
  CheckHops(100);
}

TEST_CASE("at 100 Mbit/s a process runs during pre-copy, which can be aborted",
          "[sample]") {
  BehindProxy nodes({"--no-balance"});
  Cluster& cluster = nodes.cluster();
  Changing program(cluster, "slowly");
  for (const std::string node : {"n2", "n1"}) {
    const std::size_t bodies = node == "n2" ? 0 : 1;
    ::kill(program.job().CommandPid(), SIGUSR2);  // home has none of its pages
    REQUIRE(program.IsWell());
    nodes.proxy().Slow(kHundredMbit / 10);  // it is not over before the test is
    Child move = program.BeginMove(node);
    CHECK(program.IsWell());
    CHECK(Eventually(
        [&] {
          return ReadAllOf(cluster.directory() + "/told")
                     .find("it keeps running") != std::string::npos;
        },
        20s));
    move.Kill(SIGINT);
    CHECK(Describe(move.Wait(20s)) == "signal 2");
    CHECK_THAT(ReadAllOf(cluster.directory() + "/told"),
               Contains("cancelled by the user"));
    CHECK(cluster.WaitForBodies("n2", bodies));
    CHECK(program.IsWell());

    Child cut = program.BeginMove(node);
    nodes.proxy().CutAtRandom(1, 1, 40);
    CHECK(Describe(cut.Wait(30s)) == "exit 1");
    CHECK(program.IsWell());

    nodes.proxy().Slow(kHundredMbit);
    REQUIRE(Eventually([&] { return program.job().MoveTo(node); }, 60s));
    CHECK(cluster.WaitForBodies("n2", 1 - bodies));
    CHECK(program.IsWell());
  }
  program.End();
}

TEST_CASE(
    "a process that dirties pages too fast is stopped, and why reports it") {
  const Environment kernel = EachKernel();
  BehindProxy nodes({"--no-balance"});
  Changing program(nodes.cluster(), "fast");
  nodes.proxy().Slow(kHundredMbit);
  REQUIRE(program.job().MoveTo("n2"));
  CHECK(nodes.cluster().SeenComputing("n2"));
  CHECK_THAT(program.Why(),
             Contains("it dirties pages faster than the link carries"));
  program.End();
}

// ---- retained pages ---------------------------------------------------------

// The number in the last line that has `before`, it, and a unit; -1: none has.
double Megabytes(const std::string& text, const std::string& before) {
  const std::regex size(before + "([0-9.]+) ?([kKM])i?B");
  double last = -1;
  for (std::sregex_iterator at(text.begin(), text.end(), size), end; at != end;
       ++at) {
    last = std::stod((*at)[1]) / ((*at)[2] == "M" ? 1 : 1024);
  }
  return last;
}

// As it does when memory is wanted.
bool TakeRetainedPages(pid_t stand_in) {
  const auto process = static_cast<int>(::syscall(SYS_pidfd_open, stand_in, 0));
  std::istringstream maps(
      ReadAllOf("/proc/" + std::to_string(stand_in) + "/maps"));
  bool is_done = true;
  for (std::string line; std::getline(maps, line);) {
    std::array<std::uint64_t, 2> range{};  // an iovec
    std::size_t dash = 0;
    range[0] = std::stoull(line, &dash, 16);
    range[1] = std::stoull(line.substr(dash + 1), nullptr, 16) - range[0];
    is_done &= !line.starts_with("18000") ||
               ::syscall(SYS_process_madvise, process, range.data(), 1,
                         MADV_PAGEOUT, 0) > 0;
  }
  ::close(process);
  return is_done;
}

enum class Back : std::uint8_t { kRunning, kSentHome, kAfterTheyAreTaken };

void CheckRetainedPages(Back way) {
  const std::string all = ReadAllOf("/proc/meminfo");
  if (Megabytes(all, "MemAvailable: +") < Megabytes(all, "MemTotal: +") / 2) {
    SkipTest("no pages are left where little memory is free");
  }
  const Environment kernel = EachKernel();
  BehindProxy nodes({"--no-balance"});
  const Cluster& cluster = nodes.cluster();
  Changing program(cluster, "slowly");
  auto sent = [&program] {
    return Megabytes(program.Why(), "frozen [0-9.]+ ms, ");
  };
  auto left = [&program] {
    return Megabytes(ReadAllOf("/proc/" + program.pid() + "/smaps_rollup"),
                     "LazyFree: +");
  };
  nodes.proxy().Slow(3 * kHundredMbit);  // more than a second
  REQUIRE(program.job().MoveTo("n2"));
  CHECK(cluster.SeenComputing("n2"));
  CHECK(sent() > 40);
  CHECK_THAT(program.Why(), Contains("of it while frozen"));
  CHECK(Eventually([&] { return left() > 30; }, 10s));
  REQUIRE(program.IsWell());
  if (way == Back::kRunning) {
    REQUIRE(program.job().MoveTo("n1"));
    CHECK_THAT(program.Why(), Contains("the home node had retained"));
    CHECK(sent() < 30);
  } else if (way == Back::kSentHome) {
    REQUIRE(Describe(OnNode(cluster, "n2", {"expel"}).status) == "exit 0");
    CHECK(Eventually([&] { return sent() < 30; }, 10s));
  } else {
    REQUIRE(TakeRetainedPages(program.job().CommandPid()));
    CHECK(left() < 10);
    REQUIRE(program.job().MoveTo("n1"));
    CHECK(sent() > 30);
  }
  CHECK(cluster.WaitForBodies("n2", 0));
  CHECK(left() == 0);
  program.End();
}

TEST_CASE("pages that home still has are not sent back", "[sample]") {
  CheckRetainedPages(GENERATE(Back::kRunning, Back::kSentHome));
}

TEST_CASE("retained pages that the kernel has reclaimed are sent back",
          "[sample]") {
  if (::geteuid() != 0) {
    SkipTest("only root may make the kernel take another process's pages");
  }
  CheckRetainedPages(Back::kAfterTheyAreTaken);
}

// ---- at random --------------------------------------------------------------

// Each move is given up or has its connection cut when some number of bytes
// have come across, in whichever round that is; or it is over before.
void CheckBrokenMoves(int moves, unsigned seed) {
  std::mt19937 random(seed);
  BehindProxy nodes({"--no-balance"});
  const Cluster& cluster = nodes.cluster();
  Changing program(cluster, "briskly");
  std::map<std::string, int> ends;
  for (int i = 0; i < moves; ++i) {
    const bool is_away = program.IsAway();
    const auto enough = static_cast<double>(random() % 90);
    const bool cuts = random() % 3 == 0;
    INFO("move " << i << " of seed " << seed << ", after " << enough << " MB");
    nodes.proxy().Slow((3 + random() % 8) * kHundredMbit);
    Child move = program.Ask(is_away ? "n1" : "n2");
    std::optional<int> status;
    REQUIRE(Eventually(
        [&] {
          status = move.Wait(0s);
          return status || program.HasComeAcross() >= enough;
        },
        60s));
    if (!status) {
      cuts ? nodes.proxy().CutAtRandom(1, random(), 40)
           : (void)cluster.Ssictl({"lock", program.pid()});
      status = move.Wait(60s);
    }
    const bool has_moved = Describe(status) == "exit 0";
    ++ends[Describe(status)];
    REQUIRE(program.IsWell());
    REQUIRE(program.IsAway() == (is_away != has_moved));
    REQUIRE(cluster.WaitForBodies("n2", program.IsAway() ? 1 : 0, 30s));
  }
  CHECK(ends["exit 0"] > 0);
  CHECK(ends["exit 1"] > 0);
  CHECK(ends.size() == 2);
  program.End();
}

TEST_CASE("migrations aborted or cut in any pre-copy round lose nothing") {
  const Environment kernel = EachKernel();
  CheckBrokenMoves(16, 1);
}

TEST_CASE("many aborted or cut migrations lose nothing", "[long]") {
  CheckBrokenMoves(150, 2);
}

}  // namespace
}  // namespace ssi::test
