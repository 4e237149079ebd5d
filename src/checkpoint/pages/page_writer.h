// Stores files of a checkpoint as pages, and writes only those pages that the
// previous checkpoint lacks. Used for memory and for a task's private files.
//
// The previous packs are hard-linked into the draft. So every checkpoint is
// complete in itself, and a pack disappears with the last one that needs it.
#ifndef SSI_CHECKPOINT_PAGES_PAGE_WRITER_H_
#define SSI_CHECKPOINT_PAGES_PAGE_WRITER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/pages/pack_file.h"
#include "checkpoint/pages/page_runs.h"
#include "checkpoint/save_cost.h"

namespace ssi::checkpoint {

class PagePipeline;
struct IndexedPack;

// Fills a buffer with the bytes at an offset. Several threads call it at once.
using PageSource = std::function<Status(std::uint64_t, std::span<std::byte>)>;

// Owner:   Draft.
// Threads: one at a time.
// Errors:  spoil the draft. A previous pack that cannot be linked or read is no
//          error: its pages are written again.
class PageWriter {
 public:
  // Both are directories of checkpoints; `previous` may be empty.
  PageWriter(std::string draft, std::string previous);
  ~PageWriter();
  PageWriter(const PageWriter&) = delete;
  PageWriter& operator=(const PageWriter&) = delete;
  PageWriter(PageWriter&&) = delete;
  PageWriter& operator=(PageWriter&&) = delete;

  // Otherwise only hurried pages get more than one, to leave them to the job.
  void UseAllCpus() { uses_all_cpus_ = true; }

  // `path` is relative to the checkpoint. Add() continues this file.
  Status BeginFile(std::string path);
  // Only the end of a file may have a part of a page.
  Status Add(std::span<const std::byte> data, Pace pace = Pace::kThorough);
  Status Add(std::uint64_t size, const PageSource& source,
             Pace pace = Pace::kThorough);
  // Stores a copy of the regular file `source`, without reading its holes.
  Status AddFile(std::string path, const std::string& source, Pace pace);
  // Lists the files and packs in `manifest`, and leaves the map in the draft as
  // an ordinary file.
  Status Finish(Manifest& manifest);

  [[nodiscard]] const PageCost& cost() const { return cost_; }

 private:
  struct File {
    std::string path;
    std::uint64_t size = 0;
    PageRuns runs{};  // by the numbers of the index, until Finish()
  };

  PageIndex ReusePacks();
  Status ReusePack(const PagePack& pack, PageIndex& index);
  Status FinishPacks();
  Status DropUnusedPacks();
  void NumberPagesByPack();

  std::string draft_;
  std::string previous_;
  std::vector<File> files_;
  std::vector<IndexedPack> packs_;  // without those being written
  std::unique_ptr<PagePipeline> pipeline_;
  bool uses_all_cpus_ = false;
  PageCost cost_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PAGES_PAGE_WRITER_H_
