// Tests the rules that choose a file's route, and the report of slow files.
#include "fs/route/file_route.h"

#include <fcntl.h>

#include <set>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "fs/route/cause_text.h"
#include "fs/route/slow_files.h"

namespace ssi {
namespace {

std::string RouteName(FileAccess access, const FileFacts& file,
                      const RouteContext& context = {}) {
  const FileRoute route = RouteOf(access, file, context);
  const std::vector<std::string> names = {TextOf(route.cause).keyword, "direct",
                                          "cached", "behind"};
  return names.at(static_cast<std::size_t>(route.kind));
}

FileFacts LargeFileOn(const char* type, int flags = O_RDONLY) {
  return {.flags = flags,
          .file_system = FindFileSystemType(type),
          .bytes_left = 1 << 20,
          .free_space = 1 << 30};
}

TEST_CASE("the file system decides the route of a file at home") {
  struct Row {
    const char* type;
    std::string read;
    std::string write;
  };
  for (const auto& [type, read, write] :
       std::vector<Row>{{"ext4", "cached", "behind"},
                        {"zfs", "cached", "behind"},
                        {"nfs4", "cached", "behind"},
                        {"beegfs", "file-system", "behind"},
                        {"lustre", "file-system", "behind"},
                        {"fuse.sshfs", "file-system", "file-system"},
                        {"proc", "file-system", "file-system"},
                        {"unheard-of", "file-system", "file-system"}}) {
    INFO(type);
    CHECK(RouteName(FileAccess::kRead, LargeFileOn(type)) == read);
    CHECK(RouteName(FileAccess::kWrite, LargeFileOn(type, O_WRONLY)) == write);
    CHECK(RouteName(FileAccess::kLookup, LargeFileOn(type)) == "not-shared");
  }
}

TEST_CASE("options, flags and limits take a file off its fast route") {
  FileFacts file = LargeFileOn("nfs");
  CHECK(RouteName(FileAccess::kRead, file, {.read_cache = false}) ==
        "no-readahead");
  CHECK(RouteName(FileAccess::kRead, file, {.node_has_fuse = false}) ==
        "no-fuse");
  file.bytes_left = 100;
  CHECK(RouteName(FileAccess::kRead, file) == "small");
  file.flags = O_RDWR;
  CHECK(RouteName(FileAccess::kRead, file) == "open-for-writing");
  CHECK(RouteName(FileAccess::kWrite, file, {.write_behind = false}) ==
        "no-writebehind");
  file.free_space = 1 << 20;
  CHECK(RouteName(FileAccess::kWrite, file) == "low-space");
  file.flags |= O_DSYNC;
  CHECK(RouteName(FileAccess::kWrite, file) == "open-flags");
}

TEST_CASE("a coherent directory is accessed directly, except for opens") {
  FileFacts file = LargeFileOn("lustre");
  file.directory = SharedDirectory{"/scratch"};
  const std::vector<std::string> refused = {"/scratch"};
  CHECK(RouteName(FileAccess::kRead, file, {.records_writes = true}) ==
        "direct");
  CHECK(RouteName(FileAccess::kRead, file, {.refused_directories = refused}) ==
        "not-on-node");
  CHECK(RouteName(FileAccess::kOpen, file) == "opens");
  CHECK(RouteName(FileAccess::kChange, file) == "direct");
  CHECK(RouteName(FileAccess::kChange, file, {.records_writes = true}) ==
        "undo-log");
  file.may_be_renamed = true;
  CHECK(RouteName(FileAccess::kLookup, file) == "absolute-path");
  file.flags = O_WRONLY;
  CHECK(RouteName(FileAccess::kWrite, file) == "direct");
  CHECK(RouteName(FileAccess::kWrite, file, {.records_writes = true}) ==
        "behind");
}

TEST_CASE("a static directory on NFS is only read directly") {
  FileFacts file = LargeFileOn("nfs");
  file.directory = {.path = "/conda", .shows_late = true, .is_static = true};
  CHECK(RouteName(FileAccess::kOpen, file,
                  {.no_coherent_dfsa = SlowCause::kWatched}) == "direct");
  CHECK(RouteName(FileAccess::kChange, file) == "weakly-coherent");
  file.is_recent = true;
  CHECK(RouteName(FileAccess::kRead, file) == "cached");
}

TEST_CASE("each cause has a reason and a keyword of its own") {
  std::set<std::string> keywords = {""};
  for (int i = 1; i <= static_cast<int>(SlowCause::kNotResolved); ++i) {
    const CauseText text = TextOf(static_cast<SlowCause>(i));
    CHECK(keywords.insert(text.keyword).second);
    CHECK(*text.reason != '\0');
  }
}

TEST_CASE("slow paths are summed up by tree, and survive many minor ones") {
  SlowFiles files;
  files.Add("/home/u/conda/lib/a/x.py", FileAccess::kOpen,
            SlowCause::kNotShared, 60);
  files.Add("/home/u/conda/lib/b/y.py", FileAccess::kLookup,
            SlowCause::kNotShared, 60);
  files.Add("/home/u/\xff", FileAccess::kRead, SlowCause::kSmall, 500);
  for (int i = 0; i < 1000; ++i) {
    files.Add("/data/" + std::to_string(i), FileAccess::kRead,
              SlowCause::kSmall, 1);
  }
  google::protobuf::RepeatedPtrField<wire::SlowFile> listed;
  files.Describe(listed);
  REQUIRE(listed.size() == 2);
  CHECK(listed[0].path() == "/home/u/?");
  CHECK(listed[1].path() == "/home/u/conda/lib");
  CHECK(listed[1].calls() == 120);
}

}  // namespace
}  // namespace ssi
