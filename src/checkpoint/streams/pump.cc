#include "checkpoint/streams/pump.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "checkpoint/store/directories.h"

namespace ssi::checkpoint {

namespace {

constexpr std::size_t kMaxPumpRead = std::size_t{64} << 10;

short EventsOf(int fd, short events) {
  pollfd wait{fd, events, 0};
  return ::poll(&wait, 1, 0) > 0 ? wait.revents : short{0};
}

bool IsA(int fd, mode_t type) {
  struct stat info {};
  return ::fstat(fd, &info) == 0 && (info.st_mode & S_IFMT) == type;
}

// Reopens a pipe to get a private open file description with O_NONBLOCK.
UniqueFd NonBlocking(UniqueFd fd) {
  if (IsA(fd.get(), S_IFIFO)) {
    if (auto again = Open(fmt::format("/proc/self/fd/{}", fd.get()),
                          O_WRONLY | O_NONBLOCK)) {
      return *std::move(again);
    }
  }
  return fd;
}

// Regular files and non-blocking fds accept any size. Others accept at least
// PIPE_BUF bytes after POLLOUT.
std::size_t MaxWriteSize(int fd) {
  bool all = IsA(fd, S_IFREG) || (::fcntl(fd, F_GETFL) & O_NONBLOCK) != 0;
  return all ? kMaxPumpRead : PIPE_BUF;
}

}  // namespace

Pump::Pump(UniqueFd from, UniqueFd to)
    : from_(std::move(from)),
      to_(NonBlocking(std::move(to))),
      max_write_(MaxWriteSize(to_.get())) {}

void Pump::AddTo(std::vector<pollfd>& waits, bool reads) const {
  if (!text_.empty()) {
    waits.push_back({to_.get(), POLLOUT, 0});
  } else if (from_.valid()) {
    waits.push_back({to_.get(), 0, 0});  // detects a closed reader
    if (reads) {
      waits.push_back({from_.get(), POLLIN, 0});
    }
  }
}

void Pump::Run(bool reads) {
  if (text_.empty() && from_.valid()) {
    if (EventsOf(to_.get(), 0) != 0) {  // POLLERR or POLLHUP
      GiveUp();
    } else if (reads && EventsOf(from_.get(), POLLIN) != 0) {
      Read();
    }
  }
  while (!text_.empty() && EventsOf(to_.get(), POLLOUT) != 0) {
    Write();
  }
}

void Pump::Read() {
  std::array<char, kMaxPumpRead> buffer;
  ssize_t size = ::read(from_.get(), buffer.data(), buffer.size());
  if (size > 0) {
    text_.assign(buffer.data(), static_cast<std::size_t>(size));
    DropReplayed();
    if (on_read && !text_.empty()) {
      on_read(text_);
    }
    const std::size_t skipped = skip ? skip(text_) : 0;
    text_.erase(0, skipped);
    written_ += skipped;
  } else if (size == 0 || (errno != EINTR && errno != EAGAIN)) {
    // A terminal whose other side is closed returns EIO.
    from_.Reset();
    CloseIfDone();
  }
}

void Pump::DropReplayed() {
  const std::string_view before = left_out();
  auto [end, unused] =
      std::mismatch(text_.begin(), text_.end(), before.begin(), before.end());
  const auto same = static_cast<std::size_t>(end - text_.begin());
  replayed_ += same;
  if (same < text_.size() && same < before.size()) {
    SuppressReplay("");
    differs_ = true;
  }
  text_.erase(0, same);
  written_ += same;
}

void Pump::Write() {
  ssize_t size =
      ::write(to_.get(), text_.data(), std::min(text_.size(), max_write_));
  if (size >= 0) {
    written_ += static_cast<std::uint64_t>(size);
    text_.erase(0, static_cast<std::size_t>(size));
    CloseIfDone();
  } else if (errno != EINTR && errno != EAGAIN) {
    if (errno != EPIPE) {
      failure_ = SystemError(errno, "write");
    }
    GiveUp();
  }
}

void Pump::Precede(const std::string& text, bool alone) {
  text_.insert(0, text);
  if (alone) {
    from_.Reset();
    CloseIfDone();
  }
}

void Pump::Flush() {
  if (IsA(to_.get(), S_IFREG)) {
    if (auto flushed = FlushFile(to_.get()); !flushed) {
      failure_ = flushed.error();
    }
  }
}

void Pump::CloseIfDone() {
  if (ended()) {
    Flush();
    to_.Reset();
  }
}

void Pump::GiveUp() {
  text_.clear();
  from_.Reset();
  to_.Reset();
}

std::uint64_t Pump::Due() const {
  int waiting = 0;
  if (from_.valid() && EventsOf(from_.get(), POLLIN) != 0) {
    (void)::ioctl(from_.get(), FIONREAD, &waiting);
  }
  return written_ + text_.size() +
         static_cast<std::uint64_t>(std::max(waiting, 0));
}

}  // namespace ssi::checkpoint
