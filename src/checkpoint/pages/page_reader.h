// Verifies and reads the files that a checkpoint stores as pages
// (page_writer.h). Used by restarts, rollbacks and the replica store.
#ifndef SSI_CHECKPOINT_PAGES_PAGE_READER_H_
#define SSI_CHECKPOINT_PAGES_PAGE_READER_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/pages/pack_file.h"
#include "checkpoint/pages/page_runs.h"
#include "checkpoint/pages/page_threads.h"
#include "process/memory/memory.h"

namespace ssi::checkpoint {

struct PagedFile {
  std::uint64_t size = 0;
  PageRuns runs;
};

// Threads: one caller at a time; its own end with each call.
// Errors:  kInvalid if a pack or the map is damaged.
class PageReader {
 public:
  // Gets a part of a file, and its offset there.
  using Consumer =
      std::function<Status(std::uint64_t, std::span<const std::byte>)>;
  struct Request {
    const PagedFile* file = nullptr;
    MemoryRun range;
    Consumer consume;
  };

  // Has no files if the checkpoint has an older format.
  static Result<PageReader> Open(const std::string& checkpoint,
                                 const Manifest& manifest);

  // By their paths in the checkpoint.
  [[nodiscard]] const std::map<std::string, PagedFile>& files() const {
    return files_;
  }
  // Verifies every frame that a file needs.
  [[nodiscard]] Status Check() const;
  // Passes on the parts of `range` in order, without the pages of zeros.
  Status Read(const PagedFile& file, MemoryRun range, const Consumer& consume);
  // Likewise on all CPUs, so in any order and from several threads at once.
  Status ReadInParallel(std::span<const Request> requests);
  // Copies `range` to `offset` of a file that reads as zeros there.
  Status CopyTo(const PagedFile& file, MemoryRun range, int fd,
                std::uint64_t offset);
  // Creates or overwrites the file `to`, with holes for zeros. Does not sync.
  Status Extract(const std::string& path, const std::string& to);

 private:
  struct Frame {
    std::uint64_t first = 0;  // page number
    std::uint64_t count = 0;
    std::uint64_t used_at = 0;
    std::unique_ptr<FrameBuffer> buffer;
  };
  // What one thread uses.
  struct Cache {
    // A file alternates between packs, but moves forward in each.
    std::vector<Frame> frames;
    std::uint64_t uses = 0;
    FrameDecoder decoder;
  };

  Cache& CacheOf(std::size_t thread);
  // Returns the frame with that stored page.
  Result<Frame*> FrameWith(std::uint64_t number, Cache& cache) const;
  Status Load(std::uint64_t number, Frame& frame, FrameDecoder& decoder) const;
  Status Read(const PagedFile& file, MemoryRun range, const Consumer& consume,
              Cache& cache) const;

  std::map<std::string, PagedFile> files_;
  std::vector<PackReader> packs_;
  std::vector<std::uint64_t> starts_ = {0};  // of each pack, and the end
  std::array<std::unique_ptr<Cache>, kMaxPageThreads> caches_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PAGES_PAGE_READER_H_
