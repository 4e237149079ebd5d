// Writes and reads a pack: an immutable file with the pages that one checkpoint
// has added. Used by PageWriter and PageReader. Its parts, in order:
//
//   frames  zstd; each has kFramePages pages, the last one the rest
//   table   a PackFrame for each
//   hashes  a PageHash for each page
//
// The manifest's PagePack locates and checks the last two.
#ifndef SSI_CHECKPOINT_PAGES_PACK_FILE_H_
#define SSI_CHECKPOINT_PAGES_PACK_FILE_H_

#include <zstd.h>

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/pages/page_index.h"

namespace ssi::checkpoint {

// The directory of a checkpoint that has its packs, and its PageMap.
inline constexpr const char* kPagesName = "pages";
inline constexpr const char* kPageMapPath = "pages/map";

inline constexpr std::uint32_t kFramePages = 32;

struct PackFrame {
  std::uint64_t end = 0;       // its offset in the file
  std::uint64_t checksum = 0;  // XXH3 of the compressed bytes
};

std::string PathOfPack(const std::string& checkpoint, const PagePack& pack);

// While a job waits, its pages are hardly compressed, and not yet synced.
enum class Pace : std::uint8_t { kThorough, kHurried };

// Threads: one at a time.
class PackWriter {
 public:
  static Result<PackWriter> Create(const std::string& checkpoint);

  Status Add(std::span<const std::byte> page, Pace pace);
  // `hashes` are those of all added pages. Syncs the file.
  Result<PagePack> Finish(std::span<const PageHash> hashes);
  [[nodiscard]] std::uint64_t size() const {
    return table_.empty() ? 0 : table_.back().end;
  }

 private:
  PackWriter(PagePack pack, UniqueFd file)
      : pack_(std::move(pack)), file_(std::move(file)) {}
  Status WriteFrame(Pace pace);
  Status LimitDirtyPages();

  PagePack pack_;
  UniqueFd file_;
  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context_{
      ZSTD_createCCtx(), &ZSTD_freeCCtx};
  std::vector<std::byte> frame_;
  std::vector<std::byte> compressed_;
  std::vector<PackFrame> table_;
  std::uint64_t sent_ = 0;  // to the disk, without waiting
  std::uint64_t synced_ = 0;
};

// Errors: kInvalid if the file is damaged.
class PackReader {
 public:
  // Verifies the size and the table.
  static Result<PackReader> Open(const std::string& checkpoint,
                                 const PagePack& pack);

  [[nodiscard]] std::size_t frames() const { return table_.size(); }
  [[nodiscard]] Result<std::vector<PageHash>> ReadHashes() const;
  // Returns a frame's compressed bytes, once they match their checksum.
  Status ReadFrame(std::size_t frame, std::vector<std::byte>& out) const;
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
