#ifndef SSI_CHECKPOINT_FILES_SET_ASIDE_H_
#define SSI_CHECKPOINT_FILES_SET_ASIDE_H_

#include <string>
#include <utility>

#include "base/result.h"

namespace ssi::checkpoint {

// Where a restart puts the user's data that it displaces: DIR.rolled-back/N,
// beside the checkpoints, so that deleting those does not delete it.
// DIR/rolled-back links to it, or is the place itself where nothing can be
// created beside DIR.
class SetAside {
 public:
  explicit SetAside(std::string checkpoints)
      : checkpoints_(std::move(checkpoints)) {}
  static std::string RootFor(const std::string& checkpoints);

  // A free name for what is now at `path`, in a directory that exists.
  Result<std::string> PlaceFor(const std::string& path);
  Status Move(const std::string& path);
  Status Copy(const std::string& path);

  // Empty while nothing has been set aside.
  [[nodiscard]] const std::string& directory() const { return directory_; }

 private:
  Status MakeDirectory();

  std::string checkpoints_;
  std::string directory_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_SET_ASIDE_H_
