// Reliable frame channel that survives reconnects, built from a Channel and a
// `RetransmitBuffer`. Used by SharedChannel, and between a relay and its job
// host.
#ifndef SSI_PROTO_RESUMABLE_CHANNEL_H_
#define SSI_PROTO_RESUMABLE_CHANNEL_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <span>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "proto/channel.h"
#include "proto/retransmit_buffer.h"
#include "proto/tls.h"
#include "proto/tls_session.h"

namespace ssi::proto {

// Carries a session's frames over successive connections. Frames lost on one
// are retransmitted on the next (retransmit_buffer.h), so the owners see only a
// delay. The owners decide which side reconnects and for how long.
//
// Owner:   one end of a session. May be destroyed at any time, even in a
//          callback; no callback runs afterwards.
// Threads: event loop thread only.
//
// Callbacks are optional and run from the loop:
//   on_open      once, when the first connection is authenticated.
//   on_refused   a socket passed to Take() failed its handshake.
//   on_frame     exactly once for each frame, in order.
//   on_lost      the connection broke. Old and new frames stay buffered.
//   on_back      a new connection has resumed the session and lost frames are
//                resent. No on_lost precedes it if only the peer saw the break.
//   on_ended     once and last: the peer closed the session (kGone) or violated
//                the protocol (kProtocol).
//   on_received  whenever authenticated bytes arrive.
//   on_room      Full() became false.
//   on_ready     Ready() became true.
//   on_acknowledged  the peer acknowledged more frames; must not destroy this.
class ResumableChannel {
 public:
  struct Callbacks {
    std::function<void()> on_open;
    std::function<void(const Error&)> on_refused;
    std::function<void(const FrameHeader&, std::span<const std::byte>)>
        on_frame;
    std::function<void(const Error&)> on_lost;
    std::function<void()> on_back;
    std::function<void(const Error&)> on_ended;
    std::function<void()> on_received;
    std::function<void()> on_room;
    std::function<void()> on_ready;
    std::function<void()> on_acknowledged;
  };

  // A connection counts as broken after `silence` without input.
  ResumableChannel(Loop& loop, Callbacks callbacks, Nanos silence);
  ~ResumableChannel();
  ResumableChannel(const ResumableChannel&) = delete;
  ResumableChannel& operator=(const ResumableChannel&) = delete;
  ResumableChannel(ResumableChannel&&) = delete;
  ResumableChannel& operator=(ResumableChannel&&) = delete;

  // Takes a connected socket, which replaces the current connection once the
  // peer is authenticated.
  void Take(UniqueFd socket, const TlsContext& context, TlsRole role);

  // Sends a frame of at most kMaxFrame payload bytes. No frame is lost while
  // the session exists. Callers that can wait should check Full() first.
  void Send(FrameType type, std::uint16_t flags, std::uint64_t id,
            std::initializer_list<std::span<const std::byte>> parts,
            std::uint64_t stream = 0);
  void Send(FrameType type, std::uint16_t flags, std::uint64_t id,
            std::span<const std::byte> payload);

  // Closes the session without a callback. Sends close_notify if connected.
  void Close();
  // Drops the connection, as a network failure would. on_lost runs later.
  void Break(const Error& why);

  [[nodiscard]] bool connected() const { return channel_ != nullptr; }
  // True if the backlog is so large that senders should pause.
  [[nodiscard]] bool Full() const { return retransmit_.Full(); }
  // True if the peer has acknowledged all frames.
  [[nodiscard]] bool AllAcknowledged() const {
    return retransmit_.kept_bytes() == 0;
  }
  [[nodiscard]] bool ended() const { return ended_; }
  // True if a frame sent now would not wait behind queued data.
  [[nodiscard]] bool Ready() const {
    return channel_ && retransmit_.CanSendNow() &&
           channel_->queued_bytes() == 0;
  }
  // Sequence numbers of the last frame sent and the last frame acknowledged.
  [[nodiscard]] std::uint64_t sent() const { return retransmit_.sent(); }
  [[nodiscard]] std::uint64_t acknowledged() const {
    return retransmit_.acknowledged();
  }

 private:
  void OnOpen(Channel* candidate, const Status& status);
  void OnFrame(const FrameHeader& header, std::span<const std::byte> payload);
  void OnHeartbeat(const FrameHeader& header);
  bool Account(const FrameHeader& header, RetransmitBuffer::Take& take);
  void OnClosed(const Error& error);
  void Attach(std::unique_ptr<Channel> channel);
  void NotifyRoom();
  void NotifyReady();
  void End(const Error& error);
  // Runs a callback. Call it last, because the owner may destroy this object.
  template <typename Callback, typename... Arguments>
  void Tell(Callback Callbacks::*which, const Arguments&... arguments) {
    auto callbacks = callbacks_;
    if ((*callbacks).*which) {
      ((*callbacks).*which)(arguments...);
    }
  }

  Loop& loop_;
  std::shared_ptr<const Callbacks> callbacks_;
  ChannelLimits limits_;
  RetransmitBuffer retransmit_;
  std::unique_ptr<Channel> channel_;  // the current connection
  // Connections that are not authenticated yet.
  std::vector<std::unique_ptr<Channel>> candidates_;
  bool opened_ = false;    // on_open has run
  bool first_ = true;      // channel_ is the first connection
  bool was_full_ = false;  // on_room is pending
  bool ended_ = false;
  Later later_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_RESUMABLE_CHANNEL_H_
