#ifndef SSI_REMOTE_GUEST_GUEST_H_
#define SSI_REMOTE_GUEST_GUEST_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "files/away/away_files.h"
#include "files/away/local_files.h"
#include "migration/pre_copy.h"
#include "process/image.h"
#include "proto/session.pb.h"
#include "proto/shared_channel.h"
#include "remote/body/body.h"
#include "remote/guest/call_listener.h"
#include "remote/guest/guest_task.h"
#include "remote/guest/life_machine.h"
#include "remote/guest/own_files.h"
#include "remote/sandbox/shared_sandbox.h"
#include "supervisor/new_task.h"

namespace ssi {

// One process that computes on this node while it lives elsewhere: its body in
// the sandbox of its camp, and everything that answers for it.
//
// Owner:      the remote (remote.h), from the arrival of an image until the
//             process has left or ended.
// Threads:    the tracer's. Between Build and Finish the bulk thread may write
//             into pid().
// Invariants: it computes only between Start and Freeze, or after Resume.
// Errors:     of Build and Finish leave nothing that could run.
class Guest final : private FileHolder, private Sharer {
 public:
  struct Hooks {
    // It has ended, or wants to: nothing of it runs any more.
    std::function<void(const wire::Exit&)> exited;
    std::function<void(const wire::ComeHome&)> come_home;
    std::function<void(const wire::LifeRequest&)> life;
    std::function<void()> frozen;
    std::function<void()> settled;
  };
  struct Places {
    Loop& loop;
    const Clock& clock;
    proto::StreamChannel& channel;
    LocalFiles& files;
    SharedSandbox& sandbox;
    RemoteJobMemory& memory;
    const SharedDirectories& directories;  // that this node sees as home does
    GuestRealtime realtime;
    bool in_place = false;  // it may get a gate
  };

  Guest(Places places, Hooks hooks);
  ~Guest();
  Guest(const Guest&) = delete;
  Guest& operator=(const Guest&) = delete;
  Guest(Guest&&) = delete;
  Guest& operator=(Guest&&) = delete;

  // ---- arrival ----
  // Makes the body in the sandbox, where its numbers must be free. The files of
  // the image must have been prepared; `opened`: those that are open in it.
  // `shift`: how far home's clocks are ahead of this node's, as measured at the
  // ask: never more than they really are.
  Status Build(const CapturedProcess& incoming, const ClockOffsets& shift,
               std::vector<FileTable::Opened> opened,
               const Staged& staged = {});
  // Before that, where memory comes ahead: it can be written into pid() then.
  Status MakeStagingArea(const migration::Ahead& ahead, const ClockOffsets& shift);
  Status Finish();
  // From here on it may compute. This is after GO and cannot fail.
  void Start();

  // ---- birth ----
  // A process that one of its threads has made here, for a guest of its own.
  struct Child {
    Body body;
    ProcessImage followed;
    ClockOffsets shift;
    std::shared_ptr<CallListener> calls;
    bool owner_first = false;
    AwayFiles::Inherited files;
    // Its parent waits until it executes a program or ends.
    std::function<void()> over;
  };
  // Home has made it, and numbered it. kRetry: home is asked to end it, and the
  // call is made again there. Other errors: nobody waits for it any more.
  Result<Child> MakeChild(const wire::Born& born);
  // Instead of Build, Finish and Start.
  void Begin(Child child);

  // ---- departure ----
  // Asks a thread to stop for a moment: `tracked` comes then, unless this is
  // called again, also with null. That stop may never come.
  void Track(std::function<void(Result<DirtyPageTracker>)> tracked);
  [[nodiscard]] bool IsWorthRounds() const {
    return !shared_areas_.Any() && migration::IsWorthRounds(body_->pid());
  }
  // Stops it: `frozen` comes when nothing of it computes any more, then, after
  // Settle, `settled` when none of its calls is at home.
  void Freeze();
  void Settle();
  Result<CapturedProcess> Capture();
  void Resume();
  // Kills everything. To be called before destruction where it was built.
  void Destroy();

