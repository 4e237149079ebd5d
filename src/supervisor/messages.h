// Wire format for the messages of sendmsg, recvmsg, sendmmsg and recvmmsg, used
// by both sides of marshalling (args.h). Part 0 of the argument has one
// MessageHead per message. Three more parts hold the concatenated addresses,
// control data and payloads; each head gives its message's share.
#ifndef SSI_SUPERVISOR_MESSAGES_H_
#define SSI_SUPERVISOR_MESSAGES_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "supervisor/arg.h"
#include "supervisor/guest_memory.h"
#include "supervisor/iovec.h"
#include "supervisor/sent_pointers.h"

namespace ssi::supervisor {

enum MessagePart : std::uint8_t {
  kHeads = 0,
  kNames = 1,
  kControl = 2,
  kMessageData = 3,
};

struct MessageHead {
  // NULL, a bad pointer, or kInBuffer.
  std::uint64_t name = 0;
  std::uint64_t control = 0;
  std::uint64_t control_length = 0;
  // This message's bytes in kMessageData. In a reply, the bytes transferred.
  std::uint64_t data_length = 0;
  // An extra iovec after the data: 0 (none), a bad pointer, kTooManyVectors or
  // kStreamOnly.
  std::uint64_t rest_at = 0;
  std::uint64_t rest_length = 0;
  std::int32_t name_length = 0;  // as given by the caller or the kernel
  std::uint32_t flags = 0;
  std::uint32_t result = 0;  // in a reply: msg_len
  std::uint32_t zero = 0;

  // This message's bytes in kNames and kControl.
  [[nodiscard]] std::size_t NameBytes() const {
    return name == kInBuffer
               ? static_cast<std::size_t>(
                     std::clamp<std::int32_t>(name_length, 0, kMaxAddress))
               : 0;
  }
  [[nodiscard]] std::size_t ControlBytes() const {
    return control == kInBuffer ? control_length : 0;
  }
  // The same sizes in a reply to `asked`: the bytes that the kernel filled.
  [[nodiscard]] std::size_t NameBytesOf(const MessageHead& asked) const {
    return std::min(static_cast<std::size_t>(std::max(name_length, 0)),
                    asked.NameBytes());
  }
  [[nodiscard]] std::size_t ControlBytesOf(const MessageHead& asked) const {
    return std::min<std::size_t>(control_length, asked.ControlBytes());
  }
};
static_assert(sizeof(MessageHead) == 64);

// Values of rest_at. The caller passed too many iovecs, so home does too.
inline constexpr std::uint64_t kTooManyVectors = 3;
// More data follows in further calls, which is valid only on a stream.
inline constexpr std::uint64_t kStreamOnly = 4;

// The most control data that the kernel accepts (net.core.optmem_max), and more
// than it ever returns.
inline constexpr std::size_t kMaxControl = 128 << 10;

// struct msghdr as home's kernel receives it, and struct mmsghdr, which appends
// the result.
struct KernelMessage {
  std::uint64_t name = 0;
  std::int32_t name_length = 0;
  std::uint32_t unused = 0;
  std::uint64_t vectors = 0;
  std::uint64_t vector_count = 0;
  std::uint64_t control = 0;
  std::uint64_t control_length = 0;
  std::uint32_t flags = 0;
  std::uint32_t unused_too = 0;
};
static_assert(sizeof(KernelMessage) == 56);
struct KernelMessages {
  KernelMessage message;
  std::uint32_t result = 0;
  std::uint32_t unused = 0;
};
static_assert(sizeof(KernelMessages) == 64);

// Window overhead per message: its head, a struct mmsghdr and two iovecs.
inline constexpr std::size_t kMessageCost =
    sizeof(MessageHead) + sizeof(KernelMessages) + 2 * sizeof(Iovec);

// The remote side's record of a message until the reply arrives.
struct GuestMessage {
  RemoteAddr at{};  // of its struct msghdr
  RemoteAddr name{};
  RemoteAddr control{};
  // The message's data ranges, within CallRequest::ranges.
  std::size_t first_range = 0;
  std::size_t range_count = 0;
  MessageHead head;  // as it was sent
};

constexpr bool IsArray(const Arg& messages) {
  return messages.ref != 0;
}
// recvmsg and recvmmsg write to the headers, and sendmmsg writes the bytes
// sent.
constexpr Direction HeadsDirection(const Arg& messages) {
  return IsArray(messages) || IsOutput(messages.direction) ? Direction::kInOut
                                                           : Direction::kIn;
}
// Returns the index of the call's flags argument.
constexpr std::size_t FlagsArg(const Arg& messages) {
  return IsArray(messages) ? 3 : 2;
}

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_MESSAGES_H_
