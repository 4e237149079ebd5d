// Wire format of a frame, the unit of transfer on a Channel. Shared by the
// channel layers in this directory and by all senders and handlers of frames.
#ifndef SSI_PROTO_FRAME_H_
#define SSI_PROTO_FRAME_H_

#include <bit>
#include <cstddef>
#include <cstdint>

namespace ssi::proto {

// Channel interprets only kHeartbeat, and Ledger (retransmit_buffer.h) only
// kResume. The other types are in session_frames.h.
enum class FrameType : std::uint16_t {
  kHeartbeat = 1,  // empty; shows that the sender is alive
  kResume = 2,     // empty; the first frame on each connection of a session
};

// Precedes every payload. Sent in its in-memory layout, little endian.
//
//   0        4      6       8    16       24             32       40
//   | length | type | flags | id | number | acknowledged | stream | payload
//
// Sequence numbers are per session (retransmit_buffer.h), and 0 between
// daemons. A stream id identifies one remote process. Home assigns the ids and
// never reuses one within a job.
struct FrameHeader {
  std::uint32_t length = 0;  // payload bytes
  FrameType type{};
  std::uint16_t flags = 0;         // meaning depends on the type
  std::uint64_t id = 0;            // meaning depends on the type
  std::uint64_t number = 0;        // sender's sequence number
  std::uint64_t acknowledged = 0;  // last sequence number received
  std::uint64_t stream = 0;        // 0: the connection as a whole
};
static_assert(sizeof(FrameHeader) == 40);
static_assert(std::endian::native == std::endian::little);

// Flag for any frame type: the payload continues in the next frame of the same
// stream (stream_scheduler.h).
inline constexpr std::uint16_t kMoreFollows = 0x8000;

inline constexpr std::size_t kFrameHeaderSize = sizeof(FrameHeader);

// The largest payload. A longer length is refused before anything is
// allocated for it.
inline constexpr std::size_t kMaxFrame = std::size_t{2} << 20;

}  // namespace ssi::proto

#endif  // SSI_PROTO_FRAME_H_
