// Finds the node whose files a process waits for under `ssictl mount`. On that
// node it uses them directly. ProcessMeter supplies the samples and passes the
// result to the policy.
#ifndef SSI_BALANCER_DATA_AFFINITY_H_
#define SSI_BALANCER_DATA_AFFINITY_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/clock.h"

namespace ssi::balancer {

struct MountWait {
  Nanos time{};
  std::uint64_t requests = 0;
};

// The waits are in seconds per second of CPU time.
struct DataNode {
  std::string name;
  double wait = 0;  // for its files, at home
  // For its files and for home, on the node itself; 0 until it has been tried.
  double wait_there = 0;
};

// The mount does not see what a process does on its data node. What was
// measured before is therefore trusted for a minute there, and four times as
// long at each return. The same goes for a stay there that gained nothing.
// After such a stay only home's measurements count, since two nodes would
// otherwise each see only the use of the other.
//
// Owner:   ProcessMeter, which starts a new one after each exec.
// Threads: none of its own; a plain value.
class DataAffinity {
 public:
  struct Sample {
    Nanos time{};
    std::string where;
    bool is_at_home = true;
    double cpus = 0;     // in use
    double waiting = 0;  // fraction of the time spent on round trips to home
    std::map<std::string, MountWait> waits{};  // by node
  };
  void Add(const Sample& sample);

  // Returns the node that accounts for two thirds of the requests, unless that
  // is `home`, where the mount cannot be bypassed.
  [[nodiscard]] std::optional<DataNode> Find(const std::string& home) const;

 private:
  struct Node {
    double wait = 0;
    double requests = 0;  // per second
    double wait_there = 0;
    Nanos validity{};  // of what cannot be measured at present
    Nanos age{};       // since the process came to the node or left it
  };
  void MoveTo(const std::string& where);
  void Measure(const Sample& sample, const std::string& name, Node& node) const;

  std::map<std::string, Node> nodes_;
  bool has_followed_ = false;  // it has been on its data node
  std::string where_;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_DATA_AFFINITY_H_
