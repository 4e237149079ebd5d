// Per-job and per-process state at home, shared by Deputy and its parts
// (HomeMove, StandInSource, StandInTarget, AwayUsage). The job (job/job.h) owns
// the HomeContext; each Deputy owns one HomeProcess.
#ifndef SSI_DEPUTY_HOME_PROCESS_H_
#define SSI_DEPUTY_HOME_PROCESS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/clock.h"
#include "base/fiber.h"
#include "base/loop.h"
#include "deputy/calls/child_usage.h"
#include "deputy/calls/cpu_timer_watch.h"
#include "deputy/calls/home_threads.h"
#include "deputy/calls/waiter.h"
#include "deputy/history.h"
#include "deputy/reached_limits.h"
#include "deputy/remote_job_links.h"
#include "deputy/remote_link.h"
#include "deputy/stand_in/movable.h"
#include "deputy/stand_in/stand_in.h"
#include "fs/home/change_monitor.h"
#include "fs/home/home_files.h"
#include "fs/home/job_directories.h"
#include "fs/mapped/mapped_files.h"
#include "fs/shared/file_watch.h"
#include "fs/shared/hash_cache.h"
#include "process/signals/signal_state.h"

namespace ssi {

// Services and settings of the home supervisor, common to all processes of the
// job.
struct HomeContext {
  Loop& loop;
  const Clock& clock;
  Waiter& waiter;
  HashCache& hashes;
  Baseline baseline;
  std::string node;         // home's name
  Nanos grace{};            // how long a remote node may be unreachable
  bool home_clock = false;  // remote processes see home's CLOCK_REALTIME
  std::unique_ptr<RemoteJobLinks> remote_jobs;
  std::unique_ptr<JobDirectories> directories;
  HostPid front{};  // ssirun
  std::unique_ptr<ChangeMonitor> changes;
  bool read_cache = false;
  // Enables write-behind.
  bool write_behind_enabled = false;
  bool in_place = false;  // enables the fast path
  bool has_room = false;  // for retained pages, as the daemon last reported
  ChildUsage children{};
  ChangeRecorder* recorder = nullptr;  // null without an undo log
  ReachedLimits limits{};
};

// A process of the job that is or was remote.
struct HomeProcess {
  explicit HomeProcess(Loop& loop) : fiber(loop) {}

  // Runs the steps that wait for the process, or take long. Its frames and
  // ptrace stops wait while one is suspended.
  Fiber fiber;
  HostPid pid{};
  std::string command;
  MappedFiles files;
  History history;
  SignalState signals;
  std::unique_ptr<RemoteLink> session;
  // The secondary link of an onward migration: to the target before GO, to the
  // source afterwards.
  std::unique_ptr<RemoteLink> other_session;

  std::unique_ptr<HomeFiles> open_files;

  // Remote CPU time per thread, from the image of the last return home.
  std::map<HostPid, CpuTime> thread_cpu;
  // CPU time used before the job was restarted from a checkpoint. Set at the
  // first migration.
  std::optional<CpuTime> cpu_before_restart;
  std::set<std::string> unfit_nodes;  // nodes whose CPU lacks an instruction

  // Set from the freeze until the process runs normally at home again.
  std::optional<StandIn> stand_in;
  // Threads that are traced at home but not part of a stand-in, because a
  // freeze timed out or a single thread was being traced. Running ones are
  // detached at their next stop, unless a freeze comes first.
  TracedAtHome found;

  // Set while the process is remote.
  std::optional<CpuTimerWatch> cpu_timers;

  // Non-empty while the process is remote. Declared after `stand_in`, so that
  // it is destroyed first.
  HomeThreads threads;
  GroupStop group_stop;

  [[nodiscard]] bool Away() const { return !threads.empty(); }
  // Returns the file capabilities of the primary link's node.
  [[nodiscard]] HomeFiles::Node NodeForFiles(const HomeContext& context) const {
    return {session->KnowsDirectories(), session->HasFuse(),
            context.directories->RefusedBy(session->node()), session->node()};
  }
  [[nodiscard]] bool HasTracedThreads() const {
    return found.stopped || !found.running.empty();
  }
};

// Measurements of a migration, for its history entry.
struct MoveStats {
  Nanos began{};  // the monotonic clock
  Nanos froze{};
  std::uint64_t bytes = 0;         // of pages and files; expected, then actual
  std::uint64_t frozen_bytes = 0;  // those that were not pre-copied
};

}  // namespace ssi

#endif  // SSI_DEPUTY_HOME_PROCESS_H_
