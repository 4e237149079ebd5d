// Remote side of marshalling for socket messages, before the call: builds one
// request with as many messages as fit in home's window.
//
// The kernel checks each message in this order: header (EFAULT), address
// (EINVAL, EFAULT), iovec count (EMSGSIZE), iovecs (EFAULT, EINVAL), control
// data (ENOBUFS, EFAULT), data. A bad item is replaced by a substitute in which
// home's kernel finds the same error.
#include <sys/socket.h>

#include <algorithm>
#include <limits>

#include "supervisor/iovec.h"
#include "supervisor/messages.h"
#include "supervisor/request_builder.h"

namespace ssi::supervisor {

namespace {

// Window space for all messages of a call. This leaves a page for alignment.
constexpr std::size_t kMessagesRoom = kMaxCallData;

std::size_t CostOf(const MessageHead& head) {
  return kMessageCost + head.NameBytes() + head.ControlBytes() +
         head.data_length;
}

}  // namespace

void RequestBuilder::AddMessages(std::size_t index, const Arg& arg) {
  std::uint64_t left = 1;
  if (IsArray(arg)) {
    auto count = static_cast<std::uint32_t>(request_.args[arg.ref]);
    left = std::min(count, kMaxVectors) - request_.messages_done;
  }
  std::size_t size =
      IsArray(arg) ? sizeof(KernelMessages) : sizeof(KernelMessage);
  std::uint64_t at = Pointer(index) + request_.messages_done * size;
  request_.messages.clear();
  request_.ranges.clear();
  request_.more_messages = false;
  std::size_t room = kMessagesRoom;
  for (; left > 0; --left, at += size) {
    std::size_t ranges = request_.ranges.size();
    auto message = ReadMessage(at, arg.direction);
    if (!message) {
      break;  // the kernel stops there, too
    }
    std::size_t cost = CostOf(message->head);
    if (cost > room && !request_.messages.empty()) {
      request_.ranges.resize(ranges);
      request_.more_messages = true;
      break;
    }
    if (!IsArray(arg)) {
      request_.pieces = PieceCursor(message->head.data_length, arg.direction);
    }
    if (cost > room) {
      message->head.data_length -= cost - room;
      message->head.rest_at = IsInput(arg.direction) ? kStreamOnly : 0;
      request_.pieces.LimitNext(message->head.data_length);
      cost = room;
    }
    room -= cost;
    request_.messages.push_back(*message);
  }
  if (!request_.messages.empty()) {
    SendMessages(index, arg);
  } else if (left > 0) {
    Poison(index);
  } else {
    request_.head.args[index] = 0;  // no messages were requested
  }
  if (IsArray(arg)) {
    request_.head.args[arg.ref] =
        left > 0 && request_.messages.empty() ? 1 : request_.messages.size();
    if (IsOutput(arg.direction)) {
      request_.head.args[FlagsArg(arg)] = FlagsOfNext();
    }
  }
}

// By default recvmmsg waits for every message. Here each forwarded call waits
// only for the first, because the kernel would record a later interruption as a
// socket error.
std::uint64_t RequestBuilder::FlagsOfNext() const {
  std::uint64_t flags = request_.args[3];
  bool only_one = (flags & MSG_WAITFORONE) != 0 && request_.messages_done > 0;
  return flags | MSG_WAITFORONE | (only_one ? MSG_DONTWAIT : 0);
}

std::optional<GuestMessage> RequestBuilder::ReadMessage(std::uint64_t at,
                                                        Direction direction) {
  auto header = ReadValue<KernelMessage>(at);
  if (!header) {
    return std::nullopt;
  }
  GuestMessage message;
  message.at = RemoteAddr{at};
  message.name = RemoteAddr{header->name};
  message.control = RemoteAddr{header->control};
  message.first_range = request_.ranges.size();
  MessageHead& head = message.head;
  head.flags = header->flags;
  head.name = header->name == 0 ? 0 : kInBuffer;
  head.name_length = header->name_length;
  head.control = header->control == 0 ? 0 : kInBuffer;
  head.control_length = header->control_length;
  if (head.control_length > kMaxControl) {
    if (IsOutput(direction)) {
      head.control_length = kMaxControl;
    } else {
      head.control = kUnmapped;
    }
  }
  if (header->vector_count > kMaxVectors) {
    head.rest_at = kTooManyVectors;
  } else {
    ReadMessageVectors(*header, head);
  }
  message.range_count = request_.ranges.size() - message.first_range;
  return message;
}

void RequestBuilder::ReadMessageVectors(const KernelMessage& header,
                                        MessageHead& head) {
  std::size_t first = request_.ranges.size();
  std::size_t read = ReadVectors(memory_, RemoteAddr{header.vectors},
                                 header.vector_count, request_.ranges);
  bool good = read == header.vector_count;
  std::uint64_t total = 0;
  for (GuestRange& range : std::span(request_.ranges).subspan(first)) {
    if (range.length > std::numeric_limits<std::int64_t>::max()) {
      head.rest_at = kUnmapped;  // EINVAL
      head.rest_length = range.length;
      request_.ranges.resize(first);
      return;
    }
    good = good && IsUserRange(Raw(range.address), range.length);
    range.length = std::min(range.length, kMaxRwCount - total);
    total += range.length;
  }
  if (!good) {
    head.rest_at = kPoison;
    head.rest_length = 1;
    request_.ranges.resize(first);
    return;
  }
  head.data_length = total;
}

void RequestBuilder::SendMessages(std::size_t index, const Arg& arg) {
  auto flags = static_cast<std::uint32_t>(request_.args[FlagsArg(arg)]);
  std::size_t names = 0;
  std::size_t control = 0;
  for (GuestMessage& message : request_.messages) {
    names += TakePart(arg, message.name, message.head.NameBytes(),
                      message.head.name);
  }
  AddPart(index, arg.direction, names, kNames);
  for (GuestMessage& message : request_.messages) {
    control += TakePart(arg, message.control, message.head.ControlBytes(),
                        message.head.control);
  }
  AddPart(index, arg.direction, control, kControl);
  // With MSG_TRUNC some sockets count the bytes without writing the buffer,
  // while others return the message's full length.
  Direction direction = arg.direction;
  if (IsOutput(direction) && (flags & MSG_TRUNC) != 0) {
    direction = Direction::kInOut;
    request_.pieces = PieceCursor();
  }
  std::size_t data = 0;
  for (GuestMessage& message : request_.messages) {
    TakeMessageData(message, direction);
    data += message.head.data_length;
  }
  AddPart(index, direction, data, kMessageData);
  for (const GuestMessage& message : request_.messages) {
    request_.data.Append(std::as_bytes(std::span(&message.head, 1)));
  }
  std::size_t heads = request_.messages.size() * sizeof(MessageHead);
  Entry(index, HeadsDirection(arg), heads, heads, kHeads);
}

void RequestBuilder::AddPart(std::size_t index, Direction direction,
                             std::size_t length, std::uint8_t part) {
  if (length > 0) {
    Entry(index, direction, length, length, part);
  }
}

// Returns how many bytes of an address or of control data go into the request:
// all, or none if they are unreadable.
std::size_t RequestBuilder::TakePart(const Arg& arg, RemoteAddr at,
                                     std::size_t length,
                                     std::uint64_t& pointer) {
  if (length == 0 || !IsInput(arg.direction)) {
    return length;
  }
  std::size_t before = request_.data.size();
  if (Take(Raw(at), length, std::byte{0}) < length) {
    request_.data.Shrink(before);
    pointer = kUnmapped;
    return 0;
  }
  return length;
}

void RequestBuilder::TakeMessageData(GuestMessage& message,
                                     Direction direction) {
  std::uint64_t length = message.head.data_length;
  auto ranges = std::span<const GuestRange>(request_.ranges)
                    .subspan(message.first_range, message.range_count);
  SliceRanges(ranges, 0, length, request_.slice);
  std::size_t got = length;
  if (IsOutput(direction)) {
    got = memory_.AllWritable(request_.slice);
  }
  if (IsInput(direction)) {
    std::size_t before = request_.data.size();
    got = std::min(
        got, memory_.ReadAll(request_.slice, request_.data.Append(length)));
    request_.data.Shrink(before + got);
  }
  if (got < length) {
    message.head.data_length = got;
    message.head.rest_at = kUnmapped;
    message.head.rest_length = length - got;
  }
}

}  // namespace ssi::supervisor
