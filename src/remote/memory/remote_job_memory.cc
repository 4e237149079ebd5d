#include "remote/memory/remote_job_memory.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

#include <spdlog/spdlog.h>

#include "base/check.h"
#include "base/taken_away.h"
#include "files/away/local_files.h"
#include "fs/local_file_system.h"
#include "fs/look_at_file.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;
using migration::SeatWord;
using migration::SharedObject;

// Between two questions; and for so long an answer holds for who has waited.
constexpr Nanos kFirstPause = 200ms;
constexpr Nanos kLongestPause = 10s;

bool MayFollow(const SharedObject& object) {
  static const bool kFollows = !IsTakenAway("memory_follows");
  return kFollows && object.kind == SharedObject::Kind::kAnonymous;
}

int AccessOf(const MappedFile& file) {
  return file.shared ? O_RDONLY : O_RDWR;
}

}  // namespace

// ---- its users --------------------------------------------------------------

std::optional<UniqueFd> RemoteJobMemory::OpenOfBoth(const MappedFile& file) const {
  if (!file.is_mapped_alike || !MayBeShared(folders_, file.path)) {
    return std::nullopt;
  }
  auto opened =
      OpenShared(folders_, file.path, file.in_maps.inode, AccessOf(file));
  const auto look = LookAtFile(opened ? opened->get() : -1);
  const SharedFolder* folder =
      opened && look ? FindFolder(folders_, file.path, look->mount) : nullptr;
  struct statfs system {};
  if (folder == nullptr || folder->shows_late ||
      ::fstatfs(opened->get(), &system) != 0 || !IsMappedAlike(system)) {
    return std::nullopt;
  }
  return *std::move(opened);
}

Result<RemoteJobMemory::Seat*> RemoteJobMemory::Join(const MappedFile& file,
                                           Sharer& user) {
  const auto object =
      SharedObject::Of(file.in_maps.device, file.in_maps.inode, file.path);
  auto found = std::ranges::find_if(seats_, [&object](const auto& entry) {
    return entry.second.object == object;
  });
  if (found == seats_.end()) {
    Seat seat{++numbers_, object};
    seat.may_follow = user.CanHostMemory() && MayFollow(object);
    if (auto same = user.CanHostMemory() ? OpenOfBoth(file) : std::nullopt) {
      seat.file = *std::move(same);
      seat.state = State::kOfBoth;
    } else {
      SSI_ASSIGN(seat.file, MakeMemFd("ssi-shared"));
    }
    found = seats_.emplace(numbers_, std::move(seat)).first;
  }
  Seat& seat = found->second;
  if (seat.users.insert(&user).second) {
    seat.refused.reset();  // it may be the last one
    seat.pause = {};
  }
  return &seat;
}

// Each has an open file of its own: the kernel joins no two mappings then.
Result<UniqueFd> RemoteJobMemory::Open(const Seat& seat, const MappedFile& file) {
  return ssi::Open(fmt::format("/proc/self/fd/{}", seat.file.get()),
                   AccessOf(file));
}

// The kernel still marks its robust locks.
std::function<void()> RemoteJobMemory::Part(Sharer& user) {
  std::vector<std::uint64_t> left;
  for (auto& [number, seat] : seats_) {
    if (seat.users.erase(&user) != 0) {
      ++seat.dying;
      left.push_back(number);
    }
  }
  return [this, weak = std::weak_ptr(alive_), left] {
    for (const std::uint64_t number : left) {
      if (!weak.expired()) {
        OnGone(number);
      }
    }
  };
}

void RemoteJobMemory::OnGone(std::uint64_t number) {
  Seat& seat = seats_.at(number);
  if (--seat.dying == 0 && seat.users.empty()) {
    if (seat.state != State::kAtHome && seat.state != State::kOfBoth) {
      say_(number, {SeatWord::Kind::kGone}, {});
    }
    seats_.erase(number);
  }
  OnStill();
}

std::optional<HostPid> RemoteJobMemory::FindUser(HomePid pid) const {
  for (const auto& [number, seat] : seats_) {
    for (const Sharer* user : seat.users) {
      if (const auto thread = user->IfItIs(pid)) {
        return thread;
      }
    }
  }
  return std::nullopt;
}

// ---- questions --------------------------------------------------------------

void RemoteJobMemory::Ask(Seat& seat, SeatWord::Kind how) {
  seat.state = State::kAsked;
  say_(seat.number, {how, 0, seat.object}, {});
}

void RemoteJobMemory::Want(Seat& seat) {
  if (seat.state == State::kAtHome && seat.may_follow &&
      (!seat.refused || clock_.Monotonic() - *seat.refused > seat.pause)) {
    Ask(seat, SeatWord::Kind::kWants);
  }
}

bool RemoteJobMemory::Need(Seat& seat) {
  const bool is_refused =
      seat.refused && clock_.Monotonic() - *seat.refused < kFirstPause;
  const bool asks =
      seat.state == State::kAsked ||
      (seat.state == State::kAtHome && seat.may_follow && !is_refused);
  if (asks) {
    Ask(seat, SeatWord::Kind::kNeeds);
  }
  return asks;
}

