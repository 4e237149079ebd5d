#include "cluster/guests/all_modes.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <thread>

#include <catch2/catch.hpp>

#include "cluster/guests/coming_home.h"

namespace ssi::test {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t kAtATime = 3;
constexpr int kLeastHops = 5;

// In one line what is not as it was natively; nothing where all is.
std::string Differences(const RunResult& native, const RunResult& moved) {
  std::string text;
  if (moved.status != native.status) {
    text += moved.status + " instead of " + native.status + "; ";
  }
  if (moved.err != native.err) {
    text += "stderr: " + moved.err.substr(0, 400) + "; ";
  }
  auto [a, b] = std::mismatch(native.out.begin(), native.out.end(),
                              moved.out.begin(), moved.out.end());
  if (a != native.out.end() || b != moved.out.end()) {
    text += "stdout \"" + std::string(b, moved.out.end()).substr(0, 200) +
            "\" instead of \"" +
            std::string(a, native.out.end()).substr(0, 200) + "\"; ";
  }
  if (moved.files != native.files) {
    text += std::to_string(moved.files.size()) + " other files; ";
  }
  return text;
}

// A cluster and what has been found out in it.
class Runs {
 public:
  Runs(const std::vector<GuestRun>& guests, const GuestPace& pace)
      : guests_(guests), pace_(pace) {}

  void All() {
    for (const auto& guest : guests_) {
      native_[guest.name] = {};
    }
    InMode(GuestMode::kNative);
    InMode(GuestMode::kHome);
    InMode(GuestMode::kAway);
    InMode(GuestMode::kHopping);
  }

 private:
  struct Waiting {
    const GuestRun* guest;
    GuestPace pace;
  };

  // Only what hops needs time for it: where it stays, one round says all, and
  // away it has to be looked at once.
  [[nodiscard]] GuestPace PaceIn(GuestMode mode, const GuestRun& guest) const {
    GuestPace pace = pace_;
    if (mode == GuestMode::kNative || mode == GuestMode::kHome) {
      pace.seconds = std::min(pace.seconds, 0.2);
    } else if (mode == GuestMode::kAway &&
               (pace.enough_hops == 0 || guest.Is("comes"))) {
      pace.seconds = std::min(pace.seconds, 0.8);
    }
    return pace;
  }

  // Some at a time; a few of them always wait for something.
  void InMode(GuestMode mode) {
    std::vector<Waiting> waiting;
    bool away = mode == GuestMode::kAway || mode == GuestMode::kHopping;
    for (const auto& guest : guests_) {
      bool left_out = (away && guest.Is("home")) ||
                      (mode == GuestMode::kHopping && guest.Is("placed"));
      if (!left_out) {
        waiting.push_back({&guest, PaceIn(mode, guest)});
      }
    }
    std::reverse(waiting.begin(), waiting.end());
    std::vector<std::unique_ptr<GuestInMode>> running;
    while (!waiting.empty() || !running.empty()) {
      while (!waiting.empty() && running.size() < kAtATime) {
        Waiting next = waiting.back();
        waiting.pop_back();
        running.push_back(std::make_unique<GuestInMode>(
            cluster_, *next.guest, mode, next.pace, Directory(mode)));
      }
      for (auto& guest : running) {
        if (!guest->Tick()) {
          if (auto again = AfterRun(mode, *guest)) {
            waiting.push_back(*again);
          }
          guest.reset();
        }
      }
      std::erase(running, nullptr);
      std::this_thread::sleep_for(20ms);  // looking costs the guests time
    }
  }

  std::string Directory(GuestMode mode) {
    const bool shared = pace_.files == GuestFiles::kShared;
    return (shared ? shared_.path() : cluster_.directory()) + "/guests/" +
           std::to_string(++directories_) + "-" +
           std::to_string(static_cast<int>(mode));
  }

