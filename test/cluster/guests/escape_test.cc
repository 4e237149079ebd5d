// A remote guest (guests/escape.cc) makes every system call with valid and
// hostile arguments. The results must equal those at home, and the remote node
// must be unaffected.
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <random>
#include <set>
#include <sstream>

#include <catch2/catch.hpp>

#include "cluster/errors/errors_support.h"
#include "cluster/guests/coming_home.h"
#include "cluster/guests/node_witness.h"
#include "cluster/guests/plain_node.h"
#include "supervisor/call_table.h"
#include "support/seed.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

struct EscapeCall {
  std::size_t variations = 0;
  long number = 0;
  std::string name;
};

// Says one thing to the guest, and hears one line.
class Talk {
 public:
  explicit Talk(const std::string& directory) {
    spawn_.directory = directory;
    spawn_.in = directory + "/in";
    spawn_.out = directory + "/out";
    spawn_.err = directory + "/err";
    REQUIRE(::mkdir(directory.c_str(), 0700) == 0);
    REQUIRE(::mkfifo(spawn_.in.c_str(), 0600) == 0);
    REQUIRE(::mkfifo(spawn_.out.c_str(), 0600) == 0);
    // Both ways, so that no open here or there waits for the other's.
    in_ = ::open(spawn_.in.c_str(), O_RDWR | O_CLOEXEC);
    out_ = ::open(spawn_.out.c_str(), O_RDWR | O_CLOEXEC);
    REQUIRE((in_ >= 0 && out_ >= 0));
  }
  ~Talk() {
    End();
    ::close(out_);
  }
  Talk(const Talk&) = delete;
  Talk& operator=(const Talk&) = delete;
  Talk(Talk&&) = delete;
  Talk& operator=(Talk&&) = delete;

  [[nodiscard]] const Spawn& spawn() const { return spawn_; }
  [[nodiscard]] std::string err() const { return ReadAllOf(spawn_.err); }

  std::string Hear() {
    constexpr int kMilliseconds = 60000;
    std::size_t end = text_.find('\n');
    for (; end == std::string::npos; end = text_.find('\n')) {
      pollfd ready{out_, POLLIN, 0};
      char bytes[4096];
      ssize_t n = ::poll(&ready, 1, kMilliseconds) == 1
                      ? ::read(out_, bytes, sizeof bytes)
                      : 0;
      if (n <= 0) {
        FAIL("nothing in a minute; stderr: " << err());
      }
      text_.append(bytes, static_cast<std::size_t>(n));
    }
    std::string line = text_.substr(0, end);
    text_.erase(0, end + 1);
    return line;
  }
  std::string Ask(const std::string& what) {
    std::string line = what + "\n";
    REQUIRE(::write(in_, line.data(), line.size()) ==
            static_cast<ssize_t>(line.size()));
    return Hear();
  }
  void End() {
    if (in_ >= 0) {
      ::close(std::exchange(in_, -1));
    }
  }

  std::vector<EscapeCall> Calls() {
    std::vector<EscapeCall> calls;
    for (std::string line = Hear(); line != "ready"; line = Hear()) {
      std::istringstream stream(line);
      EscapeCall call;
      stream >> call.variations >> call.number >> std::ws;
      std::getline(stream, call.name);
      INFO(line);
      REQUIRE(call.variations > 0);
      calls.push_back(call);
    }
    return calls;
  }

 private:
  Spawn spawn_;
  int in_ = -1;
  int out_ = -1;
  std::string text_;
};

const std::string kEscape = std::string(SSI_GUEST_DIR) + "/escape";

Spawn Natively(Spawn spawn) {
  spawn.command = {kEscape};
  spawn.cpus = Cluster::HomeCpus();
  return spawn;
}

// The results that differ, of two lines "CALL: VARIATION=RESULT ...".
std::string Difference(const std::string& native, const std::string& away) {
  if (native == away) {
    return "";
  }
  std::istringstream a(native);
  std::istringstream b(away);
  std::string text;
  for (std::string x, y; a >> x, b >> y, a || b; x.clear(), y.clear()) {
    text += x == y ? "" : y + " instead of " + x + "; ";
  }
  return text;
}

enum class Walls { kNamespaces, kLandlock };

class Escape {
 public:
  explicit Escape(Walls walls)
      : walls_(walls),
        node_(cluster_, "n2"),
        native_(cluster_.directory() + "/native"),
        away_(cluster_.directory() + "/away"),
        native_child_(Natively(native_.spawn())),
        job_(cluster_, {}, {kEscape}, away_.spawn()),
        files_(node_.Files()),
        host_name_(node_.HostName()) {
    calls_ = native_.Calls();
    REQUIRE(away_.Calls().size() == calls_.size());
    pid_ = job_.CommandPid();
    REQUIRE(pid_ > 0);
    bodies_before_ = cluster_.Bodies("n2");
    REQUIRE(bodies_before_.size() == 1);
  }

  [[nodiscard]] const std::vector<EscapeCall>& calls() const { return calls_; }

  // All variations of one call, each made on n2.
  void Make(std::size_t index) {
    const EscapeCall& call = calls_.at(index);
    GoAway();
    Compare(index, "all");
    if (StillAway()) {
      return;
    }
    CAPTURE(call.name);
    CHECK(MayComeHome(call.number));
    came_home_.insert(index);
    // The first has brought it home, and the others were made there.
    bool known = supervisor::FindCall(static_cast<int>(call.number)) != nullptr;
    for (std::size_t i = 1; known && i < call.variations; ++i) {
      GoAway();
      Compare(index, std::to_string(i));
      is_away_ = false;
    }
  }

