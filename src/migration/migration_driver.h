// Driver of the migration state machines on one node: it queues their events,
// runs their timers, and dispatches their actions to the endpoint interfaces
// below. Used by HomeMove at home and by RemoteProcess on a remote node.
#ifndef SSI_MIGRATION_MIGRATION_DRIVER_H_
#define SSI_MIGRATION_MIGRATION_DRIVER_H_

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/clock.h"
#include "base/loop.h"
#include "migration/actions.h"
#include "migration/events.h"
#include "migration/home_machine.h"
#include "migration/source_machine.h"
#include "migration/target_machine.h"

namespace ssi::migration {

// The source endpoint. Executes SourceMachine's actions on the departing
// process and responds with the events that actions.h lists.
class SourceEndpoint {
 public:
  virtual ~SourceEndpoint() = default;
  virtual void Freeze() = 0;
  // Cancels or awaits the process's outstanding home calls.
  virtual void Settle() = 0;
  virtual void SendImage() = 0;
  virtual void Resume(const std::string& reason) = 0;
  virtual void Destroy(const std::string& reason) = 0;
  // Called at home once the process runs remotely. Home's endpoint overrides
  // it.
  virtual void BecomeStandIn() { Destroy("it runs elsewhere"); }
};

// The target endpoint. Executes TargetMachine's actions on the arriving
// process.
class TargetEndpoint {
 public:
  virtual ~TargetEndpoint() = default;
  virtual void Check(const Ask& ask) = 0;
  virtual void Receive() = 0;
  virtual void Rebuild() = 0;
  virtual void StartProcess() = 0;
  virtual void Discard(const std::string& reason) = 0;
};

// The coordinator's endpoint. Executes HomeMachine's actions.
class HomeEnd {
 public:
  virtual ~HomeEnd() = default;
  virtual void StartPreCopy() = 0;
  virtual void RecordLocation() = 0;
  virtual void BreakLink(Role peer) = 0;
  virtual void RefuseAbort(const std::string& reason) = 0;
};

// Owner:      HomeMove or RemoteProcess, which also own the endpoints.
// Threads:    event loop thread only.
// Invariants: an event is delivered only after all actions of the previous one
//             have run, even if one of them caused it. Events for a finished
//             role are dropped.
class MigrationDriver {
 public:
  // Callbacks into the owner.
  class Site {
   public:
    virtual ~Site() = default;
    // Sends a message to a role on another node. Dropped if the link is lost.
    virtual void Transmit(Role from, Role to, const Message& message) = 0;
    virtual void OnNote(const std::string& text) = 0;
    // Reports that `role` has finished. Must not destroy the MigrationDriver.
    virtual void OnFinished(Role role, const Finished& finished) = 0;
    // Returns how much longer a timer with this `limit` should run after
    // `waited`. Zero or less means that it has expired.
    virtual Nanos TimeLeft(TimerKind kind, Nanos limit, Nanos waited) = 0;
    // Describes the thread and syscall that delay the migration, if any.
    virtual std::string DescribeBlocker() = 0;
  };

  MigrationDriver(Loop& loop, Site& site) : loop_(loop), site_(site) {}
  ~MigrationDriver() = default;
  MigrationDriver(const MigrationDriver&) = delete;
  MigrationDriver& operator=(const MigrationDriver&) = delete;
  MigrationDriver(MigrationDriver&&) = delete;
  MigrationDriver& operator=(MigrationDriver&&) = delete;

  // Starts driving a role on this node. `end` must outlive this object.
  void AddRole(HomeMachine machine, HomeEnd& end);
  void AddRole(const SourceMachine& machine, SourceEndpoint& end);
  void AddRole(const TargetMachine& machine, TargetEndpoint& end);

  void Feed(Role role, Event event);

  // Returns true if `role` is driven here and has not finished.
  [[nodiscard]] bool HasActiveRole(Role role) const;
  [[nodiscard]] HomeMachine::State HomeState() const {
    return home_.machine ? home_.machine->state() : HomeMachine::State::kDone;
  }
  // Returns the target machine's state, or kDone if there is none here.
  [[nodiscard]] TargetMachine::State TargetState() const;

 private:
  struct ActionDispatcher;
  template <typename Machine, typename End>
  struct Part {
    std::optional<Machine> machine;  // until it has finished
    End* end = nullptr;
  };
  // Calls `act` with the part of this role.
  template <typename Self, typename Act>
  static auto With(Self& mover, Role role, const Act& act);

  void Deliver(Role role, const Event& event);
  void Carry(Role role, const Actions& actions);
  [[nodiscard]] bool IsHere(Role role) const;
  void Send(Role from, Role to, const Message& message);
  void StartTimer(Role role, TimerKind kind, Nanos limit, Nanos waited);
  void Finish(Role role, const Finished& finished);

  Loop& loop_;
  Site& site_;
  Part<HomeMachine, HomeEnd> home_;
  Part<SourceMachine, SourceEndpoint> source_;
  Part<TargetMachine, TargetEndpoint> target_;
  struct Queued {
    Role to;
    Event event;
  };
  std::deque<Queued> queue_;
  bool draining_ = false;
  std::map<std::pair<Role, TimerKind>, std::unique_ptr<Timer>> timers_;
};

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_MIGRATION_DRIVER_H_
