// Runs random sequences of signal operations and external signals. A remote or
// hopping program must see exactly what a native run sees.
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <thread>

#include <catch2/catch.hpp>

#include "cluster/signals/subject.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr auto kLimit = 60s;

// Sends what the guest asks for (guests/signal_steps.cc).
class Sender {
 public:
  Sender()
      : requests_(directory_.path() + "/requests"),
        replies_(directory_.path() + "/replies") {
    REQUIRE(::mkfifo(requests_.c_str(), 0600) == 0);
    REQUIRE(::mkfifo(replies_.c_str(), 0600) == 0);
    // Both ways, so that no open here or there depends on the other's.
    in_ = ::open(requests_.c_str(), O_RDWR | O_CLOEXEC);
    out_ = ::open(replies_.c_str(), O_RDWR | O_CLOEXEC);
  }
  ~Sender() {
    Stop();
    ::close(in_);
    ::close(out_);
  }
  Sender(const Sender&) = delete;
  Sender& operator=(const Sender&) = delete;
  Sender(Sender&&) = delete;
  Sender& operator=(Sender&&) = delete;

  // Until Stop, which has to come before the subject's end.
  void Serve(const Subject& subject, Mode mode) {
    thread_ = std::thread([this, &subject, mode] {
      constexpr int kLook = 10;
      while (!stop_) {
        pollfd ready{in_, POLLIN, 0};
        if (::poll(&ready, 1, kLook) == 1) {
          Read(subject.pid());
        }
        if (waits_for_move_ && HasMoved(subject, mode)) {
          waits_for_move_ = false;
          (void)!::write(out_, ".", 1);
        }
      }
    });
  }
  void Stop() {
    stop_ = true;
    if (thread_.joinable()) {
      thread_.join();
    }
  }
  [[nodiscard]] const std::string& requests() const { return requests_; }
  [[nodiscard]] const std::string& replies() const { return replies_; }

 private:
  void Read(pid_t pid) {
    char bytes[512];
    ssize_t n = ::read(in_, bytes, sizeof bytes);
    text_.append(bytes, static_cast<std::size_t>(std::max<ssize_t>(n, 0)));
    for (auto end = text_.find('\n'); end != std::string::npos;
         end = text_.find('\n')) {
      char kind = 0;
      int signal = 0;
      int later = 0;
      sigval value{};
      if (std::sscanf(text_.c_str(), "%c %d %d %d", &kind, &signal,
                      &value.sival_int, &later) == 4 &&
          kind != 'm') {
        std::this_thread::sleep_for(std::chrono::milliseconds(later));
        if (value.sival_int % 2 == 0) {
          ::sigqueue(pid, signal, value);
        } else {
          ::kill(pid, signal);
        }
      }
      if (kind == 'e') {
        (void)!::write(out_, ".", 1);
      } else if (kind == 'm') {
        ++moves_;
        waits_for_move_ = true;
      }
      text_.erase(0, end + 1);
    }
  }

  // Natively there is nothing to wait for.
  [[nodiscard]] bool HasMoved(const Subject& subject, Mode mode) const {
    return mode == Mode::kNative ||
           (mode == Mode::kAway ? subject.IsAway() : subject.hops() >= moves_);
  }

  TemporaryDirectory directory_;
  std::string requests_;
  std::string replies_;
  int in_ = -1;
  int out_ = -1;
  std::string text_;
  int moves_ = 0;
  bool waits_for_move_ = false;
  std::atomic<bool> stop_{false};
  std::thread thread_;
};

struct Seen {
  std::string status;
  std::string log;
  std::string refused;
};

Seen Run(const Cluster* cluster, Mode mode, int seed, int steps) {
  Sender sender;
  Subject subject(
      cluster, mode,
      {std::string(SSI_GUEST_DIR) + "/signal_steps", std::to_string(seed),
       std::to_string(steps), sender.requests(), sender.replies()});
  sender.Serve(subject, mode);
  Seen seen;
  seen.status = Describe(subject.End(kLimit));
  sender.Stop();
  seen.log = subject.out() + subject.err();
  seen.refused = subject.refused();
  return seen;
}

// The guest waits for a move every fifty steps.
void CheckSeed(const Cluster& cluster, Mode mode, int seed, int steps) {
  INFO("seed " << seed << ", " << steps << " steps, " << NameOfMode(mode));
  Seen native = Run(nullptr, Mode::kNative, seed, steps);
  REQUIRE(native.status.find("signal") != std::string::npos);
  Seen moved = Run(&cluster, mode, seed, steps);
  CheckSameSteps({native.status, native.log}, {moved.status, moved.log});
  CHECK(moved.refused.empty());
}

// Half of them away, half hopping.
void CheckSeeds(int first, int last, int steps) {
  Cluster cluster;
  for (int seed = first; seed <= last; ++seed) {
    // With each way to die, which is the seed's last three bits.
    bool away = (seed + seed / 8) % 2 == 0;
    CheckSeed(cluster, away ? Mode::kAway : Mode::kHopping, seed, steps);
  }
}

TEST_CASE("random signals, a few seeds", "[sample]") {
  CheckSeeds(1, 8, 250);
  // A signal that is blocked, pends, and is ignored once more.
  CheckSeeds(138, 138, 70);
}
// 100,000 steps in all.
TEST_CASE("random signals, many short lives") {
  CheckSeeds(100, 139, 250);
}
TEST_CASE("random signals, seeds 200 to 229") {
  CheckSeeds(200, 229, 1000);
}
TEST_CASE("random signals, seeds 230 to 259") {
  CheckSeeds(230, 259, 1000);
}
TEST_CASE("random signals, seeds 260 to 289") {
  CheckSeeds(260, 289, 1000);
}
// To replay a failure: SSI_SIGNAL_SEED=2 SSI_SIGNAL_STEPS=1000.
TEST_CASE("random signals, one seed of the environment", "[.]") {
  const char* seed = ::getenv("SSI_SIGNAL_SEED");
  const char* steps = ::getenv("SSI_SIGNAL_STEPS");
  REQUIRE((seed != nullptr && steps != nullptr));
  CheckSeeds(std::atoi(seed), std::atoi(seed), std::atoi(steps));
}

}  // namespace
}  // namespace ssi::test
