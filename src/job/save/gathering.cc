#include "job/save/gathering.h"

#include <algorithm>
#include <utility>

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kPollInterval = 10ms;
// Time for one migration, plus another that may already be in progress.
constexpr Nanos kLimit = 60s;

// Excludes a process that is home only temporarily, between two calls.
bool IsHome(const Deputy& deputy) {
  return !deputy.Away() && !deputy.Moving() && !deputy.InTransit() &&
         deputy.Place() == deputy.Where();
}

bool IsHomeAndFree(const Deputy& deputy) {
  return IsHome(deputy) && !deputy.Traced();
}

}  // namespace

Gathering::Gathering(Loop& loop, const Clock& clock, std::string home,
                     Deputies deputies, std::function<bool()> release_held)
    : loop_(loop),
      clock_(clock),
      home_(std::move(home)),
      deputies_(std::move(deputies)),
      release_held_(std::move(release_held)),
      timer_(loop) {}

void Gathering::Begin(const std::string& reason,
                      std::function<void(Status)> then) {
  state_ = State::kCalling;
  reason_ = reason;
  then_ = std::move(then);
  began_ = clock_.Monotonic();
  places_.clear();
  called_.clear();
  waits_.clear();
  obstacle_.clear();
  timer_.Start(Nanos(0), [this] { Look(); });
}

bool Gathering::AreAllHome() const {
  const auto all = deputies_();
  return std::all_of(all.begin(), all.end(), [](const Deputy* deputy) {
    return IsHomeAndFree(*deputy);
  });
}

// Rescans all processes each time: a recalled one may have forked, and one at
// home may have left.
void Gathering::Look() {
  const Deputy* missing = nullptr;
  for (Deputy* deputy : deputies_()) {
    if (!IsHomeAndFree(*deputy)) {
      missing = deputy;
      Call(*deputy);
    }
  }
  if (missing == nullptr && release_held_()) {
    state_ = State::kTogether;
    std::exchange(then_, nullptr)({});
  } else if (clock_.Monotonic() - began_ > kLimit) {
    const Status late =
        missing == nullptr
            ? Fail(ErrorCode::kRetry, "a process did not stop within {} s",
                   kLimit / 1s)
            : Fail(ErrorCode::kRetry,
                   "process {} ({}) did not return home within {} s{}",
                   Raw(missing->pid()), missing->command(), kLimit / 1s,
                   obstacle_.empty() ? "" : ": " + obstacle_);
    LetGo();
    std::exchange(then_, nullptr)(late);
  } else {
    timer_.Start(kPollInterval, [this] { Look(); });
  }
}

void Gathering::Call(Deputy& deputy) {
  const HostPid pid = deputy.pid();
  // A process traced at home is only finishing a syscall (TracedAtHome), but a
  // wait can take arbitrarily long.
  if (IsHome(deputy)) {
    deputy.HandOverWaits(waits_);
    return;
  }
  if (std::exchange(called_[pid], true)) {
    return;
  }
  if (const std::string place = deputy.Place(); place != home_) {
    places_.try_emplace(pid, place);
  }
  deputy.Move(home_, reason_,
              [this, pid, alive = std::weak_ptr(alive_)](
                  const Deputy::MoveResult& result) {
                if (!alive.expired()) {
                  called_[pid] = false;
                  obstacle_ = result.reason;
                }
              });
}

void Gathering::RestoreDeadlines(checkpoint::Manifest& about) const {
  for (auto& wait : *about.mutable_waits()) {
    const auto found = waits_.find(HostPid{wait.thread()});
    if (found != waits_.end() && wait.number() == found->second.call.number &&
        std::ranges::equal(wait.args(), found->second.call.args)) {
      wait.set_until(found->second.end.count());
    }
  }
}

void Gathering::LetGo() {
  state_ = State::kFree;
  timer_.Stop();
  for (Deputy* deputy : deputies_()) {
    auto place = places_.find(deputy->pid());
    if (place != places_.end()) {
      deputy->Move(
          place->second, "back to its previous node",
          [deputy, node = place->second](const Deputy::MoveResult& result) {
            if (result.refusal == wire::REFUSAL_OF_PROCESS ||
                result.refusal == wire::REFUSAL_ANOTHER) {
              deputy->Assign({node});
            }
          });
    }
  }
  places_.clear();
}

}  // namespace ssi
