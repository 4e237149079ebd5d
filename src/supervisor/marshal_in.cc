// Remote side of marshalling, before the call: builds a request from guest
// memory.
#include <sys/syscall.h>

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "supervisor/args.h"
#include "supervisor/iovec.h"
#include "supervisor/option_args.h"
#include "supervisor/request_builder.h"
#include "supervisor/transfers.h"

namespace ssi::supervisor {

namespace {

constexpr std::uint64_t kPage = 4096;
// TASK_SIZE_MAX with four and with five levels of page tables.
constexpr std::uint64_t kUserEnd = (std::uint64_t{1} << 47) - kPage;
constexpr std::uint64_t kLargeUserEnd = (std::uint64_t{1} << 56) - kPage;

}  // namespace

// Mirrors the kernel's access_ok: a failing range gives EFAULT before any
// access, even for 0 bytes. Addresses above 47 bits exist only with five-level
// page tables and only on request, so such an address is accepted if it is
// readable.
bool RequestBuilder::IsUserRange(std::uint64_t address, std::uint64_t length) {
  if (address <= kUserEnd && length <= kUserEnd - address) {
    return true;
  }
  return address > kUserEnd && address <= kLargeUserEnd &&
         length <= kLargeUserEnd - address &&
         ReadValue<std::byte>(address).has_value();
}

void RequestBuilder::Start(const CallRow& row, const CallArgs& args) {
  request_.row = &row;
  request_.args = args;
  request_.head.nr = static_cast<std::uint32_t>(row.nr);
  request_.head.buffer_count = 0;
  request_.data.Clear();
  request_.ranges.clear();
  request_.pieces = PieceCursor();
  request_.messages.clear();
  request_.messages_done = 0;
}

void RequestBuilder::Entry(std::size_t index, Direction direction,
                           std::uint64_t length, std::uint64_t readable,
                           std::uint8_t part) {
  std::size_t at = request_.head.buffer_count++;
  SSI_CHECK(at < kMaxBuffers, "call {}", request_.row->name);
  request_.head.buffers[at] = {static_cast<std::uint8_t>(index), part,
                               direction, 0,
                               static_cast<std::uint32_t>(length)};
  request_.guest[at] = RemoteAddr{Pointer(index)};
  request_.readable[at] = static_cast<std::uint32_t>(readable);
  request_.offset[at] = static_cast<std::uint32_t>(
      request_.data.size() - (IsInput(direction) ? length : 0));
  if (part == 0) {
    request_.head.args[index] = kInBuffer;
  }
}

std::uint64_t RequestBuilder::Take(std::uint64_t address, std::uint64_t length,
                                   std::byte filler) {
  std::span<std::byte> into = request_.data.Append(length);
  std::size_t got = length == 0 ? 0 : memory_.Read(RemoteAddr{address}, into);
  std::ranges::fill(into.subspan(got), filler);
  return got;
}

void RequestBuilder::TakeEntry(std::size_t index, Direction direction,
                               std::uint64_t length, std::uint64_t least,
                               std::byte filler) {
  std::size_t before = request_.data.size();
  std::uint64_t got = Take(Pointer(index), length, filler);
  if (got < least || !IsUserRange(Pointer(index), length)) {
    request_.data.Shrink(before);
    return Poison(index);
  }
  Entry(index, direction, length, got);
}

void RequestBuilder::Poison(std::size_t index) {
  bool user = IsUserRange(Pointer(index), 0);
  request_.head.args[index] = user ? kUnmapped : kPoison;
}

void RequestBuilder::AddAll() {
  const CallRow& row = *request_.row;
  request_.head.args = request_.args;
  std::array<Arg, 6> args;
  for (std::size_t i = 0; i < args.size(); ++i) {
    args[i] = ResolveArg(row, i, request_.args);
  }
  for (std::size_t i = 0; i < args.size(); ++i) {
    Add(i, args[i]);
  }
  // Second pass, for arguments that depend on another argument's contents.
  for (std::size_t i = 0; i < args.size(); ++i) {
    AddSecond(i, args[i]);
  }
}

void RequestBuilder::Add(std::size_t index, const Arg& arg) {
  switch (arg.kind) {
    case ArgKind::kNone:
      request_.head.args[index] = 0;
      return;
    case ArgKind::kInt32:
      request_.head.args[index] &= 0xffffffff;
      return;
    case ArgKind::kInt:
    case ArgKind::kFd:
    case ArgKind::kDirFd:
    case ArgKind::kFlags:
    case ArgKind::kLength:
      return;
    default:
      break;
  }
  if (Pointer(index) == 0) {
    return;
  }
  switch (arg.kind) {
    case ArgKind::kPath:
    case ArgKind::kString:
      return AddText(index, arg);
    case ArgKind::kStruct:
      return AddStruct(index, arg);
    case ArgKind::kArray:
    case ArgKind::kBits:
      return AddArray(index, arg);
    case ArgKind::kData:
      return AddData(index, arg);
    case ArgKind::kVector:
      return AddVector(index, arg);
    case ArgKind::kSized:
      return AddSized(index, arg);
    case ArgKind::kHandle:
      return AddHandle(index, arg);
    case ArgKind::kSigsetPair:
      return AddSigsetPair(index);
    case ArgKind::kTailed:
      return AddTailed(index, arg);
    case ArgKind::kPointing:
      return AddPointing(index, arg);
    case ArgKind::kMessages:
      return AddMessages(index, arg);
    case ArgKind::kMessage:
      return AddMessage(index, arg);
    case ArgKind::kSemaphores:
      return AddSemaphores(index, arg);
    case ArgKind::kSigevent:
      return AddSigevent(index);
    case ArgKind::kKeyVector:
      return AddKeyVector(index, arg);
    case ArgKind::kKdf:
      return AddKdf(index);
    default:
      return;
  }
}

void RequestBuilder::AddSecond(std::size_t index, const Arg& arg) {
  if (Pointer(index) == 0) {
    return;
  }
  if (arg.kind == ArgKind::kCapData) {
    AddCapData(index);
  } else if (arg.kind == ArgKind::kCounted) {
    AddCounted(index, arg);
  } else if (arg.kind == ArgKind::kValue) {
    AddValue(index, arg);
  } else if (arg.kind == ArgKind::kCountedBy) {
    AddCountedBy(index, arg);
  }
}

void RequestBuilder::AddText(std::size_t index, const Arg& arg) {
  std::size_t before = request_.data.size();
  std::uint64_t address = Pointer(index);
  std::uint64_t length = 0;
  // Read page by page: the memory after the string need not be mapped.
  while (length < arg.limit) {
    std::uint64_t at = address + length;
    std::uint64_t want = std::min(kPage - at % kPage, arg.limit - length);
    std::span<std::byte> into = request_.data.Append(want);
    std::size_t got = memory_.Read(RemoteAddr{at}, into);
    auto text = into.first(got);
    auto nul = std::ranges::find(text, std::byte{0});
    if (nul != text.end()) {
      length += static_cast<std::uint64_t>(nul - text.begin()) + 1;
      break;
    }
    length += got;
    if (got < want) {
      request_.data.Shrink(before);
      return Poison(index);
    }
  }
  request_.data.Shrink(before + length);
  Entry(index, Direction::kIn, length, length);
}

void RequestBuilder::AddStruct(std::size_t index, const Arg& arg) {
  if (arg.direction == Direction::kOut) {
    if (!IsUserRange(Pointer(index), arg.size)) {
      return Refuse(index);
    }
    return Entry(index, Direction::kOut, arg.size, 0);
  }
  // A struct that the kernel changes only in part need not be fully mapped, but
  // its first integer must be.
  std::uint64_t least = arg.rule == OutRule::kChanged
                            ? std::min<std::uint64_t>(arg.size, 4)
                            : arg.size;
  TakeEntry(index, arg.direction, arg.size, least, kFiller);
}

void RequestBuilder::AddArray(std::size_t index, const Arg& arg) {
  Extent extent = ExtentOf(arg, request_.args);
  request_.head.args[arg.ref] = extent.length;
  if (extent.refused) {
    return Poison(index);
  }
  // getgroups checks only the elements that it writes, so an oversized array
  // may reach beyond the end of the address space.
  const std::uint64_t checked = request_.row->nr == SYS_getgroups
                                    ? std::min<std::uint64_t>(extent.bytes, 1)
                                    : extent.bytes;
  if (!IsUserRange(Pointer(index), checked)) {
    return Refuse(index);  // epoll_wait checks even if it has no event
  }
  if (arg.direction == Direction::kOut) {
    // A directory offset cannot be rewound, so read no more entries than the
    // guest can receive.
    int nr = request_.row->nr;
    if ((nr == SYS_getdents64 || nr == SYS_getdents) && extent.bytes > 0) {
      std::array room = {GuestRange{RemoteAddr{Pointer(index)}, extent.bytes}};
      extent.bytes = memory_.AllWritable(room);
      if (extent.bytes == 0) {
        return Poison(index);
      }
      request_.head.args[arg.ref] = extent.bytes;
    }
    return Entry(index, Direction::kOut, extent.bytes, 0);
  }
  // select examines at least 64 fds.
  bool select = arg.kind == ArgKind::kBits && IsOutput(arg.direction);
  bool in_part = select || arg.rule == OutRule::kChanged;
  std::uint64_t least =
      in_part ? std::min<std::uint64_t>(extent.bytes, 8) : extent.bytes;
  TakeEntry(index, arg.direction, extent.bytes, least,
            select ? std::byte{0} : kFiller);
}

void RequestBuilder::AddData(std::size_t index, const Arg& arg) {
  std::uint64_t length = request_.args[arg.ref];
  std::uint64_t address = Pointer(index);
  // Socket calls truncate the length before checking the range.
  std::uint64_t judged =
      IsSocketCall() ? std::min(length, kMaxRwCount) : length;
  if (!IsUserRange(address, judged)) {
    return Refuse(index);
  }
  request_.ranges.push_back(
      {RemoteAddr{address}, std::min(length, kMaxRwCount)});
  request_.pieces = PieceCursor(length, arg.direction);
  if (!AddPiece(index, arg)) {
    Poison(index);
  }
}

// Follows the kernel's order of checks: too many iovecs (EINVAL); then for each
// iovec, unreadable (EFAULT) or negative length (EINVAL); then the addresses
// (EFAULT).
void RequestBuilder::AddVector(std::size_t index, const Arg& arg) {
  auto count = static_cast<std::uint32_t>(request_.args[arg.ref]);
  if (count > kMaxVectors) {
    return Poison(index);
  }
  if (count == 0) {
    request_.head.args[index] = 0;
    return;
  }
  std::size_t read =
      ReadVectors(memory_, RemoteAddr{Pointer(index)}, count, request_.ranges);
  std::uint64_t total = 0;
  bool in_user_space = true;
  for (GuestRange& range : request_.ranges) {
    if (range.length > static_cast<std::uint64_t>(INT64_MAX)) {
      request_.ranges.clear();
      request_.head.args[arg.ref] = kMaxVectors + 1;  // EINVAL at home as well
      return Poison(index);
    }
    // A single iovec is truncated to MAX_RW_COUNT before its address is
    // checked; with several, the check comes first.
    std::uint64_t judged =
        count == 1 ? std::min(range.length, kMaxRwCount) : range.length;
    in_user_space = in_user_space && IsUserRange(Raw(range.address), judged);
    range.length = std::min(range.length, kMaxRwCount - total);
    total += range.length;
  }
  if (read < count || !in_user_space) {
    request_.ranges.clear();
    return Poison(index);
  }
  if (arg.overlong == Overlong::kTruncate) {
    return AddMemory(index, arg, std::min<std::uint64_t>(total, arg.limit));
  }
  request_.pieces = PieceCursor(total, arg.direction);
  if (!AddPiece(index, arg)) {
    request_.head.args[index] = kBadVector;
    request_.head.args[arg.ref] = request_.pieces.Next();
  }
}

bool RequestBuilder::AddPiece(std::size_t index, const Arg& arg) {
  std::uint64_t offset = request_.pieces.done();
  std::uint64_t length = request_.pieces.Next();
  if (arg.direction == Direction::kIn && length > 0) {
    SliceRanges(request_.ranges, offset, length, request_.slice);
    std::size_t before = request_.data.size();
    std::size_t got =
        memory_.ReadAll(request_.slice, request_.data.Append(length));
    request_.data.Shrink(before + got);
    // A datagram is sent whole or not at all.
    bool whole = got == length || offset > 0 || request_.row->nr != SYS_sendto;
    if (got == 0 || !whole) {
      request_.data.Shrink(before);
      return false;
    }
    length = got;
  }
  if (arg.direction == Direction::kOut && length > 0) {
    // Consume no more data than the guest can receive.
    SliceRanges(request_.ranges, offset, length, request_.slice);
    length = memory_.AllWritable(request_.slice);
    if (length == 0) {
      return false;
    }
  }
  if (request_.row->Has(kPositioned)) {
    bool own_offset = request_.row->Has(kPositionMinusOne) &&
                      request_.args[3] == ~std::uint64_t{0};
    request_.head.args[3] = request_.args[3] + (own_offset ? 0 : offset);
  }
  request_.head.args[arg.ref] = arg.kind == ArgKind::kVector ? 1 : length;
  Entry(index, arg.direction, length, length);
  return true;
}

void MarshalIn(const CallRow& row, const CallArgs& args, GuestMemory& memory,
               CallRequest& request) {
  RequestBuilder builder(memory, request);
  builder.Start(row, args);
  builder.AddAll();
}

bool RequestBuilder::IsSocketCall() const {
  int nr = request_.row->nr;
  return nr == SYS_sendto || nr == SYS_recvfrom || nr == SYS_sendmsg ||
         nr == SYS_recvmsg;
}

bool RequestBuilder::AddNext() {
  const CallArgs& args = request_.args;
  Arg arg = ResolveArg(*request_.row, 1, args);
  request_.head.buffer_count = 0;
  request_.data.Clear();
  if (arg.kind == ArgKind::kMessages && IsArray(arg)) {
    AddAll();
    return !request_.messages.empty();
  }
  if (IsSocketCall()) {
    return AddRest(arg.direction);
  }
  bool added = AddPiece(1, arg);
  if (added && request_.row->Has(kWholePieces)) {
    AddRemainingTargetVectors(3, request_.row->args[3]);
  }
  return added;
}

// Adds a piece after the first of a transfer on a stream socket.
bool RequestBuilder::AddRest(Direction direction) {
  auto rest = ContinuationCall(request_.row->nr, request_.args, {});
  request_.head.nr = static_cast<std::uint32_t>(rest.nr);
  request_.head.args = rest.args;
  request_.head.args[1] = kInBuffer;
  return AddPiece(1, IsInput(direction) ? DataIn(2) : DataOut(2));
}

bool MarshalNext(CallRequest& request, GuestMemory& memory) {
  return RequestBuilder(memory, request).AddNext();
}

CallClass ReclassifyMarshalled(const CallRequest& request,
                               CallClass call_class) {
  if (ResolveArg(*request.row, 3, request.args).kind == ArgKind::kPointers) {
    return CallClass::kComeHome;
  }
  constexpr int kSchedSetattr = 314;
  if (request.row->nr != kSchedSetattr || request.head.buffer_count == 0) {
    return call_class;
  }
  // struct sched_attr: u32 size, u32 policy.
  std::uint32_t policy = 0;
  auto bytes = request.data.bytes();
  if (bytes.size() >= 8) {
    std::memcpy(&policy, bytes.data() + 4, sizeof(policy));
  }
  bool real_time = policy == 1 || policy == 2 || policy == 6;
  return real_time ? CallClass::kComeHome : call_class;
}

}  // namespace ssi::supervisor
