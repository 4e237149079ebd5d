// Lists the addresses at which workers may reach this daemon (getifaddrs(3)).
// A login node has several networks, and ssi cannot tell which of them the
// compute nodes are on.
#ifndef SSI_NODE_POOLS_HOME_ADDRESSES_H_
#define SSI_NODE_POOLS_HOME_ADDRESSES_H_

#include <string>

#include "proto/control.pb.h"

namespace ssi {

// Returns the file `home` of a worker directory.
std::string HomeFile(const wire::NodeInfo& self);

}  // namespace ssi

#endif  // SSI_NODE_POOLS_HOME_ADDRESSES_H_
