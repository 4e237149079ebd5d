#ifndef SSI_JOB_JOB_OPTIONS_H_
#define SSI_JOB_JOB_OPTIONS_H_

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "job/whole/checkpoint_options.h"
#include "job/explain/explainer.h"
#include "job/front/front.h"
#include "job/startup/handover.h"
#include "job/processes.h"
#include "job/adoption/idle_exit.h"
#include "proto/whole.pb.h"

namespace ssi {

struct JobOptions {
  pid_t front = -1;               // of ssirun, which the user sees
  std::optional<Handover> begun;  // by a small supervisor
  // The job is this one, somebody else's child, with all below it. There is no
  // CMD then, and no front.
  std::optional<OneProcess> adopted;
  // The number by which people know the job.
  [[nodiscard]] pid_t NamedBy() const {
    return adopted ? adopted->pid() : front;
  }
  std::vector<std::string> command;
  std::string on;     // node where programs are placed; empty: none
  bool best = false;  // CMD is placed where the balancer says
  // For the balancer; as in wire::RegisterJob.
  std::vector<std::string> near;
  std::uint64_t memory = 0;
  std::string bound;
  int stats_fd = -1;             // where the statistics go; borrowed; -1: none
  StandardError standard_error;  // of ssirun
  // Its calls are counted, at home, and what they would cost away is told.
  std::optional<balancer::Costs> explain;
  bool home_clock = false;  // --home-clock
  // Folders that all nodes see, besides those that the node knows.
  std::vector<std::string> shared;
  std::vector<std::string> static_directories;  // the same, which nobody changes
  bool share_files = true;                  // else all files are home's
  bool lease_files = true;                   // of home, to be read elsewhere
  bool post_writes = true;                  // to files of home, without waiting
  bool in_place = true;  // calls on files, by code of ours in the program
  CheckpointOptions checkpoints;
  checkpoint::Settings saving;  // what they come to
  // Makes CMD again, in the place of starting it: the number of its process, a
  // stopped child.
  std::function<Result<pid_t>()> restore;
  bool moves_whole = false;  // --engine criu
  std::string away_from;     // its home, where all of it is away here
  wire::JobHistory history;  // of its moves as a whole
  // Where this process and CMD are in a space of the job's own
  // (src/checkpoint): the node's /proc, borrowed. They see neither the front
  // nor its terminal.
  int node_proc = -1;
  [[nodiscard]] bool InOwnSpace() const { return node_proc >= 0; }
  bool verbose = false;
  bool debug = false;
};

}  // namespace ssi

#endif  // SSI_JOB_JOB_OPTIONS_H_
