// Writes and reads a pack: an immutable file with pages that one checkpoint has
// added. Used by PagePipeline and PageReader. Its parts, in order:
//
//   frames  zstd; each has kFramePages pages, the last one the rest
//   table   a PackFrame for each
//   hashes  a PageHash for each page
//
// The manifest's PagePack locates and checks the last two.
#ifndef SSI_CHECKPOINT_PAGES_PACK_FILE_H_
#define SSI_CHECKPOINT_PAGES_PACK_FILE_H_

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/pages/frame_codec.h"
#include "checkpoint/pages/page_index.h"

namespace ssi::checkpoint {

// The directory of a checkpoint that has its packs, and its PageMap.
inline constexpr const char* kPagesName = "pages";
inline constexpr const char* kPageMapPath = "pages/map";

struct PackFrame {
  std::uint64_t end = 0;       // its offset in the file
  std::uint64_t checksum = 0;  // XXH3 of the compressed bytes
};

std::string PathOfPack(const std::string& checkpoint, const PagePack& pack);

std::uint64_t ChecksumInPack(std::span<const std::byte> bytes);
// Like ReadAll, at an offset.
Status ReadAllAt(const UniqueFd& file, std::uint64_t offset,
                 std::span<std::byte> out);

// Threads: one at a time.
class PackWriter {
 public:
  static Result<PackWriter> Create(const std::string& checkpoint);

  Status Add(std::span<const std::byte> frame, std::uint64_t checksum);
  // Keeps the disk busy, and waits for it once `limit` bytes are not synced.
  Status LimitDirtyBytes(std::uint64_t limit);
  // `hashes` are those of all added pages. Syncs the file.
  Result<PagePack> Finish(std::span<const PageHash> hashes);
  [[nodiscard]] std::uint64_t size() const {
    return table_.empty() ? 0 : table_.back().end;
  }

 private:
  PackWriter(PagePack pack, UniqueFd file)
      : pack_(std::move(pack)), file_(std::move(file)) {}

  PagePack pack_;
  UniqueFd file_;
  std::vector<PackFrame> table_;
  std::uint64_t sent_ = 0;  // to the disk, without waiting
  std::uint64_t synced_ = 0;
};

// Threads: any.
// Errors:  kInvalid if the file is damaged.
class PackReader {
 public:
  // Verifies the size and the table.
  static Result<PackReader> Open(const std::string& checkpoint,
                                 const PagePack& pack);

  [[nodiscard]] std::size_t frames() const { return table_.size(); }
  [[nodiscard]] Result<std::vector<PageHash>> ReadHashes() const;
  // Reads a frame into `out`, and returns its length if it matches its
  // checksum.
  [[nodiscard]] Result<std::size_t> ReadFrame(std::size_t frame,
                                              std::span<std::byte> out) const;
  [[nodiscard]] std::unexpected<Error> Damaged() const;

 private:
  PackReader(std::string path, PagePack pack, UniqueFd file)
      : path_(std::move(path)),
        pack_(std::move(pack)),
        file_(std::move(file)) {}
  Status Read(std::uint64_t offset, std::span<std::byte> out,
              std::uint64_t checksum) const;

  std::string path_;
  PagePack pack_;
  UniqueFd file_;
  std::vector<PackFrame> table_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PAGES_PACK_FILE_H_
