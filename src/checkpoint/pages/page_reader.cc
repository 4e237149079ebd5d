#include "checkpoint/pages/page_reader.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ranges>

#include "base/parallel.h"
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

// Large, since two threads both read a frame that lies between their pieces.
std::uint64_t PieceSizeFor(std::uint64_t bytes, std::size_t threads) {
  constexpr std::uint64_t kPiecesPerThread = 8;
  return kFrameBytes *
         std::clamp<std::uint64_t>(
             bytes / kFrameBytes / threads / kPiecesPerThread, 8, 128);
}

Status WriteAllAt(int fd, std::uint64_t offset,
                  std::span<const std::byte> bytes) {
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t count = ::pwrite(fd, &bytes[done], bytes.size() - done,
                                   static_cast<off_t>(offset + done));
    if (count < 0 && errno != EINTR) {
      return FailErrno(errno, "write");
    }
    done += static_cast<std::size_t>(std::max<ssize_t>(count, 0));
  }
  return {};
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
  std::vector<std::pair<const PackReader*, std::size_t>> frames;
  for (std::size_t pack = 0; pack < packs_.size(); ++pack) {
    for (std::uint64_t page = starts_[pack]; page < starts_[pack + 1]; ++page) {
      if (is_used[page]) {
        const std::size_t frame = (page - starts_[pack]) / kFramePages;
        frames.emplace_back(&packs_[pack], frame);
        page = starts_[pack] + (frame + 1) * kFramePages - 1;
      }
    }
  }
  const std::uint64_t bytes = frames.size() * kFrameBytes;
  std::vector<FrameBuffer> buffers(ThreadsForPages(bytes));
  const auto pieces =
      frames |
      std::views::chunk(PieceSizeFor(bytes, buffers.size()) / kFrameBytes);
  return RunInParallel(
      pieces.size(), buffers.size(),
      [&](std::size_t piece, std::size_t thread) -> Status {
        for (const auto& [pack, frame] :
             pieces[static_cast<std::ptrdiff_t>(piece)]) {
          SSI_TRY(pack->ReadFrame(frame, buffers[thread].encoded()));
        }
        return {};
      });
}

Status PageReader::Load(std::uint64_t number, Frame& frame,
                        FrameDecoder& decoder) const {
  const auto next = std::ranges::upper_bound(starts_, number);
  const std::uint64_t start = *std::prev(next);
  const PackReader& pack =
      packs_[static_cast<std::size_t>(next - starts_.begin()) - 1];
  const std::size_t index = (number - start) / kFramePages;
  SSI_ASSIGN(const std::size_t length, pack.ReadFrame(index, decoder.input()));
  frame.first = start + index * kFramePages;
  frame.count = std::min<std::uint64_t>(kFramePages, *next - frame.first);
  if (!decoder.Decode(length, frame.count * kPageSize, frame.buffer)) {
    frame.count = 0;
    return pack.Damaged();
  }
  return {};
}

PageReader::Cache& PageReader::CacheOf(std::size_t thread) {
  std::unique_ptr<Cache>& cache = caches_.at(thread);
  if (!cache) {
    cache = std::make_unique<Cache>();
    cache->frames.resize(kCachedFrames);
  }
  return *cache;
}

Result<PageReader::Frame*> PageReader::FrameWith(std::uint64_t number,
                                                 Cache& cache) const {
  auto frame = std::ranges::find_if(cache.frames, [number](const Frame& one) {
    return number - one.first < one.count;
  });
  if (frame == cache.frames.end()) {
    frame = std::ranges::min_element(cache.frames, {}, &Frame::used_at);
    SSI_TRY(Load(number, *frame, cache.decoder));
  }
  frame->used_at = ++cache.uses;
  return &*frame;
}

Status PageReader::Read(const PagedFile& file, MemoryRun range,
                        const Consumer& consume, Cache& cache) const {
  const std::uint64_t end = std::min(range.address + range.size, file.size);
  for (const PageRun& run :
       ClipPageRuns(file.runs, range.address / kPageSize, PagesFor(end))) {
    const std::uint64_t run_end = std::min(run.end() * kPageSize, end);
    for (std::uint64_t at = std::max(run.at * kPageSize, range.address);
         at < run_end;) {
      const std::uint64_t number = run.first + at / kPageSize - run.at;
      SSI_ASSIGN(Frame* const frame, FrameWith(number, cache));
      const auto rest =
          frame->buffer->pages()
              .first(frame->count * kPageSize)
              .subspan((number - frame->first) * kPageSize + at % kPageSize);
      const auto bytes = rest.first(std::min(rest.size(), run_end - at));
      // It is not needed again, and its buffer is still in the CPU's cache.
      if (bytes.size() == rest.size() && bytes.size() >= kFrameBytes / 4) {
        frame->used_at = 0;
      }
      SSI_TRY(consume(at, bytes));
      at += bytes.size();
    }
  }
  return {};
}

Status PageReader::Read(const PagedFile& file, MemoryRun range,
                        const Consumer& consume) {
  return Read(file, range, consume, CacheOf(0));
}

Status PageReader::ReadInParallel(std::span<const Request> requests) {
  std::uint64_t bytes = 0;
  for (const Request& request : requests) {
    bytes += request.range.size;
  }
  const std::size_t threads = ThreadsForPages(bytes);
  const std::uint64_t most = PieceSizeFor(bytes, threads);
  std::vector<std::pair<const Request*, MemoryRun>> pieces;
  for (const Request& request : requests) {
    const PageRuns& runs = request.file->runs;
    const std::uint64_t end = request.range.address + request.range.size;
    for (std::uint64_t at = request.range.address;; at += most) {
      const auto run =
          std::ranges::upper_bound(runs, at / kPageSize, {}, &PageRun::end);
      at = run == runs.end() ? end : std::max(at, run->at * kPageSize);
      if (at >= end) {
        break;
      }
      pieces.emplace_back(&request, MemoryRun{at, std::min(most, end - at)});
    }
  }
  return RunInParallel(
      pieces.size(), threads, [&](std::size_t piece, std::size_t thread) {
        const auto& [request, range] = pieces[piece];
        return Read(*request->file, range, request->consume, CacheOf(thread));
      });
}

Status PageReader::CopyTo(const PagedFile& file, MemoryRun range, int fd,
                          std::uint64_t offset) {
  const Request request{
      &file, range, [=](std::uint64_t at, std::span<const std::byte> bytes) {
        return WriteAllAt(fd, offset + at - range.address, bytes);
      }};
  return ReadInParallel({&request, 1});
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
