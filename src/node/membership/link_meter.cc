#include "node/membership/link_meter.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "proto/states.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// A node that does not answer within this time is skipped.
constexpr Nanos kPingTimeout = 1s;
// Intervals between pings once every node has been pinged.
constexpr Nanos kActivePingInterval = 1s;
constexpr Nanos kIdlePingInterval = 10s;

constexpr std::size_t kFirstProbeBytes = std::size_t{64} << 10;
constexpr std::size_t kMaxProbeBytes = std::size_t{16} << 20;
// Larger requests would each need fresh pages, which is slower than a fast
// link.
constexpr std::size_t kProbeChunkBytes = std::size_t{32} << 10;
// A probe that times out is counted as having taken this long.
constexpr Nanos kProbeTimeout = 5s;
constexpr Nanos kCapacityLifetime = 5min;

}  // namespace

void LinkMeter::Look(bool needed) {
  Nanos now = clock_.Boot();
  if (probe_ && now - probe_->sent >= kProbeTimeout) {
    FinishProbe();
  }
  Nanos pause = needed ? kActivePingInterval : kIdlePingInterval;
  if (probe_ || (waits_since_ && now - *waits_since_ < kPingTimeout) ||
      (knew_all_ && now - *knew_all_ < pause)) {
    return;
  }
  std::string next = Next();
  if (next.empty()) {
    return;  // a node that joins is then pinged at once
  }
  if (asked_.contains(next)) {
    knew_all_ = now;
    // A worker rarely has jobs of its own, and its pings would keep home from
    // resting.
    if (!needed && !hooks_.nodes().nodes(0).info().pool_tag().empty()) {
      return;
    }
  }
  asked_[next] = now;
  Ask(next, false);
}

std::string LinkMeter::Next() const {
  std::string next;
  Nanos longest_ago = Nanos::max();
  auto nodes = hooks_.nodes();
  for (int i = 1; i < nodes.nodes_size(); ++i) {
    const std::string& name = nodes.nodes(i).info().name();
    auto asked = asked_.find(name);
    Nanos at = asked == asked_.end() ? Nanos(0) : asked->second;
    if (GetState(nodes.nodes(i)) == NodeState::kUp && at < longest_ago) {
      next = name;
      longest_ago = at;
    }
  }
  return next;
}

// The first ping may include connection setup, so only the second one counts.
void LinkMeter::Ask(const std::string& node, bool counts) {
  Nanos sent = clock_.Boot();
  waits_since_ = sent;
  hooks_.send_ping(node, 0, [this, node, counts, sent] {
    if (waits_since_ != sent) {
      return;  // too late
    }
    waits_since_.reset();
    if (counts) {
      Nanos now = clock_.Boot();
      costs_.AddRoundTrip(node, now - sent, now);
    } else {
      Ask(node, true);
    }
  });
}

// ---- bandwidth --------------------------------------------------------------

bool LinkMeter::KnowsCapacity(const std::string& node) {
  const auto last = probed_at_.find(node);
  if (last != probed_at_.end() &&
      clock_.Boot() - last->second < kCapacityLifetime) {
    return true;
  }
  if (!probe_) {
    SendBandwidthProbe(node, kFirstProbeBytes);
  }
  return false;
}

// Requests are answered in order, so only the last response matters.
void LinkMeter::SendBandwidthProbe(const std::string& node, std::size_t bytes) {
  const Nanos sent = clock_.Boot();
  probe_ = BandwidthProbe{node, bytes, sent};
  for (; bytes > kProbeChunkBytes; bytes -= kProbeChunkBytes) {
    hooks_.send_ping(node, kProbeChunkBytes, [] {});
  }
  hooks_.send_ping(node, bytes, [this, sent] {
    if (probe_ && probe_->sent == sent) {
      OnProbeAnswered();
    }
  });
}

// The probe must outlast TCP slow start (a few round trips) and a daemon's
// scheduling delay (a few milliseconds).
void LinkMeter::OnProbeAnswered() {
  constexpr int kTrips = 4;
  const BandwidthProbe last = *probe_;
  const Nanos enough = 40ms + kTrips * costs_.FindRoundTrip(last.node).time();
  if (clock_.Boot() - last.sent < enough && last.bytes < kMaxProbeBytes) {
    SendBandwidthProbe(last.node, 2 * last.bytes);
  } else {
    FinishProbe();
  }
}

void LinkMeter::FinishProbe() {
  const BandwidthProbe last = *std::exchange(probe_, std::nullopt);
  const Nanos now = clock_.Boot();
  const Nanos took = std::max<Nanos>(
      1ms, now - last.sent - costs_.FindRoundTrip(last.node).time());
  const double rate = static_cast<double>(last.bytes) / InSeconds(took);
  spdlog::info("the link to {} carries {:.1f} MB/s", last.node, rate / 1e6);
  costs_.SetCapacity(last.node, rate);
  probed_at_[last.node] = now;
}

}  // namespace ssi
