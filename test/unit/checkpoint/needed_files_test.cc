#include "checkpoint/files/needed_files.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <catch2/catch.hpp>

namespace ssi::checkpoint {
namespace {

const FdInfo kForReading =
    FdInfo::Parse("pos:\t0\nflags:\t0100000\nmnt_id:\t71\n");
const FdInfo kForWriting =
    FdInfo::Parse("pos:\t0\nflags:\t0102001\nmnt_id:\t71\n");
const FdInfo kLocked = FdInfo::Parse(
    "pos:\t0\nflags:\t0100000\nmnt_id:\t71\n"
    "lock:\t1: FLOCK  ADVISORY  WRITE 359 00:13:11691 0 EOF\n");

OpenFile File(const std::string& name, mode_t mode = S_IFREG) {
  OpenFile file;
  file.name = name;
  file.mode = mode;
  return file;
}

TEST_CASE("how a file is open decides what must be the same") {
  CHECK(NeedOf(File("/data/in"), kForReading) ==
        FileNeed{AskedFile::CONTENTS, R_OK});
  CHECK(NeedOf(File("/data/out"), kForWriting) ==
        FileNeed{AskedFile::SAME, W_OK});
  CHECK(NeedOf(File("/data/lock"), kLocked) == FileNeed{AskedFile::SAME, R_OK});
  CHECK(NeedOf(File("/data", S_IFDIR), kForReading) ==
        FileNeed{AskedFile::SAME, R_OK});
  CHECK(NeedOf(File("/data/pipe", S_IFIFO), kForReading) ==
        FileNeed{AskedFile::SAME, R_OK});
}

TEST_CASE("files that travel with a job or exist everywhere are not needed") {
  CHECK_FALSE(NeedOf(File("pipe:[17]", S_IFIFO), kForReading));
  CHECK_FALSE(NeedOf(File("/dev/pts/3", S_IFCHR), kForWriting));
  OpenFile null = File("/dev/null", S_IFCHR);
  null.device = ::makedev(1, 3);
  CHECK(NeedOf(null, kForWriting) == FileNeed{AskedFile::THERE, W_OK});
  OpenFile deleted = File("/tmp/x (deleted)");
  deleted.deleted = true;
  CHECK_FALSE(NeedOf(deleted, kForWriting));
}

TEST_CASE("mapped files are needed as they are used") {
  Vma area;
  area.name = "/lib/libc.so.6";
  area.inode = 5;
  area.kind = Vma::Kind::kFile;
  area.prot = PROT_READ | PROT_WRITE;  // of its own copy
  CHECK(NeedOf(area) == FileNeed{AskedFile::CONTENTS, R_OK});
  area.kind = Vma::Kind::kShared;
  CHECK(NeedOf(area) == FileNeed{AskedFile::SAME, R_OK | W_OK});
  area.prot = PROT_READ;
  CHECK(NeedOf(area) == FileNeed{AskedFile::CONTENTS, R_OK});
  area.inode = 0;
  CHECK_FALSE(NeedOf(area));
}

TEST_CASE("of several uses of a file the strongest counts") {
  NeededFiles::Uses uses;
  const NeededFiles::Use mapped{
      HostPid{3}, "sh", {AskedFile::CONTENTS, R_OK}, true};
  const NeededFiles::Use read{
      HostPid{4}, "cat", {AskedFile::CONTENTS, R_OK}, false};
  const NeededFiles::Use written{
      HostPid{5}, "tee", {AskedFile::SAME, W_OK}, false};
  Add("/x", read, uses);
  Add("/x", mapped, uses);
  CHECK(uses.at("/x").pid == HostPid{4});
  CHECK(uses.at("/x").only_mapped);  // carried, it serves both
  Add("/x", written, uses);
  Add("/x", mapped, uses);
  CHECK(uses.at("/x").pid == HostPid{5});
  CHECK(uses.at("/x").need == FileNeed{AskedFile::SAME, R_OK | W_OK});
  CHECK_FALSE(uses.at("/x").only_mapped);
}

TEST_CASE("the lines of a refusal") {
  const NeededFiles::Use use{
      HostPid{17}, "cc1plus", {AskedFile::SAME, W_OK}, false};
  CHECK(Describe({"/tmp/x", SeenFile::OTHER}, use, "n2") ==
        "n2 does not see /tmp/x (process 17, cc1plus): open files must be "
        "visible on all nodes");
  CHECK(Describe({"/tmp/\xff\n", SeenFile::MISSING}, use, "n2") ==
        "n2 does not see /tmp/?? (process 17, cc1plus): open files must be "
        "visible on all nodes");
  CHECK(Describe({"/tmp/x", SeenFile::NO_ACCESS}, use, "n2") ==
        "n2 does not let this user open /tmp/x (process 17, cc1plus)");
}

}  // namespace
}  // namespace ssi::checkpoint
