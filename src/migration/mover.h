#ifndef SSI_MIGRATION_MOVER_H_
#define SSI_MIGRATION_MOVER_H_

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

// The process that leaves, where it is: what SourceMachine asks for, with the
// answers that actions.h names.
class SourceEnd {
 public:
  virtual ~SourceEnd() = default;
  virtual void Freeze() = 0;
  // Ends or awaits its calls at home.
  virtual void Settle() = 0;
  virtual void SendImage() = 0;
  virtual void Resume(const std::string& reason) = 0;
  virtual void Destroy(const std::string& reason) = 0;
  // It runs elsewhere, and home is here: what stands in for it overrides this.
  virtual void BecomeStandIn() { Destroy("it runs elsewhere"); }
};

// The process that arrives, where it is to be: what TargetMachine asks for.
class TargetEnd {
 public:
  virtual ~TargetEnd() = default;
  virtual void Check(const Ask& ask) = 0;
  virtual void Receive() = 0;
  virtual void Rebuild() = 0;
  virtual void StartIt() = 0;
  virtual void Discard(const std::string& reason) = 0;
};

// What home does as the one that decides.
class HomeEnd {
 public:
  virtual ~HomeEnd() = default;
  virtual void StartPreCopy() = 0;
  virtual void RecordPlace() = 0;
  virtual void BreakLink(Role peer) = 0;
  virtual void RefuseAbort(const std::string& reason) = 0;
};

// Drives the machines of those roles of moves that are at this place: queues
// their events, runs their timers, and has their actions carried out.
//
// Owner:      the deputy's HomeMove, or the remote, with the ends.
// Threads:    the loop's.
// Invariants: an event waits until the actions of the one before are carried
//             out, also one that an action itself causes. What comes for a
//             role that has finished is dropped.
class Mover {
 public:
  // The place where it works.
  class Site {
   public:
    virtual ~Site() = default;
    // To a role at another node. A link that is lost swallows it.
    virtual void Transmit(Role from, Role to, const Message& message) = 0;
    virtual void OnNote(const std::string& text) = 0;
    // This role has finished and is played no more. May not destroy the mover.
    virtual void OnFinished(Role role, const Finished& finished) = 0;
    // How much longer a timer with this limit is to run that has run for
    // `waited`; zero or less: it has ended.
    virtual Nanos TimeLeft(TimerKind kind, Nanos limit, Nanos waited) = 0;
    // Which thread sits in which call, where one holds the move up.
    virtual std::string WhereItIs() = 0;
  };

  Mover(Loop& loop, Site& site) : loop_(loop), site_(site) {}
  ~Mover() = default;
  Mover(const Mover&) = delete;
  Mover& operator=(const Mover&) = delete;
  Mover(Mover&&) = delete;
  Mover& operator=(Mover&&) = delete;

  // A role is played here from now on. The end must outlive this.
  void Play(HomeMachine machine, HomeEnd& end);
  void Play(const SourceMachine& machine, SourceEnd& end);
  void Play(const TargetMachine& machine, TargetEnd& end);

  void Feed(Role role, Event event);

  // Whether it is played here and has not finished.
  [[nodiscard]] bool Plays(Role role) const;
  // The state of the target's role; kDone where it is not played here.
  [[nodiscard]] TargetMachine::State TargetState() const;

 private:
  struct Carrier;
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
  Part<SourceMachine, SourceEnd> source_;
  Part<TargetMachine, TargetEnd> target_;
  struct Queued {
    Role to;
    Event event;
  };
  std::deque<Queued> queue_;
  bool draining_ = false;
  std::map<std::pair<Role, TimerKind>, std::unique_ptr<Timer>> timers_;
};

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_MOVER_H_
