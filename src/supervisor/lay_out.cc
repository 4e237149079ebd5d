// Home side of marshalling: places a request in the window and collects the
// reply from it.
#include <sys/syscall.h>

#include <algorithm>
#include <cstring>
#include <optional>

#include "base/check.h"
#include "supervisor/args.h"
#include "supervisor/iovec.h"
#include "supervisor/ipc_args.h"
#include "supervisor/layout.h"
#include "supervisor/option_args.h"
#include "supervisor/shared_memory.h"

namespace ssi::supervisor {

std::optional<std::size_t> Layout::Find(std::size_t index,
                                        std::uint8_t part) const {
  auto entries = request_.head.Buffers();
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (entries[i].arg == index && entries[i].part == part) {
      return i;
    }
  }
  return std::nullopt;
}

std::span<const std::byte> Layout::BytesOf(std::size_t entry) const {
  auto entries = request_.head.Buffers();
  std::size_t offset = 0;
  for (const BufferEntry& before : entries.first(entry)) {
    offset += IsInput(before.direction) ? before.length : 0;
  }
  bool in = IsInput(entries[entry].direction);
  return request_.data.subspan(offset, in ? entries[entry].length : 0);
}

Result<std::uint32_t> Layout::Reserve(std::size_t room, std::size_t align,
                                      bool clear) {
  std::size_t pad = (align - (address_ + used_) % align) % align;
  if (pad > window_.size() - used_ || room > window_.size() - used_ - pad) {
    return Fail(ErrorCode::kInvalid, "{} needs a larger window than {} bytes",
                call_.row->name, window_.size());
  }
  std::size_t at = used_ + pad;
  used_ = at + room;
  if (clear) {
    std::ranges::fill(window_.subspan(at, room), std::byte{0});
  }
  return static_cast<std::uint32_t>(at);
}

Result<std::uint64_t> Layout::Fill(std::size_t entry, std::size_t room,
                                   std::size_t align, const Arg& arg) {
  bool bulk = arg.overlong == Overlong::kPieces;
  auto placed = Reserve(room, align, !bulk);
  if (!placed && align > kAlign) {
    placed = Reserve(room, kAlign, !bulk);  // fall back to less alignment
  }
  SSI_ASSIGN(std::uint32_t at, std::move(placed));
  if (arg.kind == ArgKind::kSemaphores) {
    std::ranges::fill(window_.subspan(at, room), kNoSemaphore);
  }
  std::ranges::copy(BytesOf(entry), window_.subspan(at).begin());
  std::size_t i = call_.buffer_count++;
  call_.buffers[i] = request_.head.buffers[entry];
  call_.offsets[i] = at;
  call_.rules[i] = arg.rule;
  // For kCountedBy, `size` is a field's offset and the result counts bytes.
  call_.units[i] = arg.kind == ArgKind::kCountedBy ? 1 : arg.size;
  ++consumed_;
  return address_ + at;
}

Status Layout::CheckText(const Arg& arg,
                         std::span<const std::byte> bytes) const {
  // The string must end in its only NUL, or be too long for the kernel to look
  // for one.
  auto nul = std::ranges::find(bytes, std::byte{0});
  bool terminated = nul != bytes.end() && nul + 1 == bytes.end();
  if (bytes.size() > arg.limit ||
      (!terminated && (nul != bytes.end() || bytes.size() != arg.limit))) {
    return Fail(ErrorCode::kProtocol, "a string of {} bytes", bytes.size());
  }
  return {};
}

