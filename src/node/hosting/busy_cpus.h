#ifndef SSI_NODE_HOSTING_BUSY_CPUS_H_
#define SSI_NODE_HOSTING_BUSY_CPUS_H_

#include <cstdint>
#include <set>

namespace ssi {

// How many of some CPUs compute, from /proc/stat (proc(5)): one short file,
// whatever runs on the machine.
class BusyCpus {
 public:
  // Empty: all.
  explicit BusyCpus(std::set<unsigned> cpus) : cpus_(std::move(cpus)) {}

  // On average since the last look; 0 at the first one.
  double Look();

 private:
  std::set<unsigned> cpus_;
  std::uint64_t idle_ = 0;  // ticks so far, as is the next
  std::uint64_t all_ = 0;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_BUSY_CPUS_H_
