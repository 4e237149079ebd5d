#include "checkpoint/undo/log/checksums.h"

#include <fcntl.h>

#include <algorithm>

#include <xxhash.h>

#include "checkpoint/undo/log/file_io.h"

namespace ssi::undo {

namespace {

Extent BlockAt(const Checksums& checksums, std::uint64_t offset) {
  return {offset, std::min(checksums.block(), checksums.length() - offset)};
}

}  // namespace

Checksums ReadChecksums(const std::string& path, std::uint64_t length,
                        std::uint64_t& budget) {
  constexpr std::uint64_t kBlock = 64 << 10;
  constexpr std::uint64_t kSample = 4 << 10;
  constexpr std::uint64_t kGaps = 16;
  const bool is_whole = length <= std::max(budget, kBlock);
  budget -= is_whole ? std::min(budget, length) : 0;
  Checksums checksums;
  checksums.set_length(length);
  checksums.set_block(is_whole ? kBlock : kSample);
  checksums.set_stride(is_whole ? kBlock
                                : (length - kSample + kGaps - 1) / kGaps);
  const auto file = Open(path, O_RDONLY | O_NONBLOCK);
  for (std::uint64_t at = 0; file && at < length; at += checksums.stride()) {
    const auto data = ReadAt(*file, BlockAt(checksums, at), path);
    if (!data) {
      break;
    }
    checksums.add_sums(XXH3_64bits(data->data(), data->size()));
  }
  return checksums;
}

bool MatchesChecksums(const std::string& path, const Checksums& checksums,
                      Extents ignored) {
  ignored = Clip(std::move(ignored), 0, checksums.length());
  const auto file = Open(path, O_RDONLY | O_NONBLOCK);
  std::uint64_t at = 0;
  for (const std::uint64_t sum : checksums.sums()) {
    const Extent block = BlockAt(checksums, at);
    at += checksums.stride();
    const auto next =
        std::ranges::upper_bound(ignored, block.offset, {}, &Extent::end);
    if (!file || (next != ignored.end() && next->offset < block.end())) {
      continue;
    }
    const std::string data = ReadAt(*file, block, path).value_or("");
    if (XXH3_64bits(data.data(), data.size()) != sum) {
      return false;
    }
  }
  return true;
}

}  // namespace ssi::undo
