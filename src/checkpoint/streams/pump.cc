#include "checkpoint/streams/pump.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "checkpoint/store/directories.h"

namespace ssi::checkpoint {

namespace {

constexpr std::size_t kMaxPumpRead = std::size_t{64} << 10;
constexpr std::size_t kMaxBatchBytes = std::size_t{8} << 20;
constexpr Nanos kLineEndTimeout = std::chrono::milliseconds(50);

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

Result<std::size_t> WriteOnce(int fd, std::string_view data) {
  const ssize_t size = ::write(fd, data.data(), data.size());
  if (size < 0) {
    return FailErrno(errno, "write");
  }
  return static_cast<std::size_t>(size);
}

Pump::Pump(UniqueFd from, UniqueFd to)
    : from_(std::move(from)),
      to_(NonBlocking(std::move(to))),
      max_write_(MaxWriteSize(to_.get())) {}

void Pump::AddTo(std::vector<pollfd>& waits, bool reads) const {
  if (!text_.empty() && !HoldsBack()) {
    waits.push_back({to_.get(), POLLOUT, 0});
  } else if (from_.valid()) {
    waits.push_back({to_.get(), 0, 0});  // detects a closed reader
    if (reads) {
      waits.push_back({from_.get(), POLLIN, 0});
    }
  }
}

void Pump::Run(bool reads) {
  if (sink) {
    RunSink();
    return;
  }
  if (text_.empty() && from_.valid()) {
    if (EventsOf(to_.get(), 0) != 0) {  // POLLERR or POLLHUP
      GiveUp();
    } else if (reads && EventsOf(from_.get(), POLLIN) != 0) {
      Read();
    }
  }
  while (!text_.empty() && EventsOf(to_.get(), POLLOUT) != 0) {
    Write(max_write_);
  }
}

void Pump::ReadAvailable() {
  if (text_.empty()) {
    held_since_ = SystemClock().Monotonic();
  }
  const std::uint64_t due = Due();
  while (from_.valid() && read_ <= due && EventsOf(from_.get(), POLLIN) != 0) {
    Read();
  }
}

void Pump::Append(std::string_view data) {
  ReadAvailable();
  Take(data);
}

Status Pump::KeepOpen() {
  SSI_ASSIGN(idle_writer_,
             Open(fmt::format("/proc/self/fd/{}", from_.get()), O_WRONLY));
  return {};
}

void Pump::RunSink() {
  ReadAvailable();
  if (const std::size_t size = NextBatchSize(); size > 0) {
    Write(size);
    held_since_ = SystemClock().Monotonic();
  }
}

std::size_t Pump::NextBatchSize() const {
  if (!HoldsBack()) {
    return text_.size();
  }
  const bool is_full = text_.size() >= kMaxBatchBytes;
  const auto* newline =
      static_cast<const char*>(::memrchr(text_.data(), '\n', text_.size()));
  const bool is_ready =
      newline != nullptr ||
      SystemClock().Monotonic() - held_since_ >= kLineEndTimeout;
  if (!is_full && !(is_ready && sink->admit())) {
    return 0;
  }
  return newline != nullptr
             ? static_cast<std::size_t>(newline + 1 - text_.data())
             : text_.size();
}

void Pump::Read() {
  std::array<char, kMaxPumpRead> buffer;
  ssize_t size = ::read(from_.get(), buffer.data(), buffer.size());
  if (size > 0) {
    Take({buffer.data(), static_cast<std::size_t>(size)});
  } else if (size == 0 || (errno != EINTR && errno != EAGAIN)) {
    // A terminal whose other side is closed returns EIO.
    from_.Reset();
    CloseIfDone();
  }
}

void Pump::Take(std::string_view input) {
  read_ += input.size();
  const std::string_view data = DropReplayed(input);
  if (on_read && !data.empty()) {
    on_read(data);
  }
  if (sink) {
    text_ += sink->filter(data);
  } else {
    text_ += data;
  }
}

std::string_view Pump::DropReplayed(std::string_view data) {
  const std::string_view before = left_out();
  const auto same = static_cast<std::size_t>(
      std::ranges::mismatch(data, before).in1 - data.begin());
  replayed_ += same;
  if (same < data.size() && same < before.size()) {
    SuppressReplay("");
    differs_ = true;
  }
  return data.substr(same);
}

void Pump::Write(std::size_t size) {
  const std::string_view data = std::string_view(text_).substr(0, size);
  const auto count =
      sink ? sink->write(to_.get(), data) : WriteOnce(to_.get(), data);
  if (count) {
    text_.erase(0, *count);
    CloseIfDone();
  } else if (const int error = count.error().sys_errno;
             error != EINTR && error != EAGAIN) {
    if (error != EPIPE) {
      failure_ = count.error();
    }
    GiveUp();
  }
}

void Pump::Precede(const std::string& text, bool alone) {
  text_.insert(0, text);
  read_ += text.size();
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
  read_ = written();
  text_.clear();
  from_.Reset();
  to_.Reset();
}

std::uint64_t Pump::Due() const {
  int waiting = 0;
  if (from_.valid() && EventsOf(from_.get(), POLLIN) != 0) {
    (void)::ioctl(from_.get(), FIONREAD, &waiting);
  }
  return read_ + static_cast<std::uint64_t>(std::max(waiting, 0));
}

}  // namespace ssi::checkpoint
