#ifndef SSI_DEPUTY_HOME_MOVE_H_
#define SSI_DEPUTY_HOME_MOVE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "deputy/home_process.h"
#include "deputy/stand_in_source.h"
#include "deputy/stand_in_target.h"
#include "migration/mover.h"
#include "migration/progress.h"
#include "proto/session.pb.h"

namespace ssi {

// One move of a process, as home drives it: the deciding role, the messages of
// all three, and what is kept of it. The source or target that is at home too
// is the stand-in's.
//
// Owner:      the deputy, until `finished`.
// Threads:    the tracer's.
class HomeMove : private migration::HomeEnd, private migration::Mover::Site {
 public:
  struct Plan {
    migration::Direction direction{};
    std::string node;        // the other one; onward, the one that it goes to
    std::string from;        // onward: the one that it leaves
    std::string reason;      // why it is to move
    std::uint64_t size = 0;  // of its memory away, as its node said
    bool is_needed = false;  // it waits for it, or its node does
    // What the node that it goes to has not been asked yet.
    JobDirectories::Question directories;
  };
  struct Hooks {
    // It now computes elsewhere: serve it.
    std::function<void()> away;
    // It is whole at home, in a stop, about to go on.
    std::function<void()> home;
    // Onward: GO is about to be said. From now on the session with the target
    // is the process's, the other one the source's.
    std::function<void()> switched;
    // A departure was given up: it is in a stop, or untraced, as it was.
    std::function<void()> resumed;
    std::function<void(const migration::Finished&)> finished;
  };

  HomeMove(HomePlaces& places, HomeProcess& process, Plan plan, Hooks hooks);
  ~HomeMove() override;
  HomeMove(const HomeMove&) = delete;
  HomeMove& operator=(const HomeMove&) = delete;
  HomeMove(HomeMove&&) = delete;
  HomeMove& operator=(HomeMove&&) = delete;

  // Which of the sessions: the process's, or onward the other one.
  enum class Link : std::uint8_t { kOfProcess, kOther };

  // Needs an open session with the other node, or with both.
  void Begin();
  Status OnFrame(Link link, std::span<const std::byte> payload);
  // Its node says how large it is, and onward, how many bytes have passed to
  // the other one.
  void OnUsage(std::uint64_t size, std::uint64_t passed) {
    plan_.size = size;
    passed_ = passed;
  }
  // The source has said all that the process did there (kSettled).
  void OnSettled();
  // It waits for the end of this move: no more is sent while it runs.
  void Expedite();
  // Unless it is committed. Also where the connection broke and is being made
  // anew: whatever was said stands.
  void GiveUp(const std::string& reason);
  // A connection will not come back.
  void OnLinkLost(Link link, const std::string& reason);
  void OnProcessGone(const std::string& reason);

  [[nodiscard]] const Plan& plan() const { return plan_; }
  // "12.0 MiB of 1.5 GiB have come across"; empty before any does.
  [[nodiscard]] std::string HowFar() const;
  // Home has decided how it ended; what happens now is not its business.
  [[nodiscard]] bool Over() const { return outcome_.has_value(); }
  [[nodiscard]] const std::optional<migration::Finished>& outcome() const {
    return outcome_;
  }

 private:
  using Role = migration::Role;

  // ---- migration::HomeEnd ----
  void StartPreCopy() override;
  void RecordPlace() override;
  void BreakLink(Role peer) override;
  void RefuseAbort(const std::string& reason) override;

  // ---- migration::Mover::Site ----
  void Transmit(Role from, Role to, const migration::Message& message) override;
  void OnNote(const std::string& text) override;
  void OnFinished(Role role, const migration::Finished& finished) override;
  Nanos TimeLeft(migration::TimerKind kind, Nanos limit, Nanos waited) override;
  std::string WhereItIs() override { return HowFar(); }

  // The one that is behind the link.
  [[nodiscard]] Role PeerAt(Link link) const;
  [[nodiscard]] RemoteLink* SessionWith(Role role) const;
  [[nodiscard]] bool IsOnward() const {
    return plan_.direction == migration::Direction::kOnward;
  }
  void TellSource(wire::Rounds::Word word);
  void OnPreCopied(const Result<std::string>& note);
  void OfferFirst();
  void SayGo();
  // Bytes that the connection for its image has carried.
  [[nodiscard]] std::uint64_t Passed() const;
  void DescribeAsk(wire::AskDetails& details);
  void KeepHop(const migration::Finished& finished);

  HomePlaces& places_;
  HomeProcess& process_;
  Plan plan_;
  Hooks hooks_;
  MoveId id_;
  MoveFigures figures_;
  migration::Progress progress_;
  std::uint64_t passed_ = 0;  // onward, by the connection for its image...
  std::uint64_t passed_before_ = 0;  // ...else by home's own, before this move
  std::optional<StandInSource> source_;  // of a departure
  std::optional<StandInTarget> target_;  // of a return
  migration::Mover mover_;
  std::optional<migration::Finished> outcome_;
  enum class Rounds : std::uint8_t { kNone, kUnderWay, kOver };
  Rounds rounds_ = Rounds::kNone;
  // How far home has decided for the target.
  enum class Decision : std::uint8_t { kOpen, kPlaceRecorded, kGoSaid };
  Decision decision_ = Decision::kOpen;
  bool link_lost_ = false;  // for good
  Timer go_timer_;
  Later later_;
  Hop hop_;
  std::shared_ptr<const bool> alive_ = std::make_shared<const bool>();
};

}  // namespace ssi

#endif  // SSI_DEPUTY_HOME_MOVE_H_
