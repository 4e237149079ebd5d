// Configuration of a home supervisor: ssirun's command-line options, plus the
// state of a job that is adopted, restored or handed over. Filled in by ssi-job
// and the relay, and passed to HomeSupervisor.
#ifndef SSI_JOB_JOB_OPTIONS_H_
#define SSI_JOB_JOB_OPTIONS_H_

#include <sys/types.h>

#include <array>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "checkpoint/checkpoint_options.h"
#include "job/adoption/idle_exit.h"
#include "job/explain/explainer.h"
#include "job/front/front.h"
#include "job/startup/handover.h"
#include "process/procfs/processes.h"
#include "proto/whole.pb.h"

namespace ssi {

// For the supervisor of a direct task, which is the init of its namespaces.
struct TaskOptions {
  checkpoint::TaskState state;
  std::string node;
  std::string criu;                        // path of the executable
  std::array<std::string, 3> stream_keys;  // as in SettledStreams
  std::vector<int> fds;                    // stay open
  std::vector<std::string> logs;           // of a submitted job
  pid_t command = -1;  // already running; -1: it is restored
  bool is_checkpoint_due = false;
  // `command` has stopped itself before its exec. Without JobOptions::undo_log,
  // checkpoint zero has yet to be taken.
  bool is_at_zero = false;
};

struct JobOptions {
  pid_t front = -1;               // pid of the front end
  std::optional<Handover> begun;  // from the small supervisor
  // Root of an adopted process tree, which is another process's child. Such a
  // job has neither a CMD nor a front end.
  std::optional<ProcessIdentity> adopted;
  // Returns the pid by which users identify the job.
  [[nodiscard]] pid_t UserVisiblePid() const {
    return adopted ? adopted->pid() : front;
  }
  std::vector<std::string> command;
  std::string on;     // node where programs are placed; empty: none
  bool best = false;  // the balancer places CMD
  // For the balancer; as in wire::RegisterJob.
  std::vector<std::string> near;
  std::uint64_t memory = 0;
  std::string bound;
  unsigned cpus = 1;             // that each task uses
  bool wide = false;             // --wide: programs are placed from the start
  int stats_fd = -1;             // for --stats; borrowed; -1: none
  StandardError standard_error;  // of ssirun
  // --explain: count syscalls at home and estimate their remote cost.
  std::optional<balancer::Costs> explain;
  bool home_clock = false;  // --home-clock
  // Directories that all nodes see, in addition to those configured in ssid.
  std::vector<std::string> shared;
  std::vector<std::string> static_directories;  // shared and immutable
  bool share_files = true;   // false: all file access goes through home
  bool read_cache = true;    // cache the files that guests read
  bool write_behind = true;  // write-behind to home's files
  bool in_place = true;      // fast path for file syscalls
  CheckpointOptions checkpoints;
  checkpoint::Settings saving;  // the effective settings
  // If set, restores CMD instead of starting it. Returns the pid of a stopped
  // child.
  std::function<Result<pid_t>()> restore;
  // If set, the restored job is recorded at once.
  std::optional<ResumedUndoLog> undo_log;
  std::optional<TaskOptions> task;
  bool moves_whole = false;  // --engine criu
  std::string away_from;     // home node, if the whole job migrated here
  wire::JobHistory history;  // whole-job migrations
  // Whether it is kept from the signals of this node's batch system.
  enum class Shield : std::uint8_t { kNo, kIfTraced, kAlways };
  Shield shield = Shield::kNo;
  // A borrowed fd for the node's /proc, if this process and CMD run in the
  // job's own namespaces (src/checkpoint). They then see neither the front end
  // nor its terminal.
  int node_proc = -1;
  int relay_queries = -1;  // borrowed; see process/relay_queries.h
  std::vector<std::string>
      file_outputs;  // pipes that the relay copies to files
  [[nodiscard]] bool InOwnNamespaces() const { return node_proc >= 0; }
  bool verbose = false;
  bool debug = false;
};

}  // namespace ssi

#endif  // SSI_JOB_JOB_OPTIONS_H_
