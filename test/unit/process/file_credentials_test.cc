#include "process/procfs/file_credentials.h"

#include <string>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

std::string StatusOf(const std::string& ids, const std::string& groups,
                     const std::string& capabilities) {
  return "Name:\tx\nUid:\t" + ids + "\nGid:\t" + ids + "\nGroups:\t" + groups +
         " \nCapPrm:\t0000000000000000\nCapEff:\t" + capabilities + "\n";
}

const std::string kUser = "7\t7\t7\t7";
const std::string kNone = "0000000000000000";

TEST_CASE("equal ids, groups and capabilities give equal file rights") {
  const std::string here = StatusOf(kUser, "7 20", kNone);
  CHECK(HasSameFileAccess(here, FileCredentialsIn(here)));
  CHECK_FALSE(HasSameFileAccess(here, StatusOf("7\t8\t7\t7", "7 20", kNone)));
  CHECK_FALSE(HasSameFileAccess(here, StatusOf(kUser, "7", kNone)));
  CHECK_FALSE(HasSameFileAccess(here, StatusOf(kUser, "7 21", kNone)));
  CHECK_FALSE(
      HasSameFileAccess(here, StatusOf(kUser, "7 20", "0000000000000002")));
  CHECK_FALSE(HasSameFileAccess("", ""));
}

TEST_CASE("rights that are not about files do not count") {
  const std::string resource = "0000000001000000";
  CHECK(HasSameFileAccess(StatusOf(kUser, "", kNone),
                          StatusOf(kUser, "", resource)));
}

TEST_CASE("groups that a user namespace hides are taken for those of home") {
  CHECK(HasSameFileAccess(StatusOf(kUser, "7 65534", kNone),
                          StatusOf(kUser, "7 20", kNone)));
}

}  // namespace
}  // namespace ssi
