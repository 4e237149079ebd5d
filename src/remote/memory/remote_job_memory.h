#ifndef SSI_REMOTE_MEMORY_REMOTE_JOB_MEMORY_H_
#define SSI_REMOTE_MEMORY_REMOTE_JOB_MEMORY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>

#include "base/clock.h"
#include "base/unique_fd.h"
#include "fs/shared_directories.h"
#include "migration/memory_ownership.h"
#include "process/image.h"

namespace ssi {

// A guest that shares memory.
class Sharer {
 public:
  // Its threads are to stop, and its calls that point there to end.
  virtual void HoldForMemory() = 0;
  [[nodiscard]] virtual bool IsStillForMemory() const = 0;
  // It stands still, and bytes that it had here are about to go.
  virtual void OnMemoryLeaves() = 0;
  // Home has answered, or bytes have arrived here or there.
  virtual void OnMemorySettled() = 0;
  // A thread of it, if it is that process and computes here.
  [[nodiscard]] virtual std::optional<HostPid> IfItIs(HomePid pid) const = 0;
  // False if the kernel here has other thread ids and clocks than the program
  // knows. It would not release a robust lock whose owner dies, and would end a
  // futex wait at the wrong time, so the bytes have to stay at home.
  [[nodiscard]] virtual bool CanHostMemory() const = 0;

 protected:
  Sharer() = default;
  ~Sharer() = default;
};

// The memory that the guests of a camp share, among each other or with whomever
// at home. All that map one object map one file here. That is empty while the
// bytes are at home, so that each use is a SIGBUS (guest/guest_memory.cc); home
// is asked for them when they are used (migration/memory_ownership.h). A file that both
// nodes see, and map alike, is mapped itself.
//
// Owner:   the camp.
// Threads: the loop's.
class RemoteJobMemory {
 public:
  //   kAtHome ──> kAsked ──> kToArrive ──> kArriving ──> kHere
  //      ^──────────┴──────── kLeaving <── kToLeave <──────┘
  enum class State : std::uint8_t {
    kAtHome,
    kAsked,
    kToArrive,  // its users are to stand still
    kArriving,
    kHere,
    kToLeave,  // the same
    kLeaving,
    kOfBoth,  // for good
  };
  struct Ownership {
    std::uint64_t number = 0;
    migration::SharedObject object;
    State state = State::kAtHome;
    bool may_follow = false;
    UniqueFd file{};
    std::uint64_t size = 0;  // of its bytes, from kToArrive on
    std::set<Sharer*> users{};
    int dying = 0;  // users that were killed, and are not gone yet
    // Home has said that the bytes stay, and is not asked for so long.
    std::optional<Nanos> refused{};
    Nanos pause{};

    [[nodiscard]] bool IsMoving() const {
      return state >= State::kToArrive && state <= State::kLeaving &&
             state != State::kHere;
    }
  };

  RemoteJobMemory(const Clock& clock, const SharedDirectories& directories,
             migration::SendOwnership say)
      : clock_(clock), directories_(directories), say_(std::move(say)) {}

  // `user` has that mapped from now on; the seat stays until all have parted.
  Result<Ownership*> Join(const MappedFile& file, Sharer& user);
  // For one mapping.
  static Result<UniqueFd> Open(const Ownership& ownership, const MappedFile& file);
  // What is returned is to be called when nothing of its process is left.
  std::function<void()> Part(Sharer& user);
  [[nodiscard]] std::optional<HostPid> FindUser(HomePid pid) const;

  // Its bytes were used at home.
  void Want(Ownership& ownership);
  // They cannot be used so. True where home is asked, and the users are told.
  bool Need(Ownership& ownership);
  // A user may stand still by now.
  void OnStill();
  Status OnWord(std::uint64_t number, std::span<const std::byte> payload);

 private:
  [[nodiscard]] std::optional<UniqueFd> OpenOfBoth(
      const MappedFile& file) const;
  void Ask(Ownership& ownership, migration::OwnershipMessage::Kind how);
  void Hold(Ownership& ownership, State state);
  void OnArriving(Ownership& ownership, const migration::OwnershipMessage& word,
                  std::span<const std::byte> bytes);
  void SendMore(Ownership& ownership, std::uint64_t offset);
  void Settle(Ownership& ownership, State state);
  void GiveUp(Ownership& ownership);
  void OnGone(std::uint64_t number);

  const Clock& clock_;
  const SharedDirectories& directories_;
  migration::SendOwnership say_;
  std::map<std::uint64_t, Ownership> ownerships_;
  std::uint64_t numbers_ = 0;
  std::shared_ptr<const bool> alive_ = std::make_shared<const bool>();
};

}  // namespace ssi

#endif  // SSI_REMOTE_MEMORY_REMOTE_JOB_MEMORY_H_
