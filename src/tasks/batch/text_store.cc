#include "tasks/batch/text_store.h"

#include <zstd.h>

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace ssi::batch {

void TextStore::Append(std::string_view text) {
  constexpr std::size_t kBlockSize = std::size_t{16} << 10;
  newest_.emplace_back(text);
  newest_size_ += text.size() + 1;
  if (newest_size_ >= kBlockSize) {
    Seal();
  }
}

void TextStore::Seal() {
  std::string plain;
  for (const std::string& text : newest_) {
    plain.append(text).push_back('\0');
  }
  std::string packed(ZSTD_compressBound(plain.size()), '\0');
  const std::size_t size = ZSTD_compress(packed.data(), packed.size(),
                                         plain.data(), plain.size(), 1);
  SSI_CHECK(ZSTD_isError(size) == 0, "out of memory");
  blocks_.push_back({sealed_, plain.size(), packed.substr(0, size)});
  sealed_ += newest_.size();
  newest_.clear();
  newest_size_ = 0;
}

void TextStore::Unpack(const Block& block) const {
  std::string plain(block.size, '\0');
  const std::size_t size = ZSTD_decompress(
      plain.data(), plain.size(), block.bytes.data(), block.bytes.size());
  SSI_CHECK(size == plain.size(), "out of memory");
  unpacked_first_ = block.first;
  unpacked_.clear();
  for (std::size_t at = 0; at < size; at += unpacked_.back().size() + 1) {
    unpacked_.emplace_back(&plain[at]);
  }
}

void TextStore::Drain(const std::function<void(std::string)>& take) {
  for (Block& block : blocks_) {
    Unpack(std::exchange(block, {}));
    std::ranges::for_each(unpacked_, take);
  }
  std::ranges::for_each(newest_, take);
  *this = {};
}

std::string TextStore::At(std::size_t index) const {
  if (index >= sealed_) {
    return newest_.at(index - sealed_);
  }
  if (index < unpacked_first_ || index - unpacked_first_ >= unpacked_.size()) {
    Unpack(*std::prev(
        std::ranges::upper_bound(blocks_, index, {}, &Block::first)));
  }
  return unpacked_.at(index - unpacked_first_);
}

}  // namespace ssi::batch
