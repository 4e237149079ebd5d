#include "job/whole/image_transfer.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <span>
#include <utility>

#include "base/clock.h"
#include "base/unique_fd.h"
#include "checkpoint/store/directories.h"
#include "proto/whole.pb.h"

namespace ssi {

namespace {

constexpr std::size_t kPart = std::size_t{1} << 20;
static_assert(std::endian::native == std::endian::little);

// Also creates the parent directories.
Result<UniqueFd> Create(const std::string& directory, const std::string& path) {
  if (!checkpoint::IsPathBelow(path)) {
    return Fail(ErrorCode::kProtocol, "the other node sent an invalid path: {}",
                path);
  }
  const std::filesystem::path whole = directory + "/" + path;
  std::error_code failed;
  std::filesystem::create_directories(whole.parent_path(), failed);
  if (failed) {
    return FailErrno(failed.value(), "create the directory of {}",
                     whole.native());
  }
  return Open(whole, O_WRONLY | O_CREAT | O_EXCL, 0600);
}

// Sends the range [at, end), which has no holes.
Status SendRange(proto::BulkStream& stream, int file, off_t at, off_t end) {
  wire::ImagePart part;
  std::string& data = *part.mutable_data();
  while (at < end) {
    data.resize(std::min(kPart, static_cast<std::size_t>(end - at)));
    const ssize_t size = ::pread(file, data.data(), data.size(), at);
    if (size <= 0) {
      return FailErrno(size < 0 ? errno : EIO, "read a file of the job");
    }
    data.resize(static_cast<std::size_t>(size));
    part.set_at(static_cast<std::uint64_t>(at));
    SSI_TRY(SendMessage(stream, part));
    at += size;
  }
  return {};
}

Result<std::uint64_t> SendFile(proto::BulkStream& stream,
                               const std::string& directory,
                               const std::string& path) {
  SSI_ASSIGN(UniqueFd file, Open(directory + "/" + path, O_RDONLY));
  struct stat info {};
  if (::fstat(file.get(), &info) != 0) {
    return FailErrno(errno, "{}/{}", directory, path);
  }
  wire::ImagePart head;
  head.set_path(path);
  head.set_size(static_cast<std::uint64_t>(info.st_size));
  head.set_mode(info.st_mode & ALLPERMS);
  head.set_read_at(InNanos(info.st_atim).count());
  head.set_written_at(InNanos(info.st_mtim).count());
  SSI_TRY(SendMessage(stream, head));
  std::uint64_t sent = 0;
  for (off_t at = 0; (at = ::lseek(file.get(), at, SEEK_DATA)) >= 0;) {
    const off_t hole = ::lseek(file.get(), at, SEEK_HOLE);
    SSI_TRY(SendRange(stream, file.get(), at, hole));
    sent += static_cast<std::uint64_t>(hole - at);
    at = hole;
  }
  return errno == ENXIO ? Result<std::uint64_t>(sent)
                        : FailErrno(errno, "read {}/{}", directory, path);
}

// A file being received.
class IncomingFile {
 public:
  static Result<IncomingFile> Begin(const std::string& directory,
                                    const wire::ImagePart& head) {
    SSI_ASSIGN(UniqueFd file, Create(directory, head.path()));
    if (::ftruncate(file.get(), static_cast<off_t>(head.size())) != 0) {
      return FailErrno(errno, "write {}/{}", directory, head.path());
    }
    return IncomingFile(std::move(file), head);
  }
  [[nodiscard]] Status Add(const wire::ImagePart& part) const {
    if (part.at() > head_.size() ||
        part.data().size() > head_.size() - part.at()) {
      return Fail(ErrorCode::kProtocol, "{} is longer than announced",
                  head_.path());
    }
    if (::lseek(file_.get(), static_cast<off_t>(part.at()), SEEK_SET) < 0) {
      return FailErrno(errno, "write {}", head_.path());
    }
    return WriteAll(file_.get(), part.data().data(), part.data().size());
  }
  // criu refuses to restore an open file whose mode has changed.
  [[nodiscard]] Status Finish() const {
    const std::array times = {InTimespec(Nanos(head_.read_at())),
                              InTimespec(Nanos(head_.written_at()))};
    if (::fchmod(file_.get(), head_.mode() & ALLPERMS) != 0 ||
        ::futimens(file_.get(), times.data()) != 0) {
      return FailErrno(errno, "set mode and times of {}", head_.path());
    }
    return {};
  }

 private:
  IncomingFile(UniqueFd file, wire::ImagePart head)
      : file_(std::move(file)), head_(std::move(head)) {}

  UniqueFd file_;
  wire::ImagePart head_;
};

}  // namespace

Result<std::uint64_t> SendFiles(proto::BulkStream& stream,
                                const std::string& directory,
                                const std::vector<std::string>& paths) {
  std::uint64_t sent = 0;
  for (const auto& path : paths) {
    SSI_ASSIGN(std::uint64_t size, SendFile(stream, directory, path));
    sent += size;
  }
  SSI_TRY(SendMessage(stream, wire::ImagePart()));
  return sent;
}

Status ReceiveFiles(proto::BulkStream& stream, const std::string& directory) {
  std::optional<IncomingFile> file;
  for (;;) {
    wire::ImagePart part;
    SSI_TRY(ReceiveMessage(stream, part));
    if (file && !part.data().empty()) {
      SSI_TRY(file->Add(part));
      continue;
    }
    if (file) {
      SSI_TRY(file->Finish());
    }
    if (part.path().empty()) {
      return {};
    }
    SSI_ASSIGN(auto next, IncomingFile::Begin(directory, part));
    file.emplace(std::move(next));
  }
}

}  // namespace ssi
