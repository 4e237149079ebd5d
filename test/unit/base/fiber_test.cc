// Suspended work lets the event loop run, and keeps the order of its events.
#include "base/fiber.h"

#include <string>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

TEST_CASE("events wait for all steps of a suspended fiber", "[base]") {
  Loop loop;
  Fiber fiber(loop);
  std::string order;
  const auto step = [&order] {
    if (Fiber::CanYield()) {
      Fiber::Yield();
    }
    order += "step ";
    return Status();
  };
  fiber.Run(step, [&](const Status& /*first*/) {
    fiber.Run(step, [&](const Status& /*second*/) { order += "done "; });
  });
  REQUIRE(fiber.IsSuspended());
  CHECK(!Fiber::CanYield());
  fiber.After([&] { order += "event"; });
  loop.Post([&] { order += "loop "; });
  SECTION("while the loop runs") {
    loop.run();
    CHECK(order == "loop step step done event");
  }
  SECTION("when it is finished") {
    fiber.Finish();
    CHECK(order == "step step done event");
  }
  SECTION("unless it is abandoned") {
    fiber.Abandon();
    CHECK(order == "step ");
  }
}

}  // namespace
}  // namespace ssi
