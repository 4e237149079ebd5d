#include "tasks/batch/line_source.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <string_view>
#include <utility>

namespace ssi::batch {

Result<std::unique_ptr<LineSource>> LineSource::Open(Loop& loop,
                                                     const std::string& path) {
  auto fd = path == "-" ? Duplicate(0) : ssi::Open(path, O_RDONLY);
  if (!fd) {
    return std::unexpected(fd.error());
  }
  struct stat status {};
  if (::fstat(fd->get(), &status) == 0 && S_ISDIR(status.st_mode)) {
    return Fail(ErrorCode::kInvalid, "{} is a directory", path);
  }
  std::unique_ptr<LineSource> source(
      new LineSource(loop, path, *std::move(fd)));
  for (bool more = !source->is_stream_; more;) {
    SSI_ASSIGN(more, source->ReadSome());
  }
  return source;
}

LineSource::LineSource(Loop& loop, std::string path, UniqueFd fd)
    : loop_(loop),
      path_(std::move(path)),
      fd_(std::move(fd)),
      text_([this](const std::string& line) { lines_.Append(line); }) {
  struct stat status {};
  (void)::fstat(fd_.get(), &status);
  is_file_ = S_ISREG(status.st_mode);
  // epoll supports neither regular files nor /dev/null.
  is_stream_ = S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode) ||
               ::isatty(fd_.get()) == 1;
}

void LineSource::Begin(Hooks hooks) {
  hooks_ = std::move(hooks);
  if (is_stream_) {
    watch_ =
        std::make_unique<ReadWatch>(loop_, fd_.get(), [this] { OnReadable(); });
    return;
  }
  Deliver();
  hooks_.on_end();
}

void LineSource::Deliver() {
  lines_.Drain(hooks_.on_line);
}

void LineSource::OnReadable() {
  auto more = ReadSome();
  Deliver();
  if ((more && *more) || !watch_) {
    return;
  }
  watch_->Stop();
  if (more) {
    hooks_.on_end();
  } else {
    hooks_.on_bad(more.error());
  }
}

Result<bool> LineSource::ReadSome() {
  std::array<char, std::size_t{64} << 10> bytes{};
  ssize_t n = ::read(fd_.get(), bytes.data(), bytes.size());
  if (n < 0 && (errno == EINTR || errno == EAGAIN)) {
    return true;
  }
  // A read error is fatal: the user did not ask for only some of the lines.
  Status read = n < 0 ? FailErrno(errno, "read")
                : n == 0
                    ? text_.End()
                    : text_.Add({bytes.data(), static_cast<std::size_t>(n)});
  if (!read) {
    return std::unexpected(read.error().WithContext(path_));
  }
  return n > 0;
}

}  // namespace ssi::batch
