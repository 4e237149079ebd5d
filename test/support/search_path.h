// The PATH for programs that a test starts in an environment of its own.
#ifndef SSI_TEST_SUPPORT_SEARCH_PATH_H_
#define SSI_TEST_SUPPORT_SEARCH_PATH_H_

#include <cstdlib>
#include <string>

namespace ssi::test {

// Returns the test's PATH with `directory` in front. The tools may come from a
// conda environment, so /usr/bin is not enough.
inline std::string PathStartingWith(const std::string& directory) {
  const char* path = std::getenv("PATH");
  return directory + ":" + (path == nullptr ? "/usr/bin:/bin" : path);
}

}  // namespace ssi::test

#endif  // SSI_TEST_SUPPORT_SEARCH_PATH_H_
