#include "node/membership/link_meter.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

namespace ssi {

namespace {

using namespace std::chrono_literals;

// A node that does not answer for so long is passed over.
constexpr Nanos kGreetingLost = 1s;
// Between two questions, once all have been asked.
constexpr Nanos kOften = 1s;
constexpr Nanos kSeldom = 10s;

constexpr std::size_t kFirstProbeBytes = std::size_t{64} << 10;
constexpr std::size_t kMaxProbeBytes = std::size_t{16} << 20;
// Larger ones would each need fresh pages, which take longer than a quick link.
constexpr std::size_t kInOneQuestion = std::size_t{32} << 10;
// A way that has not carried it by then is taken to need so long.
constexpr Nanos kProbeTimeout = 5s;
constexpr Nanos kCapacityHolds = 5min;

}  // namespace

void LinkMeter::Look(bool needed) {
  Nanos now = clock_.Boot();
  if (weighing_ && now - weighing_->sent >= kProbeTimeout) {
    EndWeighing();
  }
  Nanos pause = needed ? kOften : kSeldom;
  if (weighing_ || (waits_since_ && now - *waits_since_ < kGreetingLost) ||
      (knew_all_ && now - *knew_all_ < pause)) {
    return;
  }
  std::string next = Next();
  if (next.empty()) {
    return;  // who comes is asked at once
  }
  if (asked_.contains(next)) {
    knew_all_ = now;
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
    if (nodes.nodes(i).state() == "up" && at < longest_ago) {
      next = name;
      longest_ago = at;
    }
  }
  return next;
}

// The first answer may have had to wait for a connection: the next one counts.
void LinkMeter::Ask(const std::string& node, bool counts) {
  Nanos sent = clock_.Boot();
  waits_since_ = sent;
  hooks_.greet(node, 0, [this, node, counts, sent] {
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

// ---- what a link carries ----------------------------------------------------

bool LinkMeter::KnowsCapacity(const std::string& node) {
  const auto last = weighed_.find(node);
  if (last != weighed_.end() && clock_.Boot() - last->second < kCapacityHolds) {
    return true;
  }
  if (!weighing_) {
    Weigh(node, kFirstProbeBytes);
  }
  return false;
}

// Questions are answered in their order.
void LinkMeter::Weigh(const std::string& node, std::size_t bytes) {
  const Nanos sent = clock_.Boot();
  weighing_ = Weighing{node, bytes, sent};
  for (; bytes > kInOneQuestion; bytes -= kInOneQuestion) {
    hooks_.greet(node, kInOneQuestion, [] {});
  }
  hooks_.greet(node, bytes, [this, sent] {
    if (weighing_ && weighing_->sent == sent) {
      OnWeighed();
    }
  });
}

// For some round trips TCP sends less than it could, and a daemon may wait some
// milliseconds for a CPU.
void LinkMeter::OnWeighed() {
  constexpr int kTrips = 4;
  const Weighing last = *weighing_;
  const Nanos enough = 40ms + kTrips * costs_.FindRoundTrip(last.node).time();
  if (clock_.Boot() - last.sent < enough && last.bytes < kMaxProbeBytes) {
    Weigh(last.node, 2 * last.bytes);
  } else {
    EndWeighing();
  }
}

void LinkMeter::EndWeighing() {
  const Weighing last = *std::exchange(weighing_, std::nullopt);
  const Nanos now = clock_.Boot();
  const Nanos took = std::max<Nanos>(
      1ms, now - last.sent - costs_.FindRoundTrip(last.node).time());
  const double rate = static_cast<double>(last.bytes) / InSeconds(took);
  spdlog::info("the link to {} carries {:.1f} MB/s", last.node, rate / 1e6);
  costs_.SetCapacity(last.node, rate);
  weighed_[last.node] = now;
}

}  // namespace ssi