// The kernel trusts the count that the other argument points to.
Status Layout::CheckCounted(const Arg& arg, const BufferEntry& entry) const {
  if (entry.length > arg.limit) {
    return Fail(ErrorCode::kProtocol, "a buffer of {} bytes", entry.length);
  }
  auto counter = Find(arg.ref, 0);
  if (!counter) {
    return {};  // NULL or bad: the kernel stops there
  }
  std::uint32_t count = 0;
  std::size_t at = arg.kind == ArgKind::kCountedBy ? arg.size : 0;
  auto bytes = BytesOf(*counter);
  if (bytes.size() < at + sizeof(count)) {
    return Fail(ErrorCode::kProtocol, "a counter of {} bytes", bytes.size());
  }
  std::memcpy(&count, bytes.data() + at, sizeof(count));
  std::uint64_t unit = arg.kind == ArgKind::kValue ? arg.size : 1;
  if (count * unit > entry.length) {
    return Fail(ErrorCode::kProtocol, "{} bytes in a buffer of {}",
                count * unit, entry.length);
  }
  return {};
}

// The kernel trusts the count in the struct.
bool Layout::IsTailed(const Arg& arg, const BufferEntry& entry,
                      std::span<const std::byte> bytes) {
  const VariablePart& more = *arg.more;
  if (entry.length < arg.size || entry.length > more.limit) {
    return false;
  }
  std::uint64_t tail = entry.length - arg.size;
  return tail % more.unit == 0 && CountIn(more, bytes) == tail / more.unit;
}

Status Layout::CheckLength(const Arg& arg, const BufferEntry& entry,
                           std::span<const std::byte> bytes) const {
  const CallArgs& args = request_.head.args;
  bool right = false;
  switch (arg.kind) {
    case ArgKind::kPath:
    case ArgKind::kString:
      return CheckText(arg, bytes);
    case ArgKind::kStruct:
      right = entry.length == arg.size;
      break;
    case ArgKind::kArray:
    case ArgKind::kBits: {
      Extent extent = ExtentOf(arg, args);
      right = !extent.refused && entry.length == extent.bytes &&
              extent.length == args[arg.ref];
      break;
    }
    case ArgKind::kData:
      right = entry.length == args[arg.ref] && entry.length <= kMaxCallData;
      break;
    case ArgKind::kVector:
      right = entry.length <= kMaxCallData;
      break;
    case ArgKind::kSized:
      right = entry.length >= 4 && entry.length <= kMaxSized;
      break;
    case ArgKind::kHandle:
      right = entry.length >= 8 && entry.length <= kMaxHandle;
      break;
    case ArgKind::kCapData:
      right = entry.length == 12 || entry.length == 24;
      break;
    case ArgKind::kSigsetPair:
      right = entry.length == 16;
      break;
    case ArgKind::kCounted:
    case ArgKind::kValue:
    case ArgKind::kCountedBy:
      return CheckCounted(arg, entry);
    case ArgKind::kTailed:
      right = IsTailed(arg, entry, bytes);
      break;
    case ArgKind::kPointing:
      right = entry.length >= arg.size && entry.length <= kMaxSized &&
              entry.length == (arg.ref == 0 ? arg.size : args[arg.ref]);
      break;
    case ArgKind::kMessages:
      right = true;  // PlaceMessages validates it
      break;
    case ArgKind::kMessage: {
      // A message that is too long for the kernel is sent without its text.
      std::uint64_t text = args[arg.ref];
      bool refused = text > static_cast<std::uint64_t>(INT64_MAX);
      right = entry.length == kMessageType + (refused ? 0 : text) &&
              (refused || text <= arg.limit);
      break;
    }
    case ArgKind::kSemaphores:
      right = entry.length == kSemaphoresSize;
      break;
    case ArgKind::kSigevent:
      right = entry.length == kSigeventSize;
      break;
    case ArgKind::kKdf:
      right = entry.length == sizeof(KdfParams);
      break;
    default:
      break;
  }
  return right ? Status{} : Refuse(entry.arg);
}

