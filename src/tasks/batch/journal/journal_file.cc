#include "tasks/batch/journal/journal_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include <xxhash.h>

#include "base/files.h"
#include "tasks/batch/locked_file.h"

namespace ssi::batch {

namespace {

constexpr std::string_view kJournalMagic = "ssi-journal ";
constexpr std::string_view kJournalHeader = "ssi-journal 1\n";
constexpr std::size_t kChecksumDigits = 16;
constexpr std::size_t kJournalChunk = std::size_t{64} << 10;

// No path or command contains NUL, so it can stand for a newline.
std::string Replaced(std::string_view text, char from, char to) {
  std::string result(text);
  for (auto at = text.find(from); at != text.npos;
       at = text.find(from, at + 1)) {
    result[at] = to;
  }
  return result;
}

// Returns false if a crash has left only part of the header, or zeros.
Result<bool> HasJournalHeader(int fd, const std::string& path) {
  std::string head(512, '\0');
  const ssize_t size = ::pread(fd, head.data(), head.size(), 0);
  if (size < 0) {
    return FailErrno(errno, "read {}", path);
  }
  head.resize(head.find_last_not_of('\0') + 1);
  if (head.starts_with(kJournalHeader) || kJournalHeader.starts_with(head)) {
    return head.size() >= kJournalHeader.size();
  }
  return Fail(ErrorCode::kInvalid, "{} {}", path,
              head.starts_with(kJournalMagic)
                  ? "was written by a newer version of ssi: use that, or "
                    "remove the file"
                  : "is not a journal of ssirun: move it away");
}

}  // namespace

std::uint64_t HashOfText(std::string_view text) {
  return XXH3_64bits(text.data(), text.size());
}

Result<std::string> ForEachLineOf(
    int fd, const std::function<bool(std::string_view)>& each) {
  std::string chunk(kJournalChunk, '\0');
  std::string line;
  for (off_t offset = 0;;) {
    const ssize_t size = ::pread(fd, chunk.data(), chunk.size(), offset);
    if (size < 0) {
      return FailErrno(errno, "read");
    }
    if (size == 0) {
      return line;
    }
    offset += size;
    std::string_view rest(chunk.data(), static_cast<std::size_t>(size));
    for (auto end = rest.find('\n'); end != rest.npos; end = rest.find('\n')) {
      if (!each(line.append(rest.substr(0, end)))) {
        return "";
      }
      line.clear();
      rest.remove_prefix(end + 1);
    }
    line += rest;
  }
}

Result<std::unique_ptr<JournalFile>> JournalFile::Open(
    const std::string& path) {
  SSI_ASSIGN(UniqueFd file, ssi::Open(path, O_RDWR | O_APPEND));
  return std::unique_ptr<JournalFile>(new JournalFile(path, std::move(file)));
}

Result<std::unique_ptr<JournalFile>> JournalFile::Create(
    const std::string& path) {
  SSI_ASSIGN(UniqueFd file,
             ssi::Open(path, O_RDWR | O_APPEND | O_CREAT | O_EXCL, 0600));
  return std::unique_ptr<JournalFile>(new JournalFile(path, std::move(file)));
}

Status JournalFile::Read(const std::function<bool(std::string_view)>& each) {
  SSI_ASSIGN(const bool has_header, HasJournalHeader(fd(), path_));
  size_ = 0;
  may_be_torn_ = true;
  if (!has_header) {
    return {};
  }
  bool understood = true;
  const auto read = ForEachLineOf(fd(), [&](std::string_view line) {
    if (size_ > 0) {
      const auto record =
          line.substr(std::min(kChecksumDigits + 1, line.size()));
      if (ParseNumber<std::uint64_t>(line.substr(0, kChecksumDigits), 16) !=
          HashOfText(record)) {
        return false;
      }
      understood = each(Replaced(record, '\0', '\n'));
    }
    size_ += static_cast<off_t>(line.size() + 1);
    return understood;
  });
  last_record_ = size_;
  if (!read) {
    return std::unexpected(read.error().WithContext(path_));
  }
  if (!understood) {
    return Fail(ErrorCode::kInvalid,
                "{} has an invalid record before byte {}: remove the file to "
                "start afresh",
                path_, size_);
  }
  return {};
}

void JournalFile::Append(std::string_view record) {
  const std::string line = Replaced(record, '\n', '\0');
  const std::lock_guard lock(mutex_);
  if (size_ == 0 && buffer_.empty()) {
    buffer_ = kJournalHeader;
  }
  buffer_ += fmt::format("{:016x} {}\n", HashOfText(line), line);
  if (buffer_.size() >= kJournalChunk) {
    WriteBuffer();
  }
}

bool JournalFile::NeedsSync() {
  const std::lock_guard lock(mutex_);
  return unsynced_ && unsynced_->size() > kMaxUnsyncedBytes;
}

// `end` is the offset after the unsynced bytes.
Status JournalFile::RecoverFrom(Status failure, off_t end) {
  if (failure || !unsynced_ || failure.error().sys_errno != EIO) {
    return failure;
  }
  const std::string tail = std::exchange(*unsynced_, {});
  return RelockAndRewrite(fd(), path_, end - std::ssize(tail), tail);
}

void JournalFile::WriteBuffer() {
  if (std::exchange(may_be_torn_, false) && ::ftruncate(fd(), size_) != 0) {
    health_ = FailErrno(errno, "truncate");
  }
  if (health_) {
    if (unsynced_) {
      *unsynced_ += buffer_;
    }
    health_ = RecoverFrom(WriteAll(fd(), buffer_.data(), buffer_.size()),
                          size_ + std::ssize(buffer_));
  }
  if (health_) {
    last_record_ =
        size_ + static_cast<off_t>(buffer_.rfind('\n', buffer_.size() - 2) + 1);
    size_ += static_cast<off_t>(buffer_.size());
  }
  buffer_.clear();
}

Status JournalFile::Flush() {
  const std::lock_guard lock(mutex_);
  if (!buffer_.empty()) {
    WriteBuffer();
  }
  return health_;
}

Status JournalFile::Sync() {
  SSI_TRY(Flush());
  std::unique_lock lock(mutex_);
  const off_t synced = size_;
  lock.unlock();
  const Status result = ::fdatasync(fd()) == 0 || errno == EINVAL
                            ? Status()
                            : FailErrno(errno, "fdatasync");
  lock.lock();
  if (health_ && !result) {
    health_ = RecoverFrom(result, size_);
  } else if (unsynced_ && std::ssize(*unsynced_) > size_ - synced) {
    unsynced_->erase(unsynced_->begin(), unsynced_->end() - (size_ - synced));
  }
  SSI_TRY(Status(health_));
  lock.unlock();
  if (!directory_synced_.exchange(true)) {
    if (auto directory =
            ssi::Open(path_.substr(0, path_.rfind('/') + 1) + ".", O_RDONLY)) {
      (void)::fsync(directory->get());
    }
  }
  return {};
}

void JournalFile::ReplaceLast(std::string_view record) {
  const Status before = std::exchange(health_, {});
  buffer_.clear();
  unsynced_.reset();
  size_ = last_record_;
  may_be_torn_ = true;
  Append(record);
  (void)Sync();
  health_ = before;
}

}  // namespace ssi::batch
