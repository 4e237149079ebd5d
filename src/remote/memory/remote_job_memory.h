// The remote node's side of shared memory ownership
// (migration/memory_ownership.h). Backs each shared object with a memfd, and
// requests its contents from home or returns them. Guests use it through
// SharedMappings; the peer at home is SharedMemoryOwners.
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
#include "fs/shared/shared_directories.h"
#include "migration/memory_ownership.h"
#include "process/image.h"

namespace ssi {

// A guest that shares memory.
class SharedMemoryUser {
 public:
  // Stops all threads and cancels syscalls that point into shared memory.
  virtual void HoldForMemory() = 0;
  [[nodiscard]] virtual bool IsStoppedForMemory() const = 0;
  // The guest is stopped, and an object is about to return home.
  virtual void OnMemoryLeaves() = 0;
  // Home has refused a request, or a transfer has completed.
  virtual void OnMemorySettled() = 0;
  // Returns a live thread if this guest is process `pid` and runs here.
  [[nodiscard]] virtual std::optional<HostPid> ThreadIfPid(
      HomePid pid) const = 0;
  // Announces that another guest will access its private memory. Returns false
  // while that must wait.
  virtual bool ExposeMemory() = 0;
  // Returns false if the local kernel's tids and clocks differ from the
  // program's. It would not release a robust lock whose holder dies, and would
  // time out futex waits wrongly, so the memory must stay at home.
  [[nodiscard]] virtual bool CanHostMemory() const = 0;

 protected:
  SharedMemoryUser() = default;
  ~SharedMemoryUser() = default;
};

// The memory that a remote job's guests share with each other or with processes
// at home. All guests that map an object map the same local file. The file is
// empty while home owns the object, so every access raises SIGBUS
// (guest/guest_memory.cc), which triggers a request for ownership. A file that
// both nodes see and map coherently is mapped directly.
//
// Owner:   RemoteJob.
// Threads: event loop thread only.
class RemoteJobMemory {
 public:
  //   kAtHome ──> kAsked ──> kToArrive ──> kArriving ──> kHere
  //      ^──────────┴──────── kLeaving <── kToLeave <──────┘
  enum class State : std::uint8_t {
    kAtHome,
    kAsked,
    kToArrive,  // waiting for the users to stop
    kArriving,
    kHere,
    kToLeave,  // waiting for the users to stop
    kLeaving,
    kCoherent,  // mapped directly on both nodes; final
  };
  struct Ownership {
    std::uint64_t number = 0;
    migration::SharedObject object;
    State state = State::kAtHome;
    bool may_migrate = false;
    UniqueFd file{};
    std::uint64_t size = 0;  // valid from kToArrive on
    std::set<SharedMemoryUser*> users{};
    int dying = 0;  // users killed but not yet reaped
    // Time of home's last refusal, and the backoff until the next request.
    std::optional<Nanos> refused{};
    Nanos pause{};
    // File calls that have waited for home because the object is here, and how
    // often it has been returned for that reason.
    std::uint64_t slowed_calls = 0;
    int returns = 0;

    [[nodiscard]] bool IsMoving() const {
      return state >= State::kToArrive && state <= State::kLeaving &&
             state != State::kHere;
    }
  };

  RemoteJobMemory(const Clock& clock, const SharedDirectories& directories,
                  migration::SendOwnership say)
      : clock_(clock),
        directories_(directories),
        send_message_(std::move(say)) {}

  // For a job with checkpoints. Its guests can outlive their home for a while,
  // and must then not store into a file that a restart has rolled back.
  void ForbidDirectMappings() { maps_directly_ = false; }

  // Registers `user` for the object. The entry lives until all users have left.
  Result<Ownership*> Join(const MappedFile& file, SharedMemoryUser& user);
  // Returns an fd for one mapping of the object.
  static Result<UniqueFd> Open(const Ownership& ownership,
                               const MappedFile& file);
  // Unregisters `user`. Call the returned function once its process is reaped.
  std::function<void()> Part(SharedMemoryUser& user);
  [[nodiscard]] SharedMemoryUser* FindUser(HomePid pid) const;

  // Requests ownership after a remote access, subject to backoff.
  void Want(Ownership& ownership);
  // Requests ownership when a remote access is not possible. Returns true if
  // home was asked; the users then get OnMemorySettled().
  bool Need(Ownership& ownership);
  // Returns the object to home once it has slowed enough file calls. Whether it
  // is still in use shows only then.
  void CountSlowedCalls(Ownership& ownership, int calls);
  // Call when a user may have stopped.
  void OnStill();
  Status HandleMessage(std::uint64_t number,
                       std::span<const std::byte> payload);

 private:
  [[nodiscard]] std::optional<UniqueFd> OpenCoherent(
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
  migration::SendOwnership send_message_;
  std::map<std::uint64_t, Ownership> ownerships_;
  std::uint64_t numbers_ = 0;
  bool maps_directly_ = true;
  std::shared_ptr<const bool> alive_ = std::make_shared<const bool>();
};

}  // namespace ssi

#endif  // SSI_REMOTE_MEMORY_REMOTE_JOB_MEMORY_H_
