// Measures how many CPUs of a set are busy, from /proc/stat (proc(5)). This
// takes one short read, however many processes there are. LoadMeter uses it
// when it does not scan all threads.
#ifndef SSI_NODE_HOSTING_BUSY_CPUS_H_
#define SSI_NODE_HOSTING_BUSY_CPUS_H_

#include <cstdint>
#include <set>

namespace ssi {

class BusyCpus {
 public:
  // An empty set means all CPUs.
  explicit BusyCpus(std::set<unsigned> cpus) : cpus_(std::move(cpus)) {}

  // Returns the average since the last call, or 0 on the first call.
  double Look();

 private:
  std::set<unsigned> cpus_;
  std::uint64_t idle_ = 0;  // cumulative ticks, like all_
  std::uint64_t all_ = 0;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_BUSY_CPUS_H_
