#include "proto/stream_scheduler.h"

#include <algorithm>
#include <utility>

namespace ssi::proto {

void StreamScheduler::Add(
    const Part& frame,
    std::initializer_list<std::span<const std::byte>> payload) {
  Frame added{frame.type, frame.flags, frame.id, {}};
  for (auto part : payload) {
    added.payload.insert(added.payload.end(), part.begin(), part.end());
  }
  Stream& stream = streams_[frame.stream];
  if (stream.frames.empty()) {
    frame.stream == 0 ? ready_streams_.push_front(0)
                      : ready_streams_.push_back(frame.stream);
  }
  stream.waiting += added.payload.size();
  stream.frames.push_back(std::move(added));
}

std::optional<StreamScheduler::Part> StreamScheduler::Next() {
  if (ready_streams_.empty()) {
    return std::nullopt;
  }
  const std::uint64_t stream_id = ready_streams_.front();
  Stream& stream = streams_.at(stream_id);
  Frame& frame = stream.frames.front();
  const std::size_t begin = stream.done;
  const std::size_t size = std::min(limits_.part, frame.payload.size() - begin);
  Part part{frame.type, frame.flags, frame.id, stream_id, {}};
  stream.waiting -= size;
  stream.done += size;
  if (stream.done < frame.payload.size()) {
    part.flags |= kMoreFollows;
    part.payload = std::span(frame.payload).subspan(begin, size);
  } else {
    last_ = std::move(frame);
    part.payload = std::span(last_.payload).subspan(begin, size);
    stream.frames.pop_front();
    stream.done = 0;
  }
  // Move the stream to the back of the queue. Stream 0 stays in front until
  // empty.
  if (stream_id != 0 || stream.frames.empty()) {
    ready_streams_.pop_front();
    if (!stream.frames.empty()) {
      ready_streams_.push_back(stream_id);
    }
  }
  return part;
}

void StreamScheduler::Sent(std::uint64_t stream, std::uint64_t number,
                           std::size_t size) {
  Stream& sender = streams_[stream];
  sender.under_way += size;
  ++sender.frames_in_flight;
  under_way_.push_back({number, stream, size});
}

std::vector<std::uint64_t> StreamScheduler::Acknowledged(std::uint64_t number) {
  std::vector<std::uint64_t> room;
  while (!under_way_.empty() && under_way_.front().number <= number) {
    const InFlightFrame arrived = under_way_.front();
    under_way_.pop_front();
    auto found = streams_.find(arrived.stream);
    Stream& stream = found->second;
    const bool was_full = IsFull(stream);
    stream.under_way -= arrived.size;
    --stream.frames_in_flight;
    if (was_full && !IsFull(stream)) {
      room.push_back(arrived.stream);
    }
    if (stream.frames_in_flight == 0 && stream.frames.empty()) {
      streams_.erase(found);
    }
  }
  return room;
}

void StreamScheduler::Drop(std::uint64_t stream) {
  auto found = streams_.find(stream);
  if (found == streams_.end()) {
    return;
  }
  std::erase(ready_streams_, stream);
  found->second.frames.clear();
  found->second.waiting = found->second.done = 0;
  if (found->second.frames_in_flight == 0) {
    streams_.erase(found);
  }
}

bool StreamScheduler::Full(std::uint64_t stream) const {
  auto found = streams_.find(stream);
  return found != streams_.end() && IsFull(found->second);
}

Result<std::optional<std::span<const std::byte>>> FrameReassembler::Take(
    const FrameHeader& header, std::span<const std::byte> payload) {
  const bool more = (header.flags & kMoreFollows) != 0;
  if (std::exchange(whole_, !more)) {
    if (!more) [[likely]] {
      return payload;
    }
    begun_.clear();
  }
  if (begun_.size() + payload.size() > kMaxFrame) {
    return Fail(ErrorCode::kProtocol, "parts of a frame beyond {} bytes",
                kMaxFrame);
  }
  begun_.insert(begun_.end(), payload.begin(), payload.end());
  if (more) {
    return std::nullopt;
  }
  return std::span<const std::byte>(begun_);
}

}  // namespace ssi::proto
