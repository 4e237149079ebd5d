#include "node/membership/gossip_wire.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "proto/gossip.pb.h"
#include "proto/message.h"

namespace ssi {

namespace {

using balancer::NodeId;
using balancer::Raw;

constexpr std::size_t kMaxAddress = 300;  // the longest host name, and a port
// Members per frame. Each takes a few hundred bytes, including its NodeInfo.
constexpr std::size_t kStatePart = 1000;

std::uint16_t Short(std::uint32_t value) {
  return static_cast<std::uint16_t>(std::min<std::uint32_t>(
      value, std::numeric_limits<std::uint16_t>::max()));
}

// Returns whether `value` is safe to use in calculations.
bool IsSane(float value) {
  constexpr float kMaxValue = 1e6F;
  return std::isfinite(value) && value >= 0 && value <= kMaxValue;
}

bool IsGoodInfo(const wire::NodeInfo& info) {
  return IsNodeName(info.name()) && info.address().size() <= kMaxAddress;
}

wire::NodeInfo Brief(const wire::NodeInfo& info) {
  wire::NodeInfo brief;
  brief.set_name(info.name());
  brief.set_address(info.address());
  brief.set_incarnation(info.incarnation());
  brief.set_batch_job(info.batch_job());
  brief.set_pool_tag(info.pool_tag());
  return brief;
}

// ---- events -----------------------------------------------------------------

void Put(const balancer::Event& event, wire::GossipEvent& out) {
  out.set_node(Raw(event.node));
  out.set_incarnation(event.version.incarnation);
  out.set_round(event.version.round);
  out.set_state(static_cast<std::uint32_t>(event.state));
  out.set_reason(static_cast<std::uint32_t>(event.reason));
  out.set_by(Raw(event.by));
  out.set_order(event.order);
  out.set_at(event.at.count());
}

std::optional<balancer::State> StateOf(std::uint32_t value) {
  return value <= static_cast<std::uint32_t>(balancer::State::kDown)
             ? std::optional(static_cast<balancer::State>(value))
             : std::nullopt;
}

std::optional<balancer::Event> Get(const wire::GossipEvent& in) {
  auto state = StateOf(in.state());
  // Leave the Lamport clock room to advance.
  constexpr auto kMaxOrder = std::numeric_limits<std::uint64_t>::max() / 2;
  if (!state || in.order() > kMaxOrder ||
      in.reason() > static_cast<std::uint32_t>(balancer::Reason::kRefuted)) {
    return std::nullopt;
  }
  return balancer::Event{NodeId{in.node()},
                         {in.incarnation(), in.round()},
                         *state,
                         static_cast<balancer::Reason>(in.reason()),
                         NodeId{in.by()},
                         in.order(),
                         Nanos(in.at())};
}

// ---- loads ------------------------------------------------------------------

void Put(const balancer::AgedLoad& aged, wire::GossipLoad& out) {
  const balancer::Load& load = aged.load;
  out.set_node(Raw(aged.node));
  out.set_age_ms(static_cast<std::uint64_t>(
      std::max<std::int64_t>(0, aged.age.count() / 1'000'000)));
  out.set_runnable(load.runnable);
  out.set_owner(load.owner);
  out.set_speed(load.speed);
  out.set_cpu_pressure(load.cpu_pressure);
  out.set_memory_pressure(load.memory_pressure);
  out.set_cpus(load.cpus);
  out.set_guests(load.guests);
  out.set_jobs(load.jobs);
  out.set_switches(load.switches);
  out.set_memory_total(load.memory_total);
  out.set_memory_free(load.memory_free);
  out.set_time_left(load.time_left);
}

std::optional<balancer::AgedLoad> Get(const wire::GossipLoad& in) {
  constexpr std::uint64_t kOldest = 1'000'000'000;  // ms: 11 days
  for (float value : {in.runnable(), in.owner(), in.speed(), in.cpu_pressure(),
                      in.memory_pressure()}) {
    if (!IsSane(value)) {
      return std::nullopt;
    }
  }
  if (!std::isfinite(in.time_left()) || in.time_left() < 0) {
    return std::nullopt;
  }
  balancer::AgedLoad aged;
  aged.node = NodeId{in.node()};
  aged.age = std::chrono::milliseconds(std::min(in.age_ms(), kOldest));
  balancer::Load& load = aged.load;
  load.runnable = in.runnable();
  load.owner = in.owner();
  load.speed = in.speed();
  load.cpu_pressure = in.cpu_pressure();
  load.memory_pressure = in.memory_pressure();
  load.cpus = Short(in.cpus());
  load.guests = Short(in.guests());
  load.jobs = Short(in.jobs());
  load.switches = Short(in.switches());
  load.memory_total = in.memory_total();
  load.memory_free = in.memory_free();
  load.time_left = in.time_left();
  return aged;
}

// Decodes all of `in`. Returns false if any element is invalid.
template <typename In, typename Out>
bool GetAll(const In& in, std::vector<Out>& out) {
  for (const auto& message : in) {
    auto value = Get(message);
    if (!value) {
      return false;
    }
    out.push_back(*value);
  }
  return true;
}

}  // namespace

bool IsNodeName(std::string_view name) {
  return !name.empty() && name.size() <= kMaxNodeName &&
         std::ranges::all_of(name, [](char c) { return c > ' ' && c < 0x7f; });
}

balancer::Load ToLoad(const wire::NodeLoad& load, const wire::NodeInfo& info) {
  balancer::Load out;
  out.runnable = static_cast<float>(load.runnable());
  out.owner = static_cast<float>(load.owner());
  out.speed = static_cast<float>(load.speed());
  out.cpu_pressure = static_cast<float>(load.cpu_pressure());
  out.memory_pressure = static_cast<float>(load.memory_pressure());
  out.cpus = Short(static_cast<std::uint32_t>(info.cpus_size()));
  out.guests = Short(load.guests());
  out.jobs = Short(load.jobs());
  out.switches = Short(load.switches());
  out.memory_total = info.memory_total();
  out.memory_free = load.memory_free();
  out.time_left = static_cast<float>(load.time_left());
  return out;
}

wire::NodeLoad FromLoad(const balancer::Load& load) {
  wire::NodeLoad out;
  out.set_runnable(load.runnable);
  out.set_owner(load.owner);
  out.set_speed(load.speed);
  out.set_cpu_pressure(load.cpu_pressure);
  out.set_memory_pressure(load.memory_pressure);
  out.set_guests(load.guests);
  out.set_jobs(load.jobs);
  out.set_switches(load.switches);
  out.set_memory_free(load.memory_free);
  out.set_time_left(load.time_left);
  return out;
}

// ---- datagrams --------------------------------------------------------------

std::vector<std::byte> EncodeGossip(const balancer::Datagram& datagram,
                                    const InfoOf& info_of, std::size_t limit) {
  wire::Gossip out;
  out.set_kind(static_cast<std::uint32_t>(datagram.kind));
  out.set_from(Raw(datagram.from));
  out.set_about(Raw(datagram.about));
  out.set_number(datagram.number);
  out.set_digest(datagram.digest);
  for (const auto& event : datagram.events) {
    auto& added = *out.add_events();
    Put(event, added);
    const auto* info = Introduces(event.reason) ? info_of(event.node) : nullptr;
    if (info != nullptr) {
      *added.mutable_info() = *info;
    }
  }
  for (const auto& load : datagram.loads) {
    Put(load, *out.add_loads());
  }
  // Drop the CPU features first. They are the longest field and not essential,
  // since each migration compares the CPUs itself.
  for (auto& event : *out.mutable_events()) {
    if (event.has_info() && out.ByteSizeLong() > limit) {
      event.mutable_info()->clear_cpu_features();
    }
  }
  for (auto& event : *out.mutable_events()) {
    if (event.has_info() && out.ByteSizeLong() > limit) {
      *event.mutable_info() = Brief(event.info());
    }
  }
  while (out.loads_size() > 0 && out.ByteSizeLong() > limit) {
    out.mutable_loads()->RemoveLast();
  }
  while (out.events_size() > 0 && out.ByteSizeLong() > limit) {
    out.mutable_events()->RemoveLast();
  }
  auto bytes = proto::EncodeMessage(out, limit);
  return bytes ? *std::move(bytes) : std::vector<std::byte>();
}

std::optional<DecodedGossip> DecodeGossip(std::span<const std::byte> bytes) {
  wire::Gossip in;
  if (!proto::DecodeMessage(bytes, in) ||
      in.kind() >
          static_cast<std::uint32_t>(balancer::Datagram::Kind::kPingFor)) {
    return std::nullopt;
  }
  DecodedGossip heard;
  auto& datagram = heard.datagram;
  datagram.kind = static_cast<balancer::Datagram::Kind>(in.kind());
  datagram.from = NodeId{in.from()};
  datagram.about = NodeId{in.about()};
  datagram.number = in.number();
  datagram.digest = in.digest();
  if (!GetAll(in.events(), datagram.events) ||
      !GetAll(in.loads(), datagram.loads)) {
    return std::nullopt;
  }
  for (const auto& event : in.events()) {
    if (event.has_info()) {
      if (!IsGoodInfo(event.info())) {
        return std::nullopt;
      }
      heard.infos.push_back(event.info());
    }
  }
  return heard;
}

// ---- full state -------------------------------------------------------------

std::vector<std::vector<std::byte>> EncodeState(
    const balancer::FullState& state, const InfoOf& info_of) {
  std::vector<std::vector<std::byte>> frames;
  wire::ClusterState part;
  auto finish = [&] {
    if (auto bytes = proto::EncodeMessage(part)) {
      frames.push_back(*std::move(bytes));
    }
    part.Clear();
  };
  auto introduce = [&](const balancer::Member& member) {
    if (const auto* info = info_of(member.node)) {
      const bool is_ended_worker = member.state == balancer::State::kDown &&
                                   !member.silent && !info->pool_tag().empty();
      *part.add_infos() = is_ended_worker ? Brief(*info) : *info;
    }
  };
  for (const auto& member : state.members) {
    auto& added = *part.add_members();
    added.set_node(Raw(member.node));
    added.set_incarnation(member.incarnation);
    added.set_round(member.round);
    added.set_state(static_cast<std::uint32_t>(member.state));
    added.set_suspected(member.silent);
    introduce(member);
    if (static_cast<std::size_t>(part.members_size()) == kStatePart) {
      finish();
    }
  }
  for (const auto& event : state.history) {
    Put(event, *part.add_history());
  }
  finish();
  return frames;
}

std::optional<DecodedState> DecodeState(std::span<const std::byte> bytes) {
  wire::ClusterState in;
  DecodedState heard;
  if (!proto::DecodeMessage(bytes, in) ||
      !GetAll(in.history(), heard.state.history) ||
      !std::ranges::all_of(in.infos(), IsGoodInfo)) {
    return std::nullopt;
  }
  for (const auto& member : in.members()) {
    auto state = StateOf(member.state());
    if (!state) {
      return std::nullopt;
    }
    heard.state.members.push_back({NodeId{member.node()}, member.incarnation(),
                                   member.round(), *state, member.suspected()});
  }
  heard.infos.assign(in.infos().begin(), in.infos().end());
  return heard;
}

}  // namespace ssi
