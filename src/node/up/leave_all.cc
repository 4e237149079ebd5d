#include "node/up/leave_all.h"

#include <utility>

#include "base/clock.h"
#include "base/paths.h"
#include "proto/states.h"

namespace ssi::up {

namespace {

using namespace std::chrono_literals;

constexpr auto kLeavePollInterval = 500ms;
// Added to the timeout that the nodes enforce themselves.
constexpr auto kGrace = 10s;

}  // namespace

LeaveAll::LeaveAll(Loop& loop, std::set<std::string> nodes,
                   double limit_seconds, Hooks hooks)
    : limit_seconds_(limit_seconds),
      hooks_(std::move(hooks)),
      remaining_(std::move(nodes)),
      link_(loop, ControlSocketPaths()),
      poll_timer_(loop),
      limit_(loop),
      later_(loop) {
  for (const auto& node : remaining_) {
    Ask(node);
  }
  limit_.Start(InNanos(limit_seconds_) + kGrace, [this] {
    for (const auto& node : std::set(remaining_)) {
      GiveUp(node);
    }
  });
  poll_timer_.Start(kLeavePollInterval, [this] { PollNodes(); });
  later_.Call([this] { EndIfComplete(); });
}

void LeaveAll::Ask(const std::string& node) {
  wire::Request request;
  request.set_at(node);
  request.mutable_leave()->set_limit_seconds(limit_seconds_);
  link_.Ask(std::move(request), [this, node](const auto& response) {
    if (!response) {
      GiveUp(node);
    } else if (!response->more()) {
      const auto& stayed = response->departure().stayed();
      Gone(node, {stayed.begin(), stayed.end()});
    }
  });
}

// Polls the membership: a hung or lost node never answers, but is soon marked
// down.
void LeaveAll::PollNodes() {
  wire::Request request;
  request.mutable_nodes();
  link_.Ask(std::move(request),
            [this](const auto& response) { OnNodes(response); });
}

void LeaveAll::OnNodes(const Result<wire::Response>& response) {
  if (!response) {
    return;  // the leave requests have failed too
  }
  // Give up only after two polls: a node that is leaving is also marked down
  // shortly before its answer arrives.
  std::set<std::string> silent;
  for (const auto& node : response->nodes().nodes()) {
    if (GetState(node) == NodeState::kDown) {
      silent.insert(node.info().name());
    }
  }
  for (const auto& node : std::exchange(silent_, silent)) {
    if (silent.contains(node)) {
      GiveUp(node);
    }
  }
  poll_timer_.Start(kLeavePollInterval, [this] { PollNodes(); });
}

void LeaveAll::Gone(const std::string& node,
                    const std::vector<std::string>& lost) {
  if (remaining_.erase(node) > 0) {
    hooks_.on_left(node, lost);
    EndIfComplete();
  }
}

void LeaveAll::GiveUp(const std::string& node) {
  if (remaining_.erase(node) > 0) {
    stayed_.insert(node);
    EndIfComplete();
  }
}

void LeaveAll::EndIfComplete() {
  if (remaining_.empty() && hooks_.on_end) {
    poll_timer_.Stop();
    limit_.Stop();
    std::exchange(hooks_.on_end, nullptr)(stayed_);
  }
}

std::string LeaveAll::Progress() const {
  std::string names;
  for (const auto& node : remaining_) {
    names += (names.empty() ? "" : ", ") + node;
  }
  return names.empty() ? "" : "leaving: " + names;
}

}  // namespace ssi::up
