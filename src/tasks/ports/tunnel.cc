#include "tasks/ports/tunnel.h"

#include <sys/socket.h>

#include <algorithm>
#include <cstring>

#include "base/asio.h"
#include "proto/socket.h"

namespace ssi::tasks {

namespace {

// The flags are the note's kind, the id its subject, the payload its value.
constexpr proto::FrameType kNoteFrame{97};
constexpr proto::FrameType kDataFrame{98};

// A window doubles while its socket keeps up, as long as the spare lasts.
constexpr std::size_t kFirstWindow = std::size_t{64} << 10;
constexpr std::size_t kLargestWindow = std::size_t{2} << 20;
constexpr std::size_t kSpareWindow = std::size_t{32} << 20;
constexpr std::size_t kLargestDataFrame = std::size_t{256} << 10;

}  // namespace

struct Tunnel::Stream {
  enum class Input : std::uint8_t { kReading, kAwaitingCredit, kEnded };
  enum class Output : std::uint8_t { kOpen, kEnding, kEnded };

  std::uint64_t id;
  asio::posix::stream_descriptor socket;
  Input input = Input::kReading;
  std::size_t credit = kFirstWindow;  // what it may send

  Output output = Output::kOpen;
  std::size_t window = kFirstWindow;
  std::size_t unacknowledged = 0;
  std::vector<std::byte> unwritten{};
};

Tunnel::Tunnel(Loop& loop, UniqueFd socket, const proto::TlsContext& context,
               proto::TlsRole role, Nanos silence, Hooks hooks)
    : loop_(loop), hooks_(std::move(hooks)), spare_window_(kSpareWindow) {
  proto::Channel::Callbacks callbacks;
  callbacks.on_open = [this, silence,
                       on_lost = hooks_.on_lost](const Status& opened) {
    if (!opened) {
      on_lost();
      return;
    }
    channel_->RelaxHeartbeat(silence);
    buffer_.resize(kLargestDataFrame);
    hooks_.on_open();
  };
  callbacks.on_frame = std::bind_front(&Tunnel::OnFrame, this);
  callbacks.on_closed = [on_lost = hooks_.on_lost](const Error& /*error*/) {
    on_lost();
  };
  const auto make = role == proto::TlsRole::kClient ? proto::Channel::Client
                                                    : proto::Channel::Server;
  channel_ = make(loop, std::move(socket), context, std::move(callbacks),
                  {.silence = silence});
}

Tunnel::~Tunnel() = default;

void Tunnel::Send(const TunnelNote& note) {
  channel_->Send(kNoteFrame, static_cast<std::uint16_t>(note.kind),
                 note.subject, std::as_bytes(std::span(&note.value, 1)));
}

void Tunnel::Carry(std::uint64_t connection, UniqueFd socket) {
  proto::ResetOnClose(socket.get());
  auto& stream = streams_[connection] = std::make_shared<Stream>(Stream{
      connection,
      asio::posix::stream_descriptor(loop_.context(), socket.Release())});
  Read(*stream);
}

void Tunnel::Reset(std::uint64_t connection) {
  Send({TunnelNote::Kind::kReset, connection});
  Close(connection);
}

bool Tunnel::IsDelivering() const {
  return std::ranges::any_of(streams_, [](const auto& entry) {
    return entry.second->output != Stream::Output::kEnded;
  });
}

void Tunnel::OnFrame(const proto::FrameHeader& header,
                     std::span<const std::byte> payload) {
  if (TunnelNote note{TunnelNote::Kind{header.flags}, header.id};
      header.type == kNoteFrame && payload.size() == sizeof note.value) {
    std::memcpy(&note.value, payload.data(), payload.size());
    OnNote(note);
  } else if (const auto found = streams_.find(header.id);
             header.type == kDataFrame && found != streams_.end()) {
    Stream& stream = *found->second;
    if (stream.unwritten.size() + payload.size() > stream.window) {
      Reset(stream.id);
    } else if (stream.unwritten.empty()) {
      Write(stream, payload);
    } else {
      stream.unwritten.insert(stream.unwritten.end(), payload.begin(),
                              payload.end());
    }
  }
}

void Tunnel::OnNote(const TunnelNote& note) {
  using enum TunnelNote::Kind;
  if (note.kind < kCredit) {
    hooks_.on_note(note);
    return;
  }
  const auto found = streams_.find(note.subject);
  if (found == streams_.end()) {
    return;
  }
  Stream& stream = *found->second;
  if (note.kind == kCredit) {
    stream.credit += note.value;
    if (stream.input == Stream::Input::kAwaitingCredit) {
      stream.input = Stream::Input::kReading;
      Read(stream);
    }
  } else if (note.kind == kEnd) {
    stream.output = Stream::Output::kEnding;
    if (stream.unwritten.empty()) {
      Write(stream, {});
    }
  } else {
    Close(stream.id);
  }
}

void Tunnel::Await(Stream& stream, bool to_write) {
  using Descriptor = asio::posix::descriptor_base;
  stream.socket.async_wait(
      to_write ? Descriptor::wait_write : Descriptor::wait_read,
      [this, to_write, weak = std::weak_ptr(streams_.at(stream.id))](
          const boost::system::error_code& /*error*/) {
        if (const auto ready = weak.lock(); ready && to_write) {
          Write(*ready, std::exchange(ready->unwritten, {}));
        } else if (ready) {
          Read(*ready);
        }
      });
}

void Tunnel::Read(Stream& stream) {
  const ssize_t size =
      proto::ReceiveNow(stream.socket.native_handle(), buffer_.data(),
                        std::min(buffer_.size(), stream.credit));
  if (size > 0) {
    const auto data = std::span(buffer_).first(static_cast<std::size_t>(size));
    channel_->Send(kDataFrame, 0, stream.id, data);
    stream.credit -= data.size();
  } else if (size == 0 && !(hooks_.is_cut && hooks_.is_cut(stream.id))) {
    stream.input = Stream::Input::kEnded;
    Send({TunnelNote::Kind::kEnd, stream.id});
    CloseIfDone(stream);
    return;
  } else if (size == 0 || errno != EAGAIN) {
    Reset(stream.id);
    return;
  }
  if (stream.credit == 0) {
    stream.input = Stream::Input::kAwaitingCredit;
  } else {
    Await(stream, /*to_write=*/false);
  }
}

// `data` is all that the stream has yet to write.
void Tunnel::Write(Stream& stream, std::span<const std::byte> data) {
  const int fd = stream.socket.native_handle();
  const ssize_t sent =
      data.empty() ? 0 : proto::SendNow(fd, data.data(), data.size());
  if (sent < 0 && errno != EAGAIN) {
    Reset(stream.id);
    return;
  }
  const auto written = static_cast<std::size_t>(std::max<ssize_t>(sent, 0));
  const auto rest = data.subspan(written);
  stream.unwritten.assign(rest.begin(), rest.end());
  Acknowledge(stream, written);
  if (!rest.empty()) {
    Await(stream, /*to_write=*/true);
  } else if (stream.output == Stream::Output::kEnding) {
    const linger orderly{};
    ::setsockopt(fd, SOL_SOCKET, SO_LINGER, &orderly, sizeof orderly);
    ::shutdown(fd, SHUT_WR);
    stream.output = Stream::Output::kEnded;
    CloseIfDone(stream);
  }
}

void Tunnel::Acknowledge(Stream& stream, std::size_t written) {
  stream.unacknowledged += written;
  if (stream.unacknowledged < stream.window / 2) {
    return;
  }
  const std::size_t growth =
      stream.unwritten.empty()
          ? std::min(
                {stream.window, kLargestWindow - stream.window, spare_window_})
          : 0;
  stream.window += growth;
  spare_window_ -= growth;
  Send({TunnelNote::Kind::kCredit, stream.id,
        std::exchange(stream.unacknowledged, 0) + growth});
}

void Tunnel::CloseIfDone(const Stream& stream) {
  if (stream.input == Stream::Input::kEnded &&
      stream.output == Stream::Output::kEnded) {
    Close(stream.id);
  }
}

void Tunnel::Close(std::uint64_t connection) {
  if (const auto closed = streams_.extract(connection)) {
    spare_window_ += closed.mapped()->window - kFirstWindow;
    hooks_.on_closed(connection);
  }
}

}  // namespace ssi::tasks
