// The connections of a restored job, whose processes are all stopped still: as
// tcp_save.h has saved them.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_JOIN_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_JOIN_H_

#include <string>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Before the job is made: whether it can listen where it did. Waits for what is
// left of one that was killed; kDenied with who wants a port that is taken.
Status CheckListeners(const Manifest& manifest);

// Its sockets are connected with each other again, the same ones under the same
// numbers in all processes, with all that was on its way. Where another one has
// the address of an end meanwhile, it gets a port that is free.
Status JoinConnections(const Manifest& manifest, const std::string& images);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_JOIN_H_
