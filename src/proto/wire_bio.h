// Custom OpenSSL BIO over an abstract transport, Wire. Used by TlsSession.
// QueuedWire and BlockingWire implement the transport.
#ifndef SSI_PROTO_WIRE_BIO_H_
#define SSI_PROTO_WIRE_BIO_H_

#include <cstddef>
#include <optional>
#include <span>

#include <openssl/types.h>

#include "base/result.h"

namespace ssi::proto {

// Transport for the records of a TlsSession. OpenSSL's socket BIO is
// unsuitable: it uses write(2), which raises SIGPIPE on a closed connection and
// lacks MSG_MORE, and it makes the caller repeat a partial write with the same
// arguments. This interface adds no copy: OpenSSL still reads into and writes
// from its record buffer.
class Wire {
 public:
  Wire() = default;
  virtual ~Wire() = default;
  Wire(const Wire&) = delete;
  Wire& operator=(const Wire&) = delete;
  Wire(Wire&&) = delete;
  Wire& operator=(Wire&&) = delete;

  // Returns the number of bytes read, or 0 if none are available. If no more
  // will arrive, failure() is set.
  virtual std::size_t Receive(std::span<std::byte> into) = 0;
  // Sends or queues all of `bytes`. On error, sets failure() and returns false.
  virtual bool Transmit(std::span<const std::byte> bytes) = 0;
  // While `on`, hints that another record follows immediately.
  virtual void MoreFollows(bool on) = 0;
  // Returns the error that ended the connection; kGone at end of stream.
  [[nodiscard]] virtual const std::optional<Error>& failure() const = 0;
};

// Returns a BIO over `wire`, which must outlive it, or null if out of memory.
// Pass the result to SSL_set_bio or BIO_free.
BIO* MakeWireBio(Wire& wire);

}  // namespace ssi::proto

#endif  // SSI_PROTO_WIRE_BIO_H_
