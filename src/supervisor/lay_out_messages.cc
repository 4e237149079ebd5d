// Home side of marshalling for socket messages. Rebuilds each msghdr from
// validated lengths, with pointers into the window.
#include <algorithm>
#include <cstring>

#include "supervisor/iovec.h"
#include "supervisor/layout.h"

namespace ssi::supervisor {

namespace {

template <typename T>
T ReadAt(std::span<const std::byte> window, std::size_t at) {
  T value;
  std::memcpy(&value, window.subspan(at, sizeof value).data(), sizeof value);
  return value;
}
template <typename T>
void WriteAt(std::span<std::byte> window, std::size_t at, const T& value) {
  std::memcpy(window.subspan(at, sizeof value).data(), &value, sizeof value);
}

std::size_t SizeOfHeader(const Arg& messages) {
  return IsArray(messages) ? sizeof(KernelMessages) : sizeof(KernelMessage);
}

// Whether the peer sent a valid `rest_at`. A negative length is left for the
// kernel to reject.
bool RestIsAllowed(const MessageHead& head) {
  bool length = head.rest_length <= kMaxRwCount ||
                static_cast<std::int64_t>(head.rest_length) < 0;
  return head.rest_at == 0 || head.rest_at == kTooManyVectors ||
         head.rest_at == kStreamOnly || (IsBadPointer(head.rest_at) && length);
}

}  // namespace

bool Layout::TakePointer(SharedPart& part, std::size_t length,
                         std::uint64_t& pointer) {
  if (pointer != kInBuffer) {
    return pointer == 0 || IsBadPointer(pointer);
  }
  if (length > part.left) {
    return false;
  }
  pointer = part.at;
  part.at += length;
  part.left -= length;
  return true;
}

Result<Layout::SharedPart> Layout::PlacePart(std::size_t index, const Arg& arg,
                                             std::uint8_t part,
                                             std::uint64_t empty) {
  auto entry = Find(index, part);
  if (!entry) {
    return SharedPart{empty, 0};
  }
  const BufferEntry& buffer = request_.head.buffers[*entry];
  bool data = part == kMessageData;
  bool both = data && IsOutput(arg.direction) &&
              buffer.direction == Direction::kInOut;  // MSG_TRUNC
  if (buffer.direction != arg.direction && !both) {
    return Refuse(index);
  }
  Arg placed = arg;
  placed.overlong = data ? Overlong::kPieces : Overlong::kRefuse;
  SSI_ASSIGN(std::uint64_t at, Fill(*entry, buffer.length, kAlign, placed));
  return SharedPart{at, buffer.length};
}

Status Layout::PlaceMessages(std::size_t index, const Arg& arg,
                             std::size_t entry) {
  auto heads = BytesOf(entry);
  std::size_t count = heads.size() / sizeof(MessageHead);
  std::uint64_t asked = IsArray(arg) ? request_.head.args[arg.ref] : 1;
  if (heads.size() % sizeof(MessageHead) != 0 || count == 0 || count != asked ||
      count > kMaxVectors) {
    return Refuse(index);
  }
  SSI_ASSIGN(std::uint64_t at, Fill(entry, heads.size(), kAlign, arg));
  SSI_ASSIGN(SharedPart names, PlacePart(index, arg, kNames, at));
  SSI_ASSIGN(SharedPart control, PlacePart(index, arg, kControl, at));
  SSI_ASSIGN(SharedPart data, PlacePart(index, arg, kMessageData, at));
  std::size_t size = SizeOfHeader(arg);
  SSI_ASSIGN(std::uint32_t headers, Reserve(count * size, kAlign, true));
  SSI_ASSIGN(std::uint32_t vectors,
             Reserve(count * 2 * sizeof(Iovec), kAlign, true));
  for (std::size_t i = 0; i < count; ++i) {
    auto head = ReadAt<MessageHead>(heads, i * sizeof(MessageHead));
    std::uint64_t bytes = kInBuffer;
    KernelMessage made{.name = head.name,
                       .name_length = head.name_length,
                       .control = head.control,
                       .control_length = head.control_length,
                       .flags = head.flags};
    if (!RestIsAllowed(head) ||
        !TakePointer(names, head.NameBytes(), made.name) ||
        !TakePointer(control, head.ControlBytes(), made.control) ||
        !TakePointer(data, head.data_length, bytes)) {
      return Refuse(index);
    }
    bool too_many = head.rest_at == kTooManyVectors;
    std::size_t vector = vectors + i * 2 * sizeof(Iovec);
    made.vectors = too_many ? kUnmapped : address_ + vector;
    made.vector_count = too_many                     ? kMaxVectors + 1
                        : IsBadPointer(head.rest_at) ? 2
                                                     : 1;
    WriteAt(window_, vector, Iovec{bytes, head.data_length});
    WriteAt(window_, vector + sizeof(Iovec),
            Iovec{head.rest_at, head.rest_length});
    WriteAt(window_, headers + i * size, made);
    call_.needs_stream = call_.needs_stream || head.rest_at == kStreamOnly;
  }
  if (names.left + control.left + data.left != 0) {
    return Refuse(index);
  }
  call_.args[index] = address_ + headers;
  call_.message_headers = headers;
  return {};
}

namespace {

// A part of which each message filled only a prefix of its share. Compacts
// those prefixes for sending.
class FilledPart {
 public:
  FilledPart(const LaidOutCall& call, std::uint8_t part) {
    for (std::size_t i = 0; i < call.buffer_count; ++i) {
      if (call.buffers[i].arg == 1 && call.buffers[i].part == part) {
        entry_ = call.buffers[i];
        begin_ = call.offsets[i];
      }
    }
    next_ = begin_;
  }