  // ---- from home ----
  Status OnFileFrame(const proto::FrameHeader& header,
                     std::span<const std::byte> payload);
  Status OnReply(std::uint64_t id, std::span<const std::byte> payload);
  Status OnLifeReply(const wire::LifeReply& reply);
  Status OnSignal(const wire::SignalOffer& offer);
  void OnStop();
  void OnContinue();
  // This node's owner needs its CPUs: it stands still until they are free.
  void StandBack(bool still);

  // The channel takes more again.
  void OnRoom();

  // ---- guest_mappings.cc ----
  // Stops the process and has it brought home, from where it may come back.
  void Recall(const std::string& reason);
  // If this node's copy of a file that it has mapped is out of date.
  void RecallIfStale();
  void ReleaseUnmappedData() override;

  // Looks for stops and ends of its threads; called after each SIGCHLD.
  void PollStops();

  // Through which all of it can be looked at.
  [[nodiscard]] HostPid pid() const override { return body_->living(); }
  [[nodiscard]] bool Running() const { return life_.Lives(); }
  // What is to stop lacks nothing but a CPU to do it on.
  [[nodiscard]] bool WaitsForCpu() const;
  // Where a frozen one is, for the message about a freeze that fails.
  [[nodiscard]] std::string WhereItIs() const;
  [[nodiscard]] wire::Usage Usage() const;
  // The same without its memory, which takes time to look at.
  [[nodiscard]] wire::Usage Counted() const;
  // CPU times alone, of each thread too.
  [[nodiscard]] wire::Usage CpuUsage() const;

 private:
  [[nodiscard]] wire::Usage UsedCpu() const;
  [[nodiscard]] std::uint64_t PeakRss() const;
  [[nodiscard]] CpuTime UsedAwayBy(std::int32_t thread) const;
  using Life = LifeMachine::Event;
  using Tasks = std::map<HostPid, std::unique_ptr<GuestTask>>;

  [[nodiscard]] bool IsPlain() const {
    return !HasNamespaces(places_.sandbox.kind());
  }
  Result<Sandbox*> EnterSandbox();
  void MakeParts();
  void OnCall(const Notification& call);
  void TakeCall(GuestTask& task, const Notification& call);
  GuestTask& AddTask(HomePid tid, const Tracee& tracee, std::uint64_t mask);
  AwayCalls::Hooks CallHooks(HomePid tid, HostPid here);
  AwaySignals::Hooks SignalHooks(HomePid tid, HostPid here);
  [[nodiscard]] GuestTask* FindTask(HostPid here) const;
  [[nodiscard]] GuestTask* FindTask(HomePid tid) const;
  void Hold(GuestThread::Hold hold);
  void Drop(GuestThread::Hold hold);

  // ---- guest_files.cc ----
  [[nodiscard]] bool HasThread(HostPid thread) const override;
  [[nodiscard]] bool HasOneThread() const override;
  [[nodiscard]] bool IsSizeLimited() const override;
  [[nodiscard]] bool IsFreezing() const override { return life_.IsLeaving(); }
  void Send(proto::FrameType type, std::uint64_t id,
            std::initializer_list<std::span<const std::byte>> parts) override;
  void TellHome(const Change& change) override;
  void HoldThreads(HostPid spared) override;
  [[nodiscard]] bool IsStill() const override;
  void ReleaseThreads() override;
  Result<std::int64_t> Inject(HostPid thread, std::uint64_t number,
                              const CallArgs& args) override;
  [[nodiscard]] const MappedFile* FileOf(const Vma& vma) const override;
  [[nodiscard]] std::span<const MappedFile> mapped_files() const override {
    return followed_.files;
  }
  void OnFilesReady() override { CheckFrozen(); }
  LocalFiles& local_files() override { return places_.files; }
  [[nodiscard]] bool MayUseNames() const override;
  ServedSandbox& sandbox() override { return places_.sandbox; }
  Status StopFileCalls(GuestTask& task);
  void CloseLeftFiles(const GuestTask& task);
  void OnFileCall(GuestTask& task, const Registers& registers);

  // ---- guest_mappings.cc ----
  void OnMapped(std::uint64_t address, const MappedFile& file) override;
  void PinMappedFiles();
  [[nodiscard]] std::set<std::uint32_t> UnmappedFiles() const;

