#include "node/balancing/overload_detector.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include "base/files.h"
#include "process/procfs/processes.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kCalmPollInterval = 20ms;
constexpr Nanos kOverloadPollInterval = 100ms;
constexpr Nanos kAlertPollInterval = 5ms;
constexpr Nanos kAlertTime = 200ms;
// A large excess counts at once, and one thread too many only if it lasts.
constexpr int kOverloadExcess = 4;
// These bound the cost of counting in a job whose threads mostly sleep.
constexpr int kMaxIdleThreadsRead = 256;
constexpr Nanos kPausePerThreadRead = 1ms;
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

struct ThreadCount {
  int read = 0;
  int runnable = 0;
};

// Begins with the newest processes, and stops at `enough`.
ThreadCount CountJobThreads(std::vector<pid_t> stack, int enough) {
  std::set<pid_t> found(stack.begin(), stack.end());
  ThreadCount count;
  while (!stack.empty() && count.runnable < enough &&
         count.read - count.runnable < kMaxIdleThreadsRead) {
    const pid_t pid = stack.back();
    stack.pop_back();
    int runnable = 0;
    for (const HostPid thread :
         ssi::ThreadsOf(HostPid{pid}).value_or(std::vector<HostPid>())) {
      const auto stat = StatFields::ReadThread(thread);
      ++count.read;
      if (!stat || IsOurName(stat->name())) {
        break;
      }
      runnable += stat->state() == 'R' ? 1 : 0;
    }
    const auto children = ChildrenOf(pid);
    // A shell is often runnable between its fork and its wait.
    count.runnable += children.empty() ? runnable : std::max(0, runnable - 1);
    std::ranges::copy_if(
        children, std::back_inserter(stack),
        [&found](pid_t child) { return found.insert(child).second; });
  }
  return count;
}

}  // namespace

void OverloadDetector::Begin() {
  if (!counts_.valid()) {
    counts_ = Open("/proc/loadavg", O_RDONLY).value_or(UniqueFd());
  }
  if (!timer_.running()) {
    excess_ = 0;
    timer_.Start(kAlertPollInterval, [this] { Look(); });
  }
}

void OverloadDetector::OnJob() {
  alert_until_ = clock_.Boot() + kAlertTime;
  Begin();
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
  const ThreadCount count =
      OtherRunnableThreads(counts_) > cpus_
          ? CountJobThreads(hooks_.heads(), cpus_ + kOverloadExcess)
          : ThreadCount();
  excess_ = count.runnable > cpus_
                ? std::min(kOverloadExcess, excess_ + count.runnable - cpus_)
                : 0;
  if (excess_ >= (IsOverloaded() ? 1 : kOverloadExcess)) {
    seen_ = now;
    state_ = State::kOverloaded;
  } else if (now - seen_ > kOverloadHoldTime) {
    state_ = State::kCalm;
  }
  const Nanos interval = IsOverloaded() ? kOverloadPollInterval
                         : excess_ > 0 || now < alert_until_
                             ? kAlertPollInterval
                             : kCalmPollInterval;
  timer_.Start(std::max(interval, count.read * kPausePerThreadRead),
               [this] { Look(); });
  if (state_ == State::kOverloaded && before != State::kOverloaded) {
    since_ = now;
    hooks_.crowded();
  }
}

}  // namespace ssi
