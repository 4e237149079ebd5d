// Non-blocking socket transport below TLS. Queues the output that send(2) does
// not accept at once. Used by Channel.
#ifndef SSI_PROTO_QUEUED_WIRE_H_
#define SSI_PROTO_QUEUED_WIRE_H_

#include <vector>

#include "base/unique_fd.h"
#include "proto/wire_bio.h"

namespace ssi::proto {

class QueuedWire final : public Wire {
 public:
  explicit QueuedWire(UniqueFd socket) : socket_(std::move(socket)) {}

  std::size_t Receive(std::span<std::byte> into) override;
  bool Transmit(std::span<const std::byte> bytes) override;
  // Sets MSG_MORE, so that TCP waits for the next record to fill its segments.
  void MoreFollows(bool on) override { more_ = on; }
  [[nodiscard]] const std::optional<Error>& failure() const override {
    return failure_;
  }

  // Re-enables reading. After a short read, Receive() skips recv(2) until this
  // is called.
  void ExpectBytes() { drained_ = false; }
  // Sends as much of the queue as the socket accepts.
  void Flush();
  void Close() { socket_.Reset(); }

  [[nodiscard]] int fd() const { return socket_.get(); }
  [[nodiscard]] std::size_t queued() const { return queue_.size() - sent_; }
  // Returns the total number of bytes written to the socket.
  [[nodiscard]] std::uint64_t given() const { return given_; }

 private:
  std::size_t SendSome(std::span<const std::byte> bytes);

  UniqueFd socket_;
  bool drained_ = false;
  bool more_ = false;
  std::vector<std::byte> queue_;  // records; the first sent_ bytes are sent
  std::size_t sent_ = 0;
  std::uint64_t given_ = 0;
  std::optional<Error> failure_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_QUEUED_WIRE_H_
