// Measures the average number of runnable threads on this node's CPUs over the
// last few seconds, from /proc. The kernel's load average is unsuitable: it
// covers the whole machine and lags by a minute. Used by Hosting.
#ifndef SSI_NODE_HOSTING_LOAD_METER_H_
#define SSI_NODE_HOSTING_LOAD_METER_H_

#include <sys/types.h>

#include <array>
#include <set>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "node/adopting/process_origin.h"
#include "node/hosting/busy_cpus.h"

namespace ssi {

// Counting the threads that wait for a CPU requires a scan of all threads, at a
// few microseconds each. Without the scan, the load is the number of busy CPUs.
class LoadMeter {
 public:
  // `cpus` are this node's CPUs; empty means all.
  explicit LoadMeter(std::vector<unsigned> cpus)
      : cpus_(cpus.begin(), cpus.end()), busy_(cpus_) {}

  // Call about twice a second. `closely` enables the thread scan, without which
  // the owner's load is unknown. `heads` are the roots of this node's jobs
  // (process_origin.h).
  void Look(Nanos now, bool closely, const std::vector<pid_t>& heads);
  [[nodiscard]] double runnable() const { return runnable_; }
  // The owner's part of the load over the last two seconds: all threads except
  // those of ssi itself, its jobs and its guests.
  [[nodiscard]] double owner() const;
  [[nodiscard]] double owner_now() const {
    return owner_[looks_ % owner_.size()];
  }
  // The part of jobs that run here natively, in the latest sample.
  [[nodiscard]] double jobs() const { return jobs_; }
  [[nodiscard]] bool knows_parts() const { return counted_; }

 private:
  // The result of one sample.
  struct Busy {
    double all = 0;
    double owner = 0;
    double jobs = 0;

    void Add(ProcessOrigin::Kind kind, double part);
  };
  [[nodiscard]] bool IsHere(pid_t thread) const;
  Busy Count(Nanos passed, bool first, const std::vector<pid_t>& heads);

  std::set<unsigned> cpus_;
  BusyCpus busy_;
  Nanos looked_{};
  double runnable_ = 0;
  double jobs_ = 0;
  bool counted_ = false;           // the last sample counted threads
  std::array<double, 4> owner_{};  // the latest samples
  struct Seen {
    Nanos busy{};
    unsigned look = 0;
  };
  std::unordered_map<pid_t, Seen> seen_;
  unsigned looks_ = 0;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_LOAD_METER_H_
