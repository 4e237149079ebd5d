#include "remote/memory/remote_job_memory.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

#include <spdlog/spdlog.h>

#include "base/check.h"
#include "base/disabled_features.h"
#include "base/file_system_types.h"
#include "fs/away/local_files.h"
#include "fs/shared/file_stat.h"
#include "process/kernel.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;
using migration::OwnershipMessage;
using migration::SharedObject;

// Backoff between requests. For Need(), a refusal is valid for kFirstPause.
constexpr Nanos kFirstPause = 200ms;
constexpr Nanos kLongestPause = 10s;

bool MayFollow(const SharedObject& object) {
  static const bool kFollows = !IsFeatureDisabled("memory_follows");
  return kFollows && object.kind == SharedObject::Kind::kAnonymous;
}

int AccessOf(const MappedFile& file) {
  return file.shared ? O_RDONLY : O_RDWR;
}

}  // namespace

// ---- users ------------------------------------------------------------------

std::optional<UniqueFd> RemoteJobMemory::OpenCoherent(
    const MappedFile& file) const {
  if (!maps_directly_ || !file.is_mapped_alike ||
      !MayBeShared(directories_, file.path)) {
    return std::nullopt;
  }
  auto opened =
      OpenShared(directories_, file.path, file.in_maps.inode, AccessOf(file));
  const auto look = StatFile(opened ? opened->get() : -1);
  const SharedDirectory* directory =
      opened && look ? FindDirectory(directories_, file.path, look->mount)
                     : nullptr;
  if (directory == nullptr || directory->shows_late ||
      !FileSystemTypeOf(opened->get()).Has(FileSystemType::kCoherentMappings)) {
    return std::nullopt;
  }
  return *std::move(opened);
}

Result<RemoteJobMemory::Ownership*> RemoteJobMemory::Join(
    const MappedFile& file, SharedMemoryUser& user) {
  const auto object =
      SharedObject::Of(file.in_maps.device, file.in_maps.inode, file.path);
  auto found = std::ranges::find_if(ownerships_, [&](const auto& entry) {
    return entry.second.object == object &&
           (file.is_mapped_alike || entry.second.state != State::kCoherent);
  });
  if (found == ownerships_.end()) {
    Ownership ownership{++numbers_, object};
    ownership.may_migrate = user.CanHostMemory() && MayFollow(object);
    if (auto same = user.CanHostMemory() ? OpenCoherent(file) : std::nullopt) {
      ownership.file = *std::move(same);
      ownership.state = State::kCoherent;
    } else {
      SSI_ASSIGN(ownership.file, MakeMemFd("ssi-shared"));
    }
    found = ownerships_.emplace(numbers_, std::move(ownership)).first;
  }
  Ownership& ownership = found->second;
  if (ownership.users.insert(&user).second) {
    ownership.refused.reset();  // this may be the last missing user
    ownership.pause = {};
  }
  return &ownership;
}

// A separate open file description keeps the kernel from merging mappings.
Result<UniqueFd> RemoteJobMemory::Open(const Ownership& ownership,
                                       const MappedFile& file) {
  return ssi::Open(fmt::format("/proc/self/fd/{}", ownership.file.get()),
                   AccessOf(file));
}

