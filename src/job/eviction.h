// Takes a process or a whole job from a node whose allocation ends to the node
// that home's daemon picks, or else home. Used by JobMembers and HomeEnd.
#ifndef SSI_JOB_EVICTION_H_
#define SSI_JOB_EVICTION_H_

#include <functional>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "job/job_link.h"

namespace ssi {

// The node repeats its request until the process has left, so a round that
// achieves nothing is followed by another.
//
// Threads: event loop thread only.
class Eviction {
 public:
  static constexpr const char* kReason = "its node's allocation is ending";
  enum class Presence : std::uint8_t { kThere, kMigrating, kGone };
  using OnTried = std::function<void(bool failed)>;
  struct Subject {
    std::int32_t pid = 0;  // as the daemon knows it
    std::string node;
    std::uint64_t memory = 0;
    std::function<Presence()> presence;
    std::function<void(const std::string& node, OnTried)> move;
    std::function<void()> send_home;
  };

  explicit Eviction(Loop& loop) : timer_(loop) {}
  // Starts a round, unless one is under way.
  void Request(JobLink& daemon, Subject subject);

 private:
  struct Round {
    JobLink& daemon;
    Subject subject;
    Nanos began{};
    int attempts = 0;
  };

  // `failed` is the previous target, if any.
  void AskDaemon(const std::string& failed);
  // An empty `node` means home.
  void MoveTo(const std::string& node);

  SystemClock clock_;
  std::shared_ptr<Round> round_;  // callbacks hold weak references
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_JOB_EVICTION_H_
