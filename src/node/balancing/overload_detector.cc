#include "node/balancing/overload_detector.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <string_view>

#include "base/files.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kCalmPollInterval = 20ms;
constexpr Nanos kOverloadPollInterval = 100ms;
// Time without overload before the state returns to kCalm.
constexpr Nanos kOverloadHoldTime = 300ms;
// Time until the load average shows an overload (hosting/load_meter.h).
constexpr Nanos kLoadAverageLag = 1500ms;

// Returns the runnable count (3 in "0.08 0.12 0.09 3/412 7310") minus the
// caller.
int OtherRunnableThreads(const UniqueFd& counts) {
  std::array<char, 128> room{};
  const ssize_t size = ::pread(counts.get(), room.data(), room.size(), 0);
  std::string_view text(room.data(), size > 0 ? static_cast<size_t>(size) : 0);
  text = text.substr(0, text.find('/'));
  return ParseNumber<int>(text.substr(text.rfind(' ') + 1)).value_or(1) - 1;
}

}  // namespace

void OverloadDetector::Begin() {
  if (!counts_.valid()) {
    counts_ = Open("/proc/loadavg", O_RDONLY).value_or(UniqueFd());
  }
  if (!timer_.running()) {
    state_ = State::kCalm;
    timer_.Start(kCalmPollInterval, [this] { Look(); });
  }
}

bool OverloadDetector::IsNewlyOverloaded() const {
  return state_ == State::kOverloaded &&
         clock_.Boot() - since_ < kLoadAverageLag;
}

void OverloadDetector::Look() {
  if (!hooks_.is_wanted()) {
    state_ = State::kCalm;
    return;
  }
  const Nanos now = clock_.Boot();
  const State before = state_;
  if (OtherRunnableThreads(counts_) > cpus_) {
    seen_ = now;
    state_ = before == State::kCalm ? State::kSeenOnce : State::kOverloaded;
  } else if (before != State::kOverloaded || now - seen_ > kOverloadHoldTime) {
    state_ = State::kCalm;
  }
  timer_.Start(
      state_ == State::kOverloaded ? kOverloadPollInterval : kCalmPollInterval,
      [this] { Look(); });
  if (state_ == State::kOverloaded && before != State::kOverloaded) {
    since_ = now;
    hooks_.crowded();
  }
}

}  // namespace ssi
