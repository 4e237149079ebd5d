#include "files/home/lent_files.h"

#include <elf.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>
#include <set>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "base/files.h"
#include "files/home/open_files.h"
#include "fs/local_file_system.h"
#include "fs/look_at_file.h"

namespace ssi {

namespace {

// To lend a file costs some 0.2 ms, as much as three or four reads at home.
constexpr std::int64_t kLeast = 64 << 10;
// What it begins with is there at once.
constexpr std::size_t kBegin = 32 << 10;
constexpr std::size_t kMostBytes = 1 << 20;
// Each takes one of our descriptors.
constexpr std::size_t kMostLent = 256;
// Where there are so many, it is looked which of them are still open: not with
// each file that is opened then.
constexpr int kLookEveryReads = 1024;

// Whether nobody has it open to write. Of other users' files that cannot be
// seen: those must have been left alone for a while.
bool IsQuiet(const UniqueFd& file) {
  if (const auto open = IsOpenToWrite(file)) {
    return !*open;
  }
  constexpr std::time_t kWhile = 3600;
  struct stat info {};
  return ::fstat(file.get(), &info) == 0 &&
         std::max(info.st_mtime, info.st_ctime) + kWhile < std::time(nullptr);
}

// Programs and libraries are about to be mapped, which takes the file itself.
bool IsProgram(const UniqueFd& file) {
  std::array<char, SELFMAG> magic{};
  return ::pread(file.get(), magic.data(), magic.size(), 0) == SELFMAG &&
         std::string_view(magic.data(), magic.size()) == ELFMAG;
}

// As much as there is in memory; with `waits`, all.
ssize_t Read(const UniqueFd& file, std::span<std::byte> room,
             std::uint64_t offset, bool waits) {
  iovec part{room.data(), room.size()};
  const auto at = static_cast<off_t>(offset);
  const ssize_t size =
      ::preadv2(file.get(), &part, 1, at, waits ? 0 : RWF_NOWAIT);
  // tmpfs does not know the flag: there all is in memory.
  return size < 0 && errno == EOPNOTSUPP
             ? ::preadv2(file.get(), &part, 1, at, 0)
             : size;
}

std::size_t SizeOr0(ssize_t size) {
  return static_cast<std::size_t>(std::max<ssize_t>(size, 0));
}

LentPart AnswerTo(const wire::ReadLent& read, int error) {
  LentPart part;
  part.kind = LentPart::Kind::kAnswer;
  part.file = read.file();
  part.question = read.question();
  part.error = error;
  return part;
}

}  // namespace

std::optional<SharedFile> LentFiles::Find(HostPid pid, int number) {
  const std::string path = fmt::format("/proc/{}/fd/{}", Raw(pid), number);
  struct stat info {};
  struct statfs system {};
  if (::stat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode) ||
      info.st_nlink == 0 || info.st_size < kLeast ||
      ::statfs(path.c_str(), &system) != 0 || !IsLocal(system)) {
    return std::nullopt;
  }
  auto open = LookAtOpenFile(pid, number);
  if (!open || (open->file.flags & (O_ACCMODE | O_DIRECT)) != O_RDONLY ||
      open->file.position + kLeast > info.st_size) {
    return std::nullopt;
  }
  return std::move(open->file);
}

bool LentFiles::Lend(HostPid pid, SharedFile& file) {
  if (files_.size() >= kMostLent) {
    if (refused_++ % kLookEveryReads != 0) {
      return false;
    }
    const std::size_t before = files_.size();
    DropClosed(pid);
    if (files_.size() < before) {
      refused_ = 0;
    }
  }
  // Opened anew: the program's own open file would live on with ours.
  auto own = Open(fmt::format("/proc/{}/fd/{}", Raw(pid), file.numbers[0]),
                  O_RDONLY | O_NONBLOCK | O_NOCTTY);
  struct stat info {};
  if (!own || ::fstat(own->get(), &info) != 0 || files_.size() >= kMostLent) {
    return false;
  }
  file.lent_size = static_cast<std::uint64_t>(info.st_size);
  for (const auto& [number, known] : files_) {
    if (known.device == info.st_dev && known.inode == info.st_ino &&
        !known.over) {
      file.lent = number;
      return true;
    }
  }
  const std::uint32_t number = last_ + 1;
  auto watched = watch_.Watch(
      *own, [this, number](FileWatch::What what) { OnUse(number, what); });
  if (!watched || !IsQuiet(*own) || IsProgram(*own)) {
    return false;
  }
  last_ = number;
  files_[number] = {std::make_shared<const UniqueFd>(*std::move(own)),
                    info.st_dev, info.st_ino, *std::move(watched)};
  file.lent = number;
  return true;
}

