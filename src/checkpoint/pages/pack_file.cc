#include "checkpoint/pages/pack_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <bit>
#include <cerrno>

#include <xxhash.h>

#include "base/clock.h"
#include "fs/shared/file_hash.h"
#include "process/kernel.h"

namespace ssi::checkpoint {

namespace {

static_assert(std::endian::native == std::endian::little);

// Checkpoints are written often and rarely read.
constexpr int kThoroughLevel = 1;
constexpr int kHurriedLevel = -20;

std::uint64_t ChecksumOfBytes(std::span<const std::byte> bytes) {
  return XXH3_64bits(bytes.data(), bytes.size());
}

Status AppendToPack(const UniqueFd& file, std::span<const std::byte> bytes) {
  return WriteAll(file.get(), bytes.data(), bytes.size());
}

}  // namespace

std::string PathOfPack(const std::string& checkpoint, const PagePack& pack) {
  return fmt::format("{}/{}/{:016x}.pack", checkpoint, kPagesName, pack.id());
}

Result<PackWriter> PackWriter::Create(const std::string& checkpoint) {
  PagePack pack;
  pack.set_id(RandomId());
  pack.set_written_at(SystemClock().Real().count());
  SSI_ASSIGN(UniqueFd file, Open(PathOfPack(checkpoint, pack),
                                 O_WRONLY | O_CREAT | O_EXCL, 0600));
  return PackWriter(std::move(pack), std::move(file));
}

Status PackWriter::Add(std::span<const std::byte> page, Pace pace) {
  frame_.insert(frame_.end(), page.begin(), page.end());
  return frame_.size() == kFramePages * kPageSize ? WriteFrame(pace) : Status();
}

Status PackWriter::WriteFrame(Pace pace) {
  compressed_.resize(ZSTD_compressBound(frame_.size()));
  const std::size_t length = ZSTD_compressCCtx(
      context_.get(), compressed_.data(), compressed_.size(), frame_.data(),
      frame_.size(), pace == Pace::kHurried ? kHurriedLevel : kThoroughLevel);
  if (ZSTD_isError(length) != 0) {
    return Fail(ErrorCode::kSystem, "compress: {}", ZSTD_getErrorName(length));
  }
  frame_.clear();
  const auto bytes = std::span(compressed_).first(length);
  SSI_TRY(AppendToPack(file_, bytes));
  table_.push_back({size() + length, ChecksumOfBytes(bytes)});
  return pace == Pace::kHurried ? Status() : LimitDirtyPages();
}

// Unwritten pages count against the job's memory cgroup, and version 1 kills
// rather than wait for them.
Status PackWriter::LimitDirtyPages() {
  constexpr std::uint64_t kSendBytes = std::uint64_t{4} << 20;
  constexpr std::uint64_t kSyncBytes = std::uint64_t{64} << 20;
  if (size() - synced_ >= kSyncBytes) {
    if (::fdatasync(file_.get()) != 0) {
      return FailErrno(errno, "sync to disk");
    }
    ::posix_fadvise(file_.get(), 0, 0, POSIX_FADV_DONTNEED);
    sent_ = synced_ = size();
  } else if (size() - sent_ >= kSendBytes) {
    ::sync_file_range(file_.get(), static_cast<off_t>(sent_), 0,
                      SYNC_FILE_RANGE_WRITE);
    sent_ = size();
  }
  return {};
}

Result<PagePack> PackWriter::Finish(std::span<const PageHash> hashes) {
  SSI_TRY(frame_.empty() ? Status() : WriteFrame(Pace::kThorough));
  const auto table = std::as_bytes(std::span(table_));
  SSI_TRY(AppendToPack(file_, table));
  SSI_TRY(AppendToPack(file_, std::as_bytes(hashes)));
  if (::fsync(file_.get()) != 0) {
    return FailErrno(errno, "sync to disk");
  }
  pack_.set_pages(static_cast<std::uint32_t>(hashes.size()));
  pack_.set_frames_size(size());
  pack_.set_table_checksum(ChecksumOfBytes(table));
  pack_.set_hashes_checksum(ChecksumOfBytes(std::as_bytes(hashes)));
  return pack_;
}

Result<PackReader> PackReader::Open(const std::string& checkpoint,
                                    const PagePack& pack) {
  std::string path = PathOfPack(checkpoint, pack);
  SSI_ASSIGN(UniqueFd file, ssi::Open(path, O_RDONLY | O_NOFOLLOW));
  SSI_ASSIGN(const FileIdentity identity, IdentifyFile(file.get()));
  PackReader reader(std::move(path), pack, std::move(file));
  const std::uint64_t pages = pack.pages();
  const std::uint64_t frames = (pages + kFramePages - 1) / kFramePages;
  if (pack.frames_size() > identity.size ||
      identity.size - pack.frames_size() !=
          frames * sizeof(PackFrame) + pages * sizeof(PageHash)) {
    return reader.Damaged();
  }
  reader.table_.resize(frames);
  SSI_TRY(reader.Read(pack.frames_size(),
                      std::as_writable_bytes(std::span(reader.table_)),
                      pack.table_checksum()));
  return reader;
}

Result<std::vector<PageHash>> PackReader::ReadHashes() const {
  std::vector<PageHash> hashes(pack_.pages());
  SSI_TRY(Read(pack_.frames_size() + frames() * sizeof(PackFrame),
               std::as_writable_bytes(std::span(hashes)),
               pack_.hashes_checksum()));
  return hashes;
}

Status PackReader::ReadFrame(std::size_t frame,
                             std::vector<std::byte>& out) const {
  const std::uint64_t start = frame == 0 ? 0 : table_[frame - 1].end;
  const std::uint64_t length = table_[frame].end - start;
  if (length > ZSTD_compressBound(kFramePages * kPageSize)) {
    return Damaged();
  }
  out.resize(length);
  return Read(start, out, table_[frame].checksum);
}

std::unexpected<Error> PackReader::Damaged() const {
  return Fail(ErrorCode::kInvalid, "{} is damaged", path_);
}

Status PackReader::Read(std::uint64_t offset, std::span<std::byte> out,
                        std::uint64_t checksum) const {
  if (::lseek(file_.get(), static_cast<off_t>(offset), SEEK_SET) < 0) {
    return Damaged();
  }
  if (const Status read = ReadAll(file_.get(), out.data(), out.size()); !read) {
    return std::unexpected(read.error().WithContext(path_));
  }
  return ChecksumOfBytes(out) == checksum ? Status() : Damaged();
}

}  // namespace ssi::checkpoint
