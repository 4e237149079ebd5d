#include "base/busy_poll.h"

#include <algorithm>

namespace ssi {

namespace {
// One short wait is not enough evidence: a program that occasionally makes two
// syscalls in a row would cause useless polling each time.
constexpr int kMinShortWaits = 2;
}  // namespace

void BusyPoll::End(Nanos now) {
  if (!since_) {
    return;
  }
  bool quick = now - *since_ <= kLongest;
  quick_in_row_ = quick ? std::min(quick_in_row_ + 1, kMinShortWaits) : 0;
  since_.reset();
}

bool BusyPoll::ShouldPoll(Nanos now) const {
  return since_ && quick_in_row_ >= kMinShortWaits && now - *since_ < kLongest;
}

}  // namespace ssi
