// The stand-in: the original process, which stays at home and keeps the pid,
// fds and parent while its program runs remotely. Using ptrace(2) and injected
// syscalls, this class freezes it, starts the agent in each thread, captures
// and unmaps its memory, and restores it on return. Driven by the deputy
// (stand_in_source.cc, stand_in_target.cc).
#ifndef SSI_DEPUTY_STAND_IN_STAND_IN_H_
#define SSI_DEPUTY_STAND_IN_STAND_IN_H_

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
#include "deputy/stand_in/freeze.h"
#include "deputy/stand_in/stand_in_thread.h"
#include "fs/mapped/mapped_files.h"
#include "migration/memory/dirty_page_tracker.h"
#include "migration/memory/staging_area.h"
#include "process/image.h"
#include "process/memory/page_scan.h"
#include "process/rebuild.h"
#include "process/signals/signal_order.h"
#include "process/time/cpu_timers.h"
#include "process/tracing/agent_site.h"
#include "process/tracing/call_runner.h"
#include "process/tracing/tracee.h"

namespace ssi {

// Order of calls:
//
//   Freeze -> Plant -> Capture -> Empty -> ... -> Refill -> FinishRefill
//     |         |         |                          |           -> Resume
//     +---------+---------+--> Resume (abort)        +--> AbortRefill
//
// Owner:      the deputy.
// Threads:    tracer thread only.
// Invariants: traced from Freeze() until Detach(). From Plant() until Resume()
//             each thread runs in the agent, with a window that is also mapped
//             in this process.
// Errors:     kGone if the process died. After any other error from Plant() or
//             Capture() it can be resumed.
class StandIn {
 public:
  // Wraps ssi::Freeze, with the same errors.
  static Result<StandIn> Freeze(HostPid pid, TracedAtHome& found,
                                std::chrono::nanoseconds limit);

  [[nodiscard]] HostPid pid() const { return pid_; }
  // The first thread that has not exited, for accessing process-wide state.
  [[nodiscard]] HostPid living() const { return threads_[0]->tid(); }
  [[nodiscard]] const std::vector<std::unique_ptr<StandInThread>>& threads()
      const {
    return threads_;
  }
  // While frozen: returns an obstacle to migration that only a tracer can see.
  [[nodiscard]] std::optional<std::string> FindTracedObstacle() const;
  // Returns null for an unknown tid.
  [[nodiscard]] StandInThread* Find(HostPid tid) const;
  [[nodiscard]] RemoteAddr AgentCodeOf(const StandInThread& thread) const {
    return sites_[thread.site]->code();
  }
  [[nodiscard]] const std::vector<Vma>& vmas() const { return vmas_; }

  [[nodiscard]] std::span<const ImageArea> kept() const { return kept_; }

  // Before Plant(): asks the kernel whether no other thread or process has this
  // address space. False if it does not tell.
  Result<bool> HasExclusiveAddressSpace();

  // Starts dirty page tracking for pre-copy. Call instead of Plant(), followed
  // by Resume().
  Result<DirtyPageTracker> Track();
  // Saves the threads' states and starts the agent. `vmas` must have been read
  // after the freeze.
  Status Plant(std::vector<Vma> vmas);
  // Returns the image and the list of pages to send. Does not change memory.
  Result<CapturedProcess> Capture(MappedFiles& files);
  // Empty() disarms the CPU-time timers found by Capture(), and unmaps
  // everything except the kernel's mappings, the agent, argv and environ, kept
  // mappings, and the buffers of syscalls that wait at home. It continues after
  // errors, since the process already runs remotely and the stand-in can still
  // serve it. With kLeft, large mappings may be retained until FinishRefill()
  // (migration/memory/retained_pages.h).
  enum class Pages : std::uint8_t { kFreed, kLeft };
  Status Empty(Pages pages = Pages::kFreed);
  [[nodiscard]] const StagingArea& retained() const { return retained_; }
  // Gives up the retained pages, and returns the ranges for the caller to
  // unmap.
  [[nodiscard]] std::vector<MemoryRun> ReleaseRetainedPages();
  // Hands the disarmed timers, with their remaining times, over to the caller.
  [[nodiscard]] std::vector<CpuTimer> TakeCpuTimers() {
    return std::exchange(cpu_timers_, {});
  }
  // After Serve() the agents execute forwarded syscalls, each with its thread's
  // signal mask.
  using MaskOf = std::function<std::uint64_t(HostPid tid)>;
  Status Serve(const MaskOf& mask_of);
  // Blocks all signals again. The agents may be in calls.
  Status StopServing();

  // Starts the agent, with signal mask `mask`, in a thread that the stand-in
  // has just created. Its first ptrace stop must not have been consumed yet.
  Result<StandInThread*> Adopt(HostPid tid, std::uint64_t mask);
  // Like Adopt(), for a new child process: returns its stand-in, with its own
  // agent. Fails with kGone if the child has died.
  [[nodiscard]] Result<StandIn> Forked(HostPid made, std::uint64_t mask) const;
  // Makes a new thread exit from its first stop, after Adopt() has failed.
  void ExitNewThread(HostPid tid) const;
  // Removes an exited thread, which is reaped or, if the leader, a zombie.
  void Forget(HostPid tid);

