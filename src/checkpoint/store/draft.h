// A checkpoint under construction in a temporary directory, which is committed
// atomically with fsync(2) and rename(2). Created by Store::Begin and filled by
// TakeCheckpoint.
#ifndef SSI_CHECKPOINT_STORE_DRAFT_H_
#define SSI_CHECKPOINT_STORE_DRAFT_H_

#include <memory>
#include <string>

#include "base/result.h"
#include "checkpoint/manifest.h"
#include "checkpoint/pages/page_writer.h"

namespace ssi::checkpoint {

// Owner:      BegunCheckpoint, then TakenCheckpoint.
// Threads:    one at a time: it is filled while the job is stopped and may be
//             finished on another thread.
// Invariants: the checkpoint does not exist until Finish() succeeds.
//             Destruction removes an unfinished draft.
// Errors:     user-readable: a full disk or an unwritable directory.
class Draft {
 public:
  // `directory` is the temporary path and `target` the final one. The draft
  // shares pages with the checkpoint `previous`, unless that is empty.
  static Result<Draft> Begin(std::string directory, std::string target,
                             const std::string& previous);
  ~Draft();
  Draft(Draft&& other) noexcept;
  Draft& operator=(Draft&&) = delete;
  Draft(const Draft&) = delete;
  Draft& operator=(const Draft&) = delete;

  [[nodiscard]] const std::string& directory() const { return directory_; }
  // Returns the path of a subdirectory, creating it if needed.
  [[nodiscard]] Result<std::string> Subdirectory(const std::string& name) const;

  [[nodiscard]] const std::string& target() const { return target_; }
  [[nodiscard]] PageWriter& pages() const { return *pages_; }
  // Replaces the images that hold memory or the contents of files by pages.
  [[nodiscard]] Status MoveImagesToPages() const;

  // Packs all files, lists them in the manifest, and commits the checkpoint.
  Status Finish(Manifest manifest);

 private:
  Draft(std::string directory, std::string target, const std::string& previous)
      : directory_(std::move(directory)),
        target_(std::move(target)),
        pages_(std::make_unique<PageWriter>(directory_, previous)) {}

  std::string directory_;  // empty: finished, or moved from
  std::string target_;
  std::unique_ptr<PageWriter> pages_;
};

// The entries of a checkpoint directory, with kManifestName and kPagesName.
inline constexpr const char* kImagesName = "criu";
inline constexpr const char* kFilesName = "files";
inline constexpr const char* kTemporaryName = "tmp";

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_DRAFT_H_
