// Frames of the syscall channel (session_frames.h) that order a guest's file
// accesses (fs/order/access_order.h). Their payload is empty.
//
// Two other frames contribute. The id of kMapFile is 1 if the process has a
// local fd in a coherent directory. The payload of kWriteBehindAllowed is the
// file's inode if a shared directory could contain it, else 0.
#ifndef SSI_PROTO_ORDER_FRAMES_H_
#define SSI_PROTO_ORDER_FRAMES_H_

#include "proto/frame.h"

namespace ssi::proto::session {

// G H  Home sends it back once it has executed all earlier writes and sent all
//      invalidations; id: the number of the system call that waits
inline constexpr FrameType kFence{72};
// H    id: 1 if home must execute all calls in coherent directories, else 0
inline constexpr FrameType kSuspendDfsa{73};

}  // namespace ssi::proto::session

#endif  // SSI_PROTO_ORDER_FRAMES_H_
