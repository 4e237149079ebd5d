#include "job/relay/stream_tunnel.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

namespace ssi {

namespace {

// The capacity of the job's pipes (MakeLargePipe).
constexpr std::uint64_t kMaxInFlight = std::uint64_t{1} << 20;
constexpr std::size_t kPiece = std::size_t{64} << 10;

bool WouldWait(int error) {
  return error == EAGAIN || error == EINTR;
}

}  // namespace

std::shared_ptr<StreamTunnel::Descriptor> StreamTunnel::Own(UniqueFd fd) {
  (void)::fcntl(fd.get(), F_SETFL, ::fcntl(fd.get(), F_GETFL) | O_NONBLOCK);
  return std::make_shared<Descriptor>(loop_.context(), fd.Release());
}

void StreamTunnel::Read(std::uint64_t stream, UniqueFd from) {
  sources_[stream].from = Own(std::move(from));
  WaitToRead(stream);
}

void StreamTunnel::Write(std::uint64_t stream, UniqueFd to, std::string first) {
  sinks_[stream].to = Own(std::move(to));
  sinks_[stream].text = std::move(first);
  WriteSome(stream);
}

void StreamTunnel::WaitToRead(std::uint64_t stream) {
  Source& source = sources_.at(stream);
  if (source.waits || held_ || !source.from ||
      source.in_flight >= kMaxInFlight) {
    return;
  }
  source.waits = true;
  source.from->async_wait(Descriptor::wait_read,
                          [this, alive = alive_, from = source.from,
                           stream](const boost::system::error_code& error) {
                            if (!*alive || error) {
                              return;
                            }
                            sources_.at(stream).waits = false;
                            if (!held_) {
                              ReadSome(stream);
                              WaitToRead(stream);
                            }
                          });
}

bool StreamTunnel::ReadSome(std::uint64_t stream) {
  Source& source = sources_.at(stream);
  if (!source.from) {
    return false;
  }
  std::array<std::byte, kPiece> piece;
  const ssize_t size =
      ::read(source.from->native_handle(), piece.data(), piece.size());
  if (size > 0) {
    const auto count = static_cast<std::size_t>(size);
    source.in_flight += count;
    send_(kTunnelData, stream, std::span(piece).first(count));
    return true;
  }
  if (size == 0 || !WouldWait(errno)) {
    EndSource(stream);
    send_(kTunnelEnd, stream, {});
  }
  return false;
}

void StreamTunnel::EndSource(std::uint64_t stream) {
  auto found = sources_.find(stream);
  if (found != sources_.end() && found->second.from) {
    found->second.from->close();
    found->second.from.reset();
  }
}

void StreamTunnel::ReadAll() {
  for (const auto& [stream, source] : sources_) {
    while (ReadSome(stream)) {
    }
  }
}

void StreamTunnel::ReadBuffered(std::uint64_t stream) {
  std::uint64_t pieces = sources_.contains(stream) ? kMaxInFlight / kPiece : 0;
  while (pieces > 0 && ReadSome(stream)) {
    --pieces;
  }
}

void StreamTunnel::Hold(bool held) {
  held_ = held;
  if (!held) {
    for (const auto& [stream, source] : sources_) {
      WaitToRead(stream);
    }
  }
}

void StreamTunnel::OnData(std::uint64_t stream, std::string_view data) {
  auto found = sinks_.find(stream);
  if (found == sinks_.end() || !found->second.to) {
    return;
  }
  if (on_data) {
    on_data(data);
  }
  found->second.text += data;
  WriteSome(stream);
}

void StreamTunnel::WriteSome(std::uint64_t stream) {
  Sink& sink = sinks_.at(stream);
  if (sink.waits || !sink.to) {
    return;
  }
  std::uint64_t taken = 0;
  bool broken = false;
  while (taken < sink.text.size() && !broken) {
    const ssize_t size =
        ::write(sink.to->native_handle(), sink.text.data() + taken,
                sink.text.size() - taken);
    if (size < 0 && WouldWait(errno)) {
      sink.waits = true;
      sink.to->async_wait(Descriptor::wait_write,
                          [this, alive = alive_, to = sink.to,
                           stream](const boost::system::error_code& error) {
                            if (*alive && !error) {
                              sinks_.at(stream).waits = false;
                              WriteSome(stream);
                            }
                          });
      break;
    }
    broken = size < 0;
    taken += broken ? 0 : static_cast<std::uint64_t>(size);
  }
  sink.text.erase(0, taken);
  if (taken > 0) {
    send_(kTunnelAck, stream, std::as_bytes(std::span(&taken, 1)));
  }
  if (broken) {
    sink.text.clear();
    send_(kTunnelEnd, stream, {});
  }
  if (broken || (sink.ended && sink.text.empty())) {
    sink.to->close();
    sink.to.reset();
  }
  if (sink.text.empty() && on_written) {
    on_written();
  }
}

bool StreamTunnel::OnFrame(const proto::FrameHeader& header,
                           std::span<const std::byte> payload) {
  const std::uint64_t stream = header.id;
  if (header.type == kTunnelData) {
    OnData(stream,
           {reinterpret_cast<const char*>(payload.data()), payload.size()});
    return true;
  }
  auto source = sources_.find(stream);
  if (header.type == kTunnelAck) {
    std::uint64_t taken = 0;
    if (payload.size() == sizeof taken && source != sources_.end()) {
      std::memcpy(&taken, payload.data(), sizeof taken);
      source->second.in_flight -= std::min(taken, source->second.in_flight);
      WaitToRead(stream);
    }
    return true;
  }
  if (header.type != kTunnelEnd) {
    return false;
  }
  EndSource(stream);  // the remote reader is gone
  if (auto sink = sinks_.find(stream); sink != sinks_.end()) {
    sink->second.ended = true;
    WriteSome(stream);
  }
  return true;
}

bool StreamTunnel::AllWritten() const {
  return std::all_of(sinks_.begin(), sinks_.end(), [](const auto& entry) {
    return entry.second.text.empty();
  });
}

std::string_view StreamTunnel::Unwritten(std::uint64_t stream) const {
  auto found = sinks_.find(stream);
  return found == sinks_.end() ? std::string_view() : found->second.text;
}

}  // namespace ssi
