// Wire format of a forwarded system call and its reply: a fixed header followed
// by the buffer contents. The channel adds the enclosing frame (length, id,
// thread). The marshalling functions in args.h produce and consume it.
//
// Request, little-endian, with no padding other than that shown:
//
//     0  u32 nr
//     4  u8  number of buffers (0-8)
//     5  u8  [3] 0
//     8  u64 [6] arguments: integers as the caller gave them; for a pointer
//            0 (NULL), a bad pointer, or kInBuffer if a buffer below belongs
//            to it
//    56  per buffer: u8 argument, u8 part, u8 direction, u8 0, u32 length
//        then the contents of the input buffers, in the same order
//
// Reply:
//
//     0  i64 result: a value, or -errno
//     8  u8  number of buffers (0-8)
//     9  u8  flags
//    10  u8  [2] 0
//    12  u32 socket timeout in ms (ReplyHead::time_limit)
//    16  per buffer as above, length = the bytes that come back
//        then these bytes, in the same order
//
// Part 0 of an argument is the memory that it points to. Other parts are
// reached through pointers inside part 0: pselect6's signal set, a socket
// filter, the components of a message (messages.h). Home does not trust the
// lengths. It recomputes each from the table, or from the field that the kernel
// will use, and rejects a mismatch.
#ifndef SSI_SUPERVISOR_CALL_PAYLOAD_H_
#define SSI_SUPERVISOR_CALL_PAYLOAD_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "supervisor/arg.h"
#include "supervisor/guest_memory.h"
#include "supervisor/messages.h"
#include "supervisor/pieces.h"
#include "supervisor/sent_pointers.h"

namespace ssi::supervisor {

struct CallRow;

// Increment for any change to the format above, or to the table, that would
// make the two sides disagree about a buffer.
inline constexpr std::uint32_t kPayloadVersion = 3;

inline constexpr std::size_t kMaxBuffers = 8;
inline constexpr std::uint8_t kMaxPart = 3;
// The largest window that any call needs: kMaxCallData (pieces.h) plus overhead
// such as up to 1024 iovecs.
inline constexpr std::size_t kMaxWindow = (std::size_t{1} << 20) + (32 << 10);

struct BufferEntry {
  std::uint8_t arg = 0;
  std::uint8_t part = 0;
  Direction direction = Direction::kIn;
  std::uint8_t zero = 0;
  std::uint32_t length = 0;
  friend bool operator==(const BufferEntry&, const BufferEntry&) = default;
};
static_assert(sizeof(BufferEntry) == 8);

struct RequestHead {
  std::uint32_t nr = 0;
  std::uint8_t buffer_count = 0;
  std::array<std::uint8_t, 3> zero{};
  CallArgs args{};
  std::array<BufferEntry, kMaxBuffers> buffers{};

  [[nodiscard]] std::span<const BufferEntry> Buffers() const {
    return std::span(buffers).first(buffer_count);
  }
  // Returns the bytes to send, without the unused entries.
  [[nodiscard]] std::span<const std::byte> Wire() const;
};
static_assert(sizeof(RequestHead) == 56 + kMaxBuffers * 8);

enum ReplyFlags : std::uint8_t {
  kNoReplyFlags = 0,
  // The fd is a regular file or block device, so a read that fills one piece
  // continues with the next.
  kRegularFile = 1,
  // The fd is a /proc file that describes the process's own memory
  // (process/procfs/own_file.h). The buffers hold an OwnFileRequest and home's
  // text instead of arguments.
  kOfOwnFile = 2,
  // A MSG_WAITALL receive on a stream. It continues as with kRegularFile, and
  // also resumes after a migration has cut it short.
  kReceivingAll = 4,
};

struct ReplyHead {
  std::int64_t result = 0;
  std::uint8_t buffer_count = 0;
  std::uint8_t flags = 0;
  std::array<std::uint8_t, 2> zero{};
  // For an interrupted socket call, its timeout in milliseconds. 0 if there is
  // none or it is too large for this field.
  std::uint32_t time_limit = 0;
  std::array<BufferEntry, kMaxBuffers> buffers{};

  [[nodiscard]] std::span<const BufferEntry> Buffers() const {
    return std::span(buffers).first(buffer_count);
  }
  [[nodiscard]] std::span<const std::byte> Wire() const;
};
static_assert(sizeof(ReplyHead) == 16 + kMaxBuffers * 8);

// A growable buffer that is not zero-filled and keeps its capacity between
// calls.
class ByteBuffer {
 public:
  // Appends `count` uninitialized bytes. Invalidates earlier spans.
  std::span<std::byte> Append(std::size_t count);
  void Append(std::span<const std::byte> bytes);
  void Shrink(std::size_t size) { size_ = size; }
  void Clear() { size_ = 0; }
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::span<std::byte> bytes() { return {data_.get(), size_}; }
  [[nodiscard]] std::span<const std::byte> bytes() const {
    return {data_.get(), size_};
  }

 private:
  std::unique_ptr<std::byte[]> data_;
  std::size_t size_ = 0;
  std::size_t capacity_ = 0;
};

// A call on the remote side, from MarshalIn to MarshalOut. Reused for the
// thread's next call to avoid allocations.
struct CallRequest {
  RequestHead head;
  ByteBuffer data;

  // ---- local state, never sent ----
  const CallRow* row = nullptr;
  CallArgs args{};                              // as the caller gave them
  std::array<RemoteAddr, kMaxBuffers> guest{};  // guest address of each buffer
  std::array<std::uint32_t, kMaxBuffers> offset{};  // of each buffer in `data`
  // The bytes of each buffer that were readable in the guest. Less than the
  // buffer's length if the rest was padded.
  std::array<std::uint32_t, kMaxBuffers> readable{};
  std::vector<GuestRange> ranges;  // of a read or write, iovecs read once
  std::vector<GuestRange> slice;   // of the piece being copied
  PieceCursor pieces;
  // For a call with socket messages: the messages in flight, the number
  // completed before them, and whether more follow in the next request.
  std::vector<GuestMessage> messages;
  std::uint32_t messages_done = 0;
  bool more_messages = false;
};

// A request as it arrived. `data` points into the bytes that were decoded.
struct RequestView {
  RequestHead head;
  std::span<const std::byte> data;
};
struct ReplyView {
  ReplyHead head;
  std::span<const std::byte> data;
};

// A reply on the home side. The output buffers are still in the window.
struct CallReply {
  ReplyHead head;
  std::array<std::span<const std::byte>, kMaxBuffers> parts{};
};

// Appends the encoded form to `out`. To send without a copy, write the head's
// Wire() and then the data or the parts.
void Encode(const CallRequest& request, ByteBuffer& out);
void Encode(const CallReply& reply, ByteBuffer& out);

// Fail with kProtocol unless `bytes` is exactly one request or reply. Only the
// syntax is checked; LayOut and MarshalOut validate against the table.
Result<RequestView> DecodeRequest(std::span<const std::byte> bytes);
Result<ReplyView> DecodeReply(std::span<const std::byte> bytes);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_CALL_PAYLOAD_H_
