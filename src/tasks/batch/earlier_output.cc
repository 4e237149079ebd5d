#include "tasks/batch/earlier_output.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "base/files.h"
#include "base/unique_fd.h"

namespace ssi::batch {

namespace {

struct stat StatusOfStdout() {
  struct stat info {};
  (void)::fstat(STDOUT_FILENO, &info);
  return info;
}

bool AppendsToStdout(const struct stat& info) {
  return S_ISREG(info.st_mode) &&
         ((::fcntl(STDOUT_FILENO, F_GETFL) & O_APPEND) != 0 ||
          ::lseek(STDOUT_FILENO, 0, SEEK_CUR) == info.st_size);
}

}  // namespace

EarlierOutput EarlierOutput::OfCommand(std::string note) {
  EarlierOutput earlier;
  earlier.note_ = std::move(note);
  const struct stat info = StatusOfStdout();
  if (!AppendsToStdout(info)) {
    earlier.head_ = S_ISCHR(info.st_mode) ? UINT64_MAX : 0;
    return earlier;
  }
  const auto size = static_cast<std::uint64_t>(info.st_size);
  // Device numbers differ between login nodes, so the inode must do.
  ino_t inode = 0;
  std::uint64_t offset = 0;
  std::istringstream text(ReadFile(earlier.note_).value_or(""));
  earlier.is_noted_ =
      text >> inode >> offset && inode == info.st_ino && offset <= size;
  earlier.offset_ = earlier.is_noted_ ? offset : 0;
  earlier.size_ = size - earlier.offset_;
  earlier.head_ = earlier.is_noted_ ? earlier.size_ : 0;
  return earlier;
}

// A pipe gets only what is left to print, as for the lines that are done.
EarlierOutput EarlierOutput::OfLines() {
  const struct stat info = StatusOfStdout();
  EarlierOutput earlier;
  earlier.head_ = S_ISREG(info.st_mode)
                      ? static_cast<std::uint64_t>(info.st_size)
                      : UINT64_MAX;
  return earlier;
}

Result<std::string> EarlierOutput::Read(std::uint64_t begin,
                                        std::uint64_t end) const {
  end = std::min(end, size_);
  if (begin >= end) {
    return "";
  }
  SSI_ASSIGN(const UniqueFd file, Open("/proc/self/fd/1", O_RDONLY));
  ::lseek(file.get(), static_cast<off_t>(offset_ + begin), SEEK_SET);
  std::string data(end - begin, '\0');
  SSI_TRY(ReadAll(file.get(), data.data(), data.size()));
  return data;
}

void EarlierOutput::NoteBeginning() const {
  const struct stat info = StatusOfStdout();
  if (note_.empty() || !AppendsToStdout(info)) {
    return;
  }
  const std::string text = fmt::format("{} {}\n", info.st_ino, info.st_size);
  if (const auto file = Open(note_, O_WRONLY | O_CREAT | O_TRUNC, 0600)) {
    (void)WriteAll(file->get(), text.data(), text.size());
  }
}

void EarlierOutput::RemoveNote() const {
  if (!note_.empty()) {
    ::unlink(note_.c_str());
  }
}

}  // namespace ssi::batch
