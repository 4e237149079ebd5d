// Remote side of marshalling for structs with a variable tail or an embedded
// pointer, and for memory that the kernel may either read or write.
#include <algorithm>
#include <cstring>

#include "supervisor/option_args.h"
#include "supervisor/request_builder.h"

namespace ssi::supervisor {

// An output count may be reduced to fit one call. The kernel then returns less
// at a time, as it would for a smaller buffer.
std::uint64_t RequestBuilder::CountOf(const VariablePart& more,
                                      std::uint64_t most, std::size_t at) {
  auto bytes = request_.data.bytes().subspan(at);
  std::uint64_t count = CountIn(more, bytes);
  if (count > most && more.direction != Direction::kIn) {
    count = most;
    std::memcpy(bytes.data() + more.count_at, &count, more.count_size);
  }
  return count;
}

void RequestBuilder::AddTailed(std::size_t index, const Arg& arg) {
  const VariablePart& more = *arg.more;
  std::size_t before = request_.data.size();
  bool whole = Take(Pointer(index), arg.size, kFiller) == arg.size;
  std::uint64_t most = (more.limit - arg.size) / more.unit;
  std::uint64_t count = whole ? CountOf(more, most, before) : 0;
  std::uint64_t tail = count * more.unit;
  std::uint64_t got = whole && count <= most
                          ? Take(Pointer(index) + arg.size, tail, kFiller)
                          : 0;
  bool missing = IsInput(more.direction) && got < tail;
  if (!whole || missing || !IsUserRange(Pointer(index), arg.size + tail)) {
    request_.data.Shrink(before);
    return Poison(index);
  }
  Entry(index, arg.direction, arg.size + tail, arg.size + got);
}

void RequestBuilder::AddPointing(std::size_t index, const Arg& arg) {
  std::uint64_t length = arg.ref == 0 ? arg.size : request_.args[arg.ref];
  if (length < arg.size || length > kMaxSized) {
    return Poison(index);  // the kernel rejects the length
  }
  std::size_t entry = request_.head.buffer_count;
  TakeEntry(index, arg.direction, length, length);
  if (request_.head.buffer_count > entry) {
    AddPointed(index, *arg.more, entry);
  }
}

// Appends the data that the struct of `entry` points to, and sets that pointer
// to kInBuffer.
void RequestBuilder::AddPointed(std::size_t index, const VariablePart& more,
                                std::size_t entry) {
  // Appending may reallocate the data, so look up the struct each time.
  auto content = [&] {
    return request_.data.bytes().subspan(request_.offset[entry]);
  };
  std::uint64_t pointer = 0;
  std::memcpy(&pointer, content().data() + more.pointer_at, sizeof(pointer));
  if (pointer == 0) {
    return;
  }
  std::uint64_t most = more.limit / more.unit;
  std::uint64_t count = CountOf(more, most, request_.offset[entry]);
  std::uint64_t sent = kInBuffer;
  std::uint64_t length = count * more.unit;
  std::size_t before = request_.data.size();
  if (count > most || !IsUserRange(pointer, length)) {
    sent = count > most ? kUnmapped : kPoison;
  } else if (IsInput(more.direction)) {
    std::uint64_t got = Take(pointer, length, kFiller);
    if (got < length && (more.direction == Direction::kIn || got == 0)) {
      request_.data.Shrink(before);
      sent = kUnmapped;
    }
  }
  std::memcpy(content().data() + more.pointer_at, &sent, sizeof(sent));
  if (sent == kInBuffer) {
    std::size_t part = request_.head.buffer_count;
    Entry(index, more.direction, length, length, 1);
    request_.guest[part] = RemoteAddr{pointer};
  }
}

// Sends the readable prefix in a single call, which is allowed to be short.
void RequestBuilder::AddMemory(std::size_t index, const Arg& arg,
                               std::uint64_t length) {
  SliceRanges(request_.ranges, 0, length, request_.slice);
  std::size_t before = request_.data.size();
  std::size_t got = length == 0 ? 0
                                : memory_.ReadAll(request_.slice,
                                                  request_.data.Append(length));
  request_.data.Shrink(before + got);
  if (got == 0 && length > 0) {
    request_.head.args[index] = kBadVector;
    request_.head.args[arg.ref] = length;
    return;
  }
  request_.head.args[arg.ref] = 1;
  Entry(index, arg.direction, got, got);
}

}  // namespace ssi::supervisor
