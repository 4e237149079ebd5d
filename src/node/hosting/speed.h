#ifndef SSI_NODE_HOSTING_SPEED_H_
#define SSI_NODE_HOSTING_SPEED_H_

#include <string>

namespace ssi {

// How fast a CPU of this machine computes; 1: a standard one, about that of a
// server of 2020. Measured once, in some 50 ms, and kept in `path` for as long
// as the machine has the same model of CPU.
double SpeedOfCpu(const std::string& path);
// In the cache folder of this user: $XDG_CACHE_HOME/ssi/speed, or
// ~/.cache/ssi/speed; in the runtime folder where there is none.
std::string SpeedPath();

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_SPEED_H_
