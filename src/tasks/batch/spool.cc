#include "tasks/batch/spool.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <utility>

#include "tasks/batch/ended_output.h"

namespace ssi::batch {

namespace {

constexpr std::size_t kReadSize = std::size_t{64} << 10;

// Creates an unnamed file in $TMPDIR.
Result<UniqueFd> MakeFile() {
  const char* set = ::getenv("TMPDIR");
  std::string directory = set != nullptr && *set != '\0' ? set : "/tmp";
  auto file = Open(directory, O_TMPFILE | O_RDWR, 0600);
  if (file || (file.error().sys_errno != EOPNOTSUPP &&
               file.error().sys_errno != EISDIR)) {
    return file;
  }
  // A file system without O_TMPFILE.
  std::string path = directory + "/ssirun-XXXXXX";
  UniqueFd named(::mkostemp(path.data(), O_CLOEXEC));
  if (!named.valid()) {
    return FailErrno(errno, "create an output file in {}", directory);
  }
  ::unlink(path.c_str());
  return named;
}

bool HasWriters(const UniqueFd& pipe) {
  pollfd ready{pipe.get(), 0, 0};
  return pipe.valid() && ::poll(&ready, 1, 0) == 0;
}

}  // namespace

Result<std::unique_ptr<Spool>> Spool::Make(Loop& loop,
                                           std::function<void()> on_news) {
  std::array<int, 2> fds{};
  if (::pipe2(fds.data(), O_CLOEXEC) != 0) {
    return FailErrno(errno, "create an output pipe");
  }
  std::unique_ptr<Spool> spool(
      new Spool(loop, UniqueFd(fds[0]), UniqueFd(fds[1]), std::move(on_news)));
  // Only our end: the job's blocks, as a file or terminal would.
  SSI_TRY(SetNonBlocking(fds[0], true));
  spool->Watch();
  return spool;
}

std::unique_ptr<Spool> Spool::Of(Loop& loop, StoredOutput& stored) {
  std::unique_ptr<Spool> spool(new Spool(loop, {}, {}, nullptr));
  if (!stored.path.empty()) {
    spool->path_ = stored.path;
    spool->taken_ = static_cast<off_t>(std::min(stored.begin, stored.end));
    spool->stored_ = static_cast<off_t>(stored.end);
  }
  spool->held_ = std::exchange(stored.tail, {});
  return spool;
}

void Spool::Watch() {
  watch_ = std::make_unique<ReadWatch>(loop_, read_end_.get(),
                                       [this] { OnReadable(); });
}

void Spool::OnReadable() {
  std::array<char, kReadSize> bytes{};
  ssize_t n = ::read(read_end_.get(), bytes.data(), bytes.size());
  if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
    return;
  }
  if (n <= 0) {
    watch_->Stop();
    read_end_.Reset();
    return;
  }
  held_.append(bytes.data(), static_cast<std::size_t>(n));
  if (auto stored = Store(); !stored) {
    full_ = stored.error();
    watch_->Stop();
  }
  on_news_();
}

// Moves held_ to the file.
Status Spool::Store() {
  if (!held_.empty() && !file_.valid()) {
    SSI_ASSIGN(file_, MakeFile());
  }
  while (!held_.empty()) {
    ssize_t n = ::pwrite(file_.get(), held_.data(), held_.size(), stored_);
    if (n < 0 && errno == EINTR) {
      continue;
    }
    if (n <= 0) {
      return FailErrno(n < 0 ? errno : ENOSPC, "write to the output file");
    }
    stored_ += n;
    held_.erase(0, static_cast<std::size_t>(n));
  }
  return {};
}

void Spool::TryAgain() {
  if (full_ && Store()) {
    full_.reset();
    Watch();
  }
}

void Spool::EndOfJob() {
  watch_.reset();
  full_.reset();
  int size = 0;
  if (!read_end_.valid() || ::ioctl(read_end_.get(), FIONREAD, &size) != 0 ||
      size <= 0) {
    return;
  }
  // At most the capacity of a pipe, which can stay in memory if necessary.
  std::string rest(static_cast<std::size_t>(size), '\0');
  ssize_t n = ::read(read_end_.get(), rest.data(), rest.size());
  held_.append(rest, 0, static_cast<std::size_t>(std::max<ssize_t>(n, 0)));
  (void)Store();
}

bool Spool::ResumeReading() {
  if (!HasWriters(read_end_)) {
    return false;
  }
  Watch();
  return true;
}

UniqueFd Spool::Release() {
  watch_.reset();
  return HasWriters(read_end_) ? std::move(read_end_) : UniqueFd();
}

void Spool::Append(std::string_view text) {
  held_ += text;
}

tasks::OutputAnswer::Part Spool::Peek(std::uint64_t offset,
                                      std::size_t most) const {
  const auto stored = static_cast<std::uint64_t>(stored_);
  offset = std::clamp(offset, static_cast<std::uint64_t>(taken_), end());
  tasks::OutputAnswer::Part part;
  part.set_offset(offset);
  std::string& data = *part.mutable_data();
  data = ReadOutputFile(file_, offset,
                        std::min(most, stored - std::min(stored, offset)));
  if (offset + data.size() >= stored) {
    data += held_.substr(offset + data.size() - stored, most - data.size());
  }
  return part;
}

std::string_view Spool::Next(std::size_t most) {
  if (taken_ == stored_) {
    return std::string_view(held_).substr(0, most);
  }
  if (!file_.valid()) {
    file_ = Open(path_, O_RDONLY).value_or(UniqueFd());
  }
  next_.resize(std::min(most, static_cast<std::size_t>(stored_ - taken_)));
  ssize_t n = ::pread(file_.get(), next_.data(), next_.size(), taken_);
  if (n <= 0) {
    broken_ = true;
    taken_ = stored_;
    return std::string_view(held_).substr(0, most);
  }
  return {next_.data(), static_cast<std::size_t>(n)};
}

void Spool::Drop(std::size_t size) {
  if (taken_ == stored_) {
    held_.erase(0, size);
  } else {
    taken_ += static_cast<off_t>(size);
    if (taken_ == stored_ && path_.empty() &&
        ::ftruncate(file_.get(), 0) == 0) {
      taken_ = stored_ = 0;  // frees space for other spools too
    }
  }
  TryAgain();
}

void DrainInBackground(const std::vector<UniqueFd>& pipes) {
  std::vector<pollfd> open;
  for (const auto& pipe : pipes) {
    if (pipe.valid()) {
      open.push_back({pipe.get(), POLLIN, 0});
    }
  }
  if (open.empty() || ::fork() != 0) {
    return;
  }
  ::setsid();
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  (void)!::chdir("/");
  // Close all other fds, so that readers of the batch's output see EOF.
  std::ranges::sort(open, {}, &pollfd::fd);
  unsigned from = 0;
  for (const auto& pipe : open) {
    auto kept = static_cast<unsigned>(pipe.fd);
    if (kept > from) {
      ::close_range(from, kept - 1, 0);
    }
    from = kept + 1;
  }
  ::close_range(from, ~0U, 0);
  std::array<char, kReadSize> bytes{};
  while (!open.empty() &&
         (::poll(open.data(), open.size(), -1) > 0 || errno == EINTR)) {
    std::erase_if(open, [&bytes](const pollfd& pipe) {
      return pipe.revents != 0 &&
             ::read(pipe.fd, bytes.data(), bytes.size()) == 0;
    });
  }
  ::_exit(0);
}

}  // namespace ssi::batch
