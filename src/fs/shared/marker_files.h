// Temporary marker files with random names and contents. Another node that
// finds a marker has proved that it sees the same directory. Used by
// FileInquiry.
#ifndef SSI_FS_SHARED_MARKER_FILES_H_
#define SSI_FS_SHARED_MARKER_FILES_H_

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "process/procfs/process_handle.h"

namespace ssi {

// File name prefix of all markers. Such files hold no user data.
inline constexpr std::string_view kMarkerPrefix = ".ssi-mark-";

struct Mark {
  std::string path;
  std::string contents;
  std::uint64_t inode = 0;
  std::uint64_t mount = 0;  // mount id on this node, from statx(2)
  dev_t file_system = 0;    // st_dev
};

// Owner:      the FileInquiry that queries the other node.
// Threads:    one at a time; the process may have others.
// Invariants: a guard process creates the files, and removes them when this
//             object is destroyed or its process exits for any reason. If both
//             processes die at once (pid namespace teardown, power failure),
//             files remain until a marker is placed in the same directory at
//             least an hour later.
// Errors:     kRetry if a file system does not respond in time. A marker that
//             cannot be created is omitted, which is not an error.
class MarkerFiles {
 public:
  // The candidate directories for each marker, best first.
  using Places = std::vector<std::vector<std::string>>;
  static Result<MarkerFiles> Make(const Places& places,
                                  std::chrono::milliseconds limit);
  MarkerFiles() = default;
  // Waits until the files are removed or their file system times out.
  ~MarkerFiles();
  MarkerFiles(MarkerFiles&& other) noexcept = default;
  MarkerFiles& operator=(MarkerFiles&&) = delete;
  MarkerFiles(const MarkerFiles&) = delete;
  MarkerFiles& operator=(const MarkerFiles&) = delete;

  // Returns one entry for each element of `places`.
  [[nodiscard]] const std::vector<std::optional<Mark>>& all() const {
    return marks_;
  }

 private:
  std::vector<std::optional<Mark>> marks_;
  ProcessHandle guard_;
  UniqueFd socket_;  // EOF makes the guard clean up
};

}  // namespace ssi

#endif  // SSI_FS_SHARED_MARKER_FILES_H_
