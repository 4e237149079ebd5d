// Home's coordinator for one migration: a departure, a return, or an onward
// migration between two remote nodes. Runs migration::HomeMachine, routes the
// messages of the three roles, and records the result in the History. Created
// by Deputy.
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
#include "migration/migration_driver.h"
#include "migration/progress.h"
#include "proto/session.pb.h"

namespace ssi {

// If home is also the source or the target, StandInSource or StandInTarget
// plays that role.
//
// Owner:      Deputy, until `finished` is called.
// Threads:    tracer thread only.
class HomeMove : private migration::HomeEnd,
                 private migration::MigrationDriver::Site {
 public:
  struct Plan {
    migration::Direction direction{};
    std::string node;        // the remote node; if onward, the target
    std::string from;        // if onward, the source
    std::string reason;      // why the migration was requested
    std::uint64_t size = 0;  // memory size, as reported by the node
    bool is_needed = false;  // urgent: the process or its node is waiting
    // The shared-directory query, if the target has not answered it yet.
    JobDirectories::Question directories;
  };
  struct Hooks {
    // The process is now remote; start serving it.
    std::function<void()> away;
    // The process is fully restored at home, stopped, and about to resume.
    std::function<void()> home;
    // Onward only: GO is about to be sent. The link to the target becomes the
    // primary link, and the link to the source the secondary one.
    std::function<void()> switched;
    // A departure was aborted. The process is stopped or untraced, as before.
    std::function<void()> resumed;
    std::function<void(const migration::Finished&)> finished;
  };

  HomeMove(HomeContext& context, HomeProcess& process, Plan plan, Hooks hooks);
  ~HomeMove() override;
  HomeMove(const HomeMove&) = delete;
  HomeMove& operator=(const HomeMove&) = delete;
  HomeMove(HomeMove&&) = delete;
  HomeMove& operator=(HomeMove&&) = delete;

  // The process's primary link, or the secondary link of an onward migration.
  enum class Link : std::uint8_t { kOfProcess, kOther };

  // Requires an open link to each remote node involved.
  void Begin();
  Status OnFrame(Link link, std::span<const std::byte> payload);
  // Takes the reported memory size and, for an onward migration, the number of
  // bytes transferred to the target.
  void OnUsage(std::uint64_t size, std::uint64_t passed) {
    plan_.size = size;
    passed_ = passed;
  }
  // The source has forwarded all outstanding requests (kSettled).
  void OnSettled();
  // Cuts pre-copy short because the process is waiting for this migration.
  void Expedite();
  // Aborts the migration unless it is committed. Also works while reconnecting:
  // messages already sent remain valid.
  void GiveUp(const std::string& reason);
  // The link is permanently lost.
  void OnLinkLost(Link link, const std::string& reason);
  void OnProcessGone(const std::string& reason);

  [[nodiscard]] const Plan& plan() const { return plan_; }
  // Returns e.g. "12.0 MiB of 1.5 GiB have come across"; empty before the
  // transfer starts.
  [[nodiscard]] std::string DescribeProgress() const;
  // Returns whether the outcome is decided. Later events do not affect it.
  [[nodiscard]] bool Over() const { return outcome_.has_value(); }
  [[nodiscard]] const std::optional<migration::Finished>& outcome() const {
    return outcome_;
  }

 private:
  using Role = migration::Role;

  // ---- migration::HomeEnd ----
  void StartPreCopy() override;
  void RecordLocation() override;
  void BreakLink(Role peer) override;
  void RefuseAbort(const std::string& reason) override;

  // ---- migration::MigrationDriver::Site ----
  void Transmit(Role from, Role to, const migration::Message& message) override;
  void OnNote(const std::string& text) override;
  void OnFinished(Role role, const migration::Finished& finished) override;
  Nanos TimeLeft(migration::TimerKind kind, Nanos limit, Nanos waited) override;
  std::string DescribeBlocker() override { return DescribeProgress(); }

  // Returns the role of the link's peer.
  [[nodiscard]] Role PeerAt(Link link) const;
  [[nodiscard]] RemoteLink* SessionWith(Role role) const;
  [[nodiscard]] bool IsOnward() const {
    return plan_.direction == migration::Direction::kOnward;
  }
  [[nodiscard]] bool IsPreCopying() const {
    return mover_.HomeState() == migration::HomeMachine::State::kPreCopying;
  }
  void SendPreCopyCommand(wire::Rounds::Word word);
  void OnPreCopied(const Result<std::string>& note);
  void OfferSignalsThenGo();
  void SendGo();
  // Returns the bytes transferred on the bulk connection in this migration.
  [[nodiscard]] std::uint64_t BytesTransferred() const;
  void DescribeAsk(wire::AskDetails& details);
  void RecordHop(const migration::Finished& finished);

  HomeContext& context_;
  HomeProcess& process_;
  Plan plan_;
  Hooks hooks_;
  MoveId id_;
  MoveStats figures_;
  wire::AskDetails details_;
  migration::Progress progress_;
  std::uint64_t passed_ = 0;             // onward: bytes reported by the source
  std::uint64_t passed_before_ = 0;      // otherwise: BulkBytes() at the start
  std::optional<StandInSource> source_;  // departure only
  std::optional<StandInTarget> target_;  // return only
  migration::MigrationDriver mover_;
  std::optional<migration::Finished> outcome_;

  // Progress of the commit.
  enum class Decision : std::uint8_t { kOpen, kPlaceRecorded, kGoSent };
  Decision decision_ = Decision::kOpen;
  bool link_lost_ = false;  // permanently
  Timer go_timer_;
  Later later_;
  Hop hop_;
  std::shared_ptr<const bool> alive_ = std::make_shared<const bool>();
};

}  // namespace ssi

#endif  // SSI_DEPUTY_HOME_MOVE_H_
