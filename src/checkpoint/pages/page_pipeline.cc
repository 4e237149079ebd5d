#include "checkpoint/pages/page_pipeline.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <ranges>
#include <utility>

#include "base/parallel.h"

namespace ssi::checkpoint {

namespace {

// What a thread takes at a time.
constexpr std::uint64_t kStoredPieceSize = 8 * kFrameBytes;
// Unwritten pages count against the job's memory cgroup, and version 1 kills
// rather than wait for them.
constexpr std::uint64_t kMaxDirtyBytes = std::uint64_t{64} << 20;

bool IsPageOfZeros(std::span<const std::byte> page) {
  static constexpr std::array<std::byte, kPageSize> kZeros{};
  return std::memcmp(page.data(), kZeros.data(), kPageSize) == 0;
}

std::span<std::byte> PageIn(FrameBuffer& frame, std::size_t page) {
  return frame.pages().subspan(page * kPageSize, kPageSize);
}

}  // namespace

Result<PageRuns> PagePipeline::Store(const Input& input, PageCost& cost) {
  pace_ = input.pace;
  // All threads would wait while the index grows.
  if (input.threads > 1) {
    index_.Reserve(std::bit_ceil((cost.read_bytes + input.size) / kPageSize));
  }
  while (lanes_.size() < input.threads) {
    NewPack& pack = packs_.at(lanes_.size() % kMaxNewPacks);
    lanes_.emplace_back(std::make_unique<Lane>())->pack = &pack;
  }
  std::vector<PageRuns> pieces((input.size + kStoredPieceSize - 1) /
                               kStoredPieceSize);
  const auto store = [&](std::size_t piece, std::size_t thread) -> Status {
    const std::uint64_t begin = piece * kStoredPieceSize;
    const std::uint64_t end = std::min(begin + kStoredPieceSize, input.size);
    for (std::uint64_t at = begin; at < end; at += kFrameBytes) {
      SSI_TRY(StoreFrame(input, at, *lanes_[thread], pieces[piece]));
    }
    return {};
  };
  SSI_TRY(RunInParallel(pieces.size(), input.threads, store));
  cost.read_bytes += PageUp(input.size);
  for (const auto& lane : lanes_) {
    const PageCost part = std::exchange(lane->cost, {});
    cost.new_bytes += part.new_bytes;
    cost.write_time +=
        part.write_time / static_cast<std::int64_t>(input.threads);
  }
  PageRuns runs;
  for (const PageRun& run : pieces | std::views::join) {
    AppendPageRun(run, runs);
  }
  return runs;
}

Status PagePipeline::StoreFrame(const Input& input, std::uint64_t at,
                                Lane& lane, PageRuns& runs) {
  const std::uint64_t size = std::min(kFrameBytes, input.size - at);
  const auto bytes = lane.input.pages().first(PageUp(size));
  SSI_TRY(input.source(at, bytes.first(size)));
  std::ranges::fill(bytes.subspan(size), std::byte{});
  std::array<std::optional<PageHash>, kFramePages> hashes;
  for (std::size_t page = 0; page < bytes.size() / kPageSize; ++page) {
    if (!IsPageOfZeros(PageIn(lane.input, page))) {
      hashes.at(page) = PageHash::Of(PageIn(lane.input, page));
    }
  }
  std::array<std::size_t, kFramePages> new_pages{};
  std::array<std::uint32_t, kFramePages> new_numbers{};
  std::size_t count = 0;
  {
    const std::scoped_lock lock(index_mutex_);
    for (std::size_t page = 0; const std::optional<PageHash>& hash : hashes) {
      if (hash) {
        auto number = index_.Find(*hash);
        if (!number) {
          number = new_numbers.at(count) = index_.Add(*hash);
          new_pages.at(count++) = page;
        }
        AppendPageRun({at / kPageSize + page, *number, 1}, runs);
      }
      ++page;
    }
  }
  lane.cost.new_bytes += count * kPageSize;
  if (count == kFramePages) {
    return Write(lane.input, new_numbers, lane);
  }
  for (std::size_t i = 0; i < count; ++i) {
    SSI_TRY(
        Gather(PageIn(lane.input, new_pages.at(i)), new_numbers.at(i), lane));
  }
  return {};
}

Status PagePipeline::Gather(std::span<const std::byte> page,
                            std::uint32_t number, Lane& lane) {
  std::ranges::copy(
      page, PageIn(lane.gathered, lane.gathered_numbers.size()).begin());
  lane.gathered_numbers.push_back(number);
  return lane.gathered_numbers.size() < kFramePages
             ? Status()
             : Write(lane.gathered, std::exchange(lane.gathered_numbers, {}),
                     lane);
}

Status PagePipeline::Write(FrameBuffer& frame,
                           std::span<const std::uint32_t> numbers, Lane& lane) {
  const SystemClock clock;
  const Nanos began = clock.Monotonic();
  SSI_ASSIGN(const auto bytes,
             lane.encoder.Encode(frame, numbers.size() * kPageSize, pace_));
  const std::uint64_t checksum = ChecksumInPack(bytes);
  const Nanos encoded = clock.Monotonic();
  NewPack& pack = *lane.pack;
  const std::scoped_lock lock(pack.mutex);
  if (!pack.writer) {
    SSI_ASSIGN(pack.writer, PackWriter::Create(draft_));
  }
  SSI_TRY(pack.writer->Add(bytes, checksum));
  pack.numbers.append_range(numbers);
  SSI_TRY(pace_ == Pace::kHurried
              ? Status()
              : pack.writer->LimitDirtyBytes(
                    kMaxDirtyBytes / std::min(lanes_.size(), kMaxNewPacks)));
  const Nanos ended = clock.Monotonic();
  lane.encoder.OnWritten(bytes.size(), ended - encoded);
  lane.cost.write_time += ended - began;
  return {};
}

Result<std::vector<IndexedPack>> PagePipeline::Finish() {
  pace_ = Pace::kThorough;
  // Only the last frame of a pack may be short.
  for (const auto& lane : lanes_ | std::views::drop(1)) {
    for (std::size_t page = 0; page < lane->gathered_numbers.size(); ++page) {
      SSI_TRY(Gather(PageIn(lane->gathered, page), lane->gathered_numbers[page],
                     *lanes_.front()));
    }
  }
  if (!lanes_.empty() && !lanes_.front()->gathered_numbers.empty()) {
    Lane& lane = *lanes_.front();
    SSI_TRY(Write(lane.gathered, lane.gathered_numbers, lane));
  }
  std::vector<IndexedPack> finished;
  for (NewPack& pack : packs_) {
    if (pack.writer) {
      std::vector<PageHash> hashes;
      hashes.reserve(pack.numbers.size());
      for (const std::uint32_t number : pack.numbers) {
        hashes.push_back(index_.hashes()[number]);
      }
      SSI_ASSIGN(PagePack written, pack.writer->Finish(hashes));
      finished.push_back({std::move(written), std::move(pack.numbers)});
    }
  }
  return finished;
}

}  // namespace ssi::checkpoint
