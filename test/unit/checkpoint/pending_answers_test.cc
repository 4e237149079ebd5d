// Which outgoing connections a save waits for.
#include "checkpoint/sockets/pending_answers.h"

#include <catch2/catch.hpp>

namespace ssi::checkpoint {
namespace {

using namespace std::chrono_literals;

TEST_CASE("a client awaits an answer while it reads and has nothing to read") {
  CHECK(AwaitsAnswer({2s, 2s, false, true}));       // it asked again at once
  CHECK(AwaitsAnswer({5min, 9min, false, true}));   // a slow server
  CHECK(AwaitsAnswer({2100ms, 2s, false, true}));   // after TLS's tickets
  CHECK(AwaitsAnswer({3s, 100ms, true, true}));     // more may follow
  CHECK(!AwaitsAnswer({4s, 1s, true, true}));       // it has arrived
  CHECK(!AwaitsAnswer({2s, 3s, false, false}));     // it computes
  CHECK(!AwaitsAnswer({9min, 5min, false, true}));  // an idle event loop
}

}  // namespace
}  // namespace ssi::checkpoint
