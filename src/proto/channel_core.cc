#include "proto/channel_core.h"

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/check.h"
#include "base/routine_timer.h"
#include "proto/socket.h"

namespace ssi::proto {

namespace {

// Approximate number of bytes to deliver before yielding to the event loop.
constexpr std::size_t kDrainBudget = std::size_t{4} << 20;
// Minimum timer interval, regardless of the limits.
constexpr Nanos kMinTick = std::chrono::milliseconds(1);

}  // namespace

Channel::Core::Core(Loop& loop, UniqueFd socket, Callbacks callbacks,
                    Limits limits)
    : loop_(loop),
      callbacks_(std::move(callbacks)),
      limits_(limits),
      wire_(std::move(socket)),
      slow_link_(SlowLink::Make(loop)),
      timer_(loop) {}

void Channel::Core::Start(const TlsContext& context, TlsRole role) {
  role_ = role;
  Status started = TryStart(context, role);
  if (!started) {
    Break(started.error());
    return;
  }
  // Send the first flight from the loop, so that a failure is reported from
  // there.
  loop_.Post(Weakly(&Core::ContinueHandshake));
}

Status Channel::Core::TryStart(const TlsContext& context, TlsRole role) {
  SSI_TRY(PrepareSocket(wire_.fd()));
  SSI_TRY(KeepQueueShort(wire_.fd()));
  SSI_ASSIGN(tls_, TlsSession::Make(context, role, wire_, TlsTuning{}));
  read_watch_.emplace(loop_, wire_.fd(), Weakly(&Core::OnReadable));
  timer_.Start(limits_.handshake, Weakly(&Core::OnHandshakeLimit));
  return {};
}

void Channel::Core::OnReadable() {
  if (state_ == State::kHandshake) {
    ContinueHandshake();
  } else {
    Drain();
  }
}

void Channel::Core::ContinueHandshake() {
  if (state_ != State::kHandshake) {
    return;
  }
  wire_.ExpectBytes();
  auto done = tls_->Handshake();
  if (!done) {
    Fail(done.error());
    return;
  }
  AfterWrite();
  if (*done) {
    Opened();
  }
}

void Channel::Core::OnHandshakeLimit() {
  Fail(
      Error{ErrorCode::kGone,
            fmt::format("the peer did not finish the TLS handshake in {:.3g} s",
                        InSeconds(limits_.handshake)),
            0});
}

void Channel::Core::Opened() {
  state_ = State::kOpen;
  last_received_ = last_sent_ = clock_.Boot();
  StartTick();
  if (slow_link_) {
    // TCP connect, greeting and TLS handshake take one round trip each.
    constexpr int kTurns = 3;
    Nanos turns = 2 * kTurns * SlowLink::Delay();
    slow_link_->DeliverLater(Weakly(&Core::NotifyOpen),
                             role_ == TlsRole::kClient ? turns : Nanos(0));
  } else {
    NotifyOpen();
  }
  Drain();  // frames may have come together with the end of the handshake
}

void Channel::Core::NotifyOpen() {
  if (state_ == State::kOpen && callbacks_.on_open) {
    callbacks_.on_open({});
  }
}

void Channel::Core::Send(
    FrameType type, std::uint16_t flags, std::uint64_t id,
    std::initializer_list<std::span<const std::byte>> parts) {
  SSI_CHECK(state_ != State::kHandshake, "Send before on_open");
  if (state_ != State::kOpen) {
    return;
  }
  std::size_t size = 0;
  for (auto part : parts) {
    size += part.size();
  }
  SSI_CHECK(size <= kMaxFrame, "a frame of {} bytes", size);
  const FrameHeader header{static_cast<std::uint32_t>(size), type, flags, id};
  Write(std::as_bytes(std::span(&header, 1)), parts, 1,
        kFrameHeaderSize + size);
}

void Channel::Core::SendEncoded(std::span<const std::byte> frames,
                                std::uint64_t count) {
  if (state_ == State::kOpen && !frames.empty()) {
    Write(frames, {}, count, frames.size());
  }
}

void Channel::Core::SendHeartbeat() {
  if (state_ == State::kOpen) {
    FrameHeader header;
    header.type = FrameType::kHeartbeat;
    header.acknowledged = acknowledged_;
    Write(std::as_bytes(std::span(&header, 1)), {}, 1, kFrameHeaderSize);
  }
}

void Channel::Core::Write(
    std::span<const std::byte> head,
    std::initializer_list<std::span<const std::byte>> parts,
    std::uint64_t count, std::size_t size) {
  counters_.frames_out += count;
  counters_.bytes_out += size;
  last_sent_ = clock_.Boot();
  Status written = tls_->Write(head, parts);
  if (!written) {
    Break(written.error());
    return;
  }
  AfterWrite();
}

void Channel::Core::Close() {
  if (state_ != State::kClosed) {
    Release();
  }
}

void Channel::Core::Drain() {
  if (state_ != State::kOpen) {
    return;
  }
  wire_.ExpectBytes();
  std::size_t drained = 0;
  while (state_ == State::kOpen) {
    if (drained >= kDrainBudget) {
      // Do not rely on the read watch: the rest may already be in the TLS
      // buffer.
      loop_.Post(Weakly(&Core::OnReadable));
      break;
    }
    auto got = tls_->Read(reader_.Space());
    if (!got) {
      Fail(got.error());
      break;
    }
    if (*got == 0) {
      break;
    }
    drained += *got;
    reader_.Filled(*got);
    last_received_ = clock_.Boot();
    if (callbacks_.on_received) {
      callbacks_.on_received();
    }
    DeliverFrames();
  }
}

void Channel::Core::DeliverFrames() {
  FrameHeader header;
  std::span<const std::byte> payload;
  while (state_ == State::kOpen) {
    auto next = reader_.Next(header, payload);
    if (!next) {
      FailBadFrame(next.error());
      break;
    }
    if (!*next) {
      break;
    }
    ++counters_.frames_in;
    counters_.bytes_in += kFrameHeaderSize + payload.size();
    if (header.type == FrameType::kHeartbeat && header.length != 0) {
      FailBadFrame(
          Error{ErrorCode::kProtocol, "a heartbeat with a payload", 0});
    } else if (slow_link_) [[unlikely]] {
      slow_link_->DeliverLater(
          [weak = weak_from_this(), header,
           bytes = std::vector(payload.begin(), payload.end())] {
            if (auto core = weak.lock(); core && core->state_ == State::kOpen) {
              core->DispatchFrame(header, bytes);
            }
          });
    } else {
      DispatchFrame(header, payload);
    }
  }
}

void Channel::Core::DispatchFrame(const FrameHeader& header,
                                  std::span<const std::byte> payload) {
  if (header.type != FrameType::kHeartbeat) {
    if (callbacks_.on_frame) {
      callbacks_.on_frame(header, payload);
    }
  } else if (callbacks_.on_heartbeat) {
    callbacks_.on_heartbeat(header);
  }
}

// Starts waiting for writability if output is queued.
void Channel::Core::AfterWrite() {
  if (wire_.queued() == 0 || write_watch_) [[likely]] {
    return;
  }
  Status watched = WatchWrites();
  if (!watched) {
    Break(watched.error());
  }
}

// Waits on a duplicate fd, which is closed once the queue is empty. Asio leaves
// EPOLLOUT set on an fd once it has waited for it (epoll_reactor::start_op,
// Boost 1.74), which would make every later wait for input wake up at once.
Status Channel::Core::WatchWrites() {
  SSI_ASSIGN(UniqueFd duplicate, Duplicate(wire_.fd()));
  asio::posix::stream_descriptor watch(loop_.context());
  boost::system::error_code error;
  watch.assign(duplicate.get(), error);
  if (error) {
    return FailErrno(error.value(), "watch a socket");
  }
  (void)duplicate.Release();
  write_watch_.emplace(std::move(watch));
  WaitForWriting();
  return {};
}

void Channel::Core::WaitForWriting() {
  write_watch_->async_wait(asio::posix::descriptor_base::wait_write,
                           [handler = Weakly(&Core::OnWritable)](
                               const boost::system::error_code& error) {
                             if (!error) {
                               handler();
                             }
                           });
}

void Channel::Core::OnWritable() {
  if (state_ == State::kClosed || !write_watch_) {
    return;
  }
  wire_.Flush();
  if (wire_.failure()) {
    Break(*wire_.failure());
  } else if (wire_.queued() > 0) {
    WaitForWriting();
  } else {
    write_watch_.reset();
    if (callbacks_.on_drained) {
      callbacks_.on_drained();
    }
  }
}

void Channel::Core::Break(Error error) {
  if (!broken_) {
    broken_ = std::move(error);
    loop_.Post(Weakly(&Core::OnBroken));
  }
}

void Channel::Core::OnBroken() {
  // Deliver any frames that the peer sent before it disconnected.
  Drain();
  Fail(*broken_);
}

void Channel::Core::RelaxHeartbeat(Nanos peer_silence) {
  is_on_beat_ = peer_silence >= 3 * kRestInterval;
}

void Channel::Core::StartTick() {
  const Nanos heartbeat_at = is_on_beat_
                                 ? clock_.Boot() + UntilNextBeat(kRestInterval)
                                 : last_sent_ + limits_.heartbeat;
  Nanos silent_at = last_received_ + limits_.silence;
  timer_.Start(
      std::max(std::min(heartbeat_at, silent_at) - clock_.Boot(), kMinTick),
      Weakly(&Core::OnTick));
}

void Channel::Core::OnTick() {
  if (clock_.Boot() - last_received_ >= limits_.silence) {
    // This process may have been the one that stalled, so read first.
    Drain();
    if (clock_.Boot() - last_received_ >= limits_.silence) {
      Fail(Error{ErrorCode::kGone,
                 fmt::format("the peer was silent for {:.3g} s",
                             InSeconds(limits_.silence)),
                 ETIMEDOUT});
    }
  }
  CheckForStall();
  if (state_ != State::kOpen) {
    return;
  }
  if (clock_.Boot() - last_sent_ >= limits_.heartbeat) {
    if (wire_.queued() == 0) {
      SendHeartbeat();
    } else {
      last_sent_ = clock_.Boot();  // queued data serves as a heartbeat
    }
  }
  StartTick();
}

void Channel::Core::CheckForStall() {
  const auto sent = state_ == State::kOpen
                        ? QuerySendQueue(wire_.fd(), wire_.given())
                        : std::nullopt;
  if (sent && stall_detector_.HasFailed(*sent, clock_.Boot(), last_received_,
                                        limits_.silence)) {
    Fail(Error{ErrorCode::kGone, "data sent to the peer is not arriving",
               ETIMEDOUT});
  }
}

void Channel::Core::FailBadFrame(Error error) {
  end_ = End::kBadFrame;
  Fail(std::move(error));
}

// Notifies the owner, which may destroy the channel in the callback. The caller
// must hold a reference to the core.
void Channel::Core::Fail(Error error) {
  if (slow_link_ && state_ == State::kOpen) {
    slow_link_->DeliverAll();
  }
  if (state_ == State::kClosed) {
    return;
  }
  const bool was_open = state_ == State::kOpen;
  if (end_ != End::kBadFrame) {
    end_ = tls_ && tls_->received_close_notify() ? End::kGoodbye : End::kBroken;
  }
  if (was_open && end_ == End::kBroken) {
    Abandon();
  } else {
    Release();
  }
  if (was_open && callbacks_.on_closed) {
    callbacks_.on_closed(std::move(error));
  } else if (!was_open && callbacks_.on_open) {
    callbacks_.on_open(std::unexpected(std::move(error)));
  }
}

void Channel::Core::Release() {
  if (tls_) {
    tls_->SendCloseNotify();
  }
  CloseAll();
}

// Closes with a TCP reset, discarding data that is still in flight.
void Channel::Core::Abandon() {
  if (state_ != State::kClosed) {
    ResetOnClose(wire_.fd());
    CloseAll();
  }
}

void Channel::Core::CloseAll() {
  state_ = State::kClosed;
  timer_.Stop();
  read_watch_.reset();
  write_watch_.reset();
  wire_.Close();
}

}  // namespace ssi::proto
