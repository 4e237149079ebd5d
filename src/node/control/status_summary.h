// The text of `ssictl status`: what runs, what is wrong, and the command to
// type next. Pure; bin/ssictl.cc collects the facts.
#ifndef SSI_NODE_CONTROL_STATUS_SUMMARY_H_
#define SSI_NODE_CONTROL_STATUS_SUMMARY_H_

#include <string>

#include "proto/control.pb.h"

namespace ssi {

struct StatusFacts {
  std::string release;        // of this ssictl
  wire::NodesResponse nodes;  // this one first; empty if no ssid runs here
  wire::JobsResponse jobs;
  bool has_submitted_jobs = false;
  bool has_slurm = false;
  std::string why_no_criu;  // empty if there is one
};

// The length does not depend on the size of the cluster.
std::string StatusSummary(const StatusFacts& facts);

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_STATUS_SUMMARY_H_
