// Runtime of one guest, a process that runs on this node but has its home
// elsewhere. Owns its Body and one GuestTask per thread, handles their seccomp
// notifications and ptrace stops, and freezes and captures the process for a
// migration. Driven by RemoteProcess, GuestSource and GuestTarget.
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
#include "fs/away/local_files.h"
#include "fs/away/remote_files.h"
#include "migration/memory/pre_copy.h"
#include "process/image.h"
#include "proto/session.pb.h"
#include "proto/shared_channel.h"
#include "remote/body/body.h"
#include "remote/guest/call_listener.h"
#include "remote/guest/guest_task.h"
#include "remote/guest/lifecycle_machine.h"
#include "remote/guest/own_files.h"
#include "remote/sandbox/shared_sandbox.h"
#include "supervisor/new_task.h"
#include "supervisor/protection_cache.h"

namespace ssi {

// The implementation is split by topic over guest_*.cc.
//
// Owner:      RemoteProcess, from the arrival of an image until the process has
//             left or exited.
// Threads:    tracer thread. Between Build and Finish the bulk thread may write
//             to the memory of pid().
// Invariants: the program runs only between Start and Freeze, or after Resume.
// Errors:     a failed Build or Finish leaves nothing that could run.
class Guest final : private GuestProcessInterface, private SharedMemoryUser {
 public:
  struct Hooks {
    // The process has died or called exit. No thread runs any more.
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
    const SharedDirectories& directories;  // shared with home
    GuestRealtime realtime;
    bool in_place = false;  // enables the fast path
  };

  Guest(Places places, Hooks hooks);
  ~Guest();
  Guest(const Guest&) = delete;
  Guest& operator=(const Guest&) = delete;
  Guest(Guest&&) = delete;
  Guest& operator=(Guest&&) = delete;

  // ---- arrival ----
  // Creates the Body in the sandbox, where its pid and tids must be free. The
  // image's files must have been prepared; `opened` holds its open files.
  // `shift` is a lower bound, measured at ASK, on how far home's clocks are
  // ahead of this node's.
  Status Build(const CapturedProcess& incoming, const ClockOffsets& shift,
               std::vector<FileTable::Opened> opened,
               const Staged& staged = {});
  // For pre-copy, call before Build(). Pages can then be written to pid().
  Status MakeStagingArea(const memory::PreCopy& pre_copy,
                         const ClockOffsets& shift);
  Status Finish();
  // Must precede Start().
  void AwaitClocks() const;
  // Lets the program run. Called after GO; cannot fail.
  void Start();

  // ---- fork ----
  // A child process created on this node, to be handed to a new Guest.
  struct Child {
    Body body;
    ProcessImage followed;
    ClockOffsets shift;
    std::shared_ptr<CallListener> calls;
    bool owner_first = false;
    RemoteFiles::Inherited files;
    // For vfork: wakes the parent when the child execs or exits.
    std::function<void()> over;
  };
  // Creates the child that home has forked and assigned a pid. On kRetry, home
  // is asked to undo its fork, and the syscall is repeated at home. Other
  // errors mean that the parent is gone.
  Result<Child> MakeChild(const wire::Born& born);
  // Starts a forked child. Replaces Build, Finish and Start.
  void Begin(Child child);

  // ---- departure ----
  // Starts dirty page tracking: requests a brief stop of one thread and calls
  // `tracked` in it. That stop may never come. Another call, also with null,
  // replaces the callback.
  void Track(std::function<void(Result<DirtyPageTracker>)> tracked);
  [[nodiscard]] bool IsWorthPreCopy() const {
    return !shared_areas_.Any() && memory::IsWorthPreCopy(body_->pid());
  }
  // Stops the process. `frozen` is called when no thread runs user code. After
  // Settle(), `settled` is called when no forwarded syscall is outstanding.
  void Freeze();
  void Settle();
  Result<CapturedProcess> Capture();
  void Resume();
  // Kills the process and releases its resources.
  void Destroy();

  // ---- from home ----
  Status OnFileFrame(const proto::FrameHeader& header,
                     std::span<const std::byte> payload);
  Status OnReply(std::uint64_t id, std::span<const std::byte> payload);
  Status OnLifecycleReply(const wire::LifeReply& reply);
  Status OnSignal(const wire::SignalOffer& offer);
  void OnStop();
  void OnContinue();
  // Pauses the guest while the node's owner needs the CPUs, or resumes it.
  void SetPaused(bool still);

  // The channel can accept frames again.
  void OnRoom();

  // ---- guest_mappings.cc ----
  // Stops the process and has it brought home, from where it may come back.
  void Recall(const std::string& reason);
  // Recalls the process if the local copy of a mapped file is out of date.
  void RecallIfStale();
  void ReleaseUnmappedData() override;

