// Frames of a node that runs in a batch system's allocation. They occur on the
// syscall channel (session_frames.h) and on that of a job host
// (job/relay/stream_tunnel.h).
#ifndef SSI_PROTO_ALLOCATION_FRAMES_H_
#define SSI_PROTO_ALLOCATION_FRAMES_H_

#include "proto/frame.h"

namespace ssi::proto {

// To home: the allocation ends, and any other node will do. For a guest the
// payload is a ComeHome. For a whole job it is the reason, and the id is the
// size of its memory.
inline constexpr FrameType kNodeEnds{70};
// Empty. Home sends it back with the same id (remote/home_contact.h).
inline constexpr FrameType kEcho{71};

}  // namespace ssi::proto

#endif  // SSI_PROTO_ALLOCATION_FRAMES_H_
