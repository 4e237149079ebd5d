#include "checkpoint/pages/page_writer.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <map>

#include <spdlog/spdlog.h>

#include "base/files.h"
#include "checkpoint/files/sparse_files.h"
#include "checkpoint/manifest.h"
#include "checkpoint/pages/compaction.h"
#include "fs/shared/file_hash.h"
#include "process/kernel.h"

namespace ssi::checkpoint {

namespace {

constexpr std::array<std::byte, kPageSize> kPageOfZeros{};

std::uint64_t UsedBytesOf(const std::vector<PagePack>& packs) {
  std::uint64_t bytes = 0;
  for (const PagePack& pack : packs) {
    bytes += pack.used_pages() * kPageSize;
  }
  return bytes;
}

}  // namespace

Status PageWriter::BeginFile(std::string path) {
  if (files_.empty()) {
    const std::string directory = draft_ + "/" + kPagesName;
    if (::mkdir(directory.c_str(), 0700) != 0) {
      return FailErrno(errno, "create {}", directory);
    }
    ReusePacks();
  }
  files_.push_back({std::move(path)});
  return {};
}

void PageWriter::ReusePacks() {
  const auto packs = PacksToReuse(
      previous_.empty() ? Manifest()
                        : ReadManifestIn(previous_).value_or(Manifest()),
      SystemClock().Real());
  std::size_t pages = 0;
  for (const PagePack& pack : packs) {
    pages += pack.pages();
  }
  index_.Reserve(pages + pages / 8);
  for (const PagePack& pack : packs) {
    if (const Status reused = ReusePack(pack); !reused) {
      spdlog::debug("pages are written again: {}", reused.error().message);
    }
  }
  reused_pages_ = index_.hashes().size();
}

Status PageWriter::ReusePack(const PagePack& pack) {
  SSI_ASSIGN(const PackReader reader, PackReader::Open(previous_, pack));
  SSI_ASSIGN(const auto hashes, reader.ReadHashes());
  const std::string from = PathOfPack(previous_, pack);
  const std::string to = PathOfPack(draft_, pack);
  if (::link(from.c_str(), to.c_str()) != 0) {
    const int error = errno;
    ::unlink(to.c_str());  // NFS may have made it all the same
    return FailErrno(error, "link {}", from);
  }
  for (const PageHash& hash : hashes) {
    index_.Add(hash);
  }
  packs_.push_back(pack);
  return {};
}

Status PageWriter::Add(std::span<const std::byte> data, Pace pace) {
  for (; data.size() >= kPageSize; data = data.subspan(kPageSize)) {
    SSI_TRY(AddPage(data.first(kPageSize), pace));
    files_.back().size += kPageSize;
  }
  if (!data.empty()) {
    auto padded = kPageOfZeros;
    std::ranges::copy(data, padded.begin());
    SSI_TRY(AddPage(padded, pace));
    files_.back().size += data.size();
  }
  return {};
}

Status PageWriter::AddPage(std::span<const std::byte> page, Pace pace) {
  cost_.read_bytes += kPageSize;
  if (std::memcmp(page.data(), kPageOfZeros.data(), kPageSize) == 0) {
    return {};
  }
  const PageHash hash = PageHash::Of(page);
  auto number = index_.Find(hash);
  if (!number) {
    const SystemClock clock;
    const Nanos began = clock.Monotonic();
    if (!pack_) {
      SSI_ASSIGN(pack_, PackWriter::Create(draft_));
    }
    SSI_TRY(pack_->Add(page, pace));
    number = index_.Add(hash);
    cost_.new_bytes += kPageSize;
    cost_.write_time += clock.Monotonic() - began;
  }
  AppendPageRun({files_.back().size / kPageSize, *number, 1},
                files_.back().runs);
  return {};
}

Status PageWriter::AddFile(std::string path, const std::string& source,
                           Pace pace) {
  constexpr std::uint64_t kChunk = std::uint64_t{256} << 10;
  SSI_ASSIGN(const UniqueFd file, Open(source, O_RDONLY | O_NONBLOCK));
  SSI_ASSIGN(const FileIdentity identity, IdentifyFile(file.get()));
  SSI_TRY(BeginFile(std::move(path)));
  std::vector<std::byte> chunk;
  for (std::uint64_t& at = files_.back().size; at < identity.size;) {
    at = std::min(NextData(file.get(), at), identity.size) / kPageSize *
         kPageSize;
    chunk.resize(std::min(kChunk, identity.size - at));
    const Status read =
        ::lseek(file.get(), static_cast<off_t>(at), SEEK_SET) < 0
            ? FailErrno(errno, "seek")
            : ReadAll(file.get(), chunk.data(), chunk.size());
    if (!read) {
      return std::unexpected(read.error().WithContext(source));
    }
    SSI_TRY(Add(chunk, pace));
  }
  return {};
}

Status PageWriter::FinishPack() {
  if (pack_) {
    const SystemClock clock;
    const Nanos began = clock.Monotonic();
    SSI_ASSIGN(packs_.emplace_back(),
               pack_->Finish(index_.hashes().subspan(reused_pages_)));
    pack_.reset();
    cost_.write_time += clock.Monotonic() - began;
  }
  return {};
}

// Also counts the used pages of the others, and renumbers them.
Status PageWriter::DropUnusedPacks() {
  std::vector<bool> is_used(index_.hashes().size());
  for (const File& file : files_) {
    for (const PageRun& run : file.runs) {
      std::fill_n(is_used.begin() + run.first, run.count, true);
    }
  }
  std::map<std::uint32_t, std::uint32_t> dropped_before = {{0, 0}};
  std::uint32_t end = 0;
  std::uint32_t dropped = 0;
  for (PagePack& pack : packs_) {
    const auto first = is_used.begin() + end;
    pack.set_used_pages(static_cast<std::uint32_t>(
        std::count(first, first + pack.pages(), true)));
    end += pack.pages();
    if (pack.used_pages() == 0) {
      dropped_before[end] = dropped += pack.pages();
      if (::unlink(PathOfPack(draft_, pack).c_str()) != 0) {
        return FailErrno(errno, "remove {}", PathOfPack(draft_, pack));
      }
    }
  }
  std::erase_if(packs_, [](const auto& one) { return one.used_pages() == 0; });
  for (File& file : files_) {
    for (PageRun& run : file.runs) {
      run.first -= std::prev(dropped_before.upper_bound(run.first))->second;
    }
  }
  return {};
}

Status PageWriter::Finish(Manifest& manifest) {
  if (files_.empty()) {
    return {};
  }
  SSI_TRY(FinishPack());
  SSI_TRY(DropUnusedPacks());
  index_ = {};
  manifest.mutable_packs()->Assign(packs_.begin(), packs_.end());
  cost_.expiring_bytes =
      UsedBytesOf(packs_) -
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
