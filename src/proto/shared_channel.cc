#include "proto/shared_channel.h"

#include <utility>

#include "base/check.h"

namespace ssi::proto {

SharedChannel::SharedChannel(Loop& loop, Callbacks callbacks, Nanos silence)
    : callbacks_(std::move(callbacks)),
      resumable_(loop, WrapCallbacks(callbacks_), silence),
      later_(loop) {}

ResumableChannel::Callbacks SharedChannel::WrapCallbacks(Callbacks callbacks) {
  callbacks.on_frame = [this](const FrameHeader& header,
                              std::span<const std::byte> payload) {
    OnFrame(header, payload);
  };
  callbacks.on_open = [this, told = std::move(callbacks.on_open)] {
    SendWaiting();
    if (told) {
      told();
    }
  };
  callbacks.on_back = [this, told = std::move(callbacks.on_back)] {
    SendWaiting();
    if (told) {
      told();
    }
  };
  callbacks.on_ready = [this] {
    SendWaiting();
  };
  callbacks.on_acknowledged = [this] {
    for (std::uint64_t stream :
         scheduler_.Acknowledged(resumable_.acknowledged())) {
      NotifyRoom(stream);
    }
  };
  return callbacks;
}

// ---- sending ----------------------------------------------------------------

void SharedChannel::SendOrQueue(
    const StreamScheduler::Part& frame,
    std::initializer_list<std::span<const std::byte>> parts) {
  std::size_t size = 0;
  for (auto part : parts) {
    size += part.size();
  }
  SSI_CHECK(size <= kMaxFrame, "a frame of {} bytes", size);
  if (resumable_.ended()) {
    return;
  }
  if (!scheduler_.Waiting() && scheduler_.FitsOneFragment(size) &&
      resumable_.Ready()) {
    SendPart(frame, parts);
    return;
  }
  scheduler_.Add(frame, parts);
  SendWaiting();
}

void SharedChannel::SendPart(
    const StreamScheduler::Part& part,
    std::initializer_list<std::span<const std::byte>> parts) {
  std::size_t size = kFrameHeaderSize;
  for (auto bytes : parts) {
    size += bytes.size();
  }
  resumable_.Send(part.type, part.flags, part.id, parts, part.stream);
  scheduler_.Sent(part.stream, resumable_.sent(), size);
}

void SharedChannel::SendWaiting() {
  while (scheduler_.Waiting() && resumable_.Ready()) {
    auto part = scheduler_.Next();
    SendPart(*part, {part->payload});
  }
}

// Deferred until the frame that carried the acknowledgement has been delivered.
void SharedChannel::NotifyRoom(std::uint64_t stream) {
  later_.Call([this, stream] {
    auto found = streams_.find(stream);
    if (found != streams_.end() && found->second->callbacks_->on_room) {
      auto callbacks = found->second->callbacks_;
      callbacks->on_room();
    }
  });
}

// ---- receiving --------------------------------------------------------------

// The callbacks must come last, because they may destroy this object.
void SharedChannel::OnFrame(const FrameHeader& header,
                            std::span<const std::byte> payload) {
  StreamChannel* stream = nullptr;
  if (header.stream != 0) {
    auto found = streams_.find(header.stream);
    if (found == streams_.end()) {
      return;
    }
    stream = found->second;
  }
  auto whole =
      (stream == nullptr ? joiner_ : stream->joiner_).Take(header, payload);
  if (!whole) {
    auto ended = callbacks_.on_ended;
    resumable_.Close();
    ended(whole.error());
  } else if (*whole) {
    FrameHeader told = header;
    told.length = static_cast<std::uint32_t>((*whole)->size());
    told.flags &= static_cast<std::uint16_t>(~kMoreFollows);
    if (stream == nullptr) {
      auto on_frame = callbacks_.on_frame;
      on_frame(told, **whole);
    } else {
      auto callbacks = stream->callbacks_;
      callbacks->on_frame(told, **whole);
    }
  }
}

// ---- StreamChannel ----------------------------------------------------------

StreamChannel::StreamChannel(SharedChannel& shared, std::uint64_t stream,
                             Callbacks callbacks)
    : shared_(shared),
      stream_(stream),
      callbacks_(std::make_shared<const Callbacks>(std::move(callbacks))) {
  shared_.streams_.insert_or_assign(stream, this);
}

StreamChannel::~StreamChannel() {
  shared_.streams_.erase(stream_);
}

}  // namespace ssi::proto