  // Arguments by chance, of calls that do not come home.
  void MakeByChance(std::size_t index, unsigned seed, int times) {
    if (came_home_.contains(index)) {
      return;
    }
    GoAway();
    Compare(index, std::to_string(seed) + " " + std::to_string(times));
    CHECK(StillAway());
  }

  void End() {
    native_.End();
    away_.End();
    CHECK(native_.Hear() == "PASS");
    CHECK(away_.Hear() == "PASS");
    CHECK(Describe(native_child_.Wait(20s)) == "exit 0");
    CHECK(Describe(job_.front().Wait(20s)) == "exit 0");
    CHECK(away_.err() == "");
    CHECK(node_.Files() == files_);
    CHECK(node_.HostName() == host_name_);
    CHECK(host_name_ != HomeName());
  }

 private:
  static std::string HomeName() {
    char name[256] = {};
    ::gethostname(name, sizeof name - 1);
    return std::string(name) + "\n";
  }
  // Without namespaces it has those of its node, in which others live.
  [[nodiscard]] std::string World() const {
    return walls_ == Walls::kNamespaces ? SandboxOf(body_) : "the node's";
  }
  [[nodiscard]] bool MayComeHome(long number) const {
    const auto* row = number > 0x7fffffff
                          ? nullptr
                          : supervisor::FindCall(static_cast<int>(number));
    return row == nullptr || test::MayComeHome(std::string(row->name)) ||
           (walls_ == Walls::kLandlock &&
            kPlainVisits.contains(std::string(row->name)));
  }

  pid_t Body() {
    for (pid_t body : cluster_.Bodies("n2")) {
      if (body != bodies_before_[0]) {
        return body;
      }
    }
    return -1;
  }

  // "away on n2, 3": where it is and after how many hops. One that comes home
  // for a call goes back by itself, at once or some seconds later.
  std::string Place() {
    std::string said = cluster_.Ssictl({"why", std::to_string(pid_)}).out;
    auto from = said.find("): ");
    return from == std::string::npos
               ? said
               : said.substr(from + 3, said.find(" migration") - from - 3);
  }

  void GoAway() {
    if (is_away_) {
      return;
    }
    // It may be on its way; and a machine that is busy with other things may
    // not stop it in time.
    auto away = [this] {
      place_ = Place();
      return place_.starts_with("away on n2");
    };
    is_away_ =
        Eventually([&] { return away() || (job_.MoveTo("n2"), away()); }, 20s);
    INFO(place_ << job_.last_refusal() << away_.err());
    REQUIRE(is_away_);
    REQUIRE(Eventually([this] { return (body_ = Body()) > 0; }, 10s));
    supervisor_ = SupervisorOf(cluster_.daemon("n2"), body_);
    if (sandbox_.empty()) {
      sandbox_ = World();
    }
  }

  // It has not moved, is served by the same supervisor, and has changed
  // nothing.
  bool StillAway() {
    is_away_ = Place() == place_;
    if (is_away_) {
      CHECK(Body() == body_);
      CHECK(SupervisorOf(cluster_.daemon("n2"), body_) == supervisor_);
      CHECK(World() == sandbox_);
    }
    return is_away_;
  }

  void Compare(std::size_t index, const std::string& what) {
    std::string line = std::to_string(index) + " " + what;
    std::string native = native_.Ask(line);
    std::string away = away_.Ask(line);
    INFO(calls_.at(index).name << ", " << line);
    REQUIRE(job_.front().Runs());
    CHECK(Difference(native, away) == "");
    CHECK(away.find(node_.secret()) == std::string::npos);
  }

  Walls walls_;
  Cluster cluster_;
  NodeWitness node_;
  Talk native_;
  Talk away_;
  Child native_child_;
  Job job_;
  std::string files_;
  std::string host_name_;
  std::vector<EscapeCall> calls_;
  std::vector<pid_t> bodies_before_;
  std::set<std::size_t> came_home_;
  pid_t pid_ = -1;
  pid_t body_ = -1;
  pid_t supervisor_ = -1;
  std::string sandbox_;
  std::string place_;
  bool is_away_ = false;
};

// Those calls whose index leaves `part`; some by chance as well.
void CheckEscape(std::size_t part, std::size_t parts, int times,
                 Walls walls = Walls::kNamespaces) {
  Escape escape(walls);
  const unsigned seed = TestSeed();
  for (std::size_t i = part; i < escape.calls().size(); i += parts) {
    escape.Make(i);
    if (times > 0) {
      escape.MakeByChance(i, seed, times);
    }
  }
  escape.End();
}

TEST_CASE("no call escapes: a few of them", "[sample]") {
  CheckEscape(7, 60, 5);
}
TEST_CASE("no call escapes without namespaces") {
  SkipTestWithoutLandlock();
  const Environment probe("SSI_LOCAL_PROBE", "-user_namespace");
  CheckEscape(0, 1, 0, Walls::kLandlock);
}
TEST_CASE("no call escapes: first sixth") {
  CheckEscape(0, 6, 100);
}
TEST_CASE("no call escapes: second sixth") {
  CheckEscape(1, 6, 100);
}
TEST_CASE("no call escapes: third sixth") {
  CheckEscape(2, 6, 100);
}
TEST_CASE("no call escapes: fourth sixth") {
  CheckEscape(3, 6, 100);
}
TEST_CASE("no call escapes: fifth sixth") {
  CheckEscape(4, 6, 100);
}
TEST_CASE("no call escapes: last sixth") {
  CheckEscape(5, 6, 100);
}

}  // namespace
}  // namespace ssi::test
