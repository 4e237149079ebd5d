#ifndef SSI_NODE_HOSTING_LOAD_METER_H_
#define SSI_NODE_HOSTING_LOAD_METER_H_

#include <sys/types.h>

#include <array>
#include <set>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "node/hosting/busy_cpus.h"

namespace ssi {

// How much work there is for the CPUs of this node: the threads that compute on
// them or wait for one, on average over the last seconds. The kernel's load
// average is of the whole machine, and a minute behind.
//
// Threads that wait are found by looking at each thread of the machine, which
// costs some microseconds for each. Without that it is the CPUs that are busy.
class LoadMeter {
 public:
  // `cpus`: of this node; empty: all.
  explicit LoadMeter(std::vector<unsigned> cpus)
      : cpus_(cpus.begin(), cpus.end()), busy_(cpus_) {}

  // To be called about twice a second. `closely`: at each thread; the owner's
  // load is known only then. `heads`: of the jobs whose home is this node
  // (employer.h).
  void Look(Nanos now, bool closely, const std::vector<pid_t>& heads);
  [[nodiscard]] double runnable() const { return runnable_; }
  // Of these, over the last two seconds, the ones that ssi has nothing to do
  // with: neither its own processes, nor jobs, nor guests.
  [[nodiscard]] double owner() const;
  [[nodiscard]] double owner_now() const {
    return owner_[looks_ % owner_.size()];
  }

 private:
  // Of one look.
  struct Busy {
    double all = 0;
    double owner = 0;
  };
  [[nodiscard]] bool IsHere(pid_t thread) const;
  Busy Count(Nanos passed, bool first, const std::vector<pid_t>& heads);

  std::set<unsigned> cpus_;
  BusyCpus busy_;
  Nanos looked_{};
  double runnable_ = 0;
  bool counted_ = false;           // threads, by the last look
  std::array<double, 4> owner_{};  // of the last looks
  struct Seen {
    Nanos busy{};
    unsigned look = 0;
  };
  std::unordered_map<pid_t, Seen> seen_;
  unsigned looks_ = 0;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_LOAD_METER_H_
