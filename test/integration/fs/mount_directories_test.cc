#include "fs/shared/mount_directories.h"

#include <sys/mount.h>

#include <algorithm>
#include <filesystem>
#include <string>

#include <catch2/catch.hpp>

#include "integration/fs/two_nodes.h"
#include "support/child.h"
#include "support/small_disk.h"

namespace ssi::test {
namespace {

bool MountDisk(const std::string& point, const char* options) {
  std::filesystem::create_directories(point);
  return ::mount("none", point.c_str(), "tmpfs", 0, options) == 0;
}

TEST_CASE("a node with many file systems offers its scratch disk") {
  SkipWithoutMounts();
  const TemporaryDirectory directory;
  const std::string scratch = directory.path() + "/local/scratch";
  const std::string result = OnSmallDisk(directory.path(), "size=1m", [&] {
    bool is_mounted = MountDisk(scratch, "size=1p");
    for (int user = 0; user < 20; ++user) {
      is_mounted &=
          MountDisk(directory.path() + "/" + std::to_string(user), "size=1m");
    }
    const SharedDirectories offered =
        InspectLocalFileSystems("/mfs", "n2", std::chrono::seconds(30));
    const bool is_offered = std::ranges::count(offered, "/mfs/n2" + scratch,
                                               &SharedDirectory::path) == 1;
    return !is_mounted ? "not mounted" : is_offered ? "offered" : "left out";
  });
  CHECK(result == "offered");
}

}  // namespace
}  // namespace ssi::test
