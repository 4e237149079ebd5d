// Remote side of marshalling, after the call: writes a reply into guest memory.
#include <poll.h>

#include <algorithm>
#include <bitset>
#include <cerrno>
#include <cstring>

#include "supervisor/reply_writer.h"

namespace ssi::supervisor {

ReplyWriter::ReplyWriter(CallRequest& request, const ReplyView& reply,
                         GuestMemory& memory)
    : request_(request),
      reply_(reply),
      memory_(memory),
      executed_(static_cast<int>(request.head.nr) == request.row->nr
                    ? *request.row
                    : *FindCall(static_cast<int>(request.head.nr))) {}

Status ReplyWriter::Check() {
  std::bitset<kMaxBuffers> used;
  std::size_t offset = 0;
  for (const BufferEntry& entry : reply_.head.Buffers()) {
    auto asked = request_.head.Buffers();
    std::size_t i = 0;
    while (i < asked.size() &&
           (asked[i].arg != entry.arg || asked[i].part != entry.part)) {
      ++i;
    }
    if (i == asked.size() || used[i] || !IsOutput(asked[i].direction) ||
        entry.length > asked[i].length) {
      return Fail(ErrorCode::kProtocol,
                  "the reply to {} has a buffer for argument {}",
                  request_.row->name, entry.arg);
    }
    used.set(i);
    matches_[match_count_++] = {i, reply_.data.subspan(offset, entry.length)};
    offset += entry.length;
  }
  if (executed_.args[1].kind == ArgKind::kMessages) {
    return CheckMessages();
  }
  // A read or write cannot transfer more than was requested, and a read's data
  // must match its result.
  Arg data = ResolveArg(executed_, 1, request_.head.args);
  std::int64_t result = reply_.head.result;
  if (data.overlong == Overlong::kPieces && result > 0) {
    auto bytes = static_cast<std::uint64_t>(result);
    bool brings = !IsOutput(data.direction) || PartOf(0).size() == bytes;
    if (bytes > request_.pieces.Next() || !brings) {
      return Fail(ErrorCode::kProtocol, "the reply to {} has invalid result {}",
                  request_.row->name, result);
    }
  }
  return {};
}

Arg ReplyWriter::ArgOf(const Match& match) const {
  const BufferEntry& entry = request_.head.buffers[match.index];
  Arg arg = ResolveArg(executed_, entry.arg, request_.head.args);
  if (entry.part > 0 && arg.more != nullptr) {
    return {.kind = ArgKind::kArray,
            .direction = arg.more->direction,
            .rule = arg.more->rule,
            .size = arg.more->unit};
  }
  return arg;
}

ReplyWriter::Written ReplyWriter::WriteData(std::span<const std::byte> bytes) {
  SliceRanges(request_.ranges, request_.pieces.done(), bytes.size(),
              request_.slice);
  return {memory_.WriteAll(request_.slice, bytes), bytes.size()};
}

// Does not touch the bytes that home's kernel left unchanged.
ReplyWriter::Written ReplyWriter::WriteChanged(const Match& match,
                                               const Arg& arg) {
  std::size_t end = match.bytes.size();
  if (arg.kind != ArgKind::kTailed) {
    return WriteChanged(match, arg, 0, end);
  }
  // Treat the count field separately: marshalling may have reduced it.
  std::size_t count = std::min<std::size_t>(arg.more->count_at, end);
  std::size_t behind = std::min(count + arg.more->count_size, end);
  Written all;
  for (auto [from, to] : {std::pair(std::size_t{0}, count),
                          std::pair(count, behind), std::pair(behind, end)}) {
    Written part = WriteChanged(match, arg, from, to);
    all.bytes += part.bytes;
    all.wanted += part.wanted;
  }
  return all;
}

// Writes only the span from the first to the last changed byte in [from, end).
ReplyWriter::Written ReplyWriter::WriteChanged(const Match& match,
                                               const Arg& arg, std::size_t from,
                                               std::size_t end) {
  auto sent = std::as_const(request_.data)
                  .bytes()
                  .subspan(request_.offset[match.index], match.bytes.size());
  std::size_t all_from = from;
  std::size_t all_end = end;
  while (from < end && match.bytes[from] == sent[from]) {
    ++from;
  }
  if (from == end) {
    return {};
  }
  while (match.bytes[end - 1] == sent[end - 1]) {
    --end;
  }
  if (request_.readable[match.index] == 0) {  // we sent modified data
    from = all_from;
    end = all_end;
  }
  auto changed = match.bytes.subspan(from, end - from);
  if (arg.kind == ArgKind::kVector) {
    SliceRanges(request_.ranges, from, changed.size(), request_.slice);
    return {memory_.WriteAll(request_.slice, changed), changed.size()};
  }
  return {memory_.Write(request_.guest[match.index] + from, changed),
          changed.size()};
}

// Writes the struct except for its pointer, which had another value at home.
ReplyWriter::Written ReplyWriter::WriteAround(const Match& match,
                                              std::size_t pointer_at) {
  RemoteAddr to = request_.guest[match.index];
  std::size_t behind = pointer_at + sizeof(std::uint64_t);
  if (match.bytes.size() < behind) {
    return {};  // home never sends a partial struct
  }
  std::size_t done = memory_.Write(to, match.bytes.first(pointer_at));
  if (done == pointer_at) {
    done += sizeof(std::uint64_t) +
            memory_.Write(to + behind, match.bytes.subspan(behind));
  }
  return {done, match.bytes.size()};
}

// Writes only revents: another thread may have changed the other fields.
ReplyWriter::Written ReplyWriter::WriteRevents(const Match& match) {
  constexpr std::size_t kAt = offsetof(pollfd, revents);
  constexpr std::size_t kSize = sizeof(pollfd::revents);
  auto sent = std::as_const(request_.data)
                  .bytes()
                  .subspan(request_.offset[match.index], match.bytes.size());
  Written all;
  for (std::size_t at = kAt; at + kSize <= match.bytes.size();
       at += sizeof(pollfd)) {
    auto found = match.bytes.subspan(at, kSize);
    // Always write the first entry, to detect an unwritable array.
    if (at == kAt || !std::ranges::equal(found, sent.subspan(at, kSize))) {
      all.wanted += kSize;
      all.bytes += memory_.Write(request_.guest[match.index] + at, found);
    }
  }
  return all;
}

ReplyWriter::Written ReplyWriter::Write(const Match& match, const Arg& arg) {
  if (arg.rule == OutRule::kRevents) {
    return WriteRevents(match);
  }
  if (arg.rule == OutRule::kChanged || arg.rule == OutRule::kChangedQuietly) {
    return WriteChanged(match, arg);
  }
  if (arg.kind == ArgKind::kPointing) {
    return WriteAround(match, arg.more->pointer_at);
  }
  std::span<const std::byte> bytes = match.bytes;
  if (IsInput(request_.head.buffers[match.index].direction)) {
    bytes = bytes.first(
        std::min<std::size_t>(bytes.size(), request_.readable[match.index]));
  }
  return {memory_.Write(request_.guest[match.index], bytes), bytes.size()};
}

UndoHint ReplyWriter::UndoOf(std::int64_t lost) const {
  const CallRow& row = *request_.row;
  bool own_offset =
      !row.Has(kPositionMinusOne) || request_.args[3] == ~std::uint64_t{0};
  if (row.Has(kConsumes) && own_offset) {
    return {.seek_back = lost};
  }
  std::int64_t result = reply_.head.result;
  if (result < 0) {
    return {};  // nothing was created
  }
  if (row.Has(kCreatesFdPair) && reply_.data.size() == 2 * sizeof(int)) {
    std::vector<int> fds(2);
    std::memcpy(fds.data(), reply_.data.data(), 2 * sizeof(int));
    return {.close = std::move(fds)};
  }
  if (row.Has(kCreatesFd)) {
    return {.close = {static_cast<int>(result)}};
  }
  if (row.Has(kCreatesTimer) && reply_.data.size() == sizeof(int)) {
    UndoHint undo;
    std::memcpy(&undo.timer, reply_.data.data(), sizeof(undo.timer));
    return undo;
  }
  return {};
}

// A read into a partly writable buffer stops at the fault, like copy_to_user.
CallResult ReplyWriter::DeliverData(std::span<const std::byte> bytes) {
  Written written = WriteData(bytes);
  std::int64_t result = reply_.head.result;
  CallResult out;
  if (!written.All()) {
    auto kept = static_cast<std::int64_t>(written.bytes);
    out.undo = UndoOf(result - kept);
    result = kept > 0 ? kept : -EFAULT;
  }
  out.more = request_.pieces.Advance(result, ContinuesReading());
  out.value = request_.pieces.Result();
  return out;
}

CallResult ReplyWriter::Deliver() {
  bool failed = false;
  for (const Match& match : std::span(matches_).first(match_count_)) {
    Arg arg = ArgOf(match);
    if (arg.overlong == Overlong::kPieces || arg.kind == ArgKind::kMessages) {
      continue;
    }
    bool written = Write(match, arg).All();
    failed = failed || (!written && arg.rule != OutRule::kChangedQuietly);
  }
  if (failed) {  // overrides other errors: the kernel copies out last
    return {.value = -EFAULT, .undo = UndoOf(0)};
  }
  if (executed_.args[1].kind == ArgKind::kMessages) {
    return DeliverMessages();
  }
  std::int64_t result = reply_.head.result;
  if (request_.pieces.total() == 0) {
    return {.value = result};
  }
  auto data = PartOf(0);
  if (!data.empty()) {
    return DeliverData(data);
  }
  // A write, or a read that got nothing.
  bool more = request_.pieces.Advance(result, false);
  return {.value = request_.pieces.Result(), .more = more};
}

Result<CallResult> MarshalOut(CallRequest& request, const ReplyView& reply,
                              GuestMemory& memory) {
  ReplyWriter delivery(request, reply, memory);
  SSI_TRY(delivery.Check());
  return delivery.Deliver();
}

}  // namespace ssi::supervisor
