#include "checkpoint/pages/pack_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>

#include "base/clock.h"
#include "checkpoint/pages/avx2_hashes.h"
#include "fs/shared/file_hash.h"

namespace ssi::checkpoint {

namespace {

static_assert(std::endian::native == std::endian::little);

Status AppendToPack(const UniqueFd& file, std::span<const std::byte> bytes) {
  return WriteAll(file.get(), bytes.data(), bytes.size());
}

}  // namespace

std::string PathOfPack(const std::string& checkpoint, const PagePack& pack) {
  return fmt::format("{}/{}/{:016x}.pack", checkpoint, kPagesName, pack.id());
}

std::uint64_t ChecksumInPack(std::span<const std::byte> bytes) {
  return __builtin_cpu_supports("avx2")
             ? SsiHash64WithAvx2(bytes.data(), bytes.size())
             : XXH3_64bits(bytes.data(), bytes.size());
}

Status ReadAllAt(const UniqueFd& file, std::uint64_t offset,
                 std::span<std::byte> out) {
  for (std::size_t done = 0; done < out.size();) {
    const ssize_t count = ::pread(file.get(), &out[done], out.size() - done,
                                  static_cast<off_t>(offset + done));
    if (count == 0) {
      return Fail(ErrorCode::kGone, "unexpected end of file");
    }
    if (count < 0 && errno != EINTR) {
      return FailErrno(errno, "read");
    }
    done += static_cast<std::size_t>(std::max<ssize_t>(count, 0));
  }
  return {};
}

Result<PackWriter> PackWriter::Create(const std::string& checkpoint) {
  PagePack pack;
  pack.set_id(RandomId());
  pack.set_written_at(SystemClock().Real().count());
  SSI_ASSIGN(UniqueFd file, Open(PathOfPack(checkpoint, pack),
                                 O_WRONLY | O_CREAT | O_EXCL, 0600));
  return PackWriter(std::move(pack), std::move(file));
}

Status PackWriter::Add(std::span<const std::byte> frame,
                       std::uint64_t checksum) {
  SSI_TRY(AppendToPack(file_, frame));
  table_.push_back({size() + frame.size(), checksum});
  return {};
}

Status PackWriter::LimitDirtyBytes(std::uint64_t limit) {
  constexpr std::uint64_t kSendBytes = std::uint64_t{4} << 20;
  if (size() - synced_ >= limit) {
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
  const auto table = std::as_bytes(std::span(table_));
  SSI_TRY(AppendToPack(file_, table));
  SSI_TRY(AppendToPack(file_, std::as_bytes(hashes)));
  if (::fsync(file_.get()) != 0) {
    return FailErrno(errno, "sync to disk");
  }
  pack_.set_pages(static_cast<std::uint32_t>(hashes.size()));
  pack_.set_frames_size(size());
  pack_.set_table_checksum(ChecksumInPack(table));
  pack_.set_hashes_checksum(ChecksumInPack(std::as_bytes(hashes)));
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

Result<std::size_t> PackReader::ReadFrame(std::size_t frame,
                                          std::span<std::byte> out) const {
  const std::uint64_t start = frame == 0 ? 0 : table_[frame - 1].end;
  const std::uint64_t length = table_[frame].end - start;
  if (length > out.size()) {
    return Damaged();
  }
  SSI_TRY(Read(start, out.first(length), table_[frame].checksum));
  return length;
}

std::unexpected<Error> PackReader::Damaged() const {
  return Fail(ErrorCode::kInvalid, "{} is damaged", path_);
}

Status PackReader::Read(std::uint64_t offset, std::span<std::byte> out,
                        std::uint64_t checksum) const {
  if (const Status read = ReadAllAt(file_, offset, out); !read) {
    return std::unexpected(read.error().WithContext(path_));
  }
  return ChecksumInPack(out) == checksum ? Status() : Damaged();
}

}  // namespace ssi::checkpoint
