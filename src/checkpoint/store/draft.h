#ifndef SSI_CHECKPOINT_STORE_DRAFT_H_
#define SSI_CHECKPOINT_STORE_DRAFT_H_

#include <string>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// A checkpoint that is being written, in a folder that nobody takes for one.
//
// Owner:      whoever takes the checkpoint; on the stack or in its object.
// Threads:    one at a time: it is begun while the job stands still and may be
//             finished by another thread.
// Invariants: until Finish() has succeeded there is no checkpoint of this
//             number; what was written goes with the object.
// Errors:     a full disk or a folder that cannot be written, in words.
class Draft {
 public:
  // `directory`: where it is written. `target`: where it will be.
  static Result<Draft> Begin(std::string directory, std::string target);
  ~Draft();
  Draft(Draft&& other) noexcept;
  Draft& operator=(Draft&&) = delete;
  Draft(const Draft&) = delete;
  Draft& operator=(const Draft&) = delete;

  [[nodiscard]] const std::string& directory() const { return directory_; }
  // A folder in it, made where it is missing.
  [[nodiscard]] Result<std::string> Subfolder(const std::string& name) const;

  // Packs all files, adds them to the manifest, and makes it the checkpoint.
  Status Finish(Manifest manifest);

 private:
  Draft(std::string directory, std::string target)
      : directory_(std::move(directory)), target_(std::move(target)) {}

  std::string directory_;  // empty: finished, or moved from
  std::string target_;
};

// The names of what is in a checkpoint.
inline constexpr const char* kManifestName = "manifest";
inline constexpr const char* kImagesName = "criu";
inline constexpr const char* kFilesName = "files";
inline constexpr const char* kTemporaryName = "tmp";

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_DRAFT_H_