  // Handles pending ptrace stops and thread exits. `thread` is the one with an
  // event, if known.
  void PollStops(std::optional<HostPid> thread);
  [[nodiscard]] HostPid leader() const { return body_->pid(); }

  // Returns a live thread, through which the address space can be accessed.
  [[nodiscard]] HostPid pid() const override { return body_->living(); }
  [[nodiscard]] bool Running() const { return life_.Lives(); }
  // Returns whether the threads that have yet to stop are only waiting for a
  // CPU.
  [[nodiscard]] bool WaitsForCpu() const;
  // Describes the thread that blocks a freeze, for the error message.
  [[nodiscard]] std::string DescribeBlocker() const;
  [[nodiscard]] wire::Usage Usage() const;
  // Like Usage(), without the memory size, which is slow to read.
  [[nodiscard]] wire::Usage Counted() const;
  // Returns CPU times only, including those per thread.
  [[nodiscard]] wire::Usage CpuUsage() const;

 private:
  [[nodiscard]] wire::Usage UsedCpu() const;
  [[nodiscard]] std::uint64_t PeakRss() const;
  [[nodiscard]] CpuTime UsedAwayBy(std::int32_t thread) const;
  using Life = LifecycleMachine::Event;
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
  Result<std::int64_t> Inject(HostPid thread, std::uint64_t nr,
                              const CallArgs& args) override;
  [[nodiscard]] const MappedFile* FileOf(const Vma& vma) const override;
  [[nodiscard]] std::span<const MappedFile> mapped_files() const override {
    return tracked_image_.files;
  }
  void OnFilesReady() override { CheckFrozen(); }
  LocalFiles& local_files() override { return places_.files; }
  [[nodiscard]] bool AllowsPathCalls() const override;
  SandboxInterface& sandbox() override { return places_.sandbox; }
  void OnSlowedByMemory(int calls) override;
  bool ExposeMemory() override;
  void OrderFilesWithMemory();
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
  void ComeHome(GuestTask& task, int nr, std::string_view reason);
  void OnDeath(const Stop& stop);
  void EndWith(wire::Exit exit);
  void Fatal(const std::string& reason);

  // ---- guest_memory.cc ----
  void HoldForMemory() override;
  [[nodiscard]] bool IsStoppedForMemory() const override;
  void OnMemoryLeaves() override;
  void OnMemorySettled() override;
  [[nodiscard]] std::optional<HostPid> ThreadIfPid(HomePid pid) const override;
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

  // ---- guest_lifecycle.cc ----
  void OnLifecycleCall(GuestTask& task, const Registers& registers);
  bool WaitsForDeferred(GuestTask& task, const Registers& registers);
  void BeginNewTask(GuestTask& task, const Registers& registers);
  void BeginExecution(GuestTask& task, const Registers& registers);
  void BeginEndThread(GuestTask& task, std::uint64_t code);
  void MakeThread(GuestTask& task, HomePid tid);
  static void FinishLifecycleCall(GuestTask& task, std::uint64_t nr,
                                  std::int64_t result);
  std::function<void()> AwaitChild(GuestTask& task);
  void UndoChild(GuestTask& task, const LifecycleCall& life, HomePid pid,
                 const Error& error);
  void EndTask(GuestTask& task);
  void OnTaskEnded(HostPid here);
  void AskHome(GuestTask& task, LifecycleCall::Kind kind,
               wire::LifeRequest request);
  void AwaitLeaderExit();

  void CheckFrozen();
  // Returns whether a thread is waiting for a vfork child, which blocks
  // migration.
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
  ProcessImage tracked_image_;
  SignalState signal_state_;

  // Created by MakeParts() once the Body exists.
  std::shared_ptr<CallListener> calls_;
  std::deque<Notification> waiting_calls_;  // for room in the channel
  std::optional<OwnFiles> own_files_;
  RemoteFiles files_;
  SharedMappings shared_areas_;
  supervisor::ProtectionCache protections_;
  std::map<std::uint32_t, LocalFiles::Pin> pins_;  // by MappedFile::id
  std::optional<std::string> recalled_for_;
  Tasks tasks_;
  std::uint64_t life_requests_ = 0;
  AwayCalls::Counts exited_thread_counts_;  // of exited threads
  Timer leader_timer_;

  LifecycleMachine life_;
  Later later_;
  std::uint32_t process_holds_ = 0;  // GuestThread::Hold; for new threads too
  // Kinds of clone that have failed on this node and now force a return home.
  std::set<supervisor::NewTask> made_at_home_;
  std::function<void()> wake_vfork_parent_;
  std::function<void(Result<DirtyPageTracker>)> tracked_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_GUEST_H_
