// Paths of the built programs, the sources and temporary files. The build
// includes this header in every test.
#ifndef SSI_TEST_SUPPORT_PLACES_H_
#define SSI_TEST_SUPPORT_PLACES_H_

#include <cstdlib>
#include <filesystem>
#include <map>
#include <string>

namespace ssi::test {

// `built` is a path as it was when the tests were built. SSI_TEST_MOVED=FROM:TO
// says that the tree was copied since (scripts/test copies it to where an
// ordinary user can read it).
inline const char* Place(const char* built) {
  static std::map<std::string, std::string> places;
  auto [at, is_new] = places.try_emplace(built, built);
  const char* moved = std::getenv("SSI_TEST_MOVED");
  if (is_new && moved != nullptr) {
    std::string both = moved;
    auto colon = both.find(':');
    std::string from = both.substr(0, colon);
    if (colon != std::string::npos && at->second.starts_with(from)) {
      at->second.replace(0, from.size(), both.substr(colon + 1));
    }
  }
  return at->second.c_str();
}

// Returns a mkdtemp template in $TMPDIR or /tmp, where scripts/test checks for
// leftovers.
inline std::string TemporaryName(const std::string& start) {
  return std::filesystem::temp_directory_path() / (start + "-XXXXXX");
}

}  // namespace ssi::test

#define SSI_BIN_DIR (::ssi::test::Place(SSI_BUILT_BIN_DIR))
#define SSI_GUEST_DIR (::ssi::test::Place(SSI_BUILT_GUEST_DIR))
#define SSI_SOURCE_DIR (::ssi::test::Place(SSI_BUILT_SOURCE_DIR))

#endif  // SSI_TEST_SUPPORT_PLACES_H_
