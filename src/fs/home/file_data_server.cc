#include "fs/home/file_data_server.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "fs/cache/nfs_attributes.h"

namespace ssi {

namespace {

std::int64_t ReadAt(int file, std::span<std::byte> into, std::uint64_t offset) {
  std::size_t done = 0;
  while (done < into.size()) {
    const ssize_t size = ::pread(file, into.data() + done, into.size() - done,
                                 static_cast<off_t>(offset + done));
    if (size < 0 && errno != EINTR) {
      return -errno;
    }
    if (size == 0) {
      break;
    }
    done += size > 0 ? static_cast<std::size_t>(size) : 0;
  }
  return static_cast<std::int64_t>(done);
}

std::int64_t Seek(int file, const FileDataRequest& wanted) {
  const off_t at = ::lseek(file, static_cast<off_t>(wanted.offset),
                           wanted.whence == SEEK_HOLE ? SEEK_HOLE : SEEK_DATA);
  return at < 0 ? -errno : at;
}

std::int64_t ReadOrSeek(const UniqueFd& file, const FileDataRequest& wanted,
                        std::span<std::byte> into) {
  return wanted.whence != 0 ? Seek(file.get(), wanted)
                            : ReadAt(file.get(), into, wanted.offset);
}

}  // namespace

FileDataReply FileDataServer::ReadCached(const FileDataRequest& wanted,
                                         std::span<std::byte> into) {
  const auto version = cached_->Find(wanted.file);
  const auto file = version ? version->SettledFd() : nullptr;
  if (!file) {
    return {-EBADF};
  }
  const std::int64_t result = ReadOrSeek(*file, wanted, into);
  cached_bytes_ += into.size();
  const bool has_changed =
      result == -ESTALE ||
      StatIdentity(*file, AT_STATX_DONT_SYNC) != version->identity();
  return {result, has_changed ? 1U : 0U};
}

// Checking after the read suffices: a write updates the timestamps before the
// data.
FileDataReply FileDataServer::Read(const FileDataRequest& wanted,
                                   std::span<std::byte> into) {
  const auto mapped = mapped_->FindSource(wanted.file);
  if (!mapped) {
    return ReadCached(wanted, into);
  }
  const auto file = mapped->fd.lock();
  if (!file) {
    return {-EIO};
  }
  const std::int64_t result = ReadOrSeek(*file, wanted, into);
  // A node retries after our ESTALE, so a file server's ESTALE must look
  // different.
  if (result == -ESTALE) {
    return {-EIO};
  }
  if (mapped->HasChanged()) {
    return {-ESTALE};  // new pages must not appear beside old ones
  }
  return {result};
}

void FileDataServer::Serve(proto::BulkStream& stream) {
  FileDataRequest wanted;
  std::vector<std::byte> room;
  while (stream.Read(std::as_writable_bytes(std::span(&wanted, 1)))) {
    const std::size_t most = std::min(wanted.size, FileDataRequest::kMaxSize);
    room.resize(std::max(room.size(), most));
    const FileDataReply given = Read(wanted, std::span(room).first(most));
    const std::size_t size = given.result < 0 || wanted.whence != 0
                                 ? 0
                                 : static_cast<std::size_t>(given.result);
    if (!stream.Write({std::as_bytes(std::span(&given, 1)),
                       std::span(room).first(size)})) {
      return;
    }
  }
}

}  // namespace ssi
