#include "base/mounts.h"

#include <catch2/catch.hpp>

#include "base/file_system_types.h"

namespace ssi {
namespace {

TEST_CASE("mounts are read from mountinfo") {
  auto mounts = ParseMounts(
      "36 35 98:0 /mnt1 /mnt2 rw,noatime master:1 - ext3 /dev/root rw\n"
      "no mount\n"
      "40 35 0:50 / /net\\040work rw - nfs4 nas:/my\\040data rw,vers=4.2\n"
      "41 35 0:51 / /x rw shared:5 master:1 - tmpfs tmpfs rw\n");
  REQUIRE(mounts.size() == 3);
  CHECK(mounts.at(36).type == "ext3");
  CHECK(mounts.at(40).type == "nfs4");
  CHECK(mounts.at(40).source == "nas:/my data");
  CHECK(mounts.at(40).point == "/net work");
  CHECK(mounts.at(41).source == "tmpfs");
}

TEST_CASE("a source can name a server that is the same for all nodes") {
  for (const char* source :
       {"nas:/data", "//nas/share", "10.0.0.5:/", "[fd00::1]:/data",
        "me@host:/home/me", "mgs@tcp:/lustre", "//me@nas/share"}) {
    INFO(source);
    CHECK(NamesServer(source));
  }
  for (const char* source :
       {"/dev/vda", "tmpfs", "share", "localhost:/data", "127.0.0.1:/data",
        "//localhost/share", "", ":/", "me@localhost:/x", "[::1]:/data"}) {
    INFO(source);
    CHECK_FALSE(NamesServer(source));
  }
}

TEST_CASE("network file systems count as showing changes late") {
  CHECK(FindFileSystemType("nfs4").IsWeaklyCoherent());
  CHECK(FindFileSystemType("fuse.sshfs").IsWeaklyCoherent());
  CHECK_FALSE(FindFileSystemType("ext4").IsWeaklyCoherent());
  CHECK_FALSE(FindFileSystemType("lustre").IsWeaklyCoherent());
}

}  // namespace
}  // namespace ssi
