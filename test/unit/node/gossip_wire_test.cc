#include "node/membership/gossip_wire.h"

#include <cmath>
#include <cstring>
#include <limits>
#include <map>
#include <random>

#include <catch2/catch.hpp>

#include "proto/datagram.h"
#include "proto/gossip.pb.h"
#include "proto/message.h"
#include "proto/protobuf_versions.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;
using balancer::Datagram;
using balancer::Event;
using balancer::Membership;
using balancer::NodeId;
using balancer::Reason;
using balancer::State;

constexpr std::size_t kLimit = proto::kMaxDatagramMessage;
constexpr std::uint64_t kStart = 1'766'000'000'000'000'000;  // an incarnation

// Nodes with the longest names, and much to tell of them.
class Names {
 public:
  NodeId Add(std::size_t name_size, std::size_t more) {
    wire::NodeInfo info;
    std::string name = std::to_string(infos_.size());
    info.set_name(name + std::string(name_size - name.size(), 'n'));
    info.set_address("[2001:db8:1234:5678:9abc:def0:1234:5678]:12345");
    info.set_incarnation(kStart + infos_.size());
    info.set_version("0.1.0");
    info.set_cpu_features(std::string(more, 'f'));
    NodeId id = balancer::IdOf(info.name());
    infos_[id] = info;
    return id;
  }
  [[nodiscard]] InfoOf Look() const {
    return [this](NodeId id) {
      auto found = infos_.find(id);
      return found == infos_.end() ? nullptr : &found->second;
    };
  }

 private:
  std::map<NodeId, wire::NodeInfo> infos_;
};

Event EventOf(NodeId node, State state, Reason reason, unsigned number = 0) {
  return {node,
          {kStart + number, number},
          state,
          reason,
          node,
          number,
          Nanos(static_cast<std::int64_t>(kStart + number))};
}

