// Home's side of shared memory ownership (migration/memory_ownership.h):
// decides when a remote node becomes the owner node of an anonymous shared
// memory object, and copies the contents out of and back into the stand-ins.
// RemoteJobLink passes it the node's requests; Deputy recalls the memory.
#ifndef SSI_DEPUTY_SHARED_MEMORY_OWNERS_H_
#define SSI_DEPUTY_SHARED_MEMORY_OWNERS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "base/worker_threads.h"
#include "migration/memory_ownership.h"
#include "process/image.h"

namespace ssi {

// A process of the job that has a deputy.
class MemoryUser {
 public:
  enum class Presence : std::uint8_t { kElsewhere, kEnRoute, kThere };
  [[nodiscard]] virtual HostPid pid() const = 0;
  [[nodiscard]] virtual Presence PresenceOn(const std::string& node) const = 0;
  // Skips the usual delay before the process goes back to its node.
  virtual void Expedite() = 0;
  // Returns whether the process's communication must be ordered through home,
  // so that its shared memory has to remain there.
  [[nodiscard]] virtual bool NeedsOrderThroughHome() const { return false; }
  // The stand-in's mappings, and a thread through which to access them.
  // Living() returns nullopt during an execve.
  [[nodiscard]] virtual std::span<const ImageArea> KeptAreas() const = 0;
  [[nodiscard]] virtual std::optional<HostPid> Living() const = 0;
  virtual void Note(std::string text) = 0;

 protected:
  MemoryUser() = default;
  ~MemoryUser() = default;
};
using MemoryUsers = std::set<MemoryUser*>;

// Tracks the objects owned by one remote job. An object migrates when all
// processes that map it are on that node and no other process can reach it. It
// returns before any of them leaves. Meanwhile the stand-ins' mappings are
// stale and unused.
//
//   kJudging ──all users there──> kGoing ──> kThere ──a user leaves──> kComing
//
// Owner:   RemoteJobLink.
// Threads: event loop thread; /proc is scanned on a worker thread.
class SharedMemoryOwners {
 public:
  SharedMemoryOwners(Loop& loop, const Clock& clock,
                     std::shared_ptr<const MemoryUsers> users, std::string node,
                     migration::SendOwnership say);

  void HandleMessage(std::uint64_t number, std::span<const std::byte> payload);
  // Recalls all objects that `user` maps, before it leaves the node. Calls
  // `then`, possibly synchronously, once they are home.
  void BringHome(const MemoryUser& user, std::function<void()> then);
  [[nodiscard]] bool HasAnyOf(const MemoryUser& user) const;

 private:
  enum class State : std::uint8_t { kJudging, kGoing, kThere, kComing };
  struct Ownership {
    Ownership(Loop& loop, migration::SharedObject its)
        : object(its), timer(loop), workers(loop) {}
    migration::SharedObject object;
    State state = State::kJudging;
    bool is_needed = false;
    Nanos asked{};
    MemoryRun part{};  // range of the object that all users map
    std::vector<std::function<void()>> when_home;
    Timer timer;
    WorkerThreads workers;
  };
  struct Place {
    HostPid thread{};
    RemoteAddr begin{};  // address of Ownership::part
  };

  void Judge(std::uint64_t number);
  void OnJudged(std::uint64_t number, std::optional<HostPid> other);
  [[nodiscard]] std::vector<MemoryUser*> UsersOf(
      const Ownership& ownership) const;
  [[nodiscard]] bool FindPart(Ownership& ownership) const;
  [[nodiscard]] std::vector<Place> PlacesOf(const Ownership& ownership) const;
  void SendMore(std::uint64_t number, std::uint64_t offset);
  void Write(const Ownership& ownership, std::uint64_t offset,
             std::span<const std::byte> bytes) const;
  void RecallIfWanted(std::uint64_t number);
  void End(std::uint64_t number);

  Loop& loop_;
  const Clock& clock_;
  std::shared_ptr<const MemoryUsers> users_;
  std::string node_;
  migration::SendOwnership send_message_;
  std::map<std::uint64_t, Ownership> ownerships_;
  // Last blocking process.
  std::map<migration::SharedObject, HostPid> suspects_;
  std::uint64_t departures_ = 0;  // from this node
};

}  // namespace ssi

#endif  // SSI_DEPUTY_SHARED_MEMORY_OWNERS_H_
