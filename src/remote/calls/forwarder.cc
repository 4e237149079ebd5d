#include "remote/calls/forwarder.h"

#include <poll.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "base/check.h"
#include "process/change.h"
#include "process/kernel.h"
#include "proto/session_frames.h"
#include "supervisor/call_table.h"
#include "supervisor/transfers.h"
#include "supervisor/waits/timeouts.h"

namespace ssi {

using supervisor::CallRequest;
using supervisor::ReplyView;
using supervisor::RequestHead;
using supervisor::UndoHint;

namespace {

// Returns the output range of a syscall that the stand-in resumes: the pollfd
// array, or a sleep's remaining time. Empty if there is none.
MemoryRun ResultsOf(const PendingCall& call, std::int64_t result) {
  constexpr std::uint64_t kPollFd = 8;
  if (call.number == SYS_poll && !IsRestart(result)) {
    return {call.args[0], call.args[1] * kPollFd};
  }
  bool sleeps =
      call.number == SYS_nanosleep || call.number == SYS_clock_nanosleep;
  if (sleeps && IsRestart(result)) {
    return {call.args[call.number == SYS_nanosleep ? 1 : 3], sizeof(timespec)};
  }
  return {0, 0};
}

}  // namespace

bool Forwarder::Forward(const supervisor::CallRow& row, const CallArgs& args,
                        Finish finish, Adjust adjust, const Before& before) {
  SSI_CHECK(!finish_, "a second call while one is under way");
  supervisor::MarshalIn(row, args, *memory_, request_);
  using supervisor::CallClass;
  if (supervisor::ReclassifyMarshalled(request_, CallClass::kHome) ==
      CallClass::kComeHome) {
    return false;
  }
  time_is_up_ = false;
  bool by_socket = before.left && !waits::SetTimeLeft(request_, *before.left);
  if (before.done > 0) {
    request_.pieces.SkipTo(before.done);
    (void)supervisor::MarshalNext(request_, *memory_);
  }
  receives_all_ = before.done > 0 && !supervisor::SendsAll(row.nr);
  cancelled_ = false;
  cut_.reset();
  finish_ = std::move(finish);
  adjust_ = std::move(adjust);
  limit_ = by_socket ? before.left : waits::TimeLeft(request_);
  started_ = clock_.Boot();
  of_file_ = before.is_follow_up;
  if (by_socket) {
    // The socket at home would apply its full timeout again.
    time_limit_.Start(*before.left, [this] {
      time_is_up_ = true;
      Cancel();
    });
  }
  // During a migration, home holds back a new call until it is cancelled, and
  // the cancellation may already have been spent on the first part.
  SendRequest(before.is_follow_up ? proto::session::kFollowing : 0);
  return true;
}

void Forwarder::Ask(proto::FrameType type, std::uint16_t flags,
                    std::initializer_list<std::span<const std::byte>> parts) {
  id_ = proto::session::CallId(Raw(tid_), static_cast<std::uint32_t>(id_) + 1);
  send_(type, flags, id_, parts);
  loop_.Expect();
}

void Forwarder::SendRequest(std::uint16_t flags) {
  kind_ = Kind::kCall;
  ++calls_;
  Ask(proto::session::kCall, flags,
      {request_.head.Wire(), request_.data.bytes()});
}

void Forwarder::ForwardRestart(const PendingCall& pending, Finish finish) {
  SSI_CHECK(!finish_, "a second call while one is under way");
  finish_ = std::move(finish);
  kind_ = Kind::kRestart;
  restarting_ = pending;
  limit_.reset();
  RequestHead head;
  head.nr = SYS_restart_syscall;
  ++calls_;
  Ask(proto::session::kCall, 0, {head.Wire()});
}

void Forwarder::ChangeMask(std::uint64_t mask, Finish finish) {
  SSI_CHECK(!finish_, "a second call while one is under way");
  finish_ = std::move(finish);
  kind_ = Kind::kMask;
  limit_.reset();
  Change change;
  change.kind = Change::Kind::kMask;
  change.mask = mask;
  Ask(proto::session::kChange, proto::session::kAnswerWanted,
      {std::as_bytes(std::span(&change, 1))});
}

void Forwarder::ForwardRemoteAccess(
    const RemoteAccess& remote_access, std::span<const std::byte> operands,
    std::function<void(std::span<const std::byte>)> then) {
  SSI_CHECK(!finish_, "a remote access while a call is under way");
  finish_ = [this, then = std::move(then)](std::int64_t) {
    then(access_result_);
  };
  kind_ = Kind::kRemoteAccess;
  Ask(proto::session::kRemoteAccess, 0,
      {std::as_bytes(std::span(&remote_access, 1)), operands});
}

void Forwarder::Cancel() {
  if (Outstanding()) {
    cancelled_ = true;
    send_(proto::session::kCancel, 0, id_, {});
  }
}

Status Forwarder::OnReply(std::uint64_t id,
                          std::span<const std::byte> payload) {
  loop_.EventArrived();
  if (!Outstanding() || id != id_) {
    return Fail(ErrorCode::kProtocol, "unexpected reply {}", id);
  }
  SSI_ASSIGN(auto reply, supervisor::DecodeReply(payload));
  bool further = kind_ == Kind::kUndo || kind_ == Kind::kMove;
  if (further && IsRestart(reply.head.result)) {
    SendFollowUp();  // cancelled before it was executed
    return {};
  }
  switch (kind_) {
    case Kind::kCall:
      return TakeCallReply(reply);
    case Kind::kRestart:
      return TakeRestartReply(reply);
    case Kind::kMask:
      End(reply.head.result);
      return {};
    case Kind::kRemoteAccess:
      access_result_ = reply.data;
      End(0);
      return {};
    case Kind::kUndo:
      End(undo_result_);
      return {};
    case Kind::kMove:
      kind_ = Kind::kCall;
      return TakeCallReply(made_);
  }
  return {};
}

Status Forwarder::TakeCallReply(const ReplyView& given) {
  if (of_file_ && IsRestart(given.head.result)) {
    // Natively such a transfer is uninterruptible. This piece was cancelled
    // before it started, so resend it.
    SendRequest(proto::session::kFollowing);
    return {};
  }
  if ((given.head.flags & supervisor::kOfOwnFile) != 0) {
    return MakeHere(given);
  }
  ReplyView reply = given;
  if (adjust_) {
    adjusted_.assign(reply.data.begin(), reply.data.end());
    std::span rest(adjusted_);
    for (const auto& entry : reply.head.Buffers()) {
      if (entry.length > rest.size()) {
        return Fail(ErrorCode::kProtocol, "reply buffer of {} bytes",
                    entry.length);
      }
      adjust_(entry.arg, rest.first(entry.length));
      rest = rest.subspan(entry.length);
    }
    reply.data = adjusted_;
  }
  SSI_ASSIGN(auto result, supervisor::MarshalOut(request_, reply, *memory_));
  // Natively a signal does not interrupt these transfers either.
  bool of_file = (given.head.flags & supervisor::kRegularFile) != 0 ||
                 request_.row->Has(supervisor::kWholePieces);
  receives_all_ =
      receives_all_ || (given.head.flags & supervisor::kReceivingAll) != 0;
  bool goes_on = result.more && (of_file || !cancelled_);
  if (goes_on && supervisor::MarshalNext(request_, *memory_)) {
    of_file_ = of_file;
    SendRequest(proto::session::kFollowing);
    return {};
  }
  if (result.undo.Any()) {
    Undo(result.undo, result.value);
    return {};
  }
  RecordPartialTransfer(of_file);
  if (given.head.time_limit > 0 && !limit_) {
    limit_ = std::chrono::milliseconds(given.head.time_limit);
  }
  End(result.value);
  return {};
}

// Performs a read or write of a /proc file that describes the guest's own
// memory. Home has authorized it and keeps the file position.
Status Forwarder::MakeHere(const ReplyView& allowed) {
  OwnFileRequest asked;
  auto head = allowed.head.Buffers();
  if (head.size() != 2 || head[0].length != sizeof asked ||
      request_.head.buffer_count == 0) {
    return Fail(ErrorCode::kProtocol, "malformed reply to {}",
                request_.row->name);
  }
  std::memcpy(&asked, allowed.data.data(), sizeof asked);
  auto text = allowed.data.subspan(sizeof asked);
  const auto& buffer = request_.head.buffers[0];
  made_ = {};
  if (supervisor::IsOutput(buffer.direction)) {
    made_bytes_.resize(buffer.length);
    made_.head.result = own_files_.Read(
        asked, {reinterpret_cast<const char*>(text.data()), text.size()},
        made_bytes_);
    if (made_.head.result > 0) {
      made_.data = std::span(made_bytes_)
                       .first(static_cast<std::size_t>(made_.head.result));
      made_.head.buffer_count = 1;
      made_.head.buffers[0] = buffer;
      made_.head.buffers[0].length =
          static_cast<std::uint32_t>(made_.data.size());
    }
  } else {
    made_.head.result = own_files_.Write(
        asked, std::as_const(request_.data)
                   .bytes()
                   .subspan(request_.offset[0], buffer.length));
  }
  // A text file may return a short read; mem and pagemap transfer all pieces.
  made_.head.flags =
      asked.file == OwnFile::kMemory || asked.file == OwnFile::kPagemap
          ? supervisor::kRegularFile
          : supervisor::kNoReplyFlags;
  if (asked.moves == 0 || made_.head.result <= 0) {
    return TakeCallReply(made_);
  }
  BeginFollowUp(Kind::kMove, "lseek",
                {request_.args[0],
                 static_cast<std::uint64_t>(asked.position + made_.head.result),
                 SEEK_SET});
  return {};
}

// Records a partial transfer for resumption, since natively only a signal would
// cut it short.
void Forwarder::RecordPartialTransfer(bool of_file) {
  int nr = request_.row->nr;
  const auto& pieces = request_.pieces;
  bool goes_on = receives_all_ || (supervisor::SendsAll(nr) && !of_file);
  if (cancelled_ && goes_on && pieces.done() > 0 &&
      pieces.done() < pieces.total()) {
    cut_ = PendingCall{static_cast<std::uint64_t>(nr), request_.args, Nanos(-1),
                       pieces.done()};
  }
}

// The reply holds home's clocks at the end of the call, then its results.
Status Forwarder::TakeRestartReply(const ReplyView& reply) {
  const PendingCall& pending = restarting_;
  ClockFloor ended;
  if (reply.head.buffer_count == 0 ||
      reply.head.buffers[0].length != sizeof ended) {
    return Fail(ErrorCode::kProtocol, "a restarted call without a clock");
  }
  std::memcpy(&ended, reply.data.data(), sizeof ended);
  std::int64_t result = reply.head.result;
  if (IsRestart(result)) {
    pending_ = pending;  // the stand-in still has the remaining timeout
  }
  auto results = ResultsOf(pending, result);
  if (reply.head.buffer_count > 1 && results.address != 0) {
    auto found = reply.data.subspan(sizeof ended);
    found = found.first(std::min<std::uint64_t>(found.size(), results.size));
    // For poll, the kernel writes only revents.
    bool polls = pending.number == SYS_poll;
    std::size_t skip = polls ? offsetof(pollfd, revents) : 0;
    std::size_t unit = polls ? sizeof(pollfd) : found.size();
    for (; unit > 0 && found.size() >= unit; found = found.subspan(unit)) {
      memory_->Write(RemoteAddr{results.address} + skip,
                     found.subspan(skip, unit - skip));
      results.address += unit;
    }
  }
  // The wait ran on home's clock, which the guest may have read at its start.
  // The guest's clock here lags slightly, and the wait must not appear too
  // short on it.
  Nanos behind = behind_(ended);
  if (behind <= Nanos(0)) {
    End(result);
  } else {
    catch_up_.Start(behind, [this, result] { End(result); });
  }
  return {};
}

void Forwarder::End(std::int64_t result) {
  time_limit_.Stop();
  if (std::exchange(time_is_up_, false) && IsRestart(result)) {
    result = -EAGAIN;
  } else if (kind_ == Kind::kCall && IsRestart(result) && limit_) {
    NoteTimeLeft();
    // A plain restart would use the full timeout again.
    if (request_.row->Has(supervisor::kEintrAtFreeze)) {
      result = kRestartBlock;
    }
  } else if (kind_ == Kind::kCall && result == kRestartBlock) {
    // A poll without a timeout. Its restart block is in the stand-in, not here.
    result = kRestartNoHand;
  }
  adjust_ = nullptr;
  auto finish = std::exchange(finish_, nullptr);
  finish(result);
}

void Forwarder::NoteTimeLeft() {
  PendingCall pending;
  pending.number = static_cast<std::uint64_t>(request_.row->nr);
  pending.args = request_.args;
  pending.left = std::max(Nanos(0), *limit_ - (clock_.Boot() - started_));
  pending_ = pending;
}

std::optional<PendingCall> Forwarder::TakePending() {
  return std::exchange(pending_, std::nullopt);
}

void Forwarder::Undo(const UndoHint& undo, std::int64_t result) {
  if (undo.seek_back != 0) {
    SendUndo("lseek",
             {request_.args[0], static_cast<std::uint64_t>(-undo.seek_back),
              SEEK_CUR},
             result);
    return;
  }
  if (undo.timer >= 0) {
    SendUndo("timer_delete", {static_cast<std::uint64_t>(undo.timer)}, result);
    return;
  }
  int fd = undo.close.back();
  UndoHint rest = undo;
  rest.close.pop_back();
  SendUndo("close", {static_cast<std::uint64_t>(fd)}, result);
  if (rest.Any()) {
    finish_ = [this, rest, finish = std::move(finish_)](std::int64_t value) {
      finish_ = finish;
      Undo(rest, value);
    };
  }
}

void Forwarder::SendUndo(const char* name, const CallArgs& args,
                         std::int64_t result) {
  undo_result_ = result;
  BeginFollowUp(Kind::kUndo, name, args);
}

// Sends a follow-up syscall that completes the program's own.
void Forwarder::BeginFollowUp(Kind kind, const char* name,
                              const CallArgs& args) {
  supervisor::MarshalIn(*supervisor::FindCall(name), args, *memory_,
                        follow_up_);
  kind_ = kind;
  SendFollowUp();
}

void Forwarder::SendFollowUp() {
  Ask(proto::session::kCall, proto::session::kFollowing,
      {follow_up_.head.Wire(), follow_up_.data.bytes()});
}

}  // namespace ssi
