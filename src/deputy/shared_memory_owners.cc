#include "deputy/shared_memory_owners.h"

#include <signal.h>
#include <sys/mman.h>

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/files.h"
#include "deputy/memory_users.h"
#include "migration/memory/page_reader.h"
#include "process/kernel.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;
using migration::OwnershipMessage;
using migration::SharedObject;

// How long a request waits for other users of the object: kWaitForOthers if the
// requester is blocked, in case they are migrated next, and kWaitForEnRoute if
// they are already en route.
constexpr Nanos kWaitForOthers = 100ms;
constexpr Nanos kWaitForEnRoute = 1s;
constexpr Nanos kRescanInterval = 5ms;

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

// Returns a readable and writable mapping of exactly `part`, if there is one.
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

SharedMemoryOwners::SharedMemoryOwners(Loop& loop, const Clock& clock,
                                       std::shared_ptr<const MemoryUsers> users,
                                       std::string node,
                                       migration::SendOwnership say)
    : loop_(loop),
      clock_(clock),
      users_(std::move(users)),
      node_(std::move(node)),
      send_message_(std::move(say)) {}

void SharedMemoryOwners::HandleMessage(std::uint64_t number,
                                       std::span<const std::byte> payload) {
  using Kind = OwnershipMessage::Kind;
  const auto word = migration::ParseOwnershipMessage(payload);
  const bool asks =
      word && (word->kind == Kind::kWants || word->kind == Kind::kNeeds);
  if (asks && ownerships_.try_emplace(number, loop_, word->object).second) {
    ownerships_.at(number).asked = clock_.Monotonic();
    Judge(number);
  }
  const auto found = ownerships_.find(number);
  if (!word || found == ownerships_.end()) {
    return;
  }
  Ownership& ownership = found->second;
  const bool comes = ownership.state == State::kComing;
  if (word->kind == Kind::kNeeds) {
    ownership.is_needed = true;
  } else if (word->kind == Kind::kGone || (comes && word->kind == Kind::kAll)) {
    End(number);
  } else if (word->kind == Kind::kComes) {  // the node asks to return it
    ownership.when_home.emplace_back([] {});
    RecallIfWanted(number);
  } else if (word->kind == Kind::kMore && ownership.state == State::kGoing) {
    SendMore(number, std::max(word->offset, ownership.part.address));
  } else if (word->kind == Kind::kBytes && comes) {
    Write(ownership, word->offset, payload);
  } else if (word->kind == Kind::kUpTo && comes) {
    send_message_(number, {Kind::kMore, word->offset}, {});
  }
}

std::vector<MemoryUser*> SharedMemoryOwners::UsersOf(
    const Ownership& ownership) const {
  std::vector<MemoryUser*> users;
  std::ranges::copy_if(*users_, std::back_inserter(users), [&](auto* user) {
    return !MappingsOf(*user, ownership.object).empty();
  });
  return users;
}

// ---- deciding on a transfer -------------------------------------------------

void SharedMemoryOwners::Judge(std::uint64_t number) {
  Ownership& ownership = ownerships_.at(number);
  std::set<HostPid> there;
  for (const MemoryUser* user : *users_) {
    if (user->PresenceOn(node_) == MemoryUser::Presence::kThere) {
      there.insert(user->pid());
    }
  }
  ownership.workers.Run<std::optional<HostPid>>(
      [object = ownership.object, there,
       suspect = suspects_[ownership.object]] {
        return FindOtherUser(object, there, suspect);
      },
      [this, number, before = departures_](std::optional<HostPid> other) {
        // The scan may have missed a process that left meanwhile, or its child.
        before == departures_ ? OnJudged(number, other) : Judge(number);
      });
}

void SharedMemoryOwners::OnJudged(std::uint64_t number,
                                  std::optional<HostPid> other) {
  Ownership& ownership = ownerships_.at(number);
  if (!other && FindPart(ownership)) {
    ownership.state = State::kGoing;
    send_message_(number,
                  {OwnershipMessage::Kind::kGoes,
                   ownership.part.address + ownership.part.size},
                  {});
    return;
  }
  const HostPid late = suspects_[ownership.object] = other.value_or(HostPid{});
  Nanos patience =
      ownership.is_needed && late != HostPid{} ? kWaitForOthers : 0ms;
  for (MemoryUser* user : *users_) {
    if (user->pid() == late &&
        user->PresenceOn(node_) != MemoryUser::Presence::kElsewhere) {
      patience = kWaitForEnRoute;
      user->Expedite();
      break;
    }
  }
  if (clock_.Monotonic() - ownership.asked < patience) {
    ownership.timer.Start(kRescanInterval, [this, number] { Judge(number); });
  } else {
    End(number);
  }
}

