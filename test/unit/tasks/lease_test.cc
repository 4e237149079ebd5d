// The lease of a task host: who wins when home and the host both rename it.
#include "tasks/lease.h"

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::tasks {

namespace {

using namespace std::chrono_literals;

class LeaseClock final : public Clock {
 public:
  [[nodiscard]] Nanos Monotonic() const override { return now; }
  [[nodiscard]] Nanos Boot() const override { return now; }
  [[nodiscard]] Nanos Real() const override { return now; }
  Nanos now = 1s;
};

struct WatchedLease {
  WatchedLease() {
    REQUIRE(CreateLease(directory.path()));
    REQUIRE_FALSE(HasEndedAfter(0s));
  }
  bool HasEndedAfter(Nanos time) {
    clock.now += time;
    return watch.HasEnded(clock, 60s);
  }
  [[nodiscard]] bool IsRefused(std::uint64_t number) const {
    const Status renewed = RenewLease(directory.path(), number);
    return !renewed && renewed.error().code == ErrorCode::kGone;
  }
  test::TemporaryDirectory directory;
  LeaseClock clock;
  LeaseWatch watch{directory.path()};
};

TEST_CASE_METHOD(
    WatchedLease,
    "a lease expires a lease time after its last renewal, for good") {
  REQUIRE(RenewLease(directory.path(), 0));
  CHECK_FALSE(HasEndedAfter(1h));
  CHECK_FALSE(HasEndedAfter(59s));
  CHECK(HasEndedAfter(1s));
  CHECK(IsRefused(1));
}

TEST_CASE_METHOD(WatchedLease, "a retransmitted renewal succeeds") {
  REQUIRE(RenewLease(directory.path(), 0));
  CHECK(RenewLease(directory.path(), 0));
}

TEST_CASE_METHOD(WatchedLease,
                 "a cancelled lease ends when the host has killed its tasks") {
  watch.Cancel();
  CHECK_FALSE(HasEndedAfter(1s));
  CHECK(IsRefused(0));
  EndLease(directory.path());
  CHECK(HasEndedAfter(0s));
}

}  // namespace

}  // namespace ssi::tasks
