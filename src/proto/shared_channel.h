// One channel for many stays.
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
#include "proto/steady_channel.h"
#include "proto/turns.h"

namespace ssi::proto {

class StreamChannel;

// The calls connection of a camp: a SteadyChannel whose frames belong to stays,
// which take turns (turns.h). Frames of a stay that nobody serves here are
// dropped: it is over.
//
// Owner:     an end of a camp; outlives the StayChannels on it.
// Threads:   the loop's only.
// Callbacks: as the SteadyChannel's; on_frame is given what belongs to no stay.
class SharedChannel {
 public:
  using Callbacks = SteadyChannel::Callbacks;

  SharedChannel(Loop& loop, Callbacks callbacks, Nanos silence);
  ~SharedChannel() = default;
  SharedChannel(const SharedChannel&) = delete;
  SharedChannel& operator=(const SharedChannel&) = delete;
  SharedChannel(SharedChannel&&) = delete;
  SharedChannel& operator=(SharedChannel&&) = delete;

  void Take(UniqueFd socket, const TlsContext& context, TlsRole role) {
    steady_.Take(std::move(socket), context, role);
  }
  void Close() { steady_.Close(); }
  void Break(const Error& why) { steady_.Break(why); }
  [[nodiscard]] bool connected() const { return steady_.connected(); }

  // Of the camp itself: goes before what the stays have to say.
  void Send(FrameType type, std::uint64_t id,
            std::span<const std::byte> payload = {},
            std::span<const std::byte> more = {}) {
    SendOf({type, 0, id, 0, {}}, {payload, more});
  }
  // A stay is over: what waits of it is not sent.
  void Drop(std::uint64_t stream) { turns_.Drop(stream); }

 private:
  friend class StreamChannel;

  SteadyChannel::Callbacks SteadyCallbacks(Callbacks callbacks);
  void SendOf(const Turns::Part& frame,
              std::initializer_list<std::span<const std::byte>> parts);
  void SendPart(const Turns::Part& part,
                std::initializer_list<std::span<const std::byte>> parts);
  void SendWaiting();
  void OnFrame(const FrameHeader& header, std::span<const std::byte> payload);
  void TellRoom(std::uint64_t stream);

  Callbacks callbacks_;
  SteadyChannel steady_;
  Turns turns_;
  PartJoiner joiner_;  // of stay 0
  std::map<std::uint64_t, StreamChannel*> streams_;
  Later later_;
};

// What one process has of it.
//
// Owner:   who serves the stay at this end. May be destroyed in each of its
//          callbacks; what it has sent still arrives.
// Threads: the loop's only.
class StreamChannel {
 public:
  struct Callbacks {
    // Each frame in order, each once.
    std::function<void(const FrameHeader&, std::span<const std::byte>)>
        on_frame;
    // It is not Full() any more.
    std::function<void()> on_room;
  };

  StreamChannel(SharedChannel& shared, std::uint64_t stream, Callbacks callbacks);
  ~StreamChannel();
  StreamChannel(const StreamChannel&) = delete;
  StreamChannel& operator=(const StreamChannel&) = delete;
  StreamChannel(StreamChannel&&) = delete;
  StreamChannel& operator=(StreamChannel&&) = delete;

  // At most kMaxFrame bytes in all parts together. Never lost while the camp
  // lives: who can wait looks at Full() first.
  void Send(FrameType type, std::uint16_t flags, std::uint64_t id,
            std::initializer_list<std::span<const std::byte>> parts) {
    shared_.SendOf({type, flags, id, stream_, {}}, parts);
  }
  void Send(FrameType type, std::uint16_t flags, std::uint64_t id,
            std::span<const std::byte> payload) {
    Send(type, flags, id, {payload});
  }
  // So much of it waits for the peer that no more should be begun.
  [[nodiscard]] bool Full() const { return shared_.turns_.Full(stream_); }
  // The peer has said that it has all.
  [[nodiscard]] bool AllArrived() const {
    return shared_.turns_.AllArrived(stream_);
  }
  // Breaks the connection that it shares, as the network might.
  void Break(const Error& why) { shared_.Break(why); }
  [[nodiscard]] std::uint64_t stream() const { return stream_; }

 private:
  friend class SharedChannel;

  SharedChannel& shared_;
  std::uint64_t stream_;
  std::shared_ptr<const Callbacks> callbacks_;
  PartJoiner joiner_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_SHARED_CHANNEL_H_