// Returns the most bytes that the kernel may access through this pointer.
std::size_t Layout::RoomFor(const Arg& arg, std::size_t length) {
  switch (arg.kind) {
    case ArgKind::kSized:
      return kMaxSized;
    case ArgKind::kHandle:
      return kMaxHandle;
    case ArgKind::kCapData:
      return 24;
    case ArgKind::kStruct:
    case ArgKind::kTailed:
    case ArgKind::kPointing:
    case ArgKind::kValue:
    case ArgKind::kCounted:  // lsm_get_self_attr may read a whole lsm_ctx
      return std::max(length, kStructRoom);
    default:
      return length;
  }
}

Status Layout::PlaceVector(std::size_t index, const Arg& arg,
                           std::size_t entry) {
  SSI_ASSIGN(std::uint32_t at, Reserve(sizeof(Iovec), kAlign, true));
  std::size_t length = request_.head.buffers[entry].length;
  // The kernel keeps the pages passed to vmsplice, so they must hold nothing
  // else.
  bool whole_pages =
      length >= kMinDirectIoSize || arg.overlong == Overlong::kTruncate;
  SSI_ASSIGN(std::uint64_t data,
             Fill(entry, length, whole_pages ? kDataAlign : kAlign, arg));
  Iovec iovec{data, length};
  std::memcpy(window_.subspan(at).data(), &iovec, sizeof(iovec));
  call_.args[index] = address_ + at;
  call_.args[arg.ref] = 1;
  return {};
}

Status Layout::PlaceBadVector(std::size_t index, const Arg& arg) {
  Iovec iovec{kUnmapped, request_.head.args[arg.ref]};
  if (iovec.length > kMaxRwCount) {
    return Refuse(index);
  }
  SSI_ASSIGN(std::uint32_t at, Reserve(sizeof(iovec), kAlign, false));
  std::memcpy(window_.subspan(at).data(), &iovec, sizeof(iovec));
  call_.args[index] = address_ + at;
  call_.args[arg.ref] = 1;
  return {};
}

Status Layout::Place(std::size_t index, const Arg& arg) {
  std::uint64_t value = request_.head.args[index];
  switch (arg.kind) {
    case ArgKind::kNone:
      call_.args[index] = 0;
      return {};
    case ArgKind::kInt32:
      call_.args[index] = value & 0xffffffff;
      return {};
    case ArgKind::kInt:
    case ArgKind::kFd:
    case ArgKind::kDirFd:
    case ArgKind::kFlags:
    case ArgKind::kLength:
      return {};  // copied, or set by the array that it counts
    default:
      break;
  }
  auto entry = Find(index, 0);
  if (!entry) {
    if (arg.kind == ArgKind::kVector && value == kBadVector) {
      return PlaceBadVector(index, arg);
    }
    return value == 0 || IsBadPointer(value) ? Status{} : Refuse(index);
  }
  const BufferEntry& buffer = request_.head.buffers[*entry];
  Direction direction =
      arg.kind == ArgKind::kMessages ? HeadsDirection(arg) : arg.direction;
  if (value != kInBuffer || buffer.direction != direction) {
    return Refuse(index);
  }
  SSI_TRY(CheckLength(arg, buffer, BytesOf(*entry)));
  if (arg.kind == ArgKind::kVector) {
    return PlaceVector(index, arg, *entry);
  }
  if (arg.kind == ArgKind::kSigsetPair) {
    return PlaceSigsetPair(index, *entry);
  }
  if (arg.kind == ArgKind::kMessages) {
    return PlaceMessages(index, arg, *entry);
  }
  if (arg.kind == ArgKind::kPointing) {
    return PlacePointing(index, arg, *entry);
  }
  if (arg.kind == ArgKind::kSigevent) {
    return PlaceSigevent(index, *entry);
  }
  if (arg.kind == ArgKind::kKdf) {
    return PlaceKdf(index, *entry);
  }
  bool large =
      arg.overlong == Overlong::kPieces && buffer.length >= kMinDirectIoSize;
  SSI_ASSIGN(call_.args[index], Fill(*entry, RoomFor(arg, buffer.length),
                                     large ? kDataAlign : kAlign, arg));
  return {};
}

