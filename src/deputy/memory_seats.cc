#include "deputy/memory_seats.h"

#include <signal.h>
#include <sys/mman.h>

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/files.h"
#include "deputy/memory_users.h"
#include "process/kernel.h"
#include "process/page_reader.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;
using migration::SeatWord;
using migration::SharedObject;

// Who cannot go on without the bytes waits so long for others that are sent
// after it, and longer for those that are on their way.
constexpr Nanos kForOthers = 100ms;
constexpr Nanos kForBound = 1s;
constexpr Nanos kLookAgain = 5ms;

std::vector<Vma> MappingsOf(const MemoryUser& user,
                            const SharedObject& object) {
  std::vector<Vma> mappings;
  for (const ImageArea& area : user.KeptAreas()) {
    if (SharedObject::Of(area.vma) == object) {
      mappings.push_back(area.vma);
    }
  }
  return mappings;
}

// One by which all of that part can be read and written.
std::optional<Vma> WholeMapping(const MemoryUser& user,
                                const SharedObject& object, MemoryRun part) {
  constexpr int kBoth = PROT_READ | PROT_WRITE;
  for (const Vma& vma : MappingsOf(user, object)) {
    if (vma.offset == part.address && vma.size() == part.size &&
        (vma.prot & kBoth) == kBoth && vma.protection_key == 0) {
      return vma;
    }
  }
  return std::nullopt;
}

}  // namespace

MemorySeats::MemorySeats(Loop& loop, const Clock& clock,
                         std::shared_ptr<const MemoryUsers> users,
                         std::string node, migration::SaySeat say)
    : loop_(loop),
      clock_(clock),
      users_(std::move(users)),
      node_(std::move(node)),
      say_(std::move(say)) {}

void MemorySeats::OnWord(std::uint64_t number,
                         std::span<const std::byte> payload) {
  using Kind = SeatWord::Kind;
  const auto word = migration::TakeSeatWord(payload);
  const bool asks =
      word && (word->kind == Kind::kWants || word->kind == Kind::kNeeds);
  if (asks && seats_.try_emplace(number, loop_, word->object).second) {
    seats_.at(number).asked = clock_.Monotonic();
    Judge(number);
  }
  const auto found = seats_.find(number);
  if (!word || found == seats_.end()) {
    return;
  }
  Seat& seat = found->second;
  const bool comes = seat.state == State::kComing;
  if (word->kind == Kind::kNeeds) {
    seat.is_needed = true;
  } else if (word->kind == Kind::kGone || (comes && word->kind == Kind::kAll)) {
    End(number);
  } else if (word->kind == Kind::kMore && seat.state == State::kGoing) {
    SendMore(number, std::max(word->offset, seat.part.address));
  } else if (word->kind == Kind::kBytes && comes) {
    Write(seat, word->offset, payload);
  } else if (word->kind == Kind::kUpTo && comes) {
    say_(number, {Kind::kMore, word->offset}, {});
  }
}

std::vector<MemoryUser*> MemorySeats::UsersOf(const Seat& seat) const {
  std::vector<MemoryUser*> users;
  std::ranges::copy_if(*users_, std::back_inserter(users), [&](auto* user) {
    return !MappingsOf(*user, seat.object).empty();
  });
  return users;
}

// ---- whether they may go ----------------------------------------------------

void MemorySeats::Judge(std::uint64_t number) {
  Seat& seat = seats_.at(number);
  std::set<HostPid> there;
  for (const MemoryUser* user : *users_) {
    if (user->WayTo(node_) == MemoryUser::Presence::kThere) {
      there.insert(user->pid());
    }
  }
  seat.aside.Run<std::optional<HostPid>>(
      [object = seat.object, there, suspect = suspects_[seat.object]] {
        return FindOtherUser(object, there, suspect);
      },
      [this, number, before = departures_](std::optional<HostPid> other) {
        // Who has left meanwhile may have been missed, or a child of it.
        before == departures_ ? OnJudged(number, other) : Judge(number);
      });
}

void MemorySeats::OnJudged(std::uint64_t number, std::optional<HostPid> other) {
  Seat& seat = seats_.at(number);
  if (!other && FindPart(seat)) {
    seat.state = State::kGoing;
    say_(number, {SeatWord::Kind::kGoes, seat.part.address + seat.part.size},
         {});
    return;
  }
  const HostPid late = suspects_[seat.object] = other.value_or(HostPid{});
  Nanos patience = seat.is_needed && late != HostPid{} ? kForOthers : 0ms;
  for (MemoryUser* user : *users_) {
    if (user->pid() == late &&
        user->WayTo(node_) != MemoryUser::Presence::kElsewhere) {
      patience = kForBound;
      user->Expedite();
      break;
    }
  }
  if (clock_.Monotonic() - seat.asked < patience) {
    seat.timer.Start(kLookAgain, [this, number] { Judge(number); });
  } else {
    End(number);
  }
}

