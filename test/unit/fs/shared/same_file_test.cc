#include "fs/shared/same_file.h"

#include <sys/stat.h>

#include <catch2/catch.hpp>

#include "base/path_names.h"

namespace ssi {
namespace {

// A file as the asker sees it, and here, where all its facts are the same.
struct Case {
  FileQuestion question;
  AskedFileSystem& file_system = *question.add_file_systems();
  AskedFile& file = *question.add_files();
  FileStat here;
  FoundMarks marks;
  MountedFileSystem mounted{"ext4", "/dev/vda"};

  Case() {
    here.file_system = 7;
    here.mount = 40;
    here.inode = 12;
    here.mode = S_IFREG | 0644;
    here.size = 100;
    here.modified_at = 5;
    here.changed_at = 6;
    file.set_path("/data/in");
    file.set_need(AskedFile::SAME);
    file.set_mode(here.mode);
    file.set_inode(here.inode);
    file.set_size(here.size);
    file.set_modified_at(here.modified_at);
    file.set_changed_at(here.changed_at);
    file_system.set_type("ext4");
    file_system.set_source("/dev/vda");
  }
  // Which has the inode 99 on both nodes.
  void SetMark(std::uint64_t mount = 41) {
    question.add_marks()->set_inode(99);
    FileStat found;
    found.file_system = 7;
    found.mount = mount;
    found.inode = 99;
    marks.emplace_back(found);
  }
  [[nodiscard]] bool Same() const {
    return IsSameFile(question, file, here, marks, mounted);
  }
};

TEST_CASE("equal attributes prove identity only on the same server") {
  Case one;
  CHECK_FALSE(one.Same());

  one.mounted = {"nfs4", "nas:/data"};
  CHECK_FALSE(one.Same());
  one.file_system.set_type("nfs4");
  one.file_system.set_source("nas:/data");
  CHECK(one.Same());
  one.here.changed_at = 7;
  CHECK_FALSE(one.Same());
}

TEST_CASE("with a marker file the inode number identifies a file") {
  Case one;
  one.SetMark();
  CHECK(one.Same());
  one.here.modified_at = 9;  // it is being written
  one.here.size = 200;
  CHECK(one.Same());

  one.here.inode = 13;
  CHECK_FALSE(one.Same());
  one.here.inode = 12;
  one.here.file_system = 8;  // something is mounted there
  CHECK_FALSE(one.Same());

  // That would do if there were no mark.
  Case lost;
  lost.mounted = {"nfs4", "nas:/data"};
  lost.file_system.set_type("nfs4");
  lost.file_system.set_source("nas:/data");
  lost.question.add_marks();
  lost.marks.emplace_back();
  CHECK_FALSE(lost.Same());
}

TEST_CASE("with per-node inode numbers the path from the marker decides") {
  Case one;
  one.SetMark(40);
  one.marks[0]->inode = 50;
  one.here.inode = 51;
  CHECK_FALSE(one.Same());
  one.file.set_below_mark(1);
  CHECK(one.Same());
  one.here.mount = 42;  // another one lies over it
  CHECK_FALSE(one.Same());
  one.here.mount = 40;
  one.here.mode = S_IFDIR | 0755;
  CHECK_FALSE(one.Same());

  Case fuse;
  fuse.SetMark();
  fuse.file_system.set_type("fuse.sshfs");  // numbers are equal by chance
  CHECK_FALSE(fuse.Same());
}

TEST_CASE("a different file may still satisfy a weaker need") {
  Case one;
  auto judge = [&](AskedFile::Need need, bool provable = true) {
    one.file.set_need(need);
    return Judge(one.file, one.here, false, provable);
  };
  CHECK(judge(AskedFile::SAME) == SeenFile::OTHER);
  CHECK(judge(AskedFile::SAME, false) == SeenFile::UNPROVEN);
  CHECK(judge(AskedFile::CONTENTS) == SeenFile::HASHED);
  CHECK(judge(AskedFile::THERE) == SeenFile::AS_NEEDED);
  one.here.size = 101;
  CHECK(judge(AskedFile::CONTENTS) == SeenFile::OTHER);
  one.here.device = 5;
  CHECK(judge(AskedFile::THERE) == SeenFile::OTHER);
}

TEST_CASE("directories of paths") {
  CHECK(DirectoryOf("/a/b/c") == "/a/b");
  CHECK(DirectoryOf("/a") == "/");
  CHECK(DirectoryOf("/") == "/");
  CHECK(IsInOrBelow("/a/b", "/a"));
  CHECK(IsInOrBelow("/a", "/a"));
  CHECK(IsInOrBelow("/a", "/"));
  CHECK_FALSE(IsInOrBelow("/ab", "/a"));
  CHECK_FALSE(IsInOrBelow("/a", "/a/b"));
}

}  // namespace
}  // namespace ssi
