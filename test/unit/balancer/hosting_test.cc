// What a node does for its owner, and how it keeps to its limits.
#include <catch2/catch.hpp>

#include "balancer/arrivals.h"
#include "balancer/owner_priority.h"

namespace ssi::balancer {
namespace {

using namespace std::chrono_literals;

OwnerPriority::Load Of(double owner, double others, double cpus,
                       double pressure = 0) {
  OwnerPriority::Load load;
  load.owner = owner;
  load.owner_now = owner;
  load.runnable = owner + others;
  load.cpus = cpus;
  load.memory_pressure = pressure;
  load.guests = others > 0 ? 1 : 0;
  return load;
}

bool Needs(const OwnerPriority::Load& load) {
  return OwnerPriority().Look(load, 1s);
}

TEST_CASE("the owner needs a node where he would have to share a CPU") {
  CHECK(Needs(Of(1, 1, 1)));          // his program and a guest, on one CPU
  CHECK(Needs(Of(1, 0, 1)));          // a guest would be too many
  CHECK_FALSE(Needs(Of(0, 8, 1)));    // guests among themselves
  CHECK_FALSE(Needs(Of(0.2, 1, 1)));  // he reads
  CHECK_FALSE(Needs(Of(1, 3, 16)));   // there are CPUs for all
  CHECK(Needs(Of(14, 4, 16)));        // and now there are not
  CHECK(Needs(Of(0, 1, 16, 0.5)));    // half of the time memory is waited for
}

TEST_CASE("the owner has his node until it has been calm for a while") {
  OwnerPriority owner;
  CHECK(owner.Look(Of(1, 1, 1), 10s));
  CHECK(owner.Look(Of(0, 0, 1), 11s));
  CHECK(owner.Look(Of(0.3, 0, 1), 12s));  // half of what began it holds it
  CHECK(owner.Look(Of(0, 0, 1), 16s));
  CHECK_FALSE(owner.Look(Of(0, 0, 1), 17s));
}

TEST_CASE(
    "a node that expelled no guest reopens as soon as the owner is done") {
  OwnerPriority owner;
  CHECK(owner.Look(Of(1, 0, 1), 10s));
  OwnerPriority::Load done = Of(0.75, 0, 1);
  done.owner_now = 0;
  CHECK_FALSE(owner.Look(done, 11s));
}

TEST_CASE("there is room for guests that share no CPU with the owner") {
  auto room = [](double owner, double others, unsigned guests) {
    OwnerPriority::Load load = Of(owner, others, 4);
    load.guests = guests;
    return OwnerPriority::Room(load);
  };
  CHECK(room(0.2, 8, 8) == 0);  // he reads: as many as may come
  CHECK(room(1, 0, 0) == 3);
  CHECK(room(1, 3, 3) == 3);  // those that are there count
  CHECK(room(1, 0, 3) == 3);  // also while they wait
  CHECK(room(1, 1, 0) == 2);  // another job of this node
  CHECK(room(1.3, 0, 0) == 3);
  CHECK(room(1.5, 0, 0) == 2);
  CHECK(room(8, 0, 0) == 1);  // 0 would be no limit
}

Arrival Process(std::int32_t pid, const std::string& home, double work = 1) {
  Arrival arrival;
  arrival.job = "job of " + home;
  arrival.pid = pid;
  arrival.home = home;
  arrival.memory = 100;
  arrival.work = work;
  return arrival;
}

// What Expect says, as a value to compare: its text; none, where it is taken.
using Answer = std::optional<std::string>;
Answer Said(const Status& expected) {
  return expected ? Answer() : Answer(expected.error().message);
}

TEST_CASE("slots are reserved for incoming processes") {
  Arrivals arrivals;
  GuestLimits limits;
  limits.guest_limit = 3;
  CHECK(Said(arrivals.Expect(Process(1, "n1"), 1, limits, 0s)) == Answer());
  CHECK(Said(arrivals.Expect(Process(2, "n1"), 1, limits, 0s)) == Answer());
  CHECK(Said(arrivals.Expect(Process(3, "n1"), 1, limits, 0s)) ==
        Answer("it has reached its limit of 3 guests"));
  CHECK(arrivals.work(0s) == Approx(2 * Arrivals::kInTransitFactor));
  arrivals.Settle("job of n1", 1);
  CHECK(arrivals.count(0s) == 1);
  CHECK(arrivals.memory(0s) == 100);
  CHECK(arrivals.count(6s) == 0);  // it never came
}

TEST_CASE("memory is reserved for incoming processes") {
  Arrivals arrivals;
  GuestLimits limits;
  limits.memory_left = 150;
  CHECK(Said(arrivals.Expect(Process(1, "n1"), 0, limits, 0s)) == Answer());
  CHECK(Said(arrivals.Expect(Process(2, "n1"), 0, limits, 0s)) ==
        Answer("it has only 50 B left for guests, and 100 B is needed"));
}

TEST_CASE("balancers of two homes send one at a time, unlike users") {
  Arrivals arrivals;
  CHECK(Said(arrivals.Expect(Process(1, "n1"), 0, {}, 0s)) == Answer());
  CHECK(Said(arrivals.Expect(Process(1, "n2"), 0, {}, 0s)) ==
        Answer("another process is already migrating there"));
  // That is over in a moment; what a node does not take is not.
  CHECK(arrivals.Expect(Process(1, "n2"), 0, {}, 0s).error().code ==
        ErrorCode::kRetry);
  CHECK(Said(arrivals.Expect(Process(2, "n2", 0), 0, {}, 0s)) == Answer());
  arrivals.Settle("job of n1", 1);
  CHECK(Said(arrivals.Expect(Process(1, "n2"), 0, {}, 0s)) == Answer());
}

TEST_CASE("a closed node says why") {
  GuestLimits limits;
  limits.closed = "its owner needs it";
  CHECK(Said(Arrivals().Expect(Process(1, "n1"), 0, limits, 0s)) ==
        Answer("its owner needs it"));
  CHECK(Arrivals().Expect(Process(1, "n1"), 0, limits, 0s).error().code ==
        ErrorCode::kDenied);
}

TEST_CASE("a node that its owner may soon need refuses long transfers") {
  OwnerPriority owner;
  CHECK_FALSE(owner.ExpectedIdleTime(9s));
  owner.Look(Of(1, 1, 1), 10s);
  owner.Look(Of(0, 0, 1), 40s);
  GuestLimits limits;
  limits.time_left = owner.ExpectedIdleTime(40s);
  Arrivals arrivals;
  Arrival arrival = Process(1, "n1");
  arrival.seconds = 4;
  CHECK(Said(arrivals.Expect(arrival, 0, limits, 40s)) ==
        Answer("it may be reclaimed in 30 s, and the transfer takes 4.0 s "
               "each way"));
  arrival.seconds = 2;
  CHECK(Said(arrivals.Expect(arrival, 0, limits, 40s)) == Answer());
}

}  // namespace
}  // namespace ssi::balancer
