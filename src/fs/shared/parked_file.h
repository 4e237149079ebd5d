// Passes an open file from a guest supervisor to a file host of the same node,
// so that home can open it through `ssictl mount` when no path leads to it.
#ifndef SSI_FS_SHARED_PARKED_FILE_H_
#define SSI_FS_SHARED_PARKED_FILE_H_

#include <memory>
#include <string>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// Listens on an abstract socket, and gives the file to this user's processes
// that know its random token.
//
// Owner:   DeferredOpens, until home has answered.
// Threads: event loop thread only.
class ParkedFile {
 public:
  using File = std::shared_ptr<const UniqueFd>;
  static Result<std::unique_ptr<ParkedFile>> Park(Loop& loop, File file);
  // Blocks until the other process answers. Thread-safe.
  static Result<UniqueFd> Fetch(const std::string& token);

  // The path at home, for a file below `mount_prefix` (MOUNT/NODE).
  [[nodiscard]] std::string PathIn(const std::string& mount_prefix) const;
  // The name in the node's top directory that a token follows.
  static constexpr std::string_view kNamePrefix = ".ssi-open-";

 private:
  ParkedFile() = default;
  void OnConnection() const;

  File file_;
  std::string token_;
  UniqueFd listener_;
  std::unique_ptr<ReadWatch> watch_;
};

}  // namespace ssi

#endif  // SSI_FS_SHARED_PARKED_FILE_H_
