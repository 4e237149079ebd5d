#include "checkpoint/pages/page_writer.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ranges>

#include <spdlog/spdlog.h>

#include "base/files.h"
#include "checkpoint/files/sparse_files.h"
#include "checkpoint/manifest.h"
#include "checkpoint/pages/compaction.h"
#include "checkpoint/pages/page_pipeline.h"
#include "checkpoint/pages/page_threads.h"
#include "fs/shared/file_hash.h"
#include "process/kernel.h"

namespace ssi::checkpoint {

namespace {

std::uint64_t UsedBytesOf(const auto& packs) {
  std::uint64_t bytes = 0;
  for (const PagePack& pack : packs) {
    bytes += pack.used_pages() * kPageSize;
  }
  return bytes;
}

std::size_t PagesIn(const std::vector<IndexedPack>& packs) {
  std::size_t pages = 0;
  for (const IndexedPack& pack : packs) {
    pages += pack.numbers.size();
  }
  return pages;
}

}  // namespace

PageWriter::PageWriter(std::string draft, std::string previous)
    : draft_(std::move(draft)), previous_(std::move(previous)) {}

PageWriter::~PageWriter() = default;

Status PageWriter::BeginFile(std::string path) {
  if (files_.empty()) {
    const std::string directory = draft_ + "/" + kPagesName;
    if (::mkdir(directory.c_str(), 0700) != 0) {
      return FailErrno(errno, "create {}", directory);
    }
    pipeline_ = std::make_unique<PagePipeline>(draft_, ReusePacks());
  }
  files_.push_back({std::move(path)});
  return {};
}

PageIndex PageWriter::ReusePacks() {
  const auto packs = PacksToReuse(
      previous_.empty() ? Manifest()
                        : ReadManifestIn(previous_).value_or(Manifest()),
      SystemClock().Real());
  std::size_t pages = 0;
  for (const PagePack& pack : packs) {
    pages += pack.pages();
  }
  PageIndex index;
  index.Reserve(pages + pages / 8);
  for (const PagePack& pack : packs) {
    if (const Status reused = ReusePack(pack, index); !reused) {
      spdlog::debug("pages are written again: {}", reused.error().message);
    }
  }
  return index;
}

Status PageWriter::ReusePack(const PagePack& pack, PageIndex& index) {
  SSI_ASSIGN(const PackReader reader, PackReader::Open(previous_, pack));
  SSI_ASSIGN(const auto hashes, reader.ReadHashes());
  const std::string from = PathOfPack(previous_, pack);
  const std::string to = PathOfPack(draft_, pack);
  if (::link(from.c_str(), to.c_str()) != 0) {
    const int error = errno;
    ::unlink(to.c_str());  // NFS may have made it all the same
    return FailErrno(error, "link {}", from);
  }
  auto& numbers = packs_.emplace_back(pack).numbers;
  numbers.reserve(hashes.size());
  for (const PageHash& hash : hashes) {
    numbers.push_back(index.Add(hash));
  }
  return {};
}

Status PageWriter::Add(std::span<const std::byte> data, Pace pace) {
  return Add(
      data.size(),
      [data](std::uint64_t at, std::span<std::byte> out) {
        std::ranges::copy(data.subspan(at, out.size()), out.begin());
        return Status();
      },
      pace);
}

Status PageWriter::Add(std::uint64_t size, const PageSource& source,
                       Pace pace) {
  const std::size_t threads =
      uses_all_cpus_ || pace == Pace::kHurried ? ThreadsForPages(size) : 1;
  SSI_ASSIGN(const PageRuns runs,
             pipeline_->Store({source, size, pace, threads}, cost_));
  File& file = files_.back();
  for (PageRun run : runs) {
    run.at += file.size / kPageSize;
    AppendPageRun(run, file.runs);
  }
  file.size += size;
  return {};
}

Status PageWriter::AddFile(std::string path, const std::string& source,
                           Pace pace) {
  SSI_ASSIGN(const UniqueFd file, Open(source, O_RDONLY | O_NONBLOCK));
  SSI_ASSIGN(const FileIdentity identity, IdentifyFile(file.get()));
  SSI_TRY(BeginFile(std::move(path)));
  const PageSource read = [&](std::uint64_t offset, std::span<std::byte> out) {
    return ReadAllAt(file, files_.back().size + offset, out)
        .transform_error([&source](const Error& error) {
          return error.WithContext(source);
        });
  };
  for (std::uint64_t& at = files_.back().size; at < identity.size;) {
    at = PageDown(std::min(NextData(file.get(), at), identity.size));
    const off_t hole = ::lseek(file.get(), static_cast<off_t>(at), SEEK_HOLE);
    const std::uint64_t end =
        hole < 0 ? identity.size
                 : PageUp(std::max(static_cast<std::uint64_t>(hole), at + 1));
    SSI_TRY(Add(std::min(end, identity.size) - at, read, pace));
  }
  return {};
}

Status PageWriter::FinishPacks() {
  const SystemClock clock;
  const Nanos began = clock.Monotonic();
  SSI_ASSIGN(auto written, pipeline_->Finish());
  pipeline_.reset();
  packs_.append_range(written | std::views::as_rvalue);
  cost_.write_time += clock.Monotonic() - began;
  return {};
}

// Counts the used pages of each pack. Those without any keep their numbers.
Status PageWriter::DropUnusedPacks() {
  std::vector<bool> is_used(PagesIn(packs_));
  for (const File& file : files_) {
    for (const PageRun& run : file.runs) {
      std::fill_n(is_used.begin() + run.first, run.count, true);
    }
  }
  for (auto& [pack, numbers] : packs_) {
    pack.set_used_pages(static_cast<std::uint32_t>(std::ranges::count_if(
        numbers,
        [&is_used](std::uint32_t page) -> bool { return is_used[page]; })));
    if (pack.used_pages() == 0 &&
        ::unlink(PathOfPack(draft_, pack).c_str()) != 0) {
      return FailErrno(errno, "remove {}", PathOfPack(draft_, pack));
    }
  }
  return {};
}

// A PageMap numbers the pages through the packs that the manifest lists.
void PageWriter::NumberPagesByPack() {
  std::vector<std::uint32_t> positions(PagesIn(packs_));
  std::erase_if(packs_,
                [](const auto& one) { return one.pack.used_pages() == 0; });
  for (std::uint32_t next = 0; const IndexedPack& pack : packs_) {
    for (const std::uint32_t number : pack.numbers) {
      positions[number] = next++;
    }
  }
  for (File& file : files_) {
    for (const PageRun& run : std::exchange(file.runs, {})) {
      for (std::uint32_t i = 0; i < run.count; ++i) {
        AppendPageRun({run.at + i, positions[run.first + i], 1}, file.runs);
      }
    }
  }
}

Status PageWriter::Finish(Manifest& manifest) {
  if (files_.empty()) {
    return {};
  }
  SSI_TRY(FinishPacks());
  SSI_TRY(DropUnusedPacks());
  NumberPagesByPack();
  manifest.clear_packs();
  for (const IndexedPack& one : std::exchange(packs_, {})) {
    *manifest.add_packs() = one.pack;
  }
  cost_.expiring_bytes =
      UsedBytesOf(manifest.packs()) -
      UsedBytesOf(PacksToReuse(manifest, SystemClock().Real()));
  PageMap map;
  for (const File& file : std::exchange(files_, {})) {
    StoredFile& stored = *manifest.add_stored();
    stored.set_path(file.path);
    stored.set_packing(StoredFile::PAGED);
    stored.set_size(file.size);
    PageMap::File& mapped = *map.add_files();
    mapped.set_path(file.path);
    EncodePageRuns(file.runs, mapped);
  }
  return WriteFileAtomically(draft_ + "/" + kPageMapPath,
                             map.SerializeAsString(), 0600);
}

}  // namespace ssi::checkpoint
