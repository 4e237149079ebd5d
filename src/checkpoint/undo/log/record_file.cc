#include "checkpoint/undo/log/record_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cstring>

#include <xxhash.h>

#include "checkpoint/undo/log/file_io.h"
#include "fs/shared/file_stat.h"

namespace ssi::undo {

namespace {

struct RecordFileHeader {
  std::array<char, 16> magic{"ssi-records 1\n"};
  std::uint64_t synced = 0;
  std::uint64_t checksum = 0;
  std::array<char, 224> failure{};
};

struct RecordFrame {
  std::uint64_t size = 0;
  std::uint64_t checksum = 0;
};

template <typename T>
std::string BytesOf(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

RecordFileHeader HeaderFor(std::uint64_t synced) {
  return {.synced = synced, .checksum = XXH3_64bits(&synced, sizeof synced)};
}

RecordFrame FrameFor(std::uint64_t position, std::string_view data) {
  return {data.size(),
          XXH3_64bits_withSeed(data.data(), data.size(), position)};
}

}  // namespace

Result<RecordWriter> RecordWriter::Create(const std::string& path) {
  SSI_ASSIGN(UniqueFd file, ssi::Open(path, O_WRONLY | O_CREAT | O_EXCL, 0600));
  RecordWriter writer(path, std::move(file));
  writer.buffer_ = BytesOf(HeaderFor(0));
  return writer;
}

std::uint64_t RecordWriter::Append(std::string_view data) {
  const std::uint64_t position = size();
  buffer_.append(BytesOf(FrameFor(position, data))).append(data);
  return position;
}

Status RecordWriter::Replace(std::uint64_t position, std::string_view data) {
  SSI_TRY(Flush());
  return WriteAt(file_, position,
                 BytesOf(FrameFor(position, data)).append(data), path_);
}

Status RecordWriter::Flush() {
  SSI_TRY(WriteAt(file_, flushed_, buffer_, path_));
  flushed_ += buffer_.size();
  buffer_.clear();
  return {};
}

// The header is written afterwards, so it never claims more than is on disk.
Status RecordWriter::Sync() {
  if (synced_ == size()) {
    return {};
  }
  SSI_TRY(Flush());
  if (::fdatasync(file_.get()) != 0) {
    return FailErrno(errno, "write {}", path_);
  }
  synced_ = flushed_;
  return WriteAt(file_, 0, BytesOf(HeaderFor(synced_)), path_);
}

void RecordWriter::MarkIncomplete(std::string_view reason) {
  RecordFileHeader header = HeaderFor(synced_);
  // The end of a message has the cause.
  reason.remove_prefix(reason.size() -
                       std::min(reason.size(), header.failure.size() - 1));
  reason.copy(header.failure.data(), reason.size());
  AwaitWritable(path_);
  // A copy-on-write file system needs space even to overwrite.
  if (!WriteAt(file_, 0, BytesOf(header), path_) ||
      ::fdatasync(file_.get()) != 0) {
    if (::ftruncate(file_.get(), 0) != 0 || ::fsync(file_.get()) != 0) {
      ::unlink(path_.c_str());
    }
  }
}

Result<RecordReader> RecordReader::Open(const std::string& path) {
  RecordReader reader;
  reader.path_ = path;
  SSI_ASSIGN(reader.file_, ssi::Open(path, O_RDONLY));
  SSI_ASSIGN(const FileStat stat, StatFile(reader.file_.get()));
  RecordFileHeader header;
  if (stat.size == 0) {
    return Fail(ErrorCode::kInvalid,
                "{} is empty and incomplete; its disk may have been full",
                path);
  }
  if (!ReadAll(reader.file_.get(), &header, sizeof header)) {
    return Fail(ErrorCode::kInvalid, "{} is torn within its header", path);
  }
  if (header.magic != RecordFileHeader().magic ||
      header.checksum != HeaderFor(header.synced).checksum ||
      (header.failure[0] == '\0' &&
       header.failure != RecordFileHeader().failure)) {
    return Fail(ErrorCode::kInvalid, "{} is damaged in its header", path);
  }
  reader.size_ = stat.size;
  reader.synced_ = header.synced;
  header.failure.back() = '\0';
  reader.failure_ = header.failure.data();
  return reader;
}

Result<std::string> RecordReader::ReadFirst() const {
  return ReadRecord(sizeof(RecordFileHeader));
}

Result<std::string> RecordReader::ReadRecord(std::uint64_t position) const {
  RecordFrame frame;
  SSI_ASSIGN(const std::string head,
             ReadAt(file_, {position, sizeof frame}, path_));
  head.copy(reinterpret_cast<char*>(&frame), sizeof frame);
  if (head.size() == sizeof frame && frame.size <= size_ - position) {
    SSI_ASSIGN(std::string data,
               ReadAt(file_, {position + sizeof frame, frame.size}, path_));
    if (BytesOf(FrameFor(position, data)) == head) {
      return data;
    }
  }
  return Fail(ErrorCode::kInvalid, "{} is damaged at byte {}", path_, position);
}

Status RecordReader::ForEachIntact(std::uint64_t from,
                                   const OnRecord& each) const {
  for (std::uint64_t at =
           std::max<std::uint64_t>(from, sizeof(RecordFileHeader));
       at < size_;) {
    const auto data = ReadRecord(at);
    if (!data) {
      return data.error().sys_errno == 0 ? Status()
                                         : std::unexpected(data.error());
    }
    SSI_TRY(each(at, *data));
    at += sizeof(RecordFrame) + data->size();
  }
  return {};
}

Result<bool> RecordReader::ForEach(const OnRecord& each) const {
  if (!failure_.empty()) {
    return Fail(ErrorCode::kInvalid, "{} is incomplete: {}", path_, failure_);
  }
  if (size_ < synced_) {
    return Fail(ErrorCode::kInvalid, "{} is torn: it has {} of {} bytes", path_,
                size_, synced_);
  }
  for (std::uint64_t at = sizeof(RecordFileHeader); at < size_;) {
    const auto data = ReadRecord(at);
    if (!data && at >= synced_ && data.error().sys_errno == 0) {
      return false;
    }
    SSI_TRY(data ? each(at, *data) : std::unexpected(data.error()));
    at += sizeof(RecordFrame) + data->size();
  }
  return true;
}

}  // namespace ssi::undo
