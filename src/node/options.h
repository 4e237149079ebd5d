#ifndef SSI_NODE_OPTIONS_H_
#define SSI_NODE_OPTIONS_H_

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "node/hosting/hours.h"

namespace ssi {

constexpr const char* kDefaultListen = "0.0.0.0:7421";

// What happens to guests when this node's owner needs it.
enum class OwnerRule : std::uint8_t { kLeave, kFreeze, kShare };
// "leave", "freeze" or "share".
Result<OwnerRule> ParseOwnerRule(const std::string& text);

struct DaemonOptions {
  std::string name;  // default: the host's name
  std::string listen = kDefaultListen;
  // HOST:PORT where the others reach it, if another than where it listens.
  std::string advertise;
  std::vector<std::string> join;  // HOST:PORT of members
  bool discover = false;          // others on the same link
  std::string key_path;           // default: DefaultKeyPath()
  bool foreground = false;
  // Set for the nodes of a cluster on one machine; empty: all.
  std::vector<unsigned> cpus;
  std::vector<unsigned> home_cpus;  // for programs whose home it is
  // Of the node, which then is as full as its own processes make it; 0: the
  // machine's.
  std::uint64_t memory_size = 0;
  double speed = 0;  // of a CPU; 1: a standard one, 0: to be measured
  // Limits for guests. 0: none.
  std::uint64_t memory = 0;        // that one may need
  std::uint64_t guest_memory = 0;  // of all together
  unsigned max_guests = 0;
  Hours hours;
  OwnerRule owner = OwnerRule::kLeave;
  bool accept_guests = true;
  // Also where nothing stands behind their filter
  // (remote/sandbox/sandbox_kind.h).
  bool weak_sandbox = false;
  std::string sandbox;  // that it has found to work, as in wire::NodeInfo
  // Also whole jobs, which do here what this user may.
  bool accept_jobs = false;
  bool balance = true;  // the processes of its jobs
  bool adopt = false;   // and all others of this user that compute
  // Nodes that end together with this one, as one job of a batch system.
  std::vector<std::string> ends_with;
  // Folders that all nodes see, each at once with what another one writes.
  std::vector<std::string> shared;
  std::vector<std::string> static_directories;  // of these: nobody changes them
  std::chrono::seconds grace{60};
  std::string log_moves;       // file for a line a move; empty: none
  std::uint16_t web_port = 0;  // of the page and /metrics; 0: when asked, any
  int ready_fd = -1;           // gets one line when it serves: "PID ADDRESS"
};

// "0,2-3" as CPU numbers. kInvalid for anything else.
Result<std::vector<unsigned>> ParseCpuList(const std::string& text);
std::string FormatCpuList(const std::vector<unsigned>& cpus);

}  // namespace ssi

#endif  // SSI_NODE_OPTIONS_H_