  // The next message had `room` bytes and filled `filled` of them. Both values
  // come from the window and are untrusted.
  void Take(std::span<std::byte> window, std::size_t room, std::size_t filled) {
    room = std::min(room, begin_ + entry_.length - next_);
    auto from = window.subspan(next_, std::min(room, filled));
    std::memmove(window.subspan(begin_ + size_).data(), from.data(),
                 from.size());
    size_ += from.size();
    next_ += room;
  }
  void AddTo(std::span<std::byte> window, CallReply& reply) const {
    if (size_ > 0) {
      std::size_t at = reply.head.buffer_count++;
      reply.head.buffers[at] = entry_;
      reply.head.buffers[at].length = static_cast<std::uint32_t>(size_);
      reply.parts[at] = window.subspan(begin_, size_);
    }
  }
  [[nodiscard]] std::size_t begin() const { return begin_; }

 private:
  BufferEntry entry_;
  std::size_t begin_ = 0;
  std::size_t next_ = 0;
  std::size_t size_ = 0;
};

}  // namespace

void CollectMessages(const LaidOutCall& call, std::int64_t result,
                     std::span<std::byte> window, CallReply& reply) {
  const Arg& arg = call.row->args[1];
  bool receives = IsOutput(arg.direction);
  if (result < 0 || (!IsArray(arg) && !receives)) {
    return;
  }
  std::uint64_t count =
      IsArray(arg)
          ? std::min(static_cast<std::uint64_t>(result), call.args[arg.ref])
          : 1;
  FilledPart heads(call, kHeads);
  FilledPart names(call, kNames);
  FilledPart control(call, kControl);
  FilledPart data(call, kMessageData);
  for (std::size_t i = 0; i < count; ++i) {
    std::size_t at = heads.begin() + i * sizeof(MessageHead);
    auto head = ReadAt<MessageHead>(window, at);
    std::size_t header = call.message_headers + i * SizeOfHeader(arg);
    auto made = ReadAt<KernelMessage>(window, header);
    std::uint64_t length =
        IsArray(arg)
            ? ReadAt<std::uint32_t>(window, header + sizeof(KernelMessage))
            : static_cast<std::uint64_t>(result);
    if (receives) {
      names.Take(window, head.NameBytes(),
                 static_cast<std::size_t>(std::max(made.name_length, 0)));
      control.Take(window, head.ControlBytes(), made.control_length);
      data.Take(window, head.data_length, length);
    }
    head.data_length = std::min(head.data_length, length);
    head.name_length = made.name_length;
    head.control_length = made.control_length;
    head.flags = made.flags;
    head.result = static_cast<std::uint32_t>(length);
    WriteAt(window, at, head);
    heads.Take(window, sizeof head, sizeof head);
  }
  heads.AddTo(window, reply);
  names.AddTo(window, reply);
  control.AddTo(window, reply);
  data.AddTo(window, reply);
}

}  // namespace ssi::supervisor
