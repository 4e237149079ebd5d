// Operations on absolute paths that do not look at the file system.
#ifndef SSI_BASE_PATH_NAMES_H_
#define SSI_BASE_PATH_NAMES_H_

#include <string>

namespace ssi {

// True for the directory itself and everything below it.
inline bool IsInOrBelow(const std::string& path, const std::string& directory) {
  return directory == "/" || path == directory ||
         (path.size() > directory.size() && path.starts_with(directory) &&
          path[directory.size()] == '/');
}

// Returns "/a/b" for "/a/b/c", and "/" for "/a".
inline std::string DirectoryOf(const std::string& path) {
  const auto slash = path.rfind('/');
  return slash == 0 || slash == std::string::npos ? "/" : path.substr(0, slash);
}

}  // namespace ssi

#endif  // SSI_BASE_PATH_NAMES_H_
