#include "fs/shared/file_origin.h"

#include <catch2/catch.hpp>

namespace ssi {
namespace {

MountedFileSystem FileSystemAt(const char* type, const char* source,
                               const char* point, const char* root = "/") {
  return {type, source, point, "8:1", "rw", root};
}

// Whether /data/f is one file on the machines a and b.
bool IsOneFile(const MountedFileSystem& on_a, const MountedFileSystem& on_b,
               const char* kernel_of_b = "two") {
  return OriginOf(on_a, "/data/f", {"one", "a.example"})
      .IsSameAs(OriginOf(on_b, "/data/f", {kernel_of_b, "b"}));
}

TEST_CASE("a path leads to one file on two nodes only by a common origin") {
  const auto disk = FileSystemAt("ext4", "/dev/sda1", "/");
  CHECK_FALSE(IsOneFile(disk, disk));  // cloned machines
  CHECK(IsOneFile(disk, disk, "one"));
  CHECK(IsOneFile(disk, FileSystemAt("ext4", "/dev/sda1", "/data", "/data"),
                  "one"));
  CHECK_FALSE(
      IsOneFile(disk, FileSystemAt("ext4", "/dev/sda1", "/data", "/b"), "one"));

  const auto nfs = FileSystemAt("nfs4", "s:/export/data", "/data");
  CHECK(IsOneFile(nfs, FileSystemAt("nfs", "s.example:/export/", "/")));
  CHECK_FALSE(IsOneFile(nfs, FileSystemAt("nfs4", "t:/export/data", "/data")));
  CHECK_FALSE(IsOneFile(FileSystemAt("nfs4", "10.0.0.1:/", "/data"),
                        FileSystemAt("nfs4", "10.0.0.2:/", "/data")));
  CHECK_FALSE(IsOneFile(nfs, disk));
  CHECK(IsOneFile(FileSystemAt("nfs4", "b:/data", "/data"), disk));
  CHECK(IsOneFile(disk, FileSystemAt("nfs4", "a:/data", "/data")));

  for (const auto& cluster :
       {FileSystemAt("lustre", "10.0.0.1@tcp:/fs", "/data"),
        FileSystemAt("gpfs", "gpfs0", "/data")}) {
    CHECK(IsOneFile(cluster, cluster));
  }
  const auto image = FileSystemAt("fuse.squashfuse", "squashfuse", "/data");
  CHECK_FALSE(IsOneFile(image, image));
}

}  // namespace
}  // namespace ssi
