// A CPU microbenchmark, cached on disk, that lets the balancer compare nodes of
// different speeds. Called by Hosting and `ssictl local up`.
#ifndef SSI_NODE_HOSTING_SPEED_H_
#define SSI_NODE_HOSTING_SPEED_H_

#include <string>

namespace ssi {

// Returns the speed of one CPU; 1 is the reference, roughly a server from 2020.
// The measurement takes about 50 ms and is cached in `path` until the CPU model
// changes.
double SpeedOfCpu(const std::string& path);
// Returns $XDG_CACHE_HOME/ssi/speed or ~/.cache/ssi/speed, falling back to the
// runtime directory.
std::string SpeedPath();

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_SPEED_H_
