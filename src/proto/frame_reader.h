// Receive buffer that splits a byte stream into frames. Does no I/O itself.
// Channel feeds it decrypted input.
#ifndef SSI_PROTO_FRAME_READER_H_
#define SSI_PROTO_FRAME_READER_H_

#include <cstddef>
#include <memory>
#include <span>

#include "base/result.h"
#include "proto/frame.h"

namespace ssi::proto {

// The owner reads into Space(), reports the byte count with Filled(), and calls
// Next() until no frame is left. The buffer grows to the largest frame seen and
// is reused.
class FrameReader {
 public:
  // Returns room for at least one TLS record, or more if a large frame is
  // incomplete. Invalidates the spans returned by Next().
  std::span<std::byte> Space();
  void Filled(std::size_t size);
  // Returns true and sets `header` and `payload` (valid until Space()) if a
  // complete frame is available. Fails with kProtocol, without allocating, if
  // its length exceeds the limit.
  Result<bool> Next(FrameHeader& header, std::span<const std::byte>& payload);

  // Returns the number of buffered bytes of an incomplete frame.
  [[nodiscard]] std::size_t pending() const { return end_ - begin_; }
  [[nodiscard]] std::size_t capacity() const { return capacity_; }

 private:
  void Grow(std::size_t needed);

  std::unique_ptr<std::byte[]> buffer_;
  std::size_t capacity_ = 0;
  std::size_t begin_ = 0;   // start of the first unconsumed frame
  std::size_t end_ = 0;     // end of the buffered data
  std::size_t wanted_ = 0;  // size of that frame with header; 0 if unknown
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_FRAME_READER_H_
