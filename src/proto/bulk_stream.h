// The bulk connection: a blocking TLS byte stream over TCP, used from a worker
// thread. Carries memory pages, images and file contents for migration, files,
// job/whole and mfs.
#ifndef SSI_PROTO_BULK_STREAM_H_
#define SSI_PROTO_BULK_STREAM_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>

#include "base/result.h"
#include "base/unique_fd.h"
#include "proto/tls.h"

namespace ssi::proto {

class BlockingWire;
class TlsSession;

// Authenticated and encrypted like a Channel, but without framing: the two ends
// define the format.
//
// Owner:   must keep it alive until the bulk thread is done with it (join
//          first).
// Threads: Handshake, Read and Write from one thread at a time; Interrupt() and
//          BytesTransferred() from any.
// Errors:  kGone if the peer or the connection is gone, after Interrupt(), or
//          if sent data does not arrive; kDenied if the peer has a different
//          key; kProtocol. After an error every call fails.
//
// The ends deadlock if both write more than the socket buffers hold while
// neither reads. Destroying a stream with unread input causes a TCP reset,
// which can discard the last bytes in flight, so a transfer ends with a reply
// from its receiver.
class BulkStream {
 public:
  // Takes a connected socket. Nothing is sent before Handshake().
  static Result<std::unique_ptr<BulkStream>> Client(UniqueFd socket,
                                                    const TlsContext& context);
  static Result<std::unique_ptr<BulkStream>> Server(UniqueFd socket,
                                                    const TlsContext& context);
  BulkStream(const BulkStream&) = delete;
  BulkStream& operator=(const BulkStream&) = delete;
  BulkStream(BulkStream&&) = delete;
  BulkStream& operator=(BulkStream&&) = delete;
  ~BulkStream();

  // Call once, before any I/O. Fails with kGone after `limit`.
  Status Handshake(std::chrono::nanoseconds limit = std::chrono::seconds(5));
  // Returns once the kernel has accepted all bytes. The parts are concatenated.
  Status Write(std::span<const std::byte> bytes);
  Status Write(std::initializer_list<std::span<const std::byte>> parts);
  // Returns when all of `into` is filled.
  Status Read(std::span<std::byte> into);
  void Interrupt();
  // True if the connection has not failed. Must not run concurrently with I/O.
  [[nodiscard]] bool Good() const;
  // True unless the peer is known to have closed the connection.
  [[nodiscard]] bool IsPeerConnected() const;
  // Returns the bytes received plus the bytes that the peer has acknowledged.
  [[nodiscard]] std::uint64_t BytesTransferred() const;

 private:
  BulkStream(std::unique_ptr<BlockingWire> wire,
             std::unique_ptr<TlsSession> tls);
  Status Flush();

  std::unique_ptr<BlockingWire> wire_;
  std::unique_ptr<TlsSession> tls_;  // uses wire_
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_BULK_STREAM_H_
