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

#include "base/worker_threads.h"
#include "base/clock.h"
#include "base/loop.h"
#include "migration/memory_ownership.h"
#include "process/image.h"

namespace ssi {

// A process of the job that has a deputy.
class MemoryUser {
 public:
  enum class Presence : std::uint8_t { kElsewhere, kEnRoute, kThere };
  [[nodiscard]] virtual HostPid pid() const = 0;
  [[nodiscard]] virtual Presence WayTo(const std::string& node) const = 0;
  // One that is bound there goes without a rest.
  virtual void Expedite() = 0;
  // News must reach it through home, so its shared memory stays there.
  [[nodiscard]] virtual bool NeedsOrderThroughHome() const { return false; }
  // What its stand-in has mapped, and a thread by which that is reached; none
  // while it may be getting another program.
  [[nodiscard]] virtual std::span<const ImageArea> KeptAreas() const = 0;
  [[nodiscard]] virtual std::optional<HostPid> Living() const = 0;
  virtual void Note(std::string text) = 0;

 protected:
  MemoryUser() = default;
  ~MemoryUser() = default;
};
using MemoryUsers = std::set<MemoryUser*>;

// Which shared memory of the job has its bytes in one camp, and home's part in
// moving them (migration/memory_ownership.h). They go when all that have it mapped are
// there and nobody else can come to it; and come back before one of these
// leaves. Meanwhile what the stand-ins have mapped is old, and unused.
//
//   kJudging ──all are there──> kGoing ──> kThere ──one is to leave──> kComing
//
// Owner:   the camp's link.
// Threads: the loop's; /proc is read aside.
class SharedMemoryOwners {
 public:
  SharedMemoryOwners(Loop& loop, const Clock& clock,
              std::shared_ptr<const MemoryUsers> users, std::string node,
              migration::SendOwnership say);

  void OnWord(std::uint64_t number, std::span<const std::byte> payload);
  // `user` is to leave the camp: `then` comes when all that it shares is at
  // home, maybe at once.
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
    MemoryRun part{};  // of the object, that all its users have mapped
    std::vector<std::function<void()>> when_home;
    Timer timer;
    WorkerThreads workers;
  };
  struct Place {
    HostPid thread{};
    RemoteAddr begin{};  // of the seat's part
  };

  void Judge(std::uint64_t number);
  void OnJudged(std::uint64_t number, std::optional<HostPid> other);
  [[nodiscard]] std::vector<MemoryUser*> UsersOf(const Ownership& ownership) const;
  [[nodiscard]] bool FindPart(Ownership& ownership) const;
  [[nodiscard]] std::vector<Place> PlacesOf(const Ownership& ownership) const;
  void SendMore(std::uint64_t number, std::uint64_t offset);
  void Write(const Ownership& ownership, std::uint64_t offset,
             std::span<const std::byte> bytes) const;
  void CallBack(std::uint64_t number);
  void End(std::uint64_t number);

  Loop& loop_;
  const Clock& clock_;
  std::shared_ptr<const MemoryUsers> users_;
  std::string node_;
  migration::SendOwnership say_;
  std::map<std::uint64_t, Ownership> ownerships_;
  std::map<migration::SharedObject, HostPid> suspects_;  // who was in the way
  std::uint64_t departures_ = 0;                         // from the camp
};

}  // namespace ssi

#endif  // SSI_DEPUTY_SHARED_MEMORY_OWNERS_H_
