#ifndef SSI_STAND_IN_STAND_IN_H_
#define SSI_STAND_IN_STAND_IN_H_

#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "base/result.h"
#include "process/tracing/agent_site.h"
#include "process/tracing/call_runner.h"
#include "process/time/cpu_timers.h"
#include "process/image.h"
#include "process/memory/page_scan.h"
#include "process/rebuild.h"
#include "process/signals/signal_order.h"
#include "process/memory/staging_area.h"
#include "process/tracing/tracee.h"
#include "process/memory/dirty_page_tracker.h"
#include "stand_in/freeze.h"
#include "stand_in/mapped_files.h"
#include "stand_in/stand_in_thread.h"

namespace ssi {

// The original process of a moved one, at home: frozen, each thread parked in
// the agent, emptied, filled again, and at last a plain process as before.
//
//   Freeze -> Plant -> Capture -> Empty -> ... -> Refill -> FinishRefill
//     |         |         |                          |           -> Resume
//     +---------+---------+--> Resume (abort)        +--> AbortRefill
//
// Owner:      the deputy.
// Threads:    the tracer's.
// Invariants: traced from Freeze until Detach. From Plant until Resume its
//             threads run in the agent, each with a window that is mapped here.
// Errors:     kGone where the process died; any other error of Plant and
//             Capture leaves it resumable.
class StandIn {
 public:
  // As ssi::Freeze, whose errors it has.
  static Result<StandIn> Freeze(HostPid pid, TracedAtHome& found,
                                std::chrono::nanoseconds limit);

  [[nodiscard]] HostPid pid() const { return pid_; }
  // The first of its threads that have not exited: through it all of them can
  // be looked at.
  [[nodiscard]] HostPid living() const { return threads_[0]->tid(); }
  [[nodiscard]] const std::vector<std::unique_ptr<StandInThread>>& threads()
      const {
    return threads_;
  }
  // Frozen: why it cannot be moved, which only a tracer can see.
  [[nodiscard]] std::optional<std::string> WhyItStays() const;
  // Null where there is none.
  [[nodiscard]] StandInThread* Find(HostPid tid) const;
  [[nodiscard]] RemoteAddr AgentCodeOf(const StandInThread& thread) const {
    return sites_[thread.site]->code();
  }
  [[nodiscard]] const std::vector<Vma>& vmas() const { return vmas_; }

  [[nodiscard]] std::span<const ImageArea> kept() const { return kept_; }

  // Instead of Plant, and before Resume: from now on its writes are seen.
  Result<DirtyPageTracker> Track();
  // Saves the threads' states and starts the agent. `vmas`: the areas, read
  // after the freeze.
  Status Plant(std::vector<Vma> vmas);
  // The image, and which pages go with it. Memory stays as it is.
  Result<CapturedProcess> Capture(MappedFiles& files);
  // Stops the timers on CPU time that Capture has found, and unmaps everything
  // but the kernel's pages, agent, argv and environ, kept mappings, and what a
  // call that waits here points to. Whatever fails, all the rest is done: the
  // process computes elsewhere already, and the stand-in can serve it.
  // Its large areas may be left (process/memory/retained_pages.h), until FinishRefill.
  enum class Pages : std::uint8_t { kFreed, kLeft };
  Status Empty(Pages pages = Pages::kFreed);
  [[nodiscard]] const StagingArea& left() const { return left_; }
  // Where they are, for the caller to unmap.
  [[nodiscard]] std::vector<MemoryRun> GiveUpLeft();
  // Those timers, with what was left of each: they are the caller's to keep.
  [[nodiscard]] std::vector<CpuTimer> TakeCpuTimers() {
    return std::exchange(cpu_timers_, {});
  }
  // The agents serve home calls from now on, each with its thread's mask.
  using MaskOf = std::function<std::uint64_t(HostPid tid)>;
  Status Serve(const MaskOf& mask_of);
  // Blocks all signals again. The agents may be in calls.
  Status StopServing();

  // A new thread, which one of its threads has made by a home call and which
  // has not stopped for its first time yet: into the agent with it.
  // It serves under `mask`.
  Result<StandInThread*> Adopt(HostPid tid, std::uint64_t mask);
  // A process that one of its threads has made by a home call, and which has
  // not stopped for its first time yet: a stand-in too, with an agent of its
  // own, that serves under `mask`. kGone where it has died.
  [[nodiscard]] Result<StandIn> Forked(HostPid made, std::uint64_t mask) const;
  // One that could not be adopted, and is still in its first stop, ends.
  void EndNew(HostPid tid) const;
  // One has ended and is reaped, or, the first one, stays a zombie.
  void Forget(HostPid tid);

  // From any state before Empty, and after FinishRefill: takes the agent out
  // and leaves the threads stopped, about to go on natively as if nothing had
  // been. Only its death keeps the process from that: what the kernel could
  // refuse has been tried by FinishRefill, or it goes on without.
  Status Resume();
  // After FinishRefill: how far the clocks here are behind those that it can
  // have read away.
  [[nodiscard]] Nanos ClocksBehind(const Clock& clock) const;
  // A signal waits that will end the process once it runs again, or that asks
  // it to end.
  [[nodiscard]] bool IsToEnd() const;
  // What it has used away. The kernel learns it in Resume, Exit or DieBySignal.
  void NotePeakRss(std::uint64_t peak) {
    peak_rss_ = std::max(peak_rss_, peak);
  }
  // Ends it as its remote ended: by exit_group, or by a signal, whose default
  // action the kernel takes. From a running agent.
  Status Exit(int code);
  Status DieBySignal(int signal);
  // A SIGSTOP came while the agent must run: it takes effect as soon as the
  // process serves or runs again.
  void StopLater() { stop_pending_ = true; }
  // Lets go of a process that runs on; from stops, with no signal in hand. Some
  // are `left` traced: who goes on with a wait; and the first that runs may end
  // the process: those that it killed before they were let go are their
  // tracer's to reap.
  Status Detach(TracedAtHome& left);
  // The same for all but one, who stays in its stop; the others run, traced.
  // True where that one goes on with a wait, and so is `left`, too.
  bool LeaveTraced(HostPid but, TracedAtHome& left);

