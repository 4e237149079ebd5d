// Remote side of marshalling for socket messages, after the call: copies the
// output of home's kernel into each message.
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>

#include "supervisor/reply_writer.h"

namespace ssi::supervisor {

namespace {

MessageHead HeadAt(std::span<const std::byte> heads, std::size_t i) {
  MessageHead head;
  std::memcpy(&head, heads.subspan(i * sizeof head).data(), sizeof head);
  return head;
}

// Returns the fds received in control data.
std::vector<int> DescriptorsIn(std::span<const std::byte> control) {
  constexpr int kScmPidfd = 4;
  std::vector<int> fds;
  while (control.size() >= sizeof(cmsghdr)) {
    cmsghdr header{};
    std::memcpy(&header, control.data(), sizeof header);
    std::size_t length = std::min(header.cmsg_len, control.size());
    bool has =
        header.cmsg_level == SOL_SOCKET &&
        (header.cmsg_type == SCM_RIGHTS || header.cmsg_type == kScmPidfd);
    for (std::size_t at = sizeof header; has && at + sizeof(int) <= length;
         at += sizeof(int)) {
      int fd = -1;
      std::memcpy(&fd, control.subspan(at).data(), sizeof fd);
      fds.push_back(fd);
    }
    if (length < sizeof header) {
      break;
    }
    control = control.subspan(std::min(CMSG_ALIGN(length), control.size()));
  }
  return fds;
}

}  // namespace

std::span<const std::byte> ReplyWriter::PartOf(std::uint8_t part) const {
  for (const Match& match : std::span(matches_).first(match_count_)) {
    const BufferEntry& asked = request_.head.buffers[match.index];
    if (asked.arg == 1 && asked.part == part) {
      return match.bytes;
    }
  }
  return {};
}

// Checks that no message exceeds its requested size, and that the sizes add up
// to the data received.
Status ReplyWriter::CheckMessages() const {
  const Arg& arg = executed_.args[1];
  std::int64_t result = reply_.head.result;
  auto heads = PartOf(kHeads);
  std::size_t count = heads.size() / sizeof(MessageHead);
  std::uint64_t made = result < 0 ? 0 : 1;
  if (IsArray(arg) && result >= 0) {
    made = static_cast<std::uint64_t>(result);
  }
  bool told = IsArray(arg) || IsOutput(arg.direction);
  bool right = heads.size() % sizeof(MessageHead) == 0 &&
               count <= request_.messages.size() && count == (told ? made : 0);
  std::size_t names = 0;
  std::size_t control = 0;
  std::size_t data = 0;
  for (std::size_t i = 0; right && i < count; ++i) {
    const MessageHead& asked = request_.messages[i].head;
    MessageHead got = HeadAt(heads, i);
    names += got.NameBytesOf(asked);
    control += got.ControlBytesOf(asked);
    data += got.data_length;
    right = got.data_length <= asked.data_length;
  }
  if (IsOutput(arg.direction)) {
    right = right && names == PartOf(kNames).size() &&
            control == PartOf(kControl).size() &&
            data == PartOf(kMessageData).size();
  }
  return right ? Status{}
               : Fail(ErrorCode::kProtocol, "the reply to {} has {} messages",
                      executed_.name, count);
}

bool ReplyWriter::WriteField(const GuestMessage& message, std::size_t at,
                             std::span<const std::byte> bytes) {
  return memory_.Write(message.at + at, bytes) == bytes.size();
}

// Writes in recvmsg's order: data, control data, address, header fields.
bool ReplyWriter::WriteReceived(const GuestMessage& message,
                                const MessageHead& got, const Received& bytes) {
  auto ranges = std::span<const GuestRange>(request_.ranges)
                    .subspan(message.first_range, message.range_count);
  SliceRanges(ranges, 0, bytes.data.size(), request_.slice);
  bool written =
      memory_.WriteAll(request_.slice, bytes.data) == bytes.data.size() &&
      memory_.Write(message.control, bytes.control) == bytes.control.size() &&
      memory_.Write(message.name, bytes.name) == bytes.name.size();
  bool named = Raw(message.name) != 0;
  return written &&
         (!named || WriteField(message, offsetof(KernelMessage, name_length),
                               BytesOf(got.name_length))) &&
         WriteField(message, offsetof(KernelMessage, flags),
                    BytesOf(got.flags)) &&
         WriteField(message, offsetof(KernelMessage, control_length),
                    BytesOf(got.control_length));
}

CallResult ReplyWriter::DeliverMessages() {
  const Arg& arg = executed_.args[1];
  auto heads = PartOf(kHeads);
  Received left{PartOf(kNames), PartOf(kControl), PartOf(kMessageData)};
  std::size_t count = heads.size() / sizeof(MessageHead);
  std::size_t done = 0;
  CallResult out;
  for (bool written = true; done < count; ++done) {
    const GuestMessage& message = request_.messages[done];
    MessageHead got = HeadAt(heads, done);
    if (IsOutput(arg.direction)) {
      Received bytes{TakeFirst(left.name, got.NameBytesOf(message.head)),
                     TakeFirst(left.control, got.ControlBytesOf(message.head)),
                     TakeFirst(left.data, got.data_length)};
      written = WriteReceived(message, got, bytes);
      if (!written) {
        out.undo.close = DescriptorsIn(bytes.control);
      }
    }
    if (IsArray(arg)) {
      written = written &&
                WriteField(message, sizeof(KernelMessage), BytesOf(got.result));
    }
    if (!written) {
      break;
    }
  }
  std::int64_t result = done < count ? -EFAULT : reply_.head.result;
  if (IsArray(arg)) {
    request_.messages_done += static_cast<std::uint32_t>(done);
    out.more = done == count && result > 0 && MoreMessages(heads);
    out.value = request_.messages_done > 0 ? request_.messages_done : result;
    return out;
  }
  out.value = result;
  if (request_.pieces.total() > 0) {
    out.more = request_.pieces.Advance(result, ContinuesReading());
    out.value = request_.pieces.Result();
  }
  return out;
}

// Mirrors the kernel's loops: continues if all messages so far were completed
// and more remain.
bool ReplyWriter::MoreMessages(std::span<const std::byte> heads) const {
  const Arg& arg = executed_.args[1];
  std::size_t count = heads.size() / sizeof(MessageHead);
  bool all = count == request_.messages.size();
  if (IsInput(arg.direction)) {
    const MessageHead& last = request_.messages.back().head;
    return all && request_.more_messages && last.rest_at == 0 &&
           HeadAt(heads, count - 1).data_length == last.data_length;
  }
  auto asked =
      std::min(static_cast<std::uint32_t>(request_.args[arg.ref]), kMaxVectors);
  bool waits = (request_.args[3] & (MSG_WAITFORONE | MSG_DONTWAIT)) == 0;
  bool urgent = (HeadAt(heads, count - 1).flags & MSG_OOB) != 0;
  return request_.messages_done < asked && !urgent && !TimeIsUp() &&
         (waits || all);
}

// recvmmsg checks its timeout after each message, and has written back the
// remaining time.
bool ReplyWriter::TimeIsUp() const {
  for (const Match& match : std::span(matches_).first(match_count_)) {
    if (request_.head.buffers[match.index].arg == 4) {
      return std::ranges::all_of(match.bytes,
                                 [](std::byte b) { return b == std::byte{0}; });
    }
  }
  return false;
}

}  // namespace ssi::supervisor