// Every user must map the whole range, so that any survivor can take the
// contents back.
bool SharedMemoryOwners::FindPart(Ownership& ownership) const {
  const auto users = UsersOf(ownership);
  std::uint64_t begin = ~std::uint64_t{0};
  std::uint64_t end = 0;
  for (const MemoryUser* user : users) {
    for (const Vma& vma : MappingsOf(*user, ownership.object)) {
      begin = std::min(begin, vma.offset);
      end = std::max(end, vma.offset + vma.size());
    }
  }
  ownership.part = {begin, end - begin};
  return !users.empty() && end <= migration::MaxMigratableSharedSize() &&
         std::ranges::all_of(users, [&](const MemoryUser* user) {
           return user->PresenceOn(node_) == MemoryUser::Presence::kThere &&
                  !user->NeedsOrderThroughHome() &&
                  WholeMapping(*user, ownership.object, ownership.part);
         });
}

// ---- transfers --------------------------------------------------------------

std::vector<SharedMemoryOwners::Place> SharedMemoryOwners::PlacesOf(
    const Ownership& ownership) const {
  std::vector<Place> places;
  for (const MemoryUser* user : UsersOf(ownership)) {
    const auto vma = WholeMapping(*user, ownership.object, ownership.part);
    if (const auto thread = user->Living(); thread && vma) {
      places.push_back({*thread, RemoteAddr{vma->start}});
    }
  }
  return places;
}

void SharedMemoryOwners::SendMore(std::uint64_t number, std::uint64_t offset) {
  Ownership& ownership = ownerships_.at(number);
  const std::uint64_t end = ownership.part.address + ownership.part.size;
  std::vector<std::byte> bytes(
      std::min(OwnershipMessage::kMaxBatchBytes, end - std::min(end, offset)));
  if (std::ranges::none_of(PlacesOf(ownership), [&](const Place& place) {
        return ReadMemory(place.thread,
                          place.begin + (offset - ownership.part.address),
                          bytes)
            .has_value();
      })) {
    End(number);  // the object is shorter than the mapping, or has no users
    return;
  }
  for (std::size_t at = 0, last = 0; at < bytes.size(); at = last + kPageSize) {
    for (last = at; last < bytes.size() &&
                    !IsZero(std::span(bytes).subspan(last, kPageSize));) {
      last += kPageSize;
    }
    if (last > at) {
      send_message_(number, {OwnershipMessage::Kind::kBytes, offset + at},
                    std::span(bytes).subspan(at, last - at));
    }
  }
  offset += bytes.size();
  send_message_(number,
                {offset < end ? OwnershipMessage::Kind::kUpTo
                              : OwnershipMessage::Kind::kAll,
                 offset},
                {});
  if (offset >= end) {
    ownership.state = State::kThere;
    for (MemoryUser* user : UsersOf(ownership)) {
      user->Note(fmt::format("{} of its shared memory followed it to {}",
                             FormatSize(ownership.part.size), node_));
    }
    RecallIfWanted(number);
  }
}

// Kills the users on failure: with stale contents they would compute wrong
// results.
void SharedMemoryOwners::Write(const Ownership& ownership, std::uint64_t offset,
                               std::span<const std::byte> bytes) const {
  const std::uint64_t at = offset - ownership.part.address;
  if (at < ownership.part.size && bytes.size() <= ownership.part.size - at &&
      std::ranges::any_of(PlacesOf(ownership), [&](const Place& place) {
        return WriteMemory(place.thread, place.begin + at, bytes).has_value();
      })) {
    return;
  }
  for (const Place& place : PlacesOf(ownership)) {
    spdlog::error(
        "killing process {}: cannot retrieve its shared memory from {}",
        Raw(place.thread), node_);
    ::kill(Raw(place.thread), SIGKILL);
  }
}

bool SharedMemoryOwners::HasAnyOf(const MemoryUser& user) const {
  return std::ranges::any_of(ownerships_, [&user](const auto& entry) {
    return entry.second.state != State::kJudging &&
           !MappingsOf(user, entry.second.object).empty();
  });
}

void SharedMemoryOwners::BringHome(const MemoryUser& user,
                                   std::function<void()> then) {
  ++departures_;
  const auto left = std::make_shared<int>(1);
  auto count = [left, then = std::move(then)] {
    if (--*left == 0) {
      then();
    }
  };
  for (auto& [number, ownership] : ownerships_) {
    if (ownership.state != State::kJudging &&
        !MappingsOf(user, ownership.object).empty()) {
      ++*left;
      ownership.when_home.emplace_back(count);
      RecallIfWanted(number);
    }
  }
  count();
}

void SharedMemoryOwners::RecallIfWanted(std::uint64_t number) {
  Ownership& ownership = ownerships_.at(number);
  if (ownership.state == State::kThere && !ownership.when_home.empty()) {
    ownership.state = State::kComing;
    send_message_(number, {OwnershipMessage::Kind::kComes}, {});
  }
}

void SharedMemoryOwners::End(std::uint64_t number) {
  const auto waiting = std::move(ownerships_.at(number).when_home);
  ownerships_.erase(number);
  send_message_(number, {OwnershipMessage::Kind::kStays}, {});
  for (const auto& then : waiting) {
    then();
  }
}

}  // namespace ssi
