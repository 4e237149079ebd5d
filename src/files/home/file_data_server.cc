#include "files/home/file_data_server.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>
#include <vector>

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

}  // namespace

void FileDataServer::Give(std::uint32_t file, ExportedFile given) {
  constexpr std::size_t kMany = 4096;
  const std::scoped_lock lock(mutex_);
  if (files_.size() >= kMany) {
    std::erase_if(
        files_, [](auto& entry) { return entry.second.descriptor.expired(); });
  }
  files_[file] = std::move(given);
  given_.notify_all();
}

// Waits, because a request can arrive before the event loop registers the file.
ExportedFile FileDataServer::Find(std::uint32_t file) {
  constexpr std::chrono::seconds kLimit{2};
  std::unique_lock lock(mutex_);
  given_.wait_for(lock, kLimit, [&] { return files_.contains(file); });
  const auto found = files_.find(file);
  return found == files_.end() ? ExportedFile() : found->second;
}

// Checking after the read suffices: a write updates the timestamps before the
// data.
FileDataReply FileDataServer::Read(const FileDataRequest& wanted,
                                   std::span<std::byte> into) {
  const auto mapped = mapped_->FindSource(wanted.file);
  const ExportedFile given =
      mapped ? ExportedFile{mapped->fd} : Find(wanted.file);
  const auto file = given.descriptor.lock();
  if (!file) {
    return {-EIO};
  }
  const std::int64_t result = wanted.whence != 0
                                  ? Seek(file->get(), wanted)
                                  : ReadAt(file->get(), into, wanted.offset);
  // A node retries after our ESTALE, so a file server's ESTALE must look
  // different.
  if (result == -ESTALE) {
    return {-EIO};
  }
  if (mapped && mapped->HasChanged()) {
    return {-ESTALE};  // new pages must not appear beside old ones
  }
  const bool has_changed =
      given.when_leased &&
      IdentifyFile(file->get()).value_or(FileIdentity()) != given.when_leased;
  return {result, has_changed ? 1U : 0U};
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
