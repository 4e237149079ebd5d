#include "tasks/home/input_source.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>

namespace ssi::tasks {

namespace {

constexpr std::size_t kFirstInputChunk = 1024;  // most commands read none
constexpr std::size_t kInputChunk = std::size_t{64} << 10;
constexpr std::size_t kInputHistory = std::size_t{16} << 20;

// Cuts `buffer` to the result of a read.
Result<std::string> Filled(std::string& buffer, ssize_t size) {
  if (size < 0) {
    return FailErrno(errno, "read standard input");
  }
  buffer.resize(static_cast<std::size_t>(size));
  return std::move(buffer);
}

}  // namespace

InputSource::InputSource(Loop& loop, int fd, Kind kind)
    : loop_(loop), fd_(fd), kind_(kind), origin_(::lseek(fd, 0, SEEK_CUR)) {}

std::unique_ptr<InputSource> InputSource::Make(Loop& loop, int fd) {
  struct stat info {};
  if (::fstat(fd, &info) != 0 || ::isatty(fd) == 1 ||
      (::fcntl(fd, F_GETFL) & O_ACCMODE) == O_WRONLY ||
      (S_ISCHR(info.st_mode) && info.st_rdev == ::makedev(1, 3))) {
    return nullptr;
  }
  const Kind kind = S_ISFIFO(info.st_mode)   ? Kind::kPipe
                    : S_ISSOCK(info.st_mode) ? Kind::kSocket
                                             : Kind::kFile;
  return std::unique_ptr<InputSource>(new InputSource(loop, fd, kind));
}

void InputSource::Peek(std::uint64_t offset, OnData on_data) {
  watch_.reset();
  auto data = DataAt(offset);
  if (data || data.error().code != ErrorCode::kRetry) {
    on_data(std::move(data));
    return;
  }
  if (!readiness_.valid()) {
    readiness_.Reset(::epoll_create1(EPOLL_CLOEXEC));
    epoll_event readable{.events = EPOLLIN, .data = {}};
    if (::epoll_ctl(readiness_.get(), EPOLL_CTL_ADD, fd_, &readable) != 0) {
      const int error = errno;
      readiness_.Reset();
      on_data(FailErrno(error, "wait for standard input"));
      return;
    }
  }
  watch_ = std::make_unique<ReadWatch>(
      loop_, readiness_.get(),
      [this, offset, on_data = std::move(on_data)] { Peek(offset, on_data); });
}

void InputSource::Finish(std::uint64_t offset) {
  watch_.reset();
  if (kind_ != Kind::kFile) {
    (void)Consume(offset);
  } else if (offset > 0) {
    ::lseek(fd_, origin_ + static_cast<off_t>(offset), SEEK_SET);
  }
}

Result<std::string> InputSource::DataAt(std::uint64_t offset) {
  const std::size_t size = offset == 0 ? kFirstInputChunk : kInputChunk;
  if (kind_ == Kind::kFile) {
    std::string buffer(size, '\0');
    return Filled(buffer, ::pread(fd_, buffer.data(), size,
                                  origin_ + static_cast<off_t>(offset)));
  }
  if (offset + history_.size() < consumed_) {
    return Fail(ErrorCode::kUnsupported,
                "it would have to read its standard input again, which is a "
                "pipe; redirect it from a file");
  }
  if (offset < consumed_) {
    return history_.substr(history_.size() - (consumed_ - offset), size);
  }
  SSI_TRY(Consume(offset));
  return PeekStream(size);
}

Status InputSource::Consume(std::uint64_t offset) {
  while (consumed_ < offset) {
    pollfd ready{fd_, POLLIN, 0};
    if (::poll(&ready, 1, 0) != 1) {
      return Fail(ErrorCode::kRetry, "no input yet");
    }
    std::string buffer(std::min<std::uint64_t>(offset - consumed_, kInputChunk),
                       '\0');
    SSI_ASSIGN(const std::string data,
               Filled(buffer, ::read(fd_, buffer.data(), buffer.size())));
    if (data.empty()) {
      return Fail(ErrorCode::kInvalid,
                  "standard input is shorter than the {} bytes that it has "
                  "already read",
                  offset);
    }
    consumed_ += data.size();
    if (history_.size() > 2 * kInputHistory) {
      history_.erase(0, kInputHistory);
    }
    history_ += data;
  }
  return {};
}

Result<std::string> InputSource::PeekStream(std::size_t size) const {
  std::string buffer(size, '\0');
  if (kind_ == Kind::kSocket) {
    return Filled(buffer,
                  ::recv(fd_, buffer.data(), size, MSG_PEEK | MSG_DONTWAIT));
  }
  SSI_ASSIGN(const Pipe copy, MakePipe());
  const ssize_t copied = ::tee(fd_, copy.in.get(), size, SPLICE_F_NONBLOCK);
  return Filled(buffer, copied <= 0
                            ? copied
                            : ::read(copy.out.get(), buffer.data(), size));
}

}  // namespace ssi::tasks