void LentFiles::DropClosed(HostPid pid) {
  std::set<std::pair<dev_t, ino_t>> open;
  for (int number : DescriptorsOf(pid)) {
    struct stat info {};
    if (::stat(fmt::format("/proc/{}/fd/{}", Raw(pid), number).c_str(),
               &info) == 0) {
      open.emplace(info.st_dev, info.st_ino);
    }
  }
  std::erase_if(files_, [&open](const auto& entry) {
    return !open.contains({entry.second.device, entry.second.inode});
  });
}

void LentFiles::TellBegin(const SharedFile& file) {
  LentPart part;
  part.kind = LentPart::Kind::kBegin;
  part.file = file.lent;
  room_.resize(std::min<std::uint64_t>(file.lent_size, kBegin));
  const ssize_t size = Read(*files_.at(file.lent).descriptor, room_, 0, false);
  send_(part, std::span(room_).first(SizeOr0(size)));
}

void LentFiles::SayOver(std::uint32_t number) const {
  LentPart part;
  part.kind = LentPart::Kind::kOver;
  part.file = number;
  send_(part, {});
}

void LentFiles::TellOver() {
  for (const auto& [number, file] : files_) {
    if (file.over) {
      SayOver(number);
    }
  }
}

void LentFiles::OnUse(std::uint32_t number, FileWatch::What what) {
  auto found = files_.find(number);
  if (found == files_.end() || found->second.over) {
    return;
  }
  if (what == FileWatch::What::kWritten ||
      !IsQuiet(*found->second.descriptor)) {
    found->second.over = true;
    SayOver(number);
  }
}

void LentFiles::OnRead(const wire::ReadLent& read) {
  auto found = files_.find(read.file());
  if (found == files_.end()) {
    send_(AnswerTo(read, EIO), {});
  } else if (read.seek() != wire::ReadLent::NONE) {
    AnswerSeek(read, found->second);
  } else {
    Answer(read, found->second, false);
  }
}

void LentFiles::AnswerSeek(const wire::ReadLent& read, const File& file) {
  const int whence =
      read.seek() == wire::ReadLent::HOLE ? SEEK_HOLE : SEEK_DATA;
  const off_t at = ::lseek(file.descriptor->get(),
                           static_cast<off_t>(read.offset()), whence);
  LentPart answer = AnswerTo(read, at < 0 ? errno : 0);
  answer.position = static_cast<std::uint64_t>(std::max<off_t>(at, 0));
  send_(answer, {});
}

// The bytes are those of the moment in which they are sent. `waits`: they have
// been read before, and should be there.
void LentFiles::Answer(const wire::ReadLent& read, const File& file,
                       bool waits) {
  room_.resize(std::min<std::size_t>(read.size(), kMostBytes));
  const ssize_t size = Read(*file.descriptor, room_, read.offset(), waits);
  if (size < std::ssize(room_) && !waits) {
    aside_.Run<bool>(
        [descriptor = file.descriptor, offset = read.offset(),
         room = std::vector<std::byte>(room_.size())]() mutable {
          return Read(*descriptor, room, offset, true) >= 0;
        },
        [this, read](bool) {
          if (auto again = files_.find(read.file()); again != files_.end()) {
            Answer(read, again->second, true);
          }
        });
    return;
  }
  send_(AnswerTo(read, size < 0 ? errno : 0),
        std::span(room_).first(SizeOr0(size)));
}

}  // namespace ssi
