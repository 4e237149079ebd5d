// What the parts of a deputy share.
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
#include "base/loop.h"
#include "deputy/remote_job_links.h"
#include "deputy/history.h"
#include "deputy/remote_link.h"
#include "files/home/change_monitor.h"
#include "files/home/home_files.h"
#include "files/home/job_directories.h"
#include "fs/file_watch.h"
#include "fs/hash_cache.h"
#include "home_calls/child_usage.h"
#include "home_calls/cpu_timer_watch.h"
#include "home_calls/home_threads.h"
#include "home_calls/waiter.h"
#include "process/signals/signal_state.h"
#include "stand_in/mapped_files.h"
#include "stand_in/movable.h"
#include "stand_in/stand_in.h"

namespace ssi {

// The home supervisor's things, the same for every process of its job.
struct HomePlaces {
  Loop& loop;
  const Clock& clock;
  Waiter& waiter;
  HashCache& hashes;
  Baseline baseline;
  std::string node;         // home's name
  Nanos grace{};            // how long a process away may be out of reach
  bool home_clock = false;  // away, CLOCK_REALTIME is home's
  std::unique_ptr<RemoteJobLinks> remote_jobs;
  std::unique_ptr<JobDirectories> directories;
  HostPid front{};  // ssirun
  std::unique_ptr<ChangeMonitor> changes;
  bool leases_files = false;
  // Away, a process need not wait for all of its writes.
  bool posts_writes = false;
  bool in_place = false;  // and may make calls at the gate
  bool has_room = false;  // for left pages, as the daemon has said last
  ChildUsage children{};
};

// One process of the job that is or was away.
struct HomeProcess {
  HostPid pid{};
  std::string command;
  MappedFiles files;
  History history;
  SignalState signals;
  std::unique_ptr<RemoteLink> session;
  // On its way from one node away to another: the session with the one that it
  // goes to, and from GO on with the one that it leaves.
  std::unique_ptr<RemoteLink> other_session;

  std::unique_ptr<HomeFiles> open_files;

  // What its threads have used away, as the last one to come home has told.
  std::map<HostPid, CpuTime> thread_cpu;
  // What it had used before its job was restarted. Known from its first move
  // on.
  std::optional<CpuTime> cpu_before_restart;
  std::set<std::string> unfit_nodes;  // by their CPUs

  // From a freeze until the process is plain again.
  std::optional<StandIn> stand_in;
  // Threads that are traced at home otherwise. Those that run are let go at
  // their next stop, unless they are frozen before: a freeze was given up
  // because they did not stop in time, or one of them was traced alone.
  TracedAtHome found;

  // While it is away.
  std::optional<CpuTimerWatch> cpu_timers;

  // While it is away: declared so that it is destroyed before the stand-in.
  HomeThreads threads;
  GroupStop group_stop;

  [[nodiscard]] bool Away() const { return !threads.empty(); }
  // Of that of its session.
  [[nodiscard]] HomeFiles::Node NodeForFiles() const {
    return {session->KnowsDirectories(), session->Borrows()};
  }
  [[nodiscard]] bool Lingers() const {
    return found.stopped || !found.running.empty();
  }
};

// What the parts of a move measure, for its line in the history.
struct MoveFigures {
  Nanos began{};  // the monotonic clock
  Nanos froze{};
  std::uint64_t bytes = 0;  // of pages and files: that come, or have come
};

}  // namespace ssi

#endif  // SSI_DEPUTY_HOME_PROCESS_H_
