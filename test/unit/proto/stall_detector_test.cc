#include "proto/stall_detector.h"

#include <sys/socket.h>

#include <catch2/catch.hpp>

#include "support.h"

namespace ssi::proto {
namespace {

using namespace test;

constexpr Nanos kLimit = 15s;
constexpr Nanos kBegin = 1000s;

// Looks every second while nothing of what is under way arrives; the peer is
// heard from `heard_from` to `heard_until`. When it has failed, if within a
// minute.
std::optional<Nanos> FailsAfter(Nanos heard_from, Nanos heard_until) {
  StallDetector delivery;
  Nanos heard = kBegin;
  (void)delivery.HasFailed({10, true}, kBegin, heard, kLimit);
  for (Nanos after = 1s; after < 60s; after += 1s) {
    if (after > heard_from && after <= heard_until) {
      heard = kBegin + after - 100ms;
    }
    if (delivery.HasFailed({10, true}, kBegin + after, heard, kLimit)) {
      return after;
    }
  }
  return std::nullopt;
}

TEST_CASE("small packets pass and large ones do not", "[proto]") {
  CHECK(FailsAfter(0s, 60s) == 3s);
}

TEST_CASE("a cut leaves TCP the time to send again", "[proto]") {
  CHECK(FailsAfter(60s, 60s) == 15s);  // for good
  // Of 5 s: then it is heard, and what was lost comes within as long again.
  CHECK(FailsAfter(5s, 60s).value_or(0s) > 10s);
}

TEST_CASE("delivered data or a slow reader is not a failure", "[proto]") {
  StallDetector delivery;
  for (Nanos after = 0s; after < 60s; after += 1s) {
    const auto bytes = static_cast<std::uint64_t>(after / 2s);
    CHECK_FALSE(
        delivery.HasFailed({bytes, true}, kBegin + after, kBegin, kLimit));
  }
  for (Nanos after = 60s; after < 120s; after += 1s) {
    CHECK_FALSE(
        delivery.HasFailed({30, false}, kBegin + after, kBegin, kLimit));
  }
  // Who looks after an hour has not looked meanwhile.
  CHECK_FALSE(delivery.HasFailed({30, true}, kBegin + 1h, kBegin, kLimit));
}

TEST_CASE("TCP knows what has arrived", "[proto]") {
  auto fds = TcpPair();
  const std::string text(1000, 'x');
  REQUIRE(WriteAll(fds.first.get(), text.data(), text.size()));
  std::optional<Sent> sent;
  const auto end = std::chrono::steady_clock::now() + 10s;
  do {
    sent = QuerySendQueue(fds.first.get(), text.size());
    REQUIRE(sent);
  } while (sent->under_way && std::chrono::steady_clock::now() < end);
  CHECK_FALSE(sent->under_way);
  CHECK(sent->acknowledged == text.size());
  auto local = UnixPair();
  CHECK_FALSE(QuerySendQueue(local.first.get(), 0));
}

}  // namespace
}  // namespace ssi::proto