balancer::AgedLoad LoadOf(NodeId node, std::mt19937_64& random) {
  balancer::AgedLoad aged;
  aged.node = node;
  aged.age = std::chrono::milliseconds(random() % 10'000);
  aged.load.runnable = static_cast<float>(random() % 1000) / 8;
  aged.load.owner = aged.load.runnable / 2;
  aged.load.speed = 1.25F;
  aged.load.cpu_pressure = 0.5F;
  aged.load.memory_pressure = 0.25F;
  aged.load.cpus = 64;
  aged.load.guests = static_cast<std::uint16_t>(random() % 100);
  aged.load.jobs = 3;
  aged.load.time_left = 3e6F;
  aged.load.switches = 8;
  aged.load.memory_total = random() >> 20;
  aged.load.memory_free = aged.load.memory_total / 3;
  return aged;
}

// As much as the membership and the board put into one.
Datagram FullDatagram(Names& nodes, std::size_t name_size, std::size_t more) {
  std::mt19937_64 random(7);
  Datagram datagram{Datagram::Kind::kPingFor,
                    nodes.Add(name_size, more),
                    nodes.Add(name_size, more),
                    4'000'000'000,
                    random(),
                    {},
                    {}};
  for (unsigned i = 0; i < Membership::kMaxEvents; ++i) {
    bool introduces = i < Membership::kMaxIntroductions;
    datagram.events.push_back(
        EventOf(introduces ? nodes.Add(name_size, more) : datagram.about,
                introduces ? State::kUp : State::kDown,
                introduces ? Reason::kReady : Reason::kNoAnswer, i));
  }
  for (std::size_t i = 0; i < balancer::LoadBoard::kWindow; ++i) {
    datagram.loads.push_back(LoadOf(nodes.Add(name_size, more), random));
  }
  return datagram;
}

TEST_CASE("a datagram comes out as it went in", "[node]") {
  Names nodes;
  auto datagram = FullDatagram(nodes, 8, 0);
  auto bytes = EncodeGossip(datagram, nodes.Look(), 10'000);
  auto heard = DecodeGossip(bytes);
  REQUIRE(heard);
  CHECK(heard->datagram.kind == datagram.kind);
  CHECK(heard->datagram.from == datagram.from);
  CHECK(heard->datagram.about == datagram.about);
  CHECK(heard->datagram.number == datagram.number);
  CHECK(heard->datagram.digest == datagram.digest);
  CHECK(heard->datagram.events == datagram.events);
  REQUIRE(heard->datagram.loads.size() == datagram.loads.size());
  for (std::size_t i = 0; i < datagram.loads.size(); ++i) {
    CHECK(heard->datagram.loads[i].node == datagram.loads[i].node);
    CHECK(heard->datagram.loads[i].age == datagram.loads[i].age);
    CHECK(heard->datagram.loads[i].load == datagram.loads[i].load);
  }
  CHECK(heard->infos.size() == Membership::kMaxIntroductions);
}

TEST_CASE("a datagram never exceeds its size limit", "[node]") {
  Names nodes;
  // Names as they are: all news, and most loads.
  auto heard = DecodeGossip(
      EncodeGossip(FullDatagram(nodes, 12, 700), nodes.Look(), kLimit));
  REQUIRE(heard);
  CHECK(heard->datagram.events.size() == Membership::kMaxEvents);
  CHECK(heard->infos.size() == Membership::kMaxIntroductions);
  CHECK(heard->datagram.loads.size() >= 4);
  // As long as they may be: all news still.
  Names longest;
  auto bytes = EncodeGossip(FullDatagram(longest, kMaxNodeName, 700),
                            longest.Look(), kLimit);
  CHECK(bytes.size() <= kLimit);
  heard = DecodeGossip(bytes);
  REQUIRE(heard);
  CHECK(heard->datagram.events.size() == Membership::kMaxEvents);
}

TEST_CASE("an invalid datagram is rejected", "[node]") {
  wire::Gossip good;
  good.set_from(1);
  good.add_events()->set_node(2);
  good.add_loads()->set_node(2);
  auto passes = [](const wire::Gossip& message) {
    return DecodeGossip(*proto::EncodeMessage(message)).has_value();
  };
  CHECK(passes(good));
  auto changed = good;
  changed.set_kind(3);
  CHECK_FALSE(passes(changed));
  changed = good;
  changed.mutable_events(0)->set_state(5);
  CHECK_FALSE(passes(changed));
  changed = good;
  changed.mutable_events(0)->set_reason(99);
  CHECK_FALSE(passes(changed));
  changed = good;
  changed.mutable_events(0)->set_order(
      std::numeric_limits<std::uint64_t>::max());
  CHECK_FALSE(passes(changed));
  for (float value : {NAN, INFINITY, -1.0F, 1e30F}) {
    changed = good;
    changed.mutable_loads(0)->set_runnable(value);
    CHECK_FALSE(passes(changed));
  }
  for (const char* name : {"", "a b", "a\nb", "\xc3\xa4"}) {
    CHECK_FALSE(IsNodeName(name));
  }
  changed = good;
  changed.mutable_events(0)->mutable_info()->set_name("a b");
  CHECK_FALSE(passes(changed));
}

TEST_CASE("random bytes and changed datagrams do no harm", "[node]") {
  const proto::LogSilencer quiet;
  std::mt19937_64 random(11);
  Names nodes;
  auto good = EncodeGossip(FullDatagram(nodes, 12, 20), nodes.Look(), kLimit);
  int read = 0;
  for (unsigned i = 0; i < 20'000; ++i) {
    auto bytes = good;
    if (i % 4 == 0) {
      bytes.resize(random() % kLimit);
      for (auto& byte : bytes) {
        byte = static_cast<std::byte>(random());
      }
    } else {
      for (std::uint64_t changes = 1 + random() % 8; changes > 0; --changes) {
        bytes[random() % bytes.size()] = static_cast<std::byte>(random());
      }
      bytes.resize(bytes.size() - random() % (i % 4));
    }
    auto heard = DecodeGossip(bytes);
    (void)DecodeState(bytes);
    if (heard) {
      ++read;
      for (const auto& load : heard->datagram.loads) {
        REQUIRE(load.load.runnable >= 0);
        REQUIRE(load.age >= 0s);
      }
      // It can be passed on.
      REQUIRE(EncodeGossip(heard->datagram, nodes.Look(), kLimit).size() <=
              kLimit);
    }
  }
  CHECK(read > 100);  // they were not all refused at the first byte
}

TEST_CASE("a large state goes in parts that fit a frame", "[node]") {
  Names nodes;
  balancer::FullState state;
  for (unsigned i = 0; i < 3500; ++i) {
    state.members.push_back({nodes.Add(30, 700), i, i, State::kUp, i % 7 == 0});
  }
  for (unsigned i = 0; i < balancer::History::kMaxEvents; ++i) {
    state.history.push_back(
        EventOf(state.members[i].node, State::kUp, Reason::kReady, i));
  }
  auto parts = EncodeState(state, nodes.Look());
  CHECK(parts.size() == 4);
  balancer::FullState heard;
  std::size_t infos = 0;
  for (const auto& part : parts) {
    CHECK(part.size() <= proto::kMaxFrame);
    auto decoded = DecodeState(part);
    REQUIRE(decoded);
    heard.members.insert(heard.members.end(), decoded->state.members.begin(),
                         decoded->state.members.end());
    heard.history.insert(heard.history.end(), decoded->state.history.begin(),
                         decoded->state.history.end());
    infos += decoded->infos.size();
  }
  REQUIRE(heard.members.size() == state.members.size());
  CHECK(heard.members.back().node == state.members.back().node);
  CHECK(heard.members[7].silent);
  CHECK(heard.history == state.history);
  CHECK(infos == state.members.size());
}

}  // namespace
}  // namespace ssi
