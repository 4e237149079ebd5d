// Tests the multiplexing of several streams on one connection: scheduling,
// fragmentation and flow control.
#include "proto/stream_scheduler.h"

#include <map>
#include <random>
#include <string>

#include <catch2/catch.hpp>

#include "support.h"
#include "support/seed.h"

namespace ssi::proto {
namespace {

using namespace test;

constexpr FrameType kType{20};

void Add(StreamScheduler& turns, std::uint64_t stream, std::uint64_t id,
         const Bytes& payload) {
  const std::size_t half = payload.size() / 2;
  turns.Add({kType, 1, id, stream, {}},
            {std::span(payload).first(half), std::span(payload).subspan(half)});
}

std::string StaysOf(StreamScheduler& turns) {
  std::string order;
  while (auto part = turns.Next()) {
    order += std::to_string(part->stream) + " ";
  }
  return order;
}

TEST_CASE("streams take turns, one fragment each", "[proto][turns]") {
  StreamScheduler turns({.part = 10});
  Add(turns, 1, 1, Pattern(35, 1));
  Add(turns, 2, 1, Pattern(5, 2));
  Add(turns, 2, 2, Pattern(5, 3));
  Add(turns, 3, 1, {});
  CHECK(StaysOf(turns) == "1 2 3 1 2 1 1 ");
  CHECK_FALSE(turns.Waiting());
}

TEST_CASE("the connection's own frames go before all others, in order",
          "[proto][turns]") {
  StreamScheduler turns({.part = 10});
  Add(turns, 1, 1, Pattern(30, 1));
  REQUIRE(turns.Next()->stream == 1);
  Add(turns, 0, 7, Pattern(15, 1));
  Add(turns, 0, 8, {});
  CHECK(turns.Next()->id == 7);
  CHECK(turns.Next()->id == 7);
  CHECK(turns.Next()->id == 8);
  CHECK(StaysOf(turns) == "1 1 ");
}

TEST_CASE("queued frames of a closed stream are not sent", "[proto][turns]") {
  StreamScheduler turns({.part = 10});
  Add(turns, 1, 1, Pattern(30, 1));
  Add(turns, 2, 1, Pattern(15, 1));
  REQUIRE(turns.Next()->stream == 1);
  turns.Sent(1, 1, 10);
  turns.Drop(1);
  CHECK(StaysOf(turns) == "2 2 ");
  CHECK_FALSE(turns.AllAcknowledged(1));
  CHECK(turns.Acknowledged(1).empty());
  CHECK(turns.AllAcknowledged(1));
}

TEST_CASE("each stream has its own limit", "[proto][turns]") {
  StreamScheduler turns({.part = 100, .full_at = 100});
  Add(turns, 1, 1, Pattern(60, 1));
  CHECK_FALSE(turns.Full(1));
  Add(turns, 1, 2, Pattern(60, 1));
  CHECK(turns.Full(1));
  CHECK_FALSE(turns.Full(2));
  // Sent is not there yet.
  (void)turns.Next();
  turns.Sent(1, 1, 60);
  (void)turns.Next();
  turns.Sent(1, 2, 60);
  CHECK(turns.Full(1));
  CHECK(turns.Acknowledged(1) == std::vector<std::uint64_t>{1});
  CHECK_FALSE(turns.Full(1));
  CHECK_FALSE(turns.AllAcknowledged(1));
  CHECK(turns.Acknowledged(2).empty());
  CHECK(turns.AllAcknowledged(1));
}

TEST_CASE("fragments that exceed the frame limit are refused",
          "[proto][turns]") {
  FrameReassembler joiner;
  FrameHeader header;
  header.flags = kMoreFollows;
  const Bytes part(kMaxFrame / 2);
  CHECK(joiner.Take(header, part));
  CHECK(joiner.Take(header, part));
  auto more = joiner.Take(header, Bytes(1));
  REQUIRE_FALSE(more);
  CHECK(more.error().code == ErrorCode::kProtocol);
}

// Frames of any size, added and sent in any order, arrive whole and in order
// within each stream.
TEST_CASE("all frames arrive whole and in order within their stream",
          "[proto][turns]") {
  const std::uint64_t seed = ssi::test::TestSeed();
  std::mt19937_64 random(seed);
  StreamScheduler turns({.part = 50, .full_at = 1000});
  std::map<std::uint64_t, FrameReassembler> joiners;
  std::map<std::uint64_t, std::uint64_t> added;
  std::map<std::uint64_t, std::uint64_t> seen;
  std::uint64_t number = 0;
  auto contents = [](std::uint64_t stream, std::uint64_t id) {
    return Pattern(stream * 131 * id % 400, static_cast<unsigned>(stream + id));
  };
  for (int step = 0; step < 20000 || turns.Waiting(); ++step) {
    if (step < 20000 && random() % 3 == 0) {
      const std::uint64_t stream = random() % 5;
      const std::uint64_t id = ++added[stream];
      Add(turns, stream, id, contents(stream, id));
      continue;
    }
    auto part = turns.Next();
    if (!part) {
      continue;
    }
    FrameHeader header;
    header.flags = part->flags;
    auto whole = joiners[part->stream].Take(header, part->payload);
    REQUIRE(whole);
    if (*whole) {
      REQUIRE(part->id == ++seen[part->stream]);
      REQUIRE(Bytes((*whole)->begin(), (*whole)->end()) ==
              contents(part->stream, part->id));
    }
    turns.Sent(part->stream, ++number, part->payload.size());
    if (random() % 4 == 0) {
      (void)turns.Acknowledged(number - random() % 3 % number);
    }
  }
  (void)turns.Acknowledged(number);
  CHECK(seen == added);
  for (const auto& [stream, count] : added) {
    CHECK(turns.AllAcknowledged(stream));
  }
}

}  // namespace
}  // namespace ssi::proto
