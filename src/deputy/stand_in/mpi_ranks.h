// Recognizes MPI ranks whose peers copy messages straight out of their private
// memory with process_vm_readv(2). A peer at home is not traced, so it would
// read the emptied stand-in. Used by WhyNotMovable().
#ifndef SSI_DEPUTY_STAND_IN_MPI_RANKS_H_
#define SSI_DEPUTY_STAND_IN_MPI_RANKS_H_

#include <optional>
#include <string>

#include "base/ids.h"

namespace ssi {

std::optional<std::string> WhyMpiForbids(HostPid pid);

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_MPI_RANKS_H_
