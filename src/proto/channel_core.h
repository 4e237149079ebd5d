// Private implementation of Channel: the TLS handshake, frame I/O, heartbeats
// and timeouts. Used only by channel.cc.
#ifndef SSI_PROTO_CHANNEL_CORE_H_
#define SSI_PROTO_CHANNEL_CORE_H_

#include <memory>
#include <optional>

#include "base/asio.h"
#include "proto/channel.h"
#include "proto/frame_reader.h"
#include "proto/queued_wire.h"
#include "proto/slow_link.h"
#include "proto/stall_detector.h"
#include "proto/tls_session.h"

namespace ssi::proto {

// Pending loop handlers hold a weak reference. A call in progress holds a
// strong one and rechecks state_ after each callback.
class Channel::Core final : public std::enable_shared_from_this<Core> {
 public:
  Core(Loop& loop, UniqueFd socket, Callbacks callbacks, Limits limits);

  void Start(const TlsContext& context, TlsRole role);
  void Send(FrameType type, std::uint16_t flags, std::uint64_t id,
            std::initializer_list<std::span<const std::byte>> parts);
  void SendEncoded(std::span<const std::byte> frames, std::uint64_t count);
  void SendHeartbeat();
  void RelaxHeartbeat(Nanos peer_silence);
  void SetAcknowledged(std::uint64_t number) { acknowledged_ = number; }
  void Close();
  void Abandon();

  [[nodiscard]] bool is_open() const { return state_ == State::kOpen; }
  [[nodiscard]] End end() const { return end_; }
  [[nodiscard]] std::size_t queued_bytes() const { return wire_.queued(); }
  [[nodiscard]] Nanos last_received() const { return last_received_; }
  [[nodiscard]] const Counters& counters() const { return counters_; }

 private:
  enum class State { kHandshake, kOpen, kClosed };

  // Returns a handler that calls `method` if the core still exists.
  template <typename Method>
  auto Weakly(Method method) {
    return [weak = weak_from_this(), method] {
      if (auto core = weak.lock()) {
        (core.get()->*method)();
      }
    };
  }

  Status TryStart(const TlsContext& context, TlsRole role);
  void OnReadable();
  void ContinueHandshake();
  void OnHandshakeLimit();
  void Opened();
  void Drain();
  void DeliverFrames();
  void NotifyOpen();
  void DispatchFrame(const FrameHeader& header,
                     std::span<const std::byte> payload);
  void Write(std::span<const std::byte> head,
             std::initializer_list<std::span<const std::byte>> parts,
             std::uint64_t count, std::size_t size);
  void AfterWrite();
  Status WatchWrites();
  void WaitForWriting();
  void OnWritable();
  void Break(Error error);
  void OnBroken();
  void OnTick();
  void CheckForStall();
  void StartTick();
  void FailBadFrame(Error error);
  void Fail(Error error);
  void Release();
  void CloseAll();

  Loop& loop_;
  Callbacks callbacks_;
  Limits limits_;
  bool is_on_beat_ = false;  // heartbeats wait for UntilNextBeat()
  SystemClock clock_;
  State state_ = State::kHandshake;
  QueuedWire wire_;
  std::unique_ptr<TlsSession> tls_;  // uses wire_
  FrameReader reader_;
  std::unique_ptr<SlowLink> slow_link_;  // tests only
  TlsRole role_{};
  std::optional<ReadWatch> read_watch_;  // on the wire's descriptor
  // Watches a duplicate of that fd, and exists only while output is queued.
  std::optional<asio::posix::stream_descriptor> write_watch_;
  Timer timer_;  // handshake timeout, then heartbeats and idle timeout
  StallDetector stall_detector_;
  Nanos last_received_{};
  Nanos last_sent_{};
  Counters counters_;
  End end_ = End::kBroken;
  std::uint64_t acknowledged_ = 0;  // for heartbeats
  // An error found where callbacks must not run. A posted OnBroken() reports
  // it.
  std::optional<Error> broken_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_CHANNEL_CORE_H_
