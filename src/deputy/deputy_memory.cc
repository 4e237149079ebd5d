// Deputy: the MemoryUser interface (shared_memory_owners.h).
#include <utility>

#include "deputy/deputy.h"
#include "supervisor/shared_memory.h"

namespace ssi {

MemoryUser::Presence Deputy::PresenceOn(const std::string& node) const {
  const State state = placement_.state();
  if (state == State::kAway) {
    return Where() == node ? Presence::kThere : Presence::kElsewhere;
  }
  const bool arrives = state == State::kDeparting ||
                       state == State::kReaching || state == State::kMovingOn;
  const bool is_asked_home = state == State::kReturning && moved_;
  return !is_asked_home && !placement_.IsBlocked() &&
                 (arrives ? next_.node : placement_.place()) == node
             ? Presence::kEnRoute
             : Presence::kElsewhere;
}

void Deputy::Expedite() {
  if (placement_.state() == State::kResting) {
    placement_timer_.Stop();
    Feed(placement::TimeUp{});
  }
}

std::span<const ImageArea> Deputy::KeptAreas() const {
  return process_.Away() && process_.stand_in && !placement_.IsOver()
             ? process_.stand_in->kept()
             : std::span<const ImageArea>();
}

std::optional<HostPid> Deputy::Living() const {
  return executing_ ? std::nullopt : std::optional(process_.stand_in->living());
}

void Deputy::WithMemoryHome(std::function<void()> then) {
  auto still = [this, weak = std::weak_ptr(alive_), state = placement_.state(),
                then = std::move(then)] {
    if (!weak.expired() && placement_.state() == state) {
      then();
    }
  };
  if (process_.session) {
    process_.session->ownerships().BringHome(*this, std::move(still));
  } else {
    still();
  }
}

std::string Deputy::DescribeRemoteAccesses() const {
  const auto remote_accesses =
      process_.threads.Counts()[supervisor::kRemoteAccessNumber];
  if (!Away() || !process_.session) {
    return "";
  }
  const double rate =
      static_cast<double>(remote_accesses) / InSeconds(usage_.SinceArrival());
  if (process_.session->ownerships().HasAnyOf(*this)) {
    return fmt::format(
        "shared memory is with it on {}; {:.0f} remote accesses per second to "
        "the rest",
        Where(), rate);
  }
  return remote_accesses == 0 ? ""
                              : fmt::format(
                                    "its shared memory is at home: {:.0f} "
                                    "remote accesses per second",
                                    rate);
}

}  // namespace ssi
