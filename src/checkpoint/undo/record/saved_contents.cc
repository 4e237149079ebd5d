#include "checkpoint/undo/record/saved_contents.h"

#include <fcntl.h>
#include <unistd.h>

#include <numeric>

#include "checkpoint/files/copy_file.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/undo/log/checksums.h"
#include "checkpoint/undo/log/file_info.h"
#include "checkpoint/undo/log/file_io.h"

namespace ssi::undo {

namespace {

constexpr std::uint64_t kBlockBytes = 64 << 10;
constexpr std::uint64_t kChunkBytes = 1 << 20;   // of one record
constexpr std::uint64_t kSliceBytes = 16 << 20;  // of one call

Extents MissingParts(const OldContents& old, const Extent& range) {
  Extents missing;
  std::uint64_t at = range.offset;
  const std::uint64_t end = std::min(range.end(), old.size);
  for (auto next = std::ranges::upper_bound(old.saved, at, {}, &Extent::end);
       at < end; ++next) {
    const bool is_last = next == old.saved.end() || next->offset >= end;
    if (const std::uint64_t to = is_last ? end : next->offset; at < to) {
      missing.push_back({at, to - at});
    }
    if (is_last) {
      break;
    }
    at = next->end();
  }
  return missing;
}

std::string KeptName(std::uint64_t file) {
  return fmt::format("kept-{}", file);
}

}  // namespace

bool ContentSaver::Save(OldContents& old, Extent range,
                        const std::string& access, const std::string& path) {
  if (MissingParts(old, range).empty() || !log_.is_complete()) {
    return true;
  }
  log_.Require();
  if (!old.unsynced_copy.empty() &&
      checkpoint::SyncPath(PathOf(old.unsynced_copy))) {
    RelyOnCopy(old, old.unsynced_copy);
    return true;
  }
  if (old.saved.empty() && old.size > kChunkBytes && Reflink(old, access)) {
    return true;
  }
  range.length = std::min(range.length, old.size - range.offset);
  const auto finished = Copy(old, MissingParts(old, Widen(old, range)), access);
  old.saved = Clip(std::move(old.saved), 0, old.size);
  if (!finished) {
    Record lost = MakeRecord(Record::LOST, old.file);
    lost.set_data(finished.error().message);
    log_.Add(lost);
    log_.ReportGap(fmt::format("the old contents of {} are not saved: {}", path,
                               lost.data()));
    old.size = 0;
  }
  return finished.value_or(true);
}

void ContentSaver::AddChecksums(OldContents& old, const std::string& access) {
  if (std::exchange(old.needs_checksums, false) && old.unsynced_copy.empty() &&
      !Covers(old.saved, 0, old.size) && log_.is_complete()) {
    Record record = MakeRecord(Record::CHECKSUMS, old.file);
    *record.mutable_checksums() =
        ReadChecksums(access, old.size, checksum_budget_);
    log_.Add(record);
  }
}

// Each save costs a sync, so it takes more than needed: all of a small file,
// and ever more while the job overwrites sequentially.
Extent ContentSaver::Widen(const OldContents& old, const Extent& range) const {
  const auto before =
      std::ranges::lower_bound(old.saved, range.offset, {}, &Extent::end);
  const bool is_sequential =
      before != old.saved.end() && before->offset <= range.offset;
  const std::uint64_t ahead =
      is_sequential ? std::min(before->length, 4 * kChunkBytes) : 0;
  const std::uint64_t block = old.size <= kChunkBytes ? old.size : kBlockBytes;
  const std::uint64_t start = range.offset / block * block;
  const Extent wide{start,
                    (range.end() + ahead + block - 1) / block * block - start};
  return wide.length <= left_ / 2 ? wide : range;
}

Result<bool> ContentSaver::Copy(OldContents& old, const Extents& missing,
                                const std::string& access) {
  SSI_ASSIGN(const FileInfo info, ReadCachedInfo(access));
  const std::uint64_t total = std::accumulate(
      missing.begin(), missing.end(), std::uint64_t{0},
      [](std::uint64_t sum, const Extent& part) { return sum + part.length; });
  const std::uint64_t holes =
      info.size() - std::min(info.size(), info.allocated());
  if (total - std::min(total, holes) > left_) {
    return Fail(ErrorCode::kDenied, "they exceed --save-limit");
  }
  SSI_ASSIGN(const UniqueFd file, Open(access, O_RDONLY | O_NONBLOCK));
  std::uint64_t read = 0;
  for (const Extent& part : missing) {
    for (std::uint64_t at = part.offset; at < part.end();) {
      if (read >= kSliceBytes) {
        return false;
      }
      SSI_ASSIGN(const std::uint64_t length,
                 CopyChunk(old, file, {at, part.end() - at}));
      read += std::min(length, kChunkBytes);
      at += length;
    }
  }
  return true;
}

// Saves the first hole or chunk of `rest`, and returns its length.
Result<std::uint64_t> ContentSaver::CopyChunk(OldContents& old,
                                              const UniqueFd& file,
                                              Extent rest) {
  const auto distance_to = [&](int whence) {
    const off_t at =
        ::lseek(file.get(), static_cast<off_t>(rest.offset), whence);
    return at >= 0 ? std::min(static_cast<std::uint64_t>(at) - rest.offset,
                              rest.length)
           : errno == ENXIO ? rest.length
                            : 0;
  };
  Record record = MakeRecord(Record::DATA, old.file);
  record.set_offset(rest.offset);
  record.set_length(distance_to(SEEK_DATA));
  if (record.length() == 0) {
    const std::uint64_t data = distance_to(SEEK_HOLE);
    record.set_length(std::min(kChunkBytes, data == 0 ? rest.length : data));
    SSI_ASSIGN(*record.mutable_data(),
               ReadAt(file, {rest.offset, record.length()}, "the file"));
    if (record.data().size() > left_) {
      return Fail(ErrorCode::kDenied, "they exceed --save-limit");
    }
    left_ -= record.data().size();
  }
  log_.Add(record);
  old.saved.push_back({record.offset(), record.length()});
  return record.length();
}

bool ContentSaver::Reflink(OldContents& old, const std::string& access) {
  const std::string name = std::to_string(++copies_);
  if (!CopyFile(access, PathOf(name), checkpoint::CopyMethod::kShared,
                checkpoint::Durability::kSynced) ||
      !checkpoint::SyncPath(log_.segment().directory)) {
    return false;
  }
  RelyOnCopy(old, name);
  return true;
}

void ContentSaver::RelyOnCopy(OldContents& old, const std::string& name) {
  Record record = MakeRecord(Record::COPY, old.file, name);
  record.set_flags(1);
  AddSideFile(std::move(record));
  old.size = 0;
}

void ContentSaver::UseCopy(OldContents& old, const std::string& copy) {
  const std::string name = std::to_string(++copies_);
  if (::link(copy.c_str(), PathOf(name).c_str()) == 0 ||
      checkpoint::CopyFile(copy, PathOf(name))) {
    AddSideFile(MakeRecord(Record::COPY, old.file, name));
    old.unsynced_copy = name;
  }
}

bool ContentSaver::Keep(std::uint64_t file, const std::string& path,
                        std::uint64_t call) {
  if (!log_.is_complete() ||
      ::link(path.c_str(), PathOf(KeptName(file)).c_str()) != 0 ||
      !checkpoint::SyncPath(log_.segment().directory)) {
    Unkeep(file);
    return false;
  }
  Record record = MakeRecord(Record::KEEP, file, KeptName(file));
  record.set_call(call);
  AddSideFile(std::move(record));
  return true;
}

void ContentSaver::Unkeep(std::uint64_t file) const {
  ::unlink(PathOf(KeptName(file)).c_str());
}

std::string ContentSaver::PathOf(const std::string& name) const {
  return log_.segment().directory + "/" + name;
}

void ContentSaver::AddSideFile(Record record) {
  *record.mutable_info() = ReadInfo(PathOf(record.path())).value_or(FileInfo());
  AddDigest(PathOf(record.path()), *record.mutable_info());
  if (record.kind() == Record::KEEP || record.flags() != 0) {
    *record.mutable_checksums() = ReadChecksums(
        PathOf(record.path()), record.info().size(), checksum_budget_);
  }
  log_.Add(record);
}

}  // namespace ssi::undo
