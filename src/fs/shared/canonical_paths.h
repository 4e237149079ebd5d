// Canonicalizes user-supplied directory paths, with a timeout, so that they
// match the paths that /proc shows. ssid, ssi-job and the local cluster apply
// it to their shared directory options.
#ifndef SSI_FS_SHARED_CANONICAL_PATHS_H_
#define SSI_FS_SHARED_CANONICAL_PATHS_H_

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

#include "fs/shared/with_timeout.h"

namespace ssi {

// A path that does not exist, or whose file server does not respond, is only
// made absolute.
inline std::vector<std::string> CanonicalPaths(
    std::vector<std::string> directories) {
  constexpr std::chrono::seconds kLimit{1};
  for (auto& directory : directories) {
    std::error_code unused;
    directory = std::filesystem::absolute(directory, unused).native();
    auto found = GetWithTimeout<std::string>(
        kLimit,
        [given_path = directory](CurrentPath& at) -> Result<std::string> {
          at.Set(given_path);
          std::error_code error;
          auto real = std::filesystem::canonical(given_path, error);
          return error ? given_path : real.native();
        });
    directory = std::move(found).value_or(directory);
  }
  return directories;
}

}  // namespace ssi

#endif  // SSI_FS_SHARED_CANONICAL_PATHS_H_
