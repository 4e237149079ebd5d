#include "proto/retransmit_buffer.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/check.h"

namespace ssi::proto {

namespace {

constexpr std::size_t kInitialBufferSize = std::size_t{64} << 10;
// A larger buffer is freed when it becomes empty.
constexpr std::size_t kKeepCapacity = std::size_t{4} << 20;

FrameHeader HeaderAt(const std::byte* frame) {
  FrameHeader header;
  std::memcpy(&header, frame, sizeof header);
  return header;
}

std::size_t SizeOf(const FrameHeader& header) {
  return kFrameHeaderSize + header.length;
}

}  // namespace

// ---- the connection ---------------------------------------------------------

void RetransmitBuffer::Attach() {
  attached_ = true;
  resumed_ = false;
  // With nothing to retransmit, new frames need not wait for the peer's
  // kResume.
  holding_ = kept_bytes() != 0;
  unacknowledged_bytes_ = 0;  // ResumeFrame() acknowledges them
}

void RetransmitBuffer::Detach() {
  attached_ = false;
}

FrameHeader RetransmitBuffer::ResumeFrame() const {
  FrameHeader header;
  header.type = FrameType::kResume;
  header.id = sent_;
  header.acknowledged = received_;
  return header;
}

// ---- sending ----------------------------------------------------------------

std::span<const std::byte> RetransmitBuffer::Add(
    FrameType type, std::uint16_t flags, std::uint64_t id,
    std::initializer_list<std::span<const std::byte>> parts,
    std::uint64_t stream) {
  std::size_t length = 0;
  for (auto part : parts) {
    length += part.size();
  }
  SSI_CHECK(length <= kMaxFrame, "a frame of {} bytes", length);
  const FrameHeader header{static_cast<std::uint32_t>(length),
                           type,
                           flags,
                           id,
                           ++sent_,
                           received_,
                           stream};
  std::byte* frame = Room(SizeOf(header));
  std::memcpy(frame, &header, sizeof header);
  std::byte* to = frame + sizeof header;
  for (auto part : parts) {
    // std::ranges::copy would copy byte by byte here.
    if (!part.empty()) {
      std::memcpy(to, part.data(), part.size());
      to += part.size();
    }
  }
  end_ += SizeOf(header);
  if (!attached_ || holding_) {
    return {};
  }
  unacknowledged_bytes_ = 0;
  return {frame, SizeOf(header)};
}

std::span<const std::byte> RetransmitBuffer::TakeRetransmits() {
  if (!std::exchange(again_, false)) {
    return {};
  }
  for (std::size_t at = begin_; at < end_;) {
    FrameHeader header = HeaderAt(kept_.get() + at);
    header.acknowledged = received_;
    std::memcpy(kept_.get() + at, &header, sizeof header);
    at += SizeOf(header);
  }
  return {kept_.get() + begin_, end_ - begin_};
}

// Returns space for `size` more bytes.
std::byte* RetransmitBuffer::Room(std::size_t size) {
  if (end_ + size > capacity_) {
    const std::size_t kept = end_ - begin_;
    // Compact only if that frees half the buffer. Otherwise every new frame
    // could move the whole backlog.
    if (kept + size > capacity_ / 2) {
      capacity_ = std::max({2 * capacity_, kept + size, kInitialBufferSize});
      auto larger = std::make_unique_for_overwrite<std::byte[]>(capacity_);
      std::copy_n(kept_.get() + begin_, kept, larger.get());
      kept_ = std::move(larger);
    } else {
      std::memmove(kept_.get(), kept_.get() + begin_, kept);
    }
    begin_ = 0;
    end_ = kept;
  }
  return kept_.get() + end_;
}

// ---- receiving --------------------------------------------------------------

Result<RetransmitBuffer::Take> RetransmitBuffer::OnFrame(
    const FrameHeader& header) {
  if (header.type == FrameType::kResume) {
    SSI_TRY(TakeResume(header));
    return Take::kRetransmit;
  }
  if (!attached_ || !resumed_) {
    return Fail(ErrorCode::kProtocol, "a connection that begins with frame {}",
                static_cast<unsigned>(header.type));
  }
  SSI_TRY(TakeAcknowledged(header.acknowledged));
  const bool numbered = header.type != FrameType::kHeartbeat;
  if (numbered ? header.number == 0 || header.number > received_ + 1
               : header.number != 0) {
    return Fail(ErrorCode::kProtocol,
                "a frame of type {} has number {} after {}",
                static_cast<unsigned>(header.type), header.number, received_);
  }
  if (!numbered || header.number <= received_) {
    return Take::kDrop;
  }
  if (kept_bytes() > limits_.most) {
    return Fail(ErrorCode::kProtocol, "{} bytes are not acknowledged",
                kept_bytes());
  }
  received_ = header.number;
  unacknowledged_bytes_ += SizeOf(header);
  return Take::kDeliver;
}

Status RetransmitBuffer::TakeResume(const FrameHeader& header) {
  if (!attached_ || resumed_) {
    return Fail(ErrorCode::kProtocol, "a connection is resumed twice");
  }
  if (header.length != 0 || header.number != 0 || header.id < received_) {
    return Fail(ErrorCode::kProtocol,
                "resumed after frame {}, but frame {} was already received",
                header.id, received_);
  }
  SSI_TRY(TakeAcknowledged(header.acknowledged));
  resumed_ = true;
  // If output was not held, the buffered frames were sent on this connection.
  again_ = std::exchange(holding_, false);
  return {};
}

Status RetransmitBuffer::TakeAcknowledged(std::uint64_t number) {
  if (number < acknowledged_ || number > sent_) {
    return Fail(ErrorCode::kProtocol,
                "acknowledgement of frame {}, expected {} to {}", number,
                acknowledged_, sent_);
  }
  for (; acknowledged_ < number; ++acknowledged_) {
    begin_ += SizeOf(HeaderAt(kept_.get() + begin_));
  }
  if (begin_ == end_) {
    begin_ = end_ = 0;
    if (capacity_ > kKeepCapacity) {
      kept_.reset();
      capacity_ = 0;
    }
  }
  return {};
}

bool RetransmitBuffer::TakeAckDue() {
  if (unacknowledged_bytes_ < limits_.ack_after) {
    return false;
  }
  unacknowledged_bytes_ = 0;
  return true;
}

}  // namespace ssi::proto