Result<LaidOutCall> Layout::Run() {
  const RequestHead& head = request_.head;
  int nr = head.nr > INT32_MAX ? -1 : static_cast<int>(head.nr);
  Decision decision = Decide(nr, head.args);
  if (const auto* row = FindHomeClockCall(nr, head.args)) {
    decision = {.row = row, .call_class = CallClass::kHome};
  }
  if (const auto* row = FindHomeMemoryCall(nr, head.args)) {
    decision = {.row = row, .call_class = CallClass::kHome};
  }
  if (!IsForwarded(decision)) {
    return Fail(ErrorCode::kProtocol, "call {} is not forwarded", head.nr);
  }
  call_.nr = nr;
  call_.row = decision.row;
  call_.args = head.args;
  for (std::size_t i = 0; i < head.args.size(); ++i) {
    SSI_TRY(Place(i, ResolveArg(*decision.row, i, head.args)));
  }
  if (consumed_ != head.buffer_count) {
    return Fail(ErrorCode::kProtocol, "{} buffers for {}", head.buffer_count,
                decision.row->name);
  }
  // The piece has the maximum size, so more may follow.
  bool sends = nr == SYS_sendto || nr == SYS_write || nr == SYS_writev;
  if (sends && call_.buffer_count > 0 &&
      call_.buffers[0].length == kMaxCallData) {
    call_.needs_stream = true;
  }
  return call_;
}

namespace {

std::size_t BytesBack(const LaidOutCall& call, std::size_t i,
                      std::int64_t result, std::span<const std::byte> window) {
  std::size_t length = call.buffers[i].length;
  switch (call.rules[i]) {
    case OutRule::kNone:
      return 0;
    case OutRule::kSuccess:
      return IsError(result) ? 0 : length;
    case OutRule::kPositive:
      return result > 0 ? length : 0;
    case OutRule::kResult: {
      if (result <= 0) {
        return 0;
      }
      auto units = static_cast<std::uint64_t>(result);
      return units > length / call.units[i] ? length : units * call.units[i];
    }
    case OutRule::kIfAllFits:
      return result > 0 && static_cast<std::uint64_t>(result) <= length
                 ? static_cast<std::size_t>(result)
                 : 0;
    case OutRule::kMessage:
      return IsError(result)
                 ? 0
                 : std::min<std::uint64_t>(
                       length,
                       kMessageType + static_cast<std::uint64_t>(result));
    case OutRule::kSemaphores:
      return IsError(result)
                 ? 0
                 : SemaphoreBytes(window.subspan(call.offsets[i], length));
    case OutRule::kAlways:
    case OutRule::kRevents:
    case OutRule::kChanged:
    case OutRule::kChangedQuietly:
      return length;
  }
  return 0;
}

}  // namespace

Result<LaidOutCall> LayOut(const RequestView& request,
                           std::span<std::byte> window, RemoteAddr address) {
  return Layout(request, window, address).Run();
}

void Collect(const LaidOutCall& call, std::int64_t result,
             std::span<std::byte> window, std::uint8_t flags,
             CallReply& reply) {
  reply.head = ReplyHead{};
  reply.head.result = result;
  reply.head.flags = flags;
  for (std::size_t i = 0; i < call.buffer_count; ++i) {
    std::size_t length = BytesBack(call, i, result, window);
    if (!IsOutput(call.buffers[i].direction) || length == 0) {
      continue;
    }
    SSI_CHECK(call.offsets[i] + length <= window.size(), "another window");
    std::size_t at = reply.head.buffer_count++;
    reply.head.buffers[at] = call.buffers[i];
    reply.head.buffers[at].length = static_cast<std::uint32_t>(length);
    reply.parts[at] = window.subspan(call.offsets[i], length);
  }
  if (call.message_headers != 0) {
    CollectMessages(call, result, window, reply);
  }
}

}  // namespace ssi::supervisor
