// Round-robin scheduling, fragmentation and per-stream flow control for streams
// that share one connection. Used by SharedChannel.
#ifndef SSI_PROTO_STREAM_SCHEDULER_H_
#define SSI_PROTO_STREAM_SCHEDULER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <initializer_list>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/result.h"
#include "proto/frame.h"

namespace ssi::proto {

struct SchedulerLimits {
  // Maximum fragment size. Bounds how long a large frame delays other streams.
  std::size_t part = std::size_t{64} << 10;
  // Unsent plus unacknowledged bytes of a stream at which Full() becomes true.
  // Senders that can wait should then do so.
  std::size_t full_at = std::size_t{16} << 20;
};

// The sending side, as a pure state machine without a socket or clock. Each
// stream keeps its order and has its own backlog limit. Streams send one
// fragment (up to 64 KiB) per turn, so a busy stream cannot block the others.
// Stream 0, the connection's own, has priority.
//
// Owner:      a SharedChannel (or a test).
// Invariants: the fragments of a frame are consecutive within its stream.
class StreamScheduler {
 public:
  struct Part {
    FrameType type{};
    std::uint16_t flags = 0;  // has kMoreFollows on all but the last
    std::uint64_t id = 0;
    std::uint64_t stream = 0;
    std::span<const std::byte> payload;
  };

  explicit StreamScheduler(SchedulerLimits limits = {}) : limits_(limits) {}

  // True if any frame is queued.
  [[nodiscard]] bool Waiting() const { return !ready_streams_.empty(); }
  // True if `size` needs no fragmentation. Such a frame may bypass an empty
  // queue.
  [[nodiscard]] bool FitsOneFragment(std::size_t size) const {
    return size <= limits_.part;
  }
  // Queues a frame with `payload`. Ignores `frame.payload`.
  void Add(const Part& frame,
           std::initializer_list<std::span<const std::byte>> payload);
  // Returns the next fragment to send, valid until the next call on this
  // object.
  std::optional<Part> Next();
  // Records a sent fragment. Sequence numbers must increase.
  void Sent(std::uint64_t stream, std::uint64_t number, std::size_t size);
  // Handles a cumulative acknowledgement. Returns the streams that are no
  // longer full.
  std::vector<std::uint64_t> Acknowledged(std::uint64_t number);
  // Discards the unsent frames of a finished stream.
  void Drop(std::uint64_t stream);

  [[nodiscard]] bool Full(std::uint64_t stream) const;
  // True if the peer has acknowledged all frames of `stream`.
  [[nodiscard]] bool AllAcknowledged(std::uint64_t stream) const {
    return !streams_.contains(stream);
  }

 private:
  struct Frame {
    FrameType type{};
    std::uint16_t flags = 0;
    std::uint64_t id = 0;
    std::vector<std::byte> payload;
  };
  struct Stream {
    std::deque<Frame> frames;
    std::size_t done = 0;     // bytes sent of the first frame
    std::size_t waiting = 0;  // bytes
    std::size_t under_way = 0;
    std::size_t frames_in_flight = 0;  // frames
  };
  struct InFlightFrame {
    std::uint64_t number = 0;
    std::uint64_t stream = 0;
    std::size_t size = 0;
  };

  [[nodiscard]] bool IsFull(const Stream& stream) const {
    return stream.waiting + stream.under_way >= limits_.full_at;
  }

  SchedulerLimits limits_;
  std::map<std::uint64_t, Stream> streams_;  // streams with a backlog
  std::deque<std::uint64_t> ready_streams_;  // streams with queued frames
  std::deque<InFlightFrame> under_way_;
  Frame last_;  // backs the final fragment returned by Next()
};

// The receiving side: reassembles the fragments of one stream.
class FrameReassembler {
 public:
  // Returns the complete payload, valid until the next call, or nullopt if more
  // fragments follow. Fails with kProtocol if it exceeds kMaxFrame.
  Result<std::optional<std::span<const std::byte>>> Take(
      const FrameHeader& header, std::span<const std::byte> payload);

 private:
  std::vector<std::byte> begun_;
  bool whole_ = true;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_STREAM_SCHEDULER_H_
