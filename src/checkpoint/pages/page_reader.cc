#include "checkpoint/pages/page_reader.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "checkpoint/pages/compaction.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/packing.h"
#include "process/kernel.h"

namespace ssi::checkpoint {

namespace {

constexpr std::size_t kCachedFrames = 2 * kMaxPacks;

std::uint64_t PagesFor(std::uint64_t bytes) {
  return bytes / kPageSize + (bytes % kPageSize == 0 ? 0 : 1);
}

Result<PageMap> ReadPageMap(const std::string& checkpoint,
                            const Manifest& manifest) {
  PageMap map;
  if (const StoredFile* stored = FindStored(manifest, kPageMapPath)) {
    SSI_TRY(Check(checkpoint, *stored));
    SSI_ASSIGN(const UniqueFd file, UnpackToMemory(checkpoint, *stored));
    ::lseek(file.get(), 0, SEEK_SET);
    std::string bytes(std::min<std::uint64_t>(stored->size(), INT32_MAX), '\0');
    SSI_TRY(ReadAll(file.get(), bytes.data(), bytes.size()));
    if (!map.ParseFromString(bytes)) {
      map.Clear();
    }
  }
  return map;
}

}  // namespace

Result<PageReader> PageReader::Open(const std::string& checkpoint,
                                    const Manifest& manifest) {
  PageReader reader;
  for (const PagePack& pack : manifest.packs()) {
    SSI_ASSIGN(PackReader opened, PackReader::Open(checkpoint, pack));
    reader.packs_.push_back(std::move(opened));
    reader.starts_.push_back(reader.starts_.back() + pack.pages());
  }
  SSI_ASSIGN(const PageMap map, ReadPageMap(checkpoint, manifest));
  auto mapped = map.files().begin();
  for (const StoredFile& stored : manifest.stored()) {
    if (stored.packing() != StoredFile::PAGED) {
      continue;
    }
    auto runs = mapped != map.files().end() && mapped->path() == stored.path()
                    ? DecodePageRuns(*mapped++, PagesFor(stored.size()),
                                     reader.starts_.back())
                    : std::nullopt;
    if (!runs) {
      return Fail(ErrorCode::kInvalid, "{}/{} is damaged", checkpoint,
                  kPageMapPath);
    }
    reader.files_[stored.path()] = {stored.size(), *std::move(runs)};
  }
  return reader;
}

Status PageReader::Check() const {
  std::vector<bool> is_used(starts_.back());
  for (const auto& [path, file] : files_) {
    for (const PageRun& run : file.runs) {
      std::fill_n(is_used.begin() + run.first, run.count, true);
    }
  }
  std::vector<std::byte> bytes;
  for (std::size_t pack = 0; pack < packs_.size(); ++pack) {
    for (std::uint64_t page = starts_[pack]; page < starts_[pack + 1]; ++page) {
      if (is_used[page]) {
        const std::size_t frame = (page - starts_[pack]) / kFramePages;
        SSI_TRY(packs_[pack].ReadFrame(frame, bytes));
        page = starts_[pack] + (frame + 1) * kFramePages - 1;
      }
    }
  }
  return {};
}

Status PageReader::Load(std::uint64_t number, Frame& frame) {
  const auto next = std::ranges::upper_bound(starts_, number);
  const std::uint64_t start = *std::prev(next);
  const PackReader& pack =
      packs_[static_cast<std::size_t>(next - starts_.begin()) - 1];
  const std::size_t index = (number - start) / kFramePages;
  SSI_TRY(pack.ReadFrame(index, compressed_));
  frame.first = start + index * kFramePages;
  frame.pages.resize(std::min<std::uint64_t>(kFramePages, *next - frame.first) *
                     kPageSize);
  if (ZSTD_decompressDCtx(context_.get(), frame.pages.data(),
                          frame.pages.size(), compressed_.data(),
                          compressed_.size()) != frame.pages.size()) {
    frame.pages.clear();
    return pack.Damaged();
  }
  return {};
}

Result<std::span<const std::byte>> PageReader::PagesFrom(std::uint64_t number) {
  cache_.resize(kCachedFrames);
  auto frame = std::ranges::find_if(cache_, [number](const Frame& one) {
    return number - one.first < one.pages.size() / kPageSize;
  });
  if (frame == cache_.end()) {
    frame = std::ranges::min_element(cache_, {}, &Frame::used_at);
    SSI_TRY(Load(number, *frame));
  }
  frame->used_at = ++uses_;
  return std::span(frame->pages).subspan((number - frame->first) * kPageSize);
}

Status PageReader::Read(const PagedFile& file, MemoryRun range,
                        const Consumer& consume) {
  const std::uint64_t end = std::min(range.address + range.size, file.size);
  for (const PageRun& run :
       ClipPageRuns(file.runs, range.address / kPageSize, PagesFor(end))) {
    const std::uint64_t run_end = std::min(run.end() * kPageSize, end);
    for (std::uint64_t at = std::max(run.at * kPageSize, range.address);
         at < run_end;) {
      SSI_ASSIGN(auto bytes, PagesFrom(run.first + at / kPageSize - run.at));
      bytes = bytes.subspan(at % kPageSize);
      bytes = bytes.first(std::min(bytes.size(), run_end - at));
      SSI_TRY(consume(at, bytes));
      at += bytes.size();
    }
  }
  return {};
}

Status PageReader::CopyTo(const PagedFile& file, MemoryRun range, int fd,
                          std::uint64_t offset) {
  return Read(file, range,
              [&](std::uint64_t at, std::span<const std::byte> bytes) {
                const auto to = static_cast<off_t>(offset + at - range.address);
                return ::lseek(fd, to, SEEK_SET) < 0
                           ? FailErrno(errno, "seek")
                           : WriteAll(fd, bytes.data(), bytes.size());
              });
}

Status PageReader::Extract(const std::string& path, const std::string& to) {
  const auto found = files_.find(path);
  if (found == files_.end()) {
    return Fail(ErrorCode::kInvalid, "the manifest has no {}", path);
  }
  const PagedFile& file = found->second;
  SSI_ASSIGN(const UniqueFd out,
             ssi::Open(to, O_WRONLY | O_CREAT | O_TRUNC, 0600));
  Status done = ::ftruncate(out.get(), static_cast<off_t>(file.size)) != 0
                    ? FailErrno(errno, "set the length")
                    : CopyTo(file, {0, file.size}, out.get(), 0);
  done = done ? FlushFile(out.get()) : done;
  return done ? done : std::unexpected(done.error().WithContext(to));
}

}  // namespace ssi::checkpoint
