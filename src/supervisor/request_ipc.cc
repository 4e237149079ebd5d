// Remote side of marshalling for IPC and keyctl arguments that contain pointers
// or whose size is not in a register.
#include <algorithm>
#include <array>
#include <cstring>

#include "supervisor/calls/keyctls.h"
#include "supervisor/iovec.h"
#include "supervisor/ipc_args.h"
#include "supervisor/request_builder.h"

namespace ssi::supervisor {

// An invalid length or type gives EINVAL before the text is read.
void RequestBuilder::AddMessage(std::size_t index, const Arg& arg) {
  std::uint64_t length = request_.args[arg.ref];
  if (arg.direction == Direction::kOut) {
    if (length <= static_cast<std::uint64_t>(INT64_MAX)) {
      length = std::min<std::uint64_t>(length, arg.limit);
      request_.head.args[arg.ref] = length;
    } else {
      length = 0;
    }
    if (!IsUserRange(Pointer(index), kMessageType)) {
      return Refuse(index);
    }
    return Entry(index, Direction::kOut, kMessageType + length, 0);
  }
  auto type = ReadValue<std::int64_t>(Pointer(index));
  if (!type) {
    return Poison(index);
  }
  if (length > arg.limit || *type < 1) {
    length = 0;
    request_.head.args[arg.ref] = ~std::uint64_t{0};
  }
  TakeEntry(index, Direction::kIn, kMessageType + length,
            kMessageType + length);
}

// A short array is padded with values that the kernel rejects (ERANGE).
void RequestBuilder::AddSemaphores(std::size_t index, const Arg& arg) {
  if (arg.direction == Direction::kOut) {
    if (!IsUserRange(Pointer(index), 0)) {
      return Refuse(index);
    }
    return Entry(index, Direction::kOut, kSemaphoresSize, 0);
  }
  TakeEntry(index, Direction::kIn, kSemaphoresSize, 2, kNoSemaphore);
}

void RequestBuilder::AddSigevent(std::size_t index) {
  auto event =
      ReadValue<std::array<std::uint64_t, kSigeventSize / 8>>(Pointer(index));
  if (!event) {
    return Poison(index);
  }
  std::optional<std::array<std::byte, kCookieSize>> cookie;
  if (HasCookie(std::as_bytes(std::span(*event)))) {
    std::uint64_t& value = event->front();  // sigev_value
    cookie = ReadValue<std::array<std::byte, kCookieSize>>(value);
    value = cookie ? kInBuffer : kUnmapped;
  }
  request_.data.Append(std::as_bytes(std::span(*event)));
  Entry(index, Direction::kIn, kSigeventSize, kSigeventSize);
  if (cookie) {
    request_.data.Append(*cookie);
    Entry(index, Direction::kIn, kCookieSize, kCookieSize, 1);
  }
}

void RequestBuilder::AddCountedBy(std::size_t index, const Arg& arg) {
  auto sent = request_.head.Buffers();
  const auto* counter =
      std::ranges::find(sent, arg.ref, &BufferEntry::arg).base();
  std::uint32_t count = arg.limit + 1;
  if (counter != sent.data() + sent.size()) {
    auto at =
        request_.offset.at(static_cast<std::size_t>(counter - sent.data()));
    std::memcpy(&count, request_.data.bytes().data() + at + arg.size,
                sizeof count);
  }
  if (count > arg.limit) {
    return Poison(index);  // the kernel fails before using it
  }
  if (arg.direction == Direction::kOut) {
    return Entry(index, Direction::kOut, count, 0);
  }
  TakeEntry(index, Direction::kIn, count, count);
}

// Gathers the payload and sends the call as KEYCTL_INSTANTIATE.
void RequestBuilder::AddKeyVector(std::size_t index, const Arg& arg) {
  constexpr std::uint64_t kInstantiate = 12;
  std::uint64_t count = request_.args[arg.ref];
  std::vector<GuestRange> ranges;
  if (count > kMaxVectors ||
      ReadVectors(memory_, RemoteAddr{Pointer(index)}, count, ranges) < count) {
    return Poison(index);
  }
  std::uint64_t size = 0;
  for (const GuestRange& range : ranges) {
    size += std::min<std::uint64_t>(range.length, rows::kMaxKeyPayload + 1);
  }
  if (size > rows::kMaxKeyPayload) {
    request_.head.args[arg.ref] = kMaxVectors + 1;  // EINVAL, as natively
    return Poison(index);
  }
  std::size_t before = request_.data.size();
  if (memory_.ReadAll(ranges, request_.data.Append(size)) < size) {
    request_.data.Shrink(before);
    return Poison(index);
  }
  request_.head.args[0] = kInstantiate;
  request_.head.args[arg.ref] = size;
  Entry(index, Direction::kIn, size, size);
}

// Sends both buffers as one: the name with its NUL, then the other info.
void RequestBuilder::AddKdf(std::size_t index) {
  auto params = ReadValue<KdfParams>(Pointer(index));
  if (!params) {
    return Poison(index);
  }
  std::array<std::byte, kMaxKdfName> name{};
  std::array<std::byte, kMaxKdfOther> other{};
  auto named =
      std::span(name).first(memory_.Read(RemoteAddr{params->name}, name));
  auto end = std::ranges::find(named, std::byte{0});
  std::size_t more = std::min(params->other_size, kMaxKdfOther);
  bool whole = end != named.end() && params->other_size <= kMaxKdfOther &&
               memory_.Read(RemoteAddr{params->other},
                            std::span(other).first(more)) == more;
  if (params->name != 0) {
    params->name = whole ? kInBuffer : kUnmapped;
  }
  params->other = whole && more > 0 ? kInBuffer : 0;
  request_.data.Append(std::as_bytes(std::span(&*params, 1)));
  Entry(index, Direction::kIn, sizeof(KdfParams), sizeof(KdfParams));
  if (whole) {
    auto length = static_cast<std::size_t>(end - named.begin()) + 1;
    request_.data.Append(named.first(length));
    request_.data.Append(std::span(other).first(more));
    Entry(index, Direction::kIn, length + more, length + more, 1);
  }
}

// Adds the iovecs for the other process, skipping the bytes already
// transferred.
void RequestBuilder::AddRemainingTargetVectors(std::size_t index,
                                               const Arg& arg) {
  std::uint64_t count =
      std::min<std::uint64_t>(request_.args[arg.ref], kMaxVectors);
  std::vector<GuestRange> ranges;
  ReadVectors(memory_, RemoteAddr{Pointer(index)}, count, ranges);
  std::vector<Iovec> rest;
  std::uint64_t done = request_.pieces.done();
  for (const GuestRange& range : ranges) {
    std::uint64_t skipped = std::min(done, range.length);
    done -= skipped;
    if (range.length > skipped) {
      rest.push_back({Raw(range.address) + skipped, range.length - skipped});
    }
  }
  auto bytes = std::as_bytes(std::span(rest));
  request_.data.Append(bytes);
  request_.head.args[arg.ref] = rest.size();
  Entry(index, Direction::kIn, bytes.size(), bytes.size());
}

}  // namespace ssi::supervisor
