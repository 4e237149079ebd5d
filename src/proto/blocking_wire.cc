#include "proto/blocking_wire.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <thread>
#include <utility>

#include "proto/slow_link.h"
#include "proto/socket.h"

namespace ssi::proto {

namespace {

// Bytes per send(2). Batching records saves syscalls and wakeups on both sides.
// Measured over loopback between two CPUs (proto_test "bulk throughput"): one
// record at a time 1.6 GB/s, 128 KiB 2.5 GB/s, 256 KiB 3.0 GB/s, 512 KiB the
// same.
constexpr std::size_t kSendBatchSize = std::size_t{256} << 10;
// Interval of the stall check while data is in flight.
constexpr int kStallCheckMs = 1000;

}  // namespace

BlockingWire::BlockingWire(UniqueFd socket)
    : socket_(std::move(socket)),
      gathered_(std::make_unique_for_overwrite<std::byte[]>(kSendBatchSize)) {}

std::size_t BlockingWire::Receive(std::span<std::byte> into) {
  Flush();
  while (!failure_) {
    if (interrupted_) {
      Break(ECONNABORTED);
      break;
    }
    ssize_t n = ReceiveNow(socket_.get(), into.data(), into.size());
    if (n > 0) {
      if (std::exchange(delay_next_read_, false) &&
          SlowLink::Delay() != Nanos(0)) {
        std::this_thread::sleep_for(SlowLink::Delay());
      }
      received_ += static_cast<std::size_t>(n);
      return static_cast<std::size_t>(n);
    }
    if (n == 0) {
      Break(0);
    } else if (errno != EAGAIN) {
      Break(errno);
    } else {
      WaitFor(POLLIN);
    }
  }
  return 0;
}

bool BlockingWire::Transmit(std::span<const std::byte> bytes) {
  while (!bytes.empty()) {
    std::size_t n = std::min(bytes.size(), kSendBatchSize - gathered_size_);
    std::memcpy(gathered_.get() + gathered_size_, bytes.data(), n);
    gathered_size_ += n;
    bytes = bytes.subspan(n);
    if (gathered_size_ == kSendBatchSize && !Flush()) {
      return false;
    }
  }
  return !failure_;
}

bool BlockingWire::Flush() {
  std::span<const std::byte> left(gathered_.get(), gathered_size_);
  gathered_size_ = 0;
  delay_next_read_ = delay_next_read_ || !left.empty();
  while (!left.empty() && !failure_) {
    ssize_t n = SendNow(socket_.get(), left.data(), left.size());
    if (n >= 0) {
      given_ += static_cast<std::size_t>(n);
      left = left.subspan(static_cast<std::size_t>(n));
    } else if (errno != EAGAIN) {
      Break(errno);
    } else {
      WaitFor(POLLOUT);
    }
  }
  return !failure_;
}

bool BlockingWire::IsPeerConnected() const {
  pollfd look{socket_.get(), POLLRDHUP, 0};
  return ::poll(&look, 1, 0) == 0;
}

void BlockingWire::Interrupt() {
  interrupted_ = true;
  // Wakes poll(2) and makes recv and send fail. The fd stays open, so it cannot
  // be reused for another file meanwhile.
  ::shutdown(socket_.get(), SHUT_RDWR);
}

std::uint64_t BlockingWire::BytesTransferred() const {
  const auto sent = QuerySendQueue(socket_.get(), given_);
  return received_ + (sent ? sent->acknowledged : given_.load());
}

bool BlockingWire::WaitFor(short events) {
  const auto sent = QuerySendQueue(socket_.get(), given_);
  const bool watched = sent && sent->under_way;
  int timeout = watched ? kStallCheckMs : -1;
  if (deadline_) {
    auto left =
        std::chrono::ceil<std::chrono::milliseconds>(*deadline_ - Clock::now());
    timeout = static_cast<int>(std::clamp<std::chrono::milliseconds::rep>(
        left.count(), 0, watched ? kStallCheckMs : 3'600'000));
  }
  pollfd wait{socket_.get(), events, 0};
  int ready = ::poll(&wait, 1, timeout);
  if (ready < 0 && errno != EINTR) {
    Break(errno);
  } else if (ready == 0 && deadline_ && Clock::now() >= *deadline_) {
    Break(ETIMEDOUT);
  } else if (ready == 0 && watched) {
    CheckForStall(*sent);
  }
  return !failure_;
}

// A bulk connection has no heartbeats, so only TCP acknowledgements show that
// the peer is alive.
void BlockingWire::CheckForStall(const Sent& sent) {
  constexpr Nanos kLimit = std::chrono::seconds(15);
  if (stall_detector_.HasFailed(sent, Clock::now().time_since_epoch(), Nanos(0),
                                kLimit)) {
    Break(ETIMEDOUT);
  }
}

// An `err` of 0 means end of stream.
void BlockingWire::Break(int err) {
  if (interrupted_) {
    failure_ = Error{ErrorCode::kGone, "interrupted", 0};
  } else if (err == 0) {
    failure_ = EndOfStream();
  } else {
    failure_ = ConnectionError(err, "the connection broke");
  }
}

}  // namespace ssi::proto
