// Decides whether a task that can never resume may start from its beginning
// without the user's consent. Used by the task's relay.
#ifndef SSI_RESTART_START_OVER_H_
#define SSI_RESTART_START_OVER_H_

#include <string>

#include "checkpoint/files/other_writers.h"
#include "restart/restarted_streams.h"

namespace ssi {

// Puts the task's files back if that is needed. Fails, with the reason, if a
// second run could meet changes of the first.
Status PrepareToStartOver(const std::string& directory,
                          const checkpoint::OtherWriters& others,
                          const NoticePrinter& say);

}  // namespace ssi

#endif  // SSI_RESTART_START_OVER_H_