// A dying process still counts: the kernel has yet to update its robust locks.
std::function<void()> RemoteJobMemory::Part(SharedMemoryUser& user) {
  std::vector<std::uint64_t> left;
  for (auto& [number, ownership] : ownerships_) {
    if (ownership.users.erase(&user) != 0) {
      ++ownership.dying;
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
  Ownership& ownership = ownerships_.at(number);
  if (--ownership.dying == 0 && ownership.users.empty()) {
    if (ownership.state != State::kAtHome &&
        ownership.state != State::kCoherent) {
      send_message_(number, {OwnershipMessage::Kind::kGone}, {});
    }
    ownerships_.erase(number);
  }
  OnStill();
}

SharedMemoryUser* RemoteJobMemory::FindUser(HomePid pid) const {
  for (const auto& [number, ownership] : ownerships_) {
    for (SharedMemoryUser* user : ownership.users) {
      if (user->ThreadIfPid(pid)) {
        return user;
      }
    }
  }
  return nullptr;
}

// ---- requests ---------------------------------------------------------------

void RemoteJobMemory::Ask(Ownership& ownership, OwnershipMessage::Kind how) {
  ownership.state = State::kAsked;
  send_message_(ownership.number, {how, 0, ownership.object}, {});
}

void RemoteJobMemory::Want(Ownership& ownership) {
  if (ownership.state == State::kAtHome && ownership.may_migrate &&
      (!ownership.refused ||
       clock_.Monotonic() - *ownership.refused > ownership.pause)) {
    Ask(ownership, OwnershipMessage::Kind::kWants);
  }
}

bool RemoteJobMemory::Need(Ownership& ownership) {
  const bool is_refused = ownership.refused &&
                          clock_.Monotonic() - *ownership.refused < kFirstPause;
  const bool asks = ownership.state == State::kAsked ||
                    (ownership.state == State::kAtHome &&
                     ownership.may_migrate && !is_refused);
  if (asks) {
    Ask(ownership, OwnershipMessage::Kind::kNeeds);
  }
  return asks;
}

// A page costs about as much to transfer as a call to forward. The limit grows
// eightfold with each return, so memory that is in use soon stays.
void RemoteJobMemory::CountSlowedCalls(Ownership& ownership, int calls) {
  constexpr std::uint64_t kMinCalls = 32;
  if (ownership.state != State::kHere) {
    return;
  }
  ownership.slowed_calls += static_cast<std::uint64_t>(calls);
  if ((ownership.slowed_calls >> (3 * ownership.returns)) >=
      kMinCalls + ownership.size / kPageSize) {
    ownership.slowed_calls = 0;
    ++ownership.returns;
    send_message_(ownership.number, {OwnershipMessage::Kind::kComes}, {});
  }
}

Status RemoteJobMemory::HandleMessage(std::uint64_t number,
                                      std::span<const std::byte> payload) {
  using Kind = OwnershipMessage::Kind;
  SSI_ASSIGN(const OwnershipMessage word,
             migration::ParseOwnershipMessage(payload));
  const auto found = ownerships_.find(number);
  if (found == ownerships_.end() || found->second.state == State::kCoherent) {
    return {};
  }
  Ownership& ownership = found->second;
  if (word.kind == Kind::kStays && ownership.state == State::kLeaving) {
    Settle(ownership, State::kAtHome);  // no backoff: the user may return soon
  } else if (word.kind == Kind::kStays && ownership.state != State::kHere) {
    ownership.refused = clock_.Monotonic();
    ownership.pause =
        std::clamp(4 * ownership.pause, kFirstPause, kLongestPause);
    Settle(ownership, State::kAtHome);
  } else if (word.kind == Kind::kGoes && ownership.state == State::kAsked) {
    ownership.size = word.offset;
    ownership.size > migration::MaxMigratableSharedSize()
        ? GiveUp(ownership)
        : Hold(ownership, State::kToArrive);
  } else if (word.kind == Kind::kComes && ownership.state == State::kHere) {
    Hold(ownership, State::kToLeave);
  } else if (word.kind == Kind::kMore && ownership.state == State::kLeaving) {
    SendMore(ownership, word.offset);
  } else if (ownership.state == State::kArriving) {
    OnArriving(ownership, word, payload);
  }
  return {};
}

// ---- transfers --------------------------------------------------------------

void RemoteJobMemory::Hold(Ownership& ownership, State state) {
  ownership.state = state;
  for (SharedMemoryUser* user : ownership.users) {
    user->HoldForMemory();
  }
  OnStill();
}

void RemoteJobMemory::OnStill() {
  for (auto& [number, ownership] : ownerships_) {
    const bool waits = ownership.state == State::kToArrive ||
                       ownership.state == State::kToLeave;
    if (!waits || ownership.dying != 0 ||
        !std::ranges::all_of(ownership.users,
                             &SharedMemoryUser::IsStoppedForMemory)) {
      continue;
    }
    if (ownership.state == State::kToArrive) {
      ownership.state = State::kArriving;
      send_message_(number, {OwnershipMessage::Kind::kMore}, {});
      continue;
    }
    ownership.state = State::kLeaving;
    std::ranges::for_each(ownership.users, &SharedMemoryUser::OnMemoryLeaves);
    SendMore(ownership, 0);
  }
}

void RemoteJobMemory::OnArriving(Ownership& ownership,
                                 const OwnershipMessage& word,
                                 std::span<const std::byte> bytes) {
  const int file = ownership.file.get();
  if (word.kind == OwnershipMessage::Kind::kUpTo) {
    send_message_(ownership.number,
                  {OwnershipMessage::Kind::kMore, word.offset}, {});
  } else if (word.kind == OwnershipMessage::Kind::kAll) {
    ::ftruncate(file, static_cast<off_t>(ownership.size)) == 0
        ? Settle(ownership, State::kHere)
        : GiveUp(ownership);
  } else if (word.kind == OwnershipMessage::Kind::kBytes &&
             (word.offset > ownership.size ||
              bytes.size() > ownership.size - word.offset ||
              !LocalFiles::WriteAt(file, word.offset, bytes))) {
    GiveUp(ownership);
  }
}

// Aborts an arrival. Home still has the contents and answers with kStays.
void RemoteJobMemory::GiveUp(Ownership& ownership) {
  spdlog::info("guest: there is no room for {} bytes of shared memory",
               ownership.size);
  SSI_CHECK(::ftruncate(ownership.file.get(), 0) == 0, "empty shared memory");
  ownership.state = State::kAsked;
  send_message_(ownership.number, {OwnershipMessage::Kind::kGone}, {});
}

// Skips holes: those pages were zero at home and still are.
void RemoteJobMemory::SendMore(Ownership& ownership, std::uint64_t offset) {
  const int file = ownership.file.get();
  std::vector<std::byte> bytes;
  for (std::uint64_t sent = 0; sent < OwnershipMessage::kMaxBatchBytes;
       sent += bytes.size()) {
    const off_t data = ::lseek(file, static_cast<off_t>(offset), SEEK_DATA);
    if (data < 0) {
      send_message_(ownership.number,
                    {OwnershipMessage::Kind::kAll, ownership.size}, {});
      return;
    }
    offset = static_cast<std::uint64_t>(data);
    const auto hole =
        static_cast<std::uint64_t>(::lseek(file, data, SEEK_HOLE));
    bytes.resize(std::min(hole - offset, OwnershipMessage::kMaxBatchBytes));
    SSI_CHECK(
        ::pread(file, bytes.data(), bytes.size(), data) == std::ssize(bytes),
        "read shared memory");
    send_message_(ownership.number, {OwnershipMessage::Kind::kBytes, offset},
                  bytes);
    offset += bytes.size();
  }
  send_message_(ownership.number, {OwnershipMessage::Kind::kUpTo, offset}, {});
}

void RemoteJobMemory::Settle(Ownership& ownership, State state) {
  if (state == State::kAtHome) {
    SSI_CHECK(::ftruncate(ownership.file.get(), 0) == 0, "empty shared memory");
  }
  ownership.state = state;
  std::ranges::for_each(ownership.users, &SharedMemoryUser::OnMemorySettled);
}

}  // namespace ssi
