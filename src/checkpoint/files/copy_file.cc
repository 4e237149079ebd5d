#include "checkpoint/files/copy_file.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "base/unique_fd.h"
#include "checkpoint/store/directories.h"

namespace ssi::checkpoint {

namespace {

// copy_file_range(2) does not work across different file system types.
bool NeedsSendfile(int error) {
  return error == EXDEV || error == EINVAL || error == EOPNOTSUPP ||
         error == ENOSYS;
}

// Copies up to `size` bytes from offset `at`, and advances `at`.
ssize_t CopySome(int from, int to, off_t& at, off_t out, std::size_t size) {
  ssize_t n = ::copy_file_range(from, &at, to, &out, size, 0);
  if (n < 0 && NeedsSendfile(errno) && ::lseek(to, out, SEEK_SET) == out) {
    n = ::sendfile(to, from, &at, size);
  }
  return n;
}

// Copies the data extent [at, end) to offset `at + shift`.
Status CopyRange(int from, int to, off_t at, off_t end, off_t shift = 0) {
  while (at < end) {
    ssize_t n =
        CopySome(from, to, at, at + shift, static_cast<std::size_t>(end - at));
    if (n < 0 && errno != EINTR) {
      return FailErrno(errno, "copy");
    }
    if (n == 0) {
      return Fail(ErrorCode::kRetry, "the file was truncated");
    }
  }
  return {};
}

Status CopyData(int from, int to, off_t size) {
  for (off_t at = 0; at < size;) {
    at = ::lseek(from, at, SEEK_DATA);
    if (at < 0 && errno == ENXIO) {
      break;  // a hole up to the end
    }
    off_t hole = at < 0 ? -1 : ::lseek(from, at, SEEK_HOLE);
    if (hole < 0) {
      return FailErrno(errno, "seek");
    }
    SSI_TRY(CopyRange(from, to, at, std::min(hole, size)));
    at = hole;
  }
  if (::ftruncate(to, size) != 0) {
    return FailErrno(errno, "set the length");
  }
  return {};
}

Result<CopyMethod> CopyContents(int from, int to, off_t size,
                                CopyMethod at_most) {
  if (::ioctl(to, FICLONE, from) == 0) {
    return CopyMethod::kShared;
  }
  if (at_most == CopyMethod::kShared) {
    return Fail(ErrorCode::kUnsupported, "the blocks cannot be shared");
  }
  SSI_TRY(CopyData(from, to, size));
  return CopyMethod::kCopied;
}

Status Commit(int file, Durability durability) {
  if (durability == Durability::kSynced && ::fsync(file) != 0) {
    return FailErrno(errno, "write");
  }
  return FlushFile(file);
}

// `to` is empty.
Result<CopyMethod> CopyAll(const std::string& from, int to, CopyMethod at_most,
                           Durability durability) {
  SSI_ASSIGN(UniqueFd source, Open(from, O_RDONLY | O_NONBLOCK));
  struct stat info {};
  if (::fstat(source.get(), &info) != 0) {
    return FailErrno(errno, "stat");
  }
  if (!S_ISREG(info.st_mode)) {
    return Fail(ErrorCode::kInvalid, "not a regular file");
  }
  SSI_ASSIGN(CopyMethod method,
             CopyContents(source.get(), to, info.st_size, at_most));
  // First the data: a failed copy with the right time would pass for a good
  // one.
  SSI_TRY(Commit(to, durability));
  const std::array times = {info.st_atim, info.st_mtim};
  if (::fchmod(to, info.st_mode & 07777) != 0 ||
      ::futimens(to, times.data()) != 0) {
    return FailErrno(errno, "set mode and times");
  }
  return method;
}

Error InContext(const Error& error, const std::string& from,
                const std::string& to) {
  return error.WithContext(fmt::format("copy {} to {}", from, to));
}

}  // namespace

Result<CopyMethod> CopyFile(const std::string& from, const std::string& to,
                            CopyMethod at_most, Durability durability) {
  SSI_ASSIGN(UniqueFd copy, Open(to, O_WRONLY | O_CREAT | O_EXCL, 0600));
  auto method = CopyAll(from, copy.get(), at_most, durability);
  if (!method) {
    ::unlink(to.c_str());
    return std::unexpected(InContext(method.error(), from, to));
  }
  return method;
}

Status CopyOver(const std::string& from, const std::string& to) {
  SSI_ASSIGN(UniqueFd file, Open(to, O_WRONLY | O_TRUNC));
  auto method =
      CopyAll(from, file.get(), CopyMethod::kCopied, Durability::kSynced);
  return method ? Status()
                : std::unexpected(InContext(method.error(), from, to));
}

Status AppendPart(const std::string& from, std::uint64_t at, std::uint64_t end,
                  const std::string& to, Durability durability) {
  SSI_ASSIGN(const UniqueFd source, Open(from, O_RDONLY | O_NONBLOCK));
  SSI_ASSIGN(const UniqueFd file, Open(to, O_WRONLY | O_CREAT, 0600));
  const off_t size = ::lseek(file.get(), 0, SEEK_END);
  const auto begin = static_cast<off_t>(at);
  Status done = size < 0 ? FailErrno(errno, "seek")
                         : CopyRange(source.get(), file.get(), begin,
                                     static_cast<off_t>(end), size - begin);
  done = done ? Commit(file.get(), durability) : done;
  return done ? done : std::unexpected(InContext(done.error(), from, to));
}

}  // namespace ssi::checkpoint
