#include "proto/resumable_channel.h"

#include <algorithm>
#include <utility>

namespace ssi::proto {

namespace {

// Limit on unauthenticated connections per session; further ones are dropped.
// Each holds its slot for at most the handshake timeout.
constexpr std::size_t kMaxCandidates = 4;

}  // namespace

ResumableChannel::ResumableChannel(Loop& loop, Callbacks callbacks,
                                   Nanos silence)
    : loop_(loop),
      callbacks_(std::make_shared<const Callbacks>(std::move(callbacks))),
      later_(loop) {
  limits_.silence = silence;
}

ResumableChannel::~ResumableChannel() {
  Close();
}

// ---- connections ------------------------------------------------------------

void ResumableChannel::Take(UniqueFd socket, const TlsContext& context,
                            TlsRole role) {
  if (ended_ || candidates_.size() >= kMaxCandidates) {
    return;
  }
  auto self = std::make_shared<Channel*>(nullptr);
  Channel::Callbacks callbacks;
  callbacks.on_open = [this, self](const Status& status) {
    OnOpen(*self, status);
  };
  callbacks.on_frame = [this](const FrameHeader& header,
                              std::span<const std::byte> payload) {
    OnFrame(header, payload);
  };
  callbacks.on_heartbeat = [this](const FrameHeader& header) {
    OnHeartbeat(header);
  };
  callbacks.on_closed = [this](const Error& error) {
    OnClosed(error);
  };
  callbacks.on_received = callbacks_->on_received;
  callbacks.on_drained = [this] {
    NotifyReady();
  };
  auto channel = role == TlsRole::kClient
                     ? Channel::Client(loop_, std::move(socket), context,
                                       std::move(callbacks), limits_)
                     : Channel::Server(loop_, std::move(socket), context,
                                       std::move(callbacks), limits_);
  *self = channel.get();
  candidates_.push_back(std::move(channel));
}

void ResumableChannel::OnOpen(Channel* candidate, const Status& status) {
  auto found =
      std::ranges::find(candidates_, candidate, &std::unique_ptr<Channel>::get);
  auto channel = std::move(*found);
  candidates_.erase(found);
  if (!status) {
    channel.reset();
    Tell(&Callbacks::on_refused, status.error());
    return;
  }
  Attach(std::move(channel));
  if (!std::exchange(opened_, true)) {
    Tell(&Callbacks::on_open);
  }
}

void ResumableChannel::Attach(std::unique_ptr<Channel> channel) {
  first_ = !opened_;
  if (channel_) {
    channel_->Break();  // frames in flight will be retransmitted
  }
  channel_ = std::move(channel);
  retransmit_.Attach();
  channel_->SetAcknowledged(retransmit_.received());
  const FrameHeader opening = retransmit_.ResumeFrame();
  channel_->SendEncoded(std::as_bytes(std::span(&opening, 1)), 1);
}

void ResumableChannel::OnClosed(const Error& error) {
  const Channel::End end = channel_->end();
  if (end != Channel::End::kBroken) {
    End(error);
    return;
  }
  channel_.reset();
  retransmit_.Detach();
  Tell(&Callbacks::on_lost, error);
}

void ResumableChannel::Break(const Error& why) {
  if (channel_) {
    channel_->Break();
    later_.Call([this, why, broken = channel_.get()] {
      if (channel_.get() == broken) {
        OnClosed(why);
      }
    });
  }
}

void ResumableChannel::Close() {
  ended_ = true;
  candidates_.clear();
  channel_.reset();
  retransmit_.Detach();
}

void ResumableChannel::End(const Error& error) {
  Close();
  Tell(&Callbacks::on_ended, error);
}

// ---- frames -----------------------------------------------------------------

void ResumableChannel::Send(
    FrameType type, std::uint16_t flags, std::uint64_t id,
    std::initializer_list<std::span<const std::byte>> parts,
    std::uint64_t stream) {
  if (ended_) {
    return;
  }
  auto frame = retransmit_.Add(type, flags, id, parts, stream);
  was_full_ = was_full_ || retransmit_.Full();
  if (channel_) {
    channel_->SendEncoded(frame, 1);
  }
}

void ResumableChannel::Send(FrameType type, std::uint16_t flags,
                            std::uint64_t id,
                            std::span<const std::byte> payload) {
  Send(type, flags, id, {payload});
}

void ResumableChannel::OnHeartbeat(const FrameHeader& header) {
  RetransmitBuffer::Take take{};
  (void)Account(header, take);
}

void ResumableChannel::OnFrame(const FrameHeader& header,
                               std::span<const std::byte> payload) {
  RetransmitBuffer::Take take{};
  if (!Account(header, take)) {
    return;
  }
  if (take == RetransmitBuffer::Take::kDeliver) {
    Tell(&Callbacks::on_frame, header, payload);
  } else if (take == RetransmitBuffer::Take::kRetransmit) {
    channel_->SendEncoded(retransmit_.TakeRetransmits(), 1);
    if (first_) {
      NotifyReady();
    } else {
      Tell(&Callbacks::on_back);
    }
  }
}

// Returns false if the session has ended; this object may then be destroyed.
bool ResumableChannel::Account(const FrameHeader& header,
                               RetransmitBuffer::Take& take) {
  const std::uint64_t acknowledged = retransmit_.acknowledged();
  auto taken = retransmit_.OnFrame(header);
  if (!taken) {
    End(taken.error());
    return false;
  }
  take = *taken;
  if (retransmit_.acknowledged() != acknowledged &&
      callbacks_->on_acknowledged) {
    callbacks_->on_acknowledged();
  }
  channel_->SetAcknowledged(retransmit_.received());
  if (retransmit_.TakeAckDue()) {
    channel_->SendHeartbeat();
  }
  if (was_full_ && !retransmit_.Full()) {
    was_full_ = false;
    NotifyRoom();
  }
  return true;
}

void ResumableChannel::NotifyReady() {
  if (Ready()) {
    Tell(&Callbacks::on_ready);
  }
}

// Deferred until the frame that carried the acknowledgement has been delivered.
void ResumableChannel::NotifyRoom() {
  later_.Call([this] {
    if (!ended_) {
      Tell(&Callbacks::on_room);
    }
  });
}

}  // namespace ssi::proto
