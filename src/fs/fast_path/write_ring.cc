#include "fs/fast_path/write_ring.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstring>
#include <span>
#include <utility>

#include "proto/session_frames.h"

namespace ssi {

using fast_path::Ring;

namespace {
constexpr std::chrono::milliseconds kTick{10};
}  // namespace

bool WriteRing::Shut() {
  std::uint64_t holder = Ring::kIdle;
  return ring_ == nullptr ||
         std::atomic_ref(ring_->holder)
             .compare_exchange_strong(holder, Ring::kShut) ||
         holder == Ring::kShut;
}

// Also rewinds the ring to its start.
void WriteRing::Offer() {
  if (ring_ == nullptr || !Shut()) {
    return;
  }
  Empty();
  ring_->end = ring_->sent = sent_ = 0;
  std::atomic_ref(ring_->holder).store(Ring::kIdle);
  if (!timer_.running()) {
    timer_.Start(kTick, [this] { OnTick(false); });
  }
}

void WriteRing::OnTick(bool was_idle) {
  const bool is_over = was_idle && writes_ == 0 &&
                       std::atomic_ref(ring_->end).load() == sent_ && Shut();
  Empty();
  const bool is_idle = std::exchange(writes_, 0) == 0;
  if (!is_over) {
    timer_.Start(kTick, [this, is_idle] { OnTick(is_idle); });
  }
}

void WriteRing::Send() {
  if (!joined_.empty()) {
    order_.OnWriteBehind();
    table_.CountWriteBehind(joined_.size());
    guest_.Send(proto::session::kWrite, 0,
                {std::as_bytes(std::span(&head_, 1)), joined_});
    joined_.clear();
  }
}

void WriteRing::Empty() {
  const std::uint64_t end =
      ring_ == nullptr
          ? 0
          : std::min<std::uint64_t>(std::atomic_ref(ring_->end).load(),
                                    sizeof ring_->bytes);
  if (end <= sent_) {
    return;
  }
  auto left =
      std::as_bytes(std::span(ring_->bytes)).subspan(sent_, end - sent_);
  fast_path::RingWrite write{};
  while (left.size() >= sizeof write) {
    std::memcpy(&write, left.data(), sizeof write);
    left = left.subspan(sizeof write);
    const auto bytes = left.first(
        std::min<std::size_t>({write.size, left.size(), Ring::kMaxWrite}));
    left = left.subspan(bytes.size());
    const std::uint64_t next = head_.offset == AsyncWrite::kAtPosition
                                   ? head_.offset
                                   : head_.offset + joined_.size();
    if (joined_.empty() || static_cast<int>(write.number) != head_.number ||
        write.offset != next ||
        joined_.size() + bytes.size() > AsyncWrite::kMaxWriteSize) {
      Send();
      head_.number = static_cast<int>(write.number);
      head_.offset = write.offset;
    }
    joined_.insert(joined_.end(), bytes.begin(), bytes.end());
    ++writes_;
  }
  Send();
  sent_ = end;
  std::atomic_ref(ring_->sent).store(end);  // after OnWriteBehind
}

}  // namespace ssi
