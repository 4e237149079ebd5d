// Sequence numbers, acknowledgements and the retransmission buffer of a
// session. Provides in-order, exactly-once delivery of frames across
// reconnects. Used by ResumableChannel.
#ifndef SSI_PROTO_RETRANSMIT_BUFFER_H_
#define SSI_PROTO_RETRANSMIT_BUFFER_H_

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>

#include "base/result.h"
#include "proto/frame.h"

namespace ssi::proto {

struct RetransmitLimits {
  // Unacknowledged bytes at which Full() becomes true. Senders that can wait
  // should then do so.
  std::size_t full_at = std::size_t{16} << 20;
  // More unacknowledged bytes than this are a protocol error. Exceeds what the
  // syscalls of 4000 threads can have outstanding at once.
  std::size_t most = std::size_t{4} << 30;
  // Received bytes after which an acknowledgement is sent at once instead of
  // being piggybacked on the next frame.
  std::size_t ack_after = std::size_t{4} << 20;
};

// One side of a session, as a pure state machine without a socket or clock. All
// frames except heartbeats and kResume are numbered consecutively, and every
// frame acknowledges the last one received. Unacknowledged frames are buffered.
// On each new connection both sides first send kResume, whose id is the last
// number sent. Frames that the peer has missed are then retransmitted before
// any others. Duplicates are dropped.
//
//   side A                                     side B
//     Attach(), write ResumeFrame()  ->              Attach(), write
//     ResumeFrame() OnFrame(kResume): kRetransmit, write TakeRetransmits()  <-
//     Add(): write the result    ->              OnFrame(): kDeliver
//
// Owner:      a ResumableChannel (or a test), for the lifetime of the session.
// Threads:    one; a plain, non-copyable value.
// Invariants: acknowledged <= sent. The buffer holds the frames in
//             (acknowledged, sent], complete and in order. OnFrame delivers
//             each number once and in order, however connections fail.
// Errors:     kProtocol if the peer's numbers are inconsistent; fatal to the
//             session.
class RetransmitBuffer {
 public:
  enum class Take : std::uint8_t {
    kDeliver,     // a new frame of the session
    kDrop,        // nothing for the owner
    kRetransmit,  // the connection is resumed: write TakeRetransmits()
  };

  explicit RetransmitBuffer(RetransmitLimits limits = {}) : limits_(limits) {}

  // ---- the connection ----
  // Starts a new connection. ResumeFrame() must be the first frame written to
  // it.
  void Attach();
  void Detach();
  // True once the peer's kResume has arrived on this connection.
  [[nodiscard]] bool Resumed() const { return attached_ && resumed_; }
  // True if a frame added now can be written immediately.
  [[nodiscard]] bool CanSendNow() const { return attached_ && !holding_; }
  [[nodiscard]] FrameHeader ResumeFrame() const;

  // ---- sending ----
  // Numbers and buffers a frame. Returns the bytes to write, valid until the
  // next call on this object, or an empty span if the frame must wait.
  std::span<const std::byte> Add(
      FrameType type, std::uint16_t flags, std::uint64_t id,
      std::initializer_list<std::span<const std::byte>> parts,
      std::uint64_t stream = 0);
  // Returns, once, the frames to retransmit after kRetransmit. May be empty.
  std::span<const std::byte> TakeRetransmits();

  // ---- receiving ----
  Result<Take> OnFrame(const FrameHeader& header);
  // Returns true, once, when enough has been received that a heartbeat should
  // acknowledge it now.
  bool TakeAckDue();

  [[nodiscard]] bool Full() const { return kept_bytes() >= limits_.full_at; }
  [[nodiscard]] std::size_t kept_bytes() const { return end_ - begin_; }
  [[nodiscard]] std::uint64_t sent() const { return sent_; }
  [[nodiscard]] std::uint64_t acknowledged() const { return acknowledged_; }
  [[nodiscard]] std::uint64_t received() const { return received_; }

 private:
  Status TakeResume(const FrameHeader& header);
  Status TakeAcknowledged(std::uint64_t number);
  std::byte* Room(std::size_t size);

  RetransmitLimits limits_;
  bool attached_ = false;
  bool resumed_ = false;  // kResume has arrived on this connection
  bool holding_ = false;  // output is held back until then
  bool again_ = false;    // the whole buffer must be retransmitted
  std::uint64_t sent_ = 0;
  std::uint64_t acknowledged_ = 0;  // by the peer
  std::uint64_t received_ = 0;
  std::size_t unacknowledged_bytes_ = 0;  // received since the last ack

  // Consecutive frames in [begin_, end_). If each frame is acknowledged
  // promptly, the next one reuses the front.
  std::unique_ptr<std::byte[]> kept_;
  std::size_t capacity_ = 0;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_RETRANSMIT_BUFFER_H_