  // Removes the agent and leaves the threads stopped, ready to continue
  // natively. Valid before Empty() and after FinishRefill(). Fails only if the
  // process dies: anything that the kernel could refuse was tried by
  // FinishRefill(), or is skipped.
  Status Resume();
  // After FinishRefill(): returns how far the local clocks lag behind values
  // that the process may have read remotely.
  [[nodiscard]] Nanos ClocksBehind(const Clock& clock) const;
  // Returns whether a pending signal will kill the process or ask it to exit.
  [[nodiscard]] bool HasTerminatingSignal() const;
  // Records the remote peak RSS. Resume(), Exit() or DieBySignal() passes it to
  // the kernel.
  void NotePeakRss(std::uint64_t peak) {
    peak_rss_ = std::max(peak_rss_, peak);
  }
  // These end the process as the remote ended: with exit_group(2), or by a
  // signal's default action. The agent must be running.
  Status Exit(int code);
  Status DieBySignal(int signal);
  // Defers a SIGSTOP that arrived while the agent had to run, until the process
  // serves or runs again.
  void StopLater() { stop_pending_ = true; }
  // Detaches all threads, which must be stopped with no signal to deliver. Some
  // stay traced and are added to `left`: threads that continue a wait, and
  // threads that an already detached one has killed by ending the process. The
  // tracer must reap the latter.
  Status Detach(TracedAtHome& left);
  // Like Detach(), but the threads resume traced, and `but` stays stopped.
  // Returns true if `but` continues a wait instead, and so is in `left` too.
  bool LeaveTraced(HostPid but, TracedAtHome& left);

  // Creates the mappings of a returning image, ready for its contents.
  Status Refill(const CapturedProcess& incoming, const MappedFiles& files);
  // After Refill(): moves the pre-copied pages from the staging area into
  // place.
  Status MoveStagedIntoPlace(const StagingArea& staging, const Staged& staged);
  // Unmaps what Refill mapped.
  Status AbortRefill();
  // Whether the process's libc may be patched (process/time/usage_calls.h).
  enum class Libc : std::uint8_t { kPatch, kLeaveAlone };
  // Once the contents have arrived, applies the final protections and state.
  // `current` has the stand-in's present signal actions; `timers` are rearmed.
  Status FinishRefill(const SignalActions& current,
                      std::span<const CpuTimer> timers,
                      Libc libc = Libc::kPatch);

 private:
  StandIn(HostPid pid, const Frozen& frozen);
  // The thread used for process-wide syscalls.
  [[nodiscard]] StandInThread& first() const { return *threads_[0]; }
  [[nodiscard]] AgentRunner RunnerOf(const StandInThread& thread) const {
    return {thread.tracee, *thread.window};
  }
  // Executes syscalls in all threads in parallel.
  using Calls = std::function<Status(StandInThread&, CallBatch&)>;
  Status RunInAll(const Calls& calls);
  Result<RemoteAddr> FindInstruction(const std::vector<Vma>& vmas);
  Status CaptureThreads();
  Status CaptureVdso(ProcessImage& image) const;
  Status ContinueCpuClocks(Libc libc) const;
  void PreserveWaitBuffers();
  Status StopAll();
  Status ValidateRegisters();
  Status LeaveAgent();
  Status AddAgentSite(const Tracee& tracee, Injector& injector,
                      const std::vector<Vma>& vmas, std::size_t threads);
  Status ReplaceAgentSites(
      const std::vector<std::unique_ptr<AgentSite>>& inherited);
  [[nodiscard]] bool GiveWindow(StandInThread& thread);

  Status MakeRoomForAgent(const std::vector<ImageArea>& areas);
  Status MoveSite(AgentSite& site, RemoteAddr to);
  Result<bool> CaptureArea(ImageArea& area, MappedFiles& files,
                           const FileView& view, const PageScanner& scanner,
                           ScannedPages& pages);
  [[nodiscard]] Status CheckSharedMemory(const ProcessImage& image) const;
  Status CaptureKept(ImageArea& area, MappedFiles& files, const FileView& view,
                     const PageScanner& scanner, ScannedPages& pages);
  // Drops the private pages of kept file mappings; the image has them.
  // Write-protects io_uring mappings.
  Status EmptyKept();
  Status MatchKept();
  Result<int> TakeStop();
  static bool Hold(const StandInThread& thread, TracedAtHome& left);
  Status CheckThreads(const ProcessImage& image) const;
  void RequeueUndelivered();
  Status Requeue(StandInThread& thread);
  Status PutUndeliveredInFront(StandInThread& thread, std::uint64_t pending);
  std::vector<MemoryRun> RangesToKeep() const;
  Status StopTimers();
  // Returns whether the kernel, rather than ssi, has queued a signal for
  // `timer`.
  Result<bool> KernelHasQueued(StandInThread& thread, const TimerLine& timer);
  Status UnmapRest(const std::vector<Vma>& areas);
  Status UnmapRetainedPages();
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
  // The pages of argv, environ and the buffers of syscalls that wait at home.
  // Their contents are saved for AbortRefill().
  std::vector<MemoryRun> preserved_;
  std::vector<std::vector<std::byte>> preserved_bytes_;
  StagingArea retained_;
  std::vector<CpuTimer> cpu_timers_;
  std::vector<MemoryRun> sealed_;  // cannot be unmapped (mseal(2))
  struct Lifted {
    int resource;
    rlimit limit;
  };
  std::vector<Lifted> lifted_;
  CapturedProcess incoming_;
  ClockFloor clock_floor_;  // lower bound for the process's clocks
  Nanos coarse_floor_{};
  std::uint64_t peak_rss_ = 0;
  std::int64_t dumpable_ = -1;  // to be set when it runs here again
  bool planted_ = false;
  bool unmapped_ = true;  // Empty() has left no stray mappings
  bool stop_pending_ = false;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_STAND_IN_H_