Status RemoteJobMemory::OnWord(std::uint64_t number,
                          std::span<const std::byte> payload) {
  using Kind = SeatWord::Kind;
  SSI_ASSIGN(const SeatWord word, migration::TakeSeatWord(payload));
  const auto found = seats_.find(number);
  if (found == seats_.end() || found->second.state == State::kOfBoth) {
    return {};
  }
  Seat& seat = found->second;
  if (word.kind == Kind::kStays && seat.state == State::kLeaving) {
    Settle(seat, State::kAtHome);  // who has left may be back in a moment
  } else if (word.kind == Kind::kStays && seat.state != State::kHere) {
    seat.refused = clock_.Monotonic();
    seat.pause = std::clamp(4 * seat.pause, kFirstPause, kLongestPause);
    Settle(seat, State::kAtHome);
  } else if (word.kind == Kind::kGoes && seat.state == State::kAsked) {
    seat.size = word.offset;
    seat.size > migration::LargestToFollow() ? GiveUp(seat)
                                             : Hold(seat, State::kToArrive);
  } else if (word.kind == Kind::kComes && seat.state == State::kHere) {
    Hold(seat, State::kToLeave);
  } else if (word.kind == Kind::kMore && seat.state == State::kLeaving) {
    SendMore(seat, word.offset);
  } else if (seat.state == State::kArriving) {
    OnArriving(seat, word, payload);
  }
  return {};
}

// ---- the bytes --------------------------------------------------------------

void RemoteJobMemory::Hold(Seat& seat, State state) {
  seat.state = state;
  for (Sharer* user : seat.users) {
    user->HoldForMemory();
  }
  OnStill();
}

void RemoteJobMemory::OnStill() {
  for (auto& [number, seat] : seats_) {
    const bool waits =
        seat.state == State::kToArrive || seat.state == State::kToLeave;
    if (!waits || seat.dying != 0 ||
        !std::ranges::all_of(seat.users, &Sharer::IsStillForMemory)) {
      continue;
    }
    if (seat.state == State::kToArrive) {
      seat.state = State::kArriving;
      say_(number, {SeatWord::Kind::kMore}, {});
      continue;
    }
    seat.state = State::kLeaving;
    std::ranges::for_each(seat.users, &Sharer::OnMemoryLeaves);
    SendMore(seat, 0);
  }
}

void RemoteJobMemory::OnArriving(Seat& seat, const SeatWord& word,
                            std::span<const std::byte> bytes) {
  const int file = seat.file.get();
  if (word.kind == SeatWord::Kind::kUpTo) {
    say_(seat.number, {SeatWord::Kind::kMore, word.offset}, {});
  } else if (word.kind == SeatWord::Kind::kAll) {
    ::ftruncate(file, static_cast<off_t>(seat.size)) == 0
        ? Settle(seat, State::kHere)
        : GiveUp(seat);
  } else if (word.kind == SeatWord::Kind::kBytes &&
             (word.offset > seat.size ||
              bytes.size() > seat.size - word.offset ||
              !LocalFiles::WriteAt(file, word.offset, bytes))) {
    GiveUp(seat);
  }
}

// Home still has them all; it answers with kStays.
void RemoteJobMemory::GiveUp(Seat& seat) {
  spdlog::info("guest: there is no room for {} bytes of shared memory",
               seat.size);
  SSI_CHECK(::ftruncate(seat.file.get(), 0) == 0, "empty shared memory");
  seat.state = State::kAsked;
  say_(seat.number, {SeatWord::Kind::kGone}, {});
}

// What has no page here was zeros at home, and still is.
void RemoteJobMemory::SendMore(Seat& seat, std::uint64_t offset) {
  const int file = seat.file.get();
  std::vector<std::byte> bytes;
  for (std::uint64_t sent = 0; sent < SeatWord::kMost; sent += bytes.size()) {
    const off_t data = ::lseek(file, static_cast<off_t>(offset), SEEK_DATA);
    if (data < 0) {
      say_(seat.number, {SeatWord::Kind::kAll, seat.size}, {});
      return;
    }
    offset = static_cast<std::uint64_t>(data);
    const auto hole =
        static_cast<std::uint64_t>(::lseek(file, data, SEEK_HOLE));
    bytes.resize(std::min(hole - offset, SeatWord::kMost));
    SSI_CHECK(
        ::pread(file, bytes.data(), bytes.size(), data) == std::ssize(bytes),
        "read shared memory");
    say_(seat.number, {SeatWord::Kind::kBytes, offset}, bytes);
    offset += bytes.size();
  }
  say_(seat.number, {SeatWord::Kind::kUpTo, offset}, {});
}

void RemoteJobMemory::Settle(Seat& seat, State state) {
  if (state == State::kAtHome) {
    SSI_CHECK(::ftruncate(seat.file.get(), 0) == 0, "empty shared memory");
  }
  seat.state = state;
  std::ranges::for_each(seat.users, &Sharer::OnMemorySettled);
}

}  // namespace ssi
