#include "tasks/batch/failed_lines.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "base/flock_support.h"
#include "tasks/batch/line_copy.h"
#include "tasks/batch/locked_file.h"

namespace ssi::batch {

namespace {

bool AreSame(const struct stat& one, const struct stat& other) {
  return one.st_dev == other.st_dev && one.st_ino == other.st_ino;
}

}  // namespace

// Opens the file exclusively: two batches with the same input would erase each
// other's lines.
Status FailedLines::OpenExclusive(const std::string& source) {
  for (;;) {
    SSI_ASSIGN(UniqueFd file, OpenLineCopy(path_, source));
    struct stat of_file {};
    struct stat of_path {};
    if (::fstat(file.get(), &of_file) != 0 || !S_ISREG(of_file.st_mode)) {
      file_ = std::move(file);
      return {};
    }
    const int error = LockPatiently(file.get());
    if (error == EWOULDBLOCK) {
      return Fail(
          ErrorCode::kDenied,
          "another ssirun is using {}: are these lines already running?",
          path_);
    }
    lacks_lock_ = IsFlockUnsupported(error);
    if (::stat(path_.c_str(), &of_path) == 0 && AreSame(of_file, of_path)) {
      regular_ = true;
      file_ = std::move(file);
      return {};
    }  // else the other batch has just removed it
  }
}

Result<FailedLines> FailedLines::Open(const std::string& path,
                                      const std::string& source) {
  struct stat of_path {};
  struct stat of_source {};
  if (::stat(path.c_str(), &of_path) == 0 &&
      ::stat(source.c_str(), &of_source) == 0 && AreSame(of_path, of_source)) {
    return Fail(ErrorCode::kInvalid,
                "{} is the task file: choose another file for the failed lines",
                path);
  }
  FailedLines lines;
  lines.path_ = path;
  SSI_TRY(lines.OpenExclusive(source));
  return lines;
}

void FailedLines::Close() {
  struct stat of_file {};
  struct stat of_path {};
  if (file_.valid() && ::fstat(file_.get(), &of_file) == 0 &&
      S_ISREG(of_file.st_mode) && of_file.st_size == 0 &&
      ::lstat(path_.c_str(), &of_path) == 0 && AreSame(of_file, of_path)) {
    ::unlink(path_.c_str());
  }
  file_.Reset();
}

bool FailedLines::is_file() const {
  return regular_ && !NamesDescriptor(path_);
}

bool FailedLines::MayBeFile(const std::string& path) {
  struct stat info {};
  return !NamesDescriptor(path) &&
         (::stat(path.c_str(), &info) != 0 || S_ISREG(info.st_mode));
}

Status FailedLines::Clear() {
  if (regular_ && ::ftruncate(file_.get(), 0) != 0) {
    return FailErrno(errno, "{}", path_);
  }
  unsynced_.clear();
  return {};
}

Status FailedLines::Sync() {
  const std::string tail = std::exchange(unsynced_, {});
  if (!regular_ || ::fdatasync(file_.get()) == 0 || errno == EINVAL) {
    return {};
  }
  return errno == EIO && !tail.empty()
             ? RelockAndRewrite(file_.get(), path_, unsynced_at_, tail)
             : FailErrno(errno, "{}", path_);
}

Status FailedLines::Add(const std::string& line, Barrier before) {
  if (!file_.valid()) {
    return {};
  }
  const off_t end = ::lseek(file_.get(), 0, SEEK_END);
  std::string text =
      (before == Barrier::kNone ? "" : BarrierText(before) + "\n") + line +
      "\n";
  unsynced_at_ = unsynced_.empty() ? end : unsynced_at_;
  auto written = WriteAll(file_.get(), text.data(), text.size());
  if (!written && is_file() && written.error().sys_errno == EIO) {
    written =
        RelockAndRewrite(file_.get(), path_, unsynced_at_, unsynced_ + text);
  } else if (!written && end >= 0) {
    // A truncated line could be a different command.
    (void)!::ftruncate(file_.get(), end);
  }
  if (written && is_file()) {
    unsynced_ += text;
  }
  return unsynced_.size() > kMaxUnsyncedBytes ? Sync() : written;
}

Result<FailedLines> OpenForUser(const std::string& path,
                                const std::string& source) {
  auto opened = FailedLines::Open(path, source);
  if (!opened) {
    return std::unexpected(
        opened.error().WithContext("cannot open the list of failed lines "
                                   "(choose another with --failed FILE)"));
  }
  if (opened->lacks_lock()) {
    const std::string text = "ssirun: the file system of " + path +
                             " does not support locks: do not run these lines "
                             "twice at the same time\n";
    (void)WriteAll(STDERR_FILENO, text.data(), text.size());
  }
  return opened;
}

}  // namespace ssi::batch
