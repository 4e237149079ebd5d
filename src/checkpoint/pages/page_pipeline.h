// Reads, hashes, compresses and writes pages on several threads. Each takes a
// frame through all steps, so that its pages stay in that CPU's cache. Used by
// PageWriter.
#ifndef SSI_CHECKPOINT_PAGES_PAGE_PIPELINE_H_
#define SSI_CHECKPOINT_PAGES_PAGE_PIPELINE_H_

#include <array>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "checkpoint/pages/pack_file.h"
#include "checkpoint/pages/page_writer.h"

namespace ssi::checkpoint {

// A pack, and the numbers that a PageIndex has for its pages.
struct IndexedPack {
  PagePack pack;
  std::vector<std::uint32_t> numbers;
};

// Owner:   PageWriter.
// Threads: one caller at a time; its own end with each call.
// Errors:  spoil the draft.
class PagePipeline {
 public:
  // `index` has the pages that need not be written.
  PagePipeline(std::string draft, PageIndex index)
      : draft_(std::move(draft)), index_(std::move(index)) {}

  struct Input {
    const PageSource& source;
    std::uint64_t size = 0;
    Pace pace = Pace::kThorough;
    std::size_t threads = 1;
  };
  // Returns which numbers of the index its pages have.
  Result<PageRuns> Store(const Input& input, PageCost& cost);
  // Completes and syncs the new packs.
  Result<std::vector<IndexedPack>> Finish();

 private:
  // File systems let one thread at a time write to a file, but each pack costs
  // all later checkpoints a link and a read.
  static constexpr std::size_t kMaxNewPacks = 4;

  struct NewPack {
    std::mutex mutex;
    std::optional<PackWriter> writer;
    std::vector<std::uint32_t> numbers;
  };
  // What one thread uses.
  struct Lane {
    FrameBuffer input;
    FrameBuffer gathered;  // new pages that do not fill a frame yet
    std::vector<std::uint32_t> gathered_numbers;
    FrameEncoder encoder;
    NewPack* pack = nullptr;
    PageCost cost;
  };

  // `at` is the offset of at most one frame's bytes.
  Status StoreFrame(const Input& input, std::uint64_t at, Lane& lane,
                    PageRuns& runs);
  Status Gather(std::span<const std::byte> page, std::uint32_t number,
                Lane& lane);
  Status Write(FrameBuffer& frame, std::span<const std::uint32_t> numbers,
               Lane& lane);

  std::string draft_;
  std::mutex index_mutex_;
  PageIndex index_;
  std::array<NewPack, kMaxNewPacks> packs_;
  std::vector<std::unique_ptr<Lane>> lanes_;
  Pace pace_ = Pace::kThorough;  // of the current call
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PAGES_PAGE_PIPELINE_H_
