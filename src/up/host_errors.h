#ifndef SSI_UP_HOST_ERRORS_H_
#define SSI_UP_HOST_ERRORS_H_

#include <string>

#include "up/host_session.h"

namespace ssi::up {

// Why a host is not as it should be, and what to do about it.
std::string ExplainFailure(const Outcome& outcome);

}  // namespace ssi::up

#endif  // SSI_UP_HOST_ERRORS_H_