  // Judges it. On a machine that is busy with other things, its time may have
  // been up before it was seen away, or before enough hops: then once more, for
  // longer.
  std::optional<Waiting> AfterRun(GuestMode mode, GuestInMode& run) {
    const GuestRun& guest = run.guest();
    GuestOutcome outcome = run.Outcome();
    if (mode == GuestMode::kNative) {
      native_[guest.name] = outcome.result;
    }
    const bool unseen = !outcome.witnessed && !guest.Is("comes");
    const bool rare = outcome.moves < kLeastHops && !guest.Is("stays");
    const bool few = guest.Is("away") &&
                     ((mode == GuestMode::kHopping && (unseen || rare)) ||
                      (mode == GuestMode::kAway && unseen)) &&
                     Differences(native_[guest.name], outcome.result).empty();
    constexpr double kMostSeconds = 50;
    if (few && run.pace().seconds < kMostSeconds) {
      GuestPace longer = run.pace();
      longer.seconds *= 2;
      return Waiting{&guest, longer};
    }
    Judge(mode, guest, outcome);
    return std::nullopt;
  }

  void Judge(GuestMode mode, const GuestRun& guest,
             const GuestOutcome& outcome) {
    INFO("guest " << guest.name << " " << NameOf(mode));
    INFO("hops " << outcome.moves << ", counted " << outcome.counted_moves);
    if (mode == GuestMode::kNative) {
      CHECK(outcome.result.status != "still running");
      CHECK(outcome.result.err == "");
      CHECK(outcome.result.out.find("PASS\n") != std::string::npos);
      return;
    }
    CHECK(Differences(native_[guest.name], outcome.result) == "");
    if (mode == GuestMode::kHome) {
      CHECK(outcome.counted_moves == 0);
      return;
    }
    JudgeMoves(mode, guest, outcome);
  }

  void JudgeMoves(GuestMode mode, const GuestRun& guest,
                  const GuestOutcome& outcome) {
    // One that comes home may be away for too short a time to be looked at.
    CHECK((outcome.witnessed || guest.Is("comes")));
    std::set<std::string> others;
    for (const auto& [name, count] : outcome.came_home) {
      // A hop can catch a handler that has interrupted home's vdso.
      const bool is_by_hop = mode != GuestMode::kAway && name == "rt_sigreturn";
      if (!is_by_hop && !guest.comes_home.contains(name) &&
          !(guest.comes_home.contains("any") && MayComeHome(name))) {
        others.insert(name);
      }
    }
    CHECK(others == std::set<std::string>{});
    if (mode == GuestMode::kAway) {
      CHECK(outcome.came_home.empty() == guest.comes_home.empty());
    }
    if (guest.Is("stays") || guest.Is("comes")) {
      return;  // moves where it can, and says so where it cannot
    }
    CHECK(outcome.failed_moves == std::set<std::string>{});
    if (mode == GuestMode::kAway && guest.Is("floods")) {
      CHECK(outcome.counted_moves / 2 == outcome.recalls_for_signals);
    } else if (mode == GuestMode::kAway) {
      CHECK(outcome.counted_moves == (guest.Is("twice") ? 2 : 1));
    } else {
      CHECK(outcome.refusals == std::set<std::string>{});
      CHECK(outcome.moves >= kLeastHops);
      CHECK(outcome.counted_moves >= outcome.moves);
    }
  }

  const std::vector<GuestRun>& guests_;
  GuestPace pace_;
  TemporaryDirectory shared_;
  // With a shared directory, mapping a data file of home brings a process home.
  Cluster cluster_{3, pace_.files != GuestFiles::kAtHome
                          ? std::vector<std::string>{"--shared", shared_.path()}
                          : std::vector<std::string>{}};
  std::map<std::string, RunResult> native_;
  int directories_ = 0;
};

}  // namespace

void CheckGuests(const std::vector<GuestRun>& guests, const GuestPace& pace) {
  REQUIRE_FALSE(guests.empty());
  Runs(guests, pace).All();
}

}  // namespace ssi::test