  // Maps the areas of an image that comes home, ready for its contents.
  Status Refill(const CapturedProcess& incoming, const MappedFiles& files);
  // After Refill: what has come ahead is put in its place.
  Status TakeStaged(const StagingArea& staging, const Staged& staged);
  // Unmaps what Refill mapped.
  Status AbortRefill();
  // Whether its code may be changed (process/time/usage_calls.h).
  enum class Libc : std::uint8_t { kPatch, kLeaveAlone };
  // Contents are there: final protections and states. `current`: the signal
  // actions that the stand-in has now. `timers`: what it has again.
  Status FinishRefill(const SignalActions& current,
                      std::span<const CpuTimer> timers,
                      Libc libc = Libc::kPatch);

 private:
  StandIn(HostPid pid, const Frozen& frozen);
  // What serves for calls of the whole process.
  [[nodiscard]] StandInThread& first() const { return *threads_[0]; }
  [[nodiscard]] AgentRunner RunnerOf(const StandInThread& thread) const {
    return {thread.tracee, *thread.window};
  }
  // Makes calls in all threads side by side.
  using Calls = std::function<Status(StandInThread&, CallBatch&)>;
  Status RunInAll(const Calls& calls);
  Result<RemoteAddr> FindInstruction(const std::vector<Vma>& vmas);
  Status CaptureThreads();
  Status CaptureVdso(ProcessImage& image) const;
  Status ShowCpuTime(Libc libc) const;
  void ShowWaits();
  Status StopAll();
  Status TryStates();
  Status LeaveAgent();
  Status PlantMore(const Tracee& tracee, Injector& injector,
                   const std::vector<Vma>& vmas, std::size_t threads);
  Status PlantInstead(const std::vector<std::unique_ptr<AgentSite>>& inherited);
  [[nodiscard]] bool GiveWindow(StandInThread& thread);

  Status MakeRoomForAgent(const std::vector<ImageArea>& areas);
  Status MoveSite(AgentSite& site, RemoteAddr to);
  Result<bool> CaptureArea(ImageArea& area, MappedFiles& files,
                           const PageScanner& scanner, ScannedPages& pages);
  [[nodiscard]] static bool IsSharedMemory(const Vma& vma);
  [[nodiscard]] Status CheckSharedMemory(const ProcessImage& image) const;
  Status CaptureKept(ImageArea& area, MappedFiles& files,
                     const PageScanner& scanner, ScannedPages& pages);
  // Of kept mappings of files: the process's own pages are in the image.
  Status GiveUpKept();
  Status MatchKept();
  Result<int> TakeStop();
  static bool Hold(const StandInThread& thread, TracedAtHome& left);
  Status CheckThreads(const ProcessImage& image) const;
  void RequeueUndelivered();
  Status Requeue(StandInThread& thread);
  Status PutUndeliveredInFront(StandInThread& thread, std::uint64_t pending);
  std::vector<MemoryRun> RangesToKeep() const;
  Status StopTimers();
  // A signal of the timer waits that is the kernel's and not one of ours.
  Result<bool> KernelHasQueued(StandInThread& thread, const TimerLine& timer);
  Status UnmapRest(const std::vector<Vma>& areas);
  Status UnmapLeft();
  Status EmptySealed();
  void KeepSealed(std::vector<ImageArea>& areas) const;
  void LiftLimits();
  void RestoreLimits();

  HostPid pid_;
  bool leader_exited_ = false;
  std::vector<std::unique_ptr<StandInThread>> threads_;
  std::vector<std::unique_ptr<AgentSite>> sites_;
  std::uint64_t syscall_instruction_ = 0;
  std::vector<Vma> vmas_;
  std::vector<ImageArea> kept_;
  // Pages of argv and environ, and of what calls that wait here point to, with
  // their contents: for the way back from an aborted refill.
  std::vector<MemoryRun> shown_;
  std::vector<std::vector<std::byte>> shown_bytes_;
  StagingArea left_;
  std::vector<CpuTimer> cpu_timers_;
  std::vector<MemoryRun> sealed_;  // that nothing can take out of its memory
  struct Lifted {
    int resource;
    rlimit limit;
  };
  std::vector<Lifted> lifted_;
  CapturedProcess incoming_;
  ClockFloor read_there_;  // no clock may show it less
  Nanos read_coarse_{};
  std::uint64_t peak_rss_ = 0;
  std::int64_t dumpable_ = -1;  // to be set when it runs here again
  bool planted_ = false;
  bool unmapped_ = true;  // nothing is left that Empty should have unmapped
  bool stop_pending_ = false;
};

}  // namespace ssi

#endif  // SSI_STAND_IN_STAND_IN_H_
