// Blocking socket transport below TLS: batches outgoing records and waits with
// poll(2) in the calling thread. Used by BulkStream.
#ifndef SSI_PROTO_BLOCKING_WIRE_H_
#define SSI_PROTO_BLOCKING_WIRE_H_

#include <atomic>
#include <chrono>
#include <memory>

#include "base/unique_fd.h"
#include "proto/stall_detector.h"
#include "proto/wire_bio.h"

namespace ssi::proto {

// Threads: one at a time; Interrupt() and BytesTransferred() from any.
class BlockingWire final : public Wire {
 public:
  // `socket` must be non-blocking. Waiting with poll(2) lets one deadline cover
  // several calls.
  explicit BlockingWire(UniqueFd socket);

  // Flushes buffered output first. Returns 0 only if failure() is set.
  std::size_t Receive(std::span<std::byte> into) override;
  // Buffers records until the buffer is full or Flush() is called.
  bool Transmit(std::span<const std::byte> bytes) override;
  void MoreFollows(bool /*on*/) override {}  // always buffers
  [[nodiscard]] const std::optional<Error>& failure() const override {
    return failure_;
  }
  bool Flush();

  using Clock = std::chrono::steady_clock;
  // Makes later waits fail with kGone at `deadline`.
  void SetDeadline(std::optional<Clock::time_point> deadline) {
    deadline_ = deadline;
  }
  // True if the peer has not closed the connection.
  [[nodiscard]] bool IsPeerConnected() const;
  // Makes all current and future calls fail with kGone.
  void Interrupt();
  // Returns the bytes received plus the bytes that the peer has acknowledged.
  [[nodiscard]] std::uint64_t BytesTransferred() const;

 private:
  bool WaitFor(short events);
  void CheckForStall(const Sent& sent);
  void Break(int err);

  UniqueFd socket_;
  std::optional<Clock::time_point> deadline_;
  std::atomic<bool> interrupted_ = false;
  std::atomic<std::uint64_t> received_ = 0;
  std::atomic<std::uint64_t> given_ = 0;  // bytes written to the socket
  StallDetector stall_detector_;
  std::unique_ptr<std::byte[]> gathered_;
  std::size_t gathered_size_ = 0;
  bool delay_next_read_ = true;  // the next read incurs the SlowLink delay
  std::optional<Error> failure_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_BLOCKING_WIRE_H_
