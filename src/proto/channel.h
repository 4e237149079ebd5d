// Asynchronous framed TLS connection with heartbeats, driven by the event loop.
// Carries control traffic between daemons (node/membership/links.h) and,
// through ResumableChannel, forwarded syscalls.
#ifndef SSI_PROTO_CHANNEL_H_
#define SSI_PROTO_CHANNEL_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <span>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "proto/frame.h"
#include "proto/tls.h"

namespace ssi::proto {

struct ChannelLimits {
  Nanos handshake = std::chrono::seconds(5);
  // A heartbeat is sent after this long without output.
  Nanos heartbeat = std::chrono::seconds(1);
  // The channel closes after this long without input. Measured on
  // CLOCK_BOOTTIME, so system suspend counts.
  Nanos silence = std::chrono::seconds(60);
};

// Owner:   the object that talks to the peer. May be destroyed at any time,
//          even in a callback; no callback runs afterwards.
// Threads: event loop thread only.
//
// Callbacks are optional. They run from the loop, never from inside Client(),
// Server(), Send() or Close():
//   on_open      once, with the result of authenticating the peer. No other
//                callback follows an error.
//   on_frame     for each frame except heartbeats, in order. The payload is
//                valid until the callback returns.
//   on_heartbeat for each heartbeat.
//   on_closed    once, after a successful on_open: kGone (closed, broken, timed
//                out) or kProtocol; see end(). All frames that arrived earlier
//                have been delivered.
//   on_received  whenever authenticated bytes arrive, before the frames that
//                they complete.
//   on_drained   when the send queue has become empty.
class Channel {
 public:
  struct Callbacks {
    std::function<void(Status)> on_open;
    std::function<void(const FrameHeader&, std::span<const std::byte>)>
        on_frame;
    std::function<void(const FrameHeader&)> on_heartbeat;
    std::function<void(Error)> on_closed;
    std::function<void()> on_received;
    std::function<void()> on_drained;
  };

  using Limits = ChannelLimits;

  // Why the channel closed.
  enum class End : std::uint8_t {
    kBroken,    // network error, timeout or invalid TLS data
    kGoodbye,   // the peer closed it
    kBadFrame,  // the authenticated peer violated the protocol
  };

  struct Counters {
    std::uint64_t frames_in = 0;  // heartbeats included
    std::uint64_t frames_out = 0;
    std::uint64_t bytes_in = 0;  // with frame headers, without TLS overhead
    std::uint64_t bytes_out = 0;
  };

  // Takes a connected stream socket; TLS starts at once. `loop` must outlive
  // the channel.
  static std::unique_ptr<Channel> Client(Loop& loop, UniqueFd socket,
                                         const TlsContext& context,
                                         Callbacks callbacks,
                                         Limits limits = {});
  static std::unique_ptr<Channel> Server(Loop& loop, UniqueFd socket,
                                         const TlsContext& context,
                                         Callbacks callbacks,
                                         Limits limits = {});
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;
  Channel(Channel&&) = delete;
  Channel& operator=(Channel&&) = delete;
  ~Channel();

  // Sends a frame of at most kMaxFrame payload bytes. Call only after on_open.
  // Bytes that the socket does not accept are queued without limit, so a fast
  // producer must watch queued_bytes(). Does nothing after the channel has
  // closed.
  void Send(FrameType type, std::uint16_t flags, std::uint64_t id,
            std::initializer_list<std::span<const std::byte>> parts);
  void Send(FrameType type, std::uint16_t flags, std::uint64_t id,
            std::span<const std::byte> payload);

  // Sends `count` consecutive frames that the caller has already encoded.
  void SendEncoded(std::span<const std::byte> frames, std::uint64_t count);
  void SendHeartbeat();
  // Sends heartbeats only as often as a peer with this limit needs them.
  void RelaxHeartbeat(Nanos peer_silence);
  // Sets the sequence number that later heartbeats acknowledge.
  void SetAcknowledged(std::uint64_t number);

  // Sends close_notify and closes without a callback. Queued output is lost,
  // and unread input causes a TCP reset that can discard the last frames sent,
  // so end an exchange with a frame that the peer answers.
  void Close();
  // Closes without a callback or close_notify. Data in flight is lost, and the
  // peer sees a broken connection.
  void Break();

  [[nodiscard]] bool is_open() const;
  // Valid once the peer or a network error has closed the channel.
  [[nodiscard]] End end() const;
  // Returns the number of encrypted bytes not yet written to the socket.
  [[nodiscard]] std::size_t queued_bytes() const;
  // Returns the CLOCK_BOOTTIME of the last authenticated input, or of on_open.
  [[nodiscard]] Nanos last_received() const;
  [[nodiscard]] const Counters& counters() const;

 private:
  class Core;
  explicit Channel(std::shared_ptr<Core> core);

  // Shared with calls in progress only, so that it outlives a callback that
  // destroys the channel.
  std::shared_ptr<Core> core_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_CHANNEL_H_