// Whoever is left of them must be able to take the bytes back.
bool MemorySeats::FindPart(Seat& seat) const {
  const auto users = UsersOf(seat);
  std::uint64_t begin = ~std::uint64_t{0};
  std::uint64_t end = 0;
  for (const MemoryUser* user : users) {
    for (const Vma& vma : MappingsOf(*user, seat.object)) {
      begin = std::min(begin, vma.offset);
      end = std::max(end, vma.offset + vma.size());
    }
  }
  seat.part = {begin, end - begin};
  return !users.empty() && end <= migration::LargestToFollow() &&
         std::ranges::all_of(users, [&](const MemoryUser* user) {
           return user->WayTo(node_) == MemoryUser::Presence::kThere &&
                  !user->NeedsOrderThroughHome() &&
                  WholeMapping(*user, seat.object, seat.part);
         });
}

// ---- their ways -------------------------------------------------------------

std::vector<MemorySeats::Place> MemorySeats::PlacesOf(const Seat& seat) const {
  std::vector<Place> places;
  for (const MemoryUser* user : UsersOf(seat)) {
    const auto vma = WholeMapping(*user, seat.object, seat.part);
    if (const auto thread = user->Living(); thread && vma) {
      places.push_back({*thread, RemoteAddr{vma->start}});
    }
  }
  return places;
}

void MemorySeats::SendMore(std::uint64_t number, std::uint64_t offset) {
  Seat& seat = seats_.at(number);
  const std::uint64_t end = seat.part.address + seat.part.size;
  std::vector<std::byte> bytes(
      std::min(SeatWord::kMost, end - std::min(end, offset)));
  if (std::ranges::none_of(PlacesOf(seat), [&](const Place& place) {
        return ReadMemory(place.thread,
                          place.begin + (offset - seat.part.address), bytes)
            .has_value();
      })) {
    End(number);  // it is shorter than what is mapped, or nobody is left
    return;
  }
  for (std::size_t at = 0, last = 0; at < bytes.size(); at = last + kPageSize) {
    for (last = at; last < bytes.size() &&
                    !IsZero(std::span(bytes).subspan(last, kPageSize));) {
      last += kPageSize;
    }
    if (last > at) {
      say_(number, {SeatWord::Kind::kBytes, offset + at},
           std::span(bytes).subspan(at, last - at));
    }
  }
  offset += bytes.size();
  say_(number,
       {offset < end ? SeatWord::Kind::kUpTo : SeatWord::Kind::kAll, offset},
       {});
  if (offset >= end) {
    seat.state = State::kThere;
    for (MemoryUser* user : UsersOf(seat)) {
      user->Note(fmt::format("{} of its shared memory have followed it to {}",
                             FormatSize(seat.part.size), node_));
    }
    CallBack(number);
  }
}

// Who went on with old bytes would compute wrongly.
void MemorySeats::Write(const Seat& seat, std::uint64_t offset,
                        std::span<const std::byte> bytes) const {
  const std::uint64_t at = offset - seat.part.address;
  if (at < seat.part.size && bytes.size() <= seat.part.size - at &&
      std::ranges::any_of(PlacesOf(seat), [&](const Place& place) {
        return WriteMemory(place.thread, place.begin + at, bytes).has_value();
      })) {
    return;
  }
  for (const Place& place : PlacesOf(seat)) {
    spdlog::error("process {} is ended: its shared memory cannot come from {}",
                  Raw(place.thread), node_);
    ::kill(Raw(place.thread), SIGKILL);
  }
}

bool MemorySeats::HasAnyOf(const MemoryUser& user) const {
  return std::ranges::any_of(seats_, [&user](const auto& entry) {
    return entry.second.state != State::kJudging &&
           !MappingsOf(user, entry.second.object).empty();
  });
}

void MemorySeats::BringHome(const MemoryUser& user,
                            std::function<void()> then) {
  ++departures_;
  const auto left = std::make_shared<int>(1);
  auto count = [left, then = std::move(then)] {
    if (--*left == 0) {
      then();
    }
  };
  for (auto& [number, seat] : seats_) {
    if (seat.state != State::kJudging &&
        !MappingsOf(user, seat.object).empty()) {
      ++*left;
      seat.when_home.emplace_back(count);
      CallBack(number);
    }
  }
  count();
}

void MemorySeats::CallBack(std::uint64_t number) {
  Seat& seat = seats_.at(number);
  if (seat.state == State::kThere && !seat.when_home.empty()) {
    seat.state = State::kComing;
    say_(number, {SeatWord::Kind::kComes}, {});
  }
}

void MemorySeats::End(std::uint64_t number) {
  const auto waiting = std::move(seats_.at(number).when_home);
  seats_.erase(number);
  say_(number, {SeatWord::Kind::kStays}, {});
  for (const auto& then : waiting) {
    then();
  }
}

}  // namespace ssi
