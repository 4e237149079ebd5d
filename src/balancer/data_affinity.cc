#include "balancer/data_affinity.h"

#include <algorithm>

namespace ssi::balancer {

namespace {

using namespace std::chrono_literals;

// Weight of the newest sample in a moving average.
constexpr double kSmoothing = 0.6;
// CPU usage below this is too small to extrapolate from.
constexpr double kLeastCpus = 0.01;
// Waiting for less of the time than this is ignored.
constexpr double kMinWaiting = 0.1;
// With more than a half, two equally busy nodes would take turns.
constexpr double kMinShare = 2.0 / 3;

constexpr Nanos kFirstValidity = 60s;
constexpr int kValidityGrowth = 4;
constexpr Nanos kMaxValidity = 24h;

void Approach(double& average, double latest) {
  average += (latest - average) * kSmoothing;
}

}  // namespace

void DataAffinity::MoveTo(const std::string& where) {
  const bool follows = Find("").value_or(DataNode()).name == where;
  for (auto& [name, node] : nodes_) {
    if (name == where && follows) {
      node.validity = std::clamp(kValidityGrowth * node.validity,
                                 kFirstValidity, kMaxValidity);
    }
    if (name == where || name == where_) {
      node.age = {};
    }
  }
  has_followed_ = has_followed_ || follows;
  where_ = where;
}

void DataAffinity::Measure(const Sample& sample, const std::string& name,
                           Node& node) const {
  const double time = InSeconds(sample.time);
  const double cpus = std::max(kLeastCpus, sample.cpus);
  const MountWait waited =
      sample.waits.contains(name) ? sample.waits.at(name) : MountWait();
  const double waiting = InSeconds(waited.time) / time;
  const bool is_there = name == where_ && !sample.is_at_home;
  node.age += sample.time;
  if (is_there) {
    Approach(node.wait_there, (waiting + sample.waiting) / cpus);
  } else if (node.age > node.validity) {
    node.wait_there = 0;
  }
  if (sample.is_at_home || (!has_followed_ && !is_there)) {
    Approach(node.wait, waiting < kMinWaiting ? 0 : waiting / cpus);
    Approach(node.requests, static_cast<double>(waited.requests) / time);
  } else if (node.age > node.validity) {
    node.wait = node.requests = 0;
  }
}

void DataAffinity::Add(const Sample& sample) {
  // A sample with a migration mixes two places.
  if (where_ != sample.where) {
    MoveTo(sample.where);
  } else if (sample.time > Nanos(0)) {
    for (const auto& [name, waited] : sample.waits) {
      nodes_.try_emplace(name);
    }
    for (auto& [name, node] : nodes_) {
      Measure(sample, name, node);
    }
  }
}

std::optional<DataNode> DataAffinity::Find(const std::string& home) const {
  double all = 0;
  for (const auto& [name, node] : nodes_) {
    all += node.requests;
  }
  for (const auto& [name, node] : nodes_) {
    if (name != home && node.wait >= kMinWaiting &&
        node.requests >= kMinShare * all) {
      return DataNode{name, node.wait, node.wait_there};
    }
  }
  return std::nullopt;
}

}  // namespace ssi::balancer