  // ---- guest_stops.cc ----
  void OnStopStatus(GuestTask& task, const Stop& stop);
  void NoteStop(GuestTask& task);
  void OnSignalStop(GuestTask& task, int signal);
  void ComeHomeForSignal(GuestTask& task, const std::string& reason);
  void OnInterrupted(GuestTask& task);
  void OnSeccompStop(GuestTask& task);
  void OnComeHomeCall(GuestTask& task, const Registers& registers,
                      bool unknown);
  void ComeHome(GuestTask& task, int number, std::string_view reason);
  void OnDeath(const Stop& stop);
  void EndWith(wire::Exit exit);
  void Fatal(const std::string& reason);

  // ---- guest_memory.cc ----
  void HoldForMemory() override;
  [[nodiscard]] bool IsStillForMemory() const override;
  void OnMemoryLeaves() override;
  void OnMemorySettled() override;
  [[nodiscard]] std::optional<HostPid> IfItIs(HomePid pid) const override;
  [[nodiscard]] bool CanHostMemory() const override { return !IsPlain(); }
  bool OnRemoteAccess(GuestTask& task);

  // ---- guest_adapted.cc ----
  [[nodiscard]] supervisor::Decision DecideHere(
      const Registers& registers) const;
  void OnAdaptedCall(GuestTask& task, const Registers& registers);
  [[nodiscard]] std::optional<CallArgs> Adapt(const Registers& registers) const;
  [[nodiscard]] std::int64_t AdaptResult(GuestTask& task,
                                         const Registers& before,
                                         std::int64_t result);

  // ---- guest_life.cc ----
  void OnLifeCall(GuestTask& task, const Registers& registers);
  bool WaitsForDeferred(GuestTask& task, const Registers& registers);
  void BeginNewTask(GuestTask& task, const Registers& registers);
  void BeginExecution(GuestTask& task, const Registers& registers);
  void BeginEndThread(GuestTask& task, std::uint64_t code);
  void MakeThread(GuestTask& task, HomePid tid);
  static void EndLifeCall(GuestTask& task, std::uint64_t number,
                          std::int64_t result);
  std::function<void()> AwaitChild(GuestTask& task);
  void UndoChild(GuestTask& task, const LifeCall& life, HomePid pid,
                 const Error& error);
  void EndTask(GuestTask& task);
  void OnTaskEnded(HostPid here);
  void AskHome(GuestTask& task, LifeCall::Kind kind, wire::LifeRequest request);
  void AwaitLeaderEnd();

  void CheckFrozen();
  // A thread waits for a child that has its memory: it cannot leave before.
  [[nodiscard]] bool InVfork() const;
  void Tell(HomePid tid, const Change& change);
  static Result<Registers> RunToStop(GuestTask& task);
  static Status LeaveSeccompStop(GuestTask& task);
  void TakePending(CapturedProcess& captured);
  static std::optional<PendingCall> PendingOf(GuestTask& task,
                                              Registers& registers);
  [[nodiscard]] Nanos BehindHome(const ClockFloor& home) const;

  Places places_;
  Hooks hooks_;
  ClockOffsets shift_;
  std::optional<Body> body_;
  CapturedProcess incoming_;
  ProcessImage followed_;
  SignalState signal_state_;

  // Made by MakeParts, when there is a body.
  std::shared_ptr<CallListener> calls_;
  std::deque<Notification> waiting_calls_;  // for room in the channel
  std::optional<OwnFiles> own_files_;
  AwayFiles files_;
  SharedAreas shared_areas_;
  std::map<std::uint32_t, LocalFiles::Pin> pins_;  // by MappedFile::id
  std::optional<std::string> recalled_for_;
  Tasks tasks_;
  std::uint64_t life_requests_ = 0;
  AwayCalls::Counts counts_of_ended_;  // threads
  Timer leader_timer_;

  LifeMachine life_;
  Later later_;
  std::uint32_t holds_of_all_ = 0;  // GuestThread::Hold: new threads get them
  // This node has failed to make such a one.
  std::set<supervisor::NewTask> made_at_home_;
  std::function<void()> over_for_parent_;
  std::function<void(Result<DirtyPageTracker>)> tracked_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_GUEST_H_
