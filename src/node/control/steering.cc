#include "node/control/steering.h"

#include <algorithm>
#include <cerrno>

#include <spdlog/spdlog.h>

#include "balancer/switches.h"
#include "base/clock.h"
#include "proto/states.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kSteeringPollInterval = 100ms;
// Repeat the request, because a guest that was still in transit missed it.
constexpr int kPollsPerEvictionRequest = 10;
// A failed attempt may cause a long downtime, so retries back off to once a
// minute.
constexpr int kMaxBackoffPolls = 600;
// Switches that the user can set. The others follow from options or node state.
constexpr std::uint32_t kUserSwitches = balancer::kStay | balancer::kLocalStay |
                                        balancer::kQuiet | balancer::kNoGuests |
                                        balancer::kAdopt;

bool IsAtHome(const wire::ProcessStatus& process) {
  return GetState(process) == ProcessState::kHome ||
         GetState(process) == ProcessState::kWaiting;
}

}  // namespace

Steering::Steering(Loop& loop, Hooks hooks, std::uint32_t switches)
    : hooks_(std::move(hooks)),
      switches_(switches),
      poll_timer_(loop),
      limit_timer_(loop) {}

bool Steering::leaving() const {
  return (switches_ & balancer::kLeaving) != 0;
}

void Steering::Set(const wire::SwitchesRequest& request,
                   const Respond& respond) {
  wire::Response response;
  if (((request.on() | request.off()) & ~kUserSwitches) != 0) {
    response.set_error("this ssid does not support the setting");
    response.set_code(EINVAL);
  } else {
    switches_ = (switches_ | request.on()) & ~request.off();
  }
  respond(std::move(response));
}

void Steering::Bring(Respond respond) {
  Begin({.needs = balancer::kLocalStay,
         .own = true,
         .respond = std::move(respond)});
}

void Steering::Expel(Respond respond) {
  Begin({.needs = balancer::kNoGuests,
         .guests = true,
         .respond = std::move(respond)});
}

void Steering::Leave(std::chrono::nanoseconds limit, Respond respond) {
  if (!leaving()) {
    switches_ |= balancer::kLeaving;
    hooks_.leaving();
  }
  Begin({.needs = balancer::kLeaving,
         .own = true,
         .guests = true,
         .respond = std::move(respond)});
  limit_timer_.Start(limit, [this] { GiveUp(); });
}

void Steering::Begin(Departure departure) {
  switches_ |= departure.needs;
  if (departures_.empty()) {
    stay_.clear();
    refusals_.clear();
  }
  departures_.push_back(std::move(departure));
  looks_ = 0;
  Look();
}

void Steering::Look() {
  if (polling_ || departures_.empty()) {
    return;
  }
  polling_ = true;
  bool guests = false;
  for (const auto& departure : departures_) {
    guests = guests || departure.guests;
  }
  if (guests && looks_ % kPollsPerEvictionRequest == 0) {
    hooks_.ask_guests_to_leave(leaving()
                                   ? "its node is leaving the cluster"
                                   : "its node is sending all guests home");
  }
  ++looks_;
  hooks_.processes([this](const wire::Response& response) {
    polling_ = false;
    OnProcesses(response.processes());
    poll_timer_.Start(kSteeringPollInterval, [this] { Look(); });
  });
}

std::string Steering::Describe(const wire::ProcessStatus& process) const {
  if (process.has_direct()) {
    return fmt::format(
        "task {} ({}) of {}, which has neither ended nor been saved",
        process.pid(), process.command(), process.home());
  }
  std::string name =
      fmt::format("process {} ({})", process.pid(), process.command());
  if (process.guest()) {
    return fmt::format("{} of {}", name, process.home());
  }
  auto refusal = refusals_.find(process.pid());
  return fmt::format("{} on {}{}", name, process.where(),
                     refusal == refusals_.end() || refusal->second.why.empty()
                         ? ""
                         : ": " + refusal->second.why);
}

void Steering::OnProcess(const wire::ProcessStatus& process) {
  bool away = process.guest() || !IsAtHome(process);
  // A process that is at home only for a syscall would leave again afterwards.
  // So would a child of its visit, whose attempts to follow have all failed.
  const bool has_tried =
      process.hops() > 0 || (process.whole() == 0 && !process.last().empty());
  bool may_go = !process.guest() && has_tried && !stay_.contains(process.pid());
  bool send = false;
  for (auto& departure : departures_) {
    bool meant = process.guest() ? departure.guests : departure.own;
    if (meant && away) {
      Key key(process.home(), process.pid());
      departure.all.insert(key);
      departure.left.emplace(key, Describe(process));
    }
    if (meant && !process.guest() && (away || may_go)) {
      departure.waits = true;
      send = true;
    }
  }
  if (send) {
    Send(process);
  }
}

void Steering::OnProcesses(const wire::ProcessesResponse& processes) {
  if (departures_.empty()) {
    return;  // given up meanwhile
  }
  for (auto& departure : departures_) {
    departure.left.clear();
    departure.waits = departure.guests && !hooks_.knows_guests();
  }
  for (const auto& process : processes.processes()) {
    OnProcess(process);
  }
  for (auto at = departures_.begin(); at != departures_.end();) {
    bool over =
        (at->left.empty() && !at->waits) || (at->needs & ~switches_) != 0;
    bool news = !std::exchange(at->looked, true) ||
                at->all.size() - at->left.size() != at->told;
    if (over || news) {
      Tell(*at, !over);
    }
    at = over ? departures_.erase(at) : std::next(at);
  }
  if (leaving() && departures_.empty()) {
    hooks_.left();
  }
}

void Steering::Send(const wire::ProcessStatus& process) {
  auto refused = refusals_.find(process.pid());
  if (refused != refusals_.end() && refused->second.left > 0) {
    --refused->second.left;
    return;
  }
  if (!asked_.insert(process.pid()).second) {
    return;
  }
  if (IsAtHome(process)) {
    stay_.insert(process.pid());
  }
  wire::MoveRequest move;
  move.set_pid(process.pid());
  move.set_asker(wire::MoveRequest::ITS_NODE);
  move.set_reason(leaving() ? "its home is leaving the cluster"
                            : "brought home");
  hooks_.move(move, [this, pid = process.pid()](const wire::Response& answer) {
    asked_.erase(pid);
    if (answer.move().outcome() == wire::MoveResponse::MOVED) {
      stay_.insert(pid);
      refusals_.erase(pid);
      return;
    }
    Refusal& refusal = refusals_[pid];
    refusal.why =
        answer.error().empty() ? answer.move().reason() : answer.error();
    refusal.left = refusal.pause;
    refusal.pause = std::min(2 * refusal.pause, kMaxBackoffPolls);
  });
}

void Steering::Tell(Departure& departure, bool more) {
  wire::Response response;
  response.set_more(more);
  auto& told = *response.mutable_departure();
  departure.told = departure.all.size() - departure.left.size();
  told.set_all(static_cast<std::uint32_t>(departure.all.size()));
  told.set_gone(static_cast<std::uint32_t>(departure.told));
  for (const auto& [key, text] : departure.left) {
    *told.add_stayed() = text;
  }
  departure.respond(std::move(response));
}

// Leaves the cluster without waiting for the remaining processes.
void Steering::GiveUp() {
  for (auto& departure : departures_) {
    for (const auto& [key, text] : departure.left) {
      spdlog::warn("did not go home in time: {}", text);
    }
    Tell(departure, false);
  }
  departures_.clear();
  hooks_.left();
}

}  // namespace ssi
