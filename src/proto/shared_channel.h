// The syscall channel of a remote job: multiplexes one stream per remote
// process over a ResumableChannel. Used by deputy/remote_job_link.h at home and
// by remote/remote_job.h on the remote node.
#ifndef SSI_PROTO_SHARED_CHANNEL_H_
#define SSI_PROTO_SHARED_CHANNEL_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <span>

#include "base/loop.h"
#include "base/result.h"
#include "proto/resumable_channel.h"
#include "proto/stream_scheduler.h"

namespace ssi::proto {

class StreamChannel;

// Streams are scheduled round-robin (stream_scheduler.h). A stream without a
// StreamChannel at this end has finished, and its frames are dropped.
//
// Owner:     one end of a remote job; outlives its StreamChannels.
// Threads:   event loop thread only.
// Callbacks: as for ResumableChannel; on_frame receives only stream 0.
class SharedChannel {
 public:
  using Callbacks = ResumableChannel::Callbacks;

  SharedChannel(Loop& loop, Callbacks callbacks, Nanos silence);
  ~SharedChannel() = default;
  SharedChannel(const SharedChannel&) = delete;
  SharedChannel& operator=(const SharedChannel&) = delete;
  SharedChannel(SharedChannel&&) = delete;
  SharedChannel& operator=(SharedChannel&&) = delete;

  void Take(UniqueFd socket, const TlsContext& context, TlsRole role) {
    resumable_.Take(std::move(socket), context, role);
  }
  void Close() { resumable_.Close(); }
  void Break(const Error& why) { resumable_.Break(why); }
  [[nodiscard]] bool connected() const { return resumable_.connected(); }

  // Sends on stream 0, the remote job's own, which has priority over the
  // others.
  void Send(FrameType type, std::uint64_t id,
            std::span<const std::byte> payload = {},
            std::span<const std::byte> more = {}) {
    SendOrQueue({type, 0, id, 0, {}}, {payload, more});
  }
  // Discards the unsent frames of a finished stream.
  void Drop(std::uint64_t stream) { scheduler_.Drop(stream); }

 private:
  friend class StreamChannel;

  ResumableChannel::Callbacks WrapCallbacks(Callbacks callbacks);
  void SendOrQueue(const StreamScheduler::Part& frame,
                   std::initializer_list<std::span<const std::byte>> parts);
  void SendPart(const StreamScheduler::Part& part,
                std::initializer_list<std::span<const std::byte>> parts);
  void SendWaiting();
  void OnFrame(const FrameHeader& header, std::span<const std::byte> payload);
  void NotifyRoom(std::uint64_t stream);

  Callbacks callbacks_;
  ResumableChannel resumable_;
  StreamScheduler scheduler_;
  FrameReassembler joiner_;  // for stream 0
  std::map<std::uint64_t, StreamChannel*> streams_;
  Later later_;
};

// One process's stream on a SharedChannel.
//
// Owner:   the object that serves the remote process at this end. May be
//          destroyed in any callback; frames already sent still arrive.
// Threads: event loop thread only.
class StreamChannel {
 public:
  struct Callbacks {
    // Called exactly once for each frame, in order.
    std::function<void(const FrameHeader&, std::span<const std::byte>)>
        on_frame;
    // Called when Full() becomes false.
    std::function<void()> on_room;
  };

  StreamChannel(SharedChannel& shared, std::uint64_t stream,
                Callbacks callbacks);
  ~StreamChannel();
  StreamChannel(const StreamChannel&) = delete;
  StreamChannel& operator=(const StreamChannel&) = delete;
  StreamChannel(StreamChannel&&) = delete;
  StreamChannel& operator=(StreamChannel&&) = delete;

  // Sends a frame of at most kMaxFrame payload bytes. No frame is lost while
  // the remote job exists. Callers that can wait should check Full() first.
  void Send(FrameType type, std::uint16_t flags, std::uint64_t id,
            std::initializer_list<std::span<const std::byte>> parts) {
    shared_.SendOrQueue({type, flags, id, stream_, {}}, parts);
  }
  void Send(FrameType type, std::uint16_t flags, std::uint64_t id,
            std::span<const std::byte> payload) {
    Send(type, flags, id, {payload});
  }
  // True if the stream's backlog is so large that senders should pause.
  [[nodiscard]] bool Full() const { return shared_.scheduler_.Full(stream_); }
  // True if the peer has acknowledged all frames of this stream.
  [[nodiscard]] bool AllAcknowledged() const {
    return shared_.scheduler_.AllAcknowledged(stream_);
  }
  // Drops the shared connection, as a network failure would.
  void Break(const Error& why) { shared_.Break(why); }
  [[nodiscard]] std::uint64_t stream() const { return stream_; }

 private:
  friend class SharedChannel;

  SharedChannel& shared_;
  std::uint64_t stream_;
  std::shared_ptr<const Callbacks> callbacks_;
  FrameReassembler joiner_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_SHARED_CHANNEL_H_
