#include "fs/shared/shared_directories.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <filesystem>

#include <catch2/catch.hpp>

#include "base/files.h"
#include "fs/shared/file_stat.h"
#include "support/child.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

TEST_CASE("shared directories are the named ones and certain mounts") {
  const auto mounts = ParseMounts(
      "36 35 98:0 / / rw - ext4 /dev/root rw\n"
      "37 36 0:50 / /home rw - nfs4 nas:/home rw\n"
      "38 36 0:51 / /scratch rw - lustre mgs@tcp:/fs rw\n");
  CHECK(DirectoriesToShare({}, mounts) == std::vector<std::string>{"/scratch"});
  CHECK(DirectoriesToShare({"/home", "/scratch"}, mounts) ==
        std::vector<std::string>{"/home", "/scratch"});
}

TEST_CASE("a file is shared according to its path and mount") {
  const SharedDirectories directories = {{"/data", 7}};
  CHECK(MayBeShared(directories, "/data/a/b"));
  CHECK_FALSE(MayBeShared(directories, "/database"));
  CHECK(FindDirectory(directories, "/data/a", 7) == directories.data());
  CHECK(FindDirectory(directories, "/data/usb/a", 8) == nullptr);
}

TEST_CASE("a shared directory is found by its marker, and its files by path") {
  const test::TemporaryDirectory directory;
  const std::string link = directory.path() + "/link";
  const std::string inside = directory.path() + "/inside";
  std::filesystem::create_directory(inside);
  std::filesystem::create_symlink(inside, link);
  auto question =
      AskForDirectories({link, directory.path() + "/none"}, 5s, {inside});
  REQUIRE(question);
  CHECK(question->missing == std::vector{directory.path() + "/none"});
  REQUIRE(question->directories.size() == 1);
  const std::string path = question->directories[0].path;
  CHECK(std::filesystem::equivalent(path, inside));

  const auto found = FindDirectories(question->inquiry.question(), 5s);
  REQUIRE(found.size() == 1);
  CHECK(found[0].path == path);

  const std::string file = path + "/file";
  REQUIRE(WriteFileAtomically(file, "text", 0600));
  const auto look = StatFile(file);
  REQUIRE(look);
  auto opened = OpenShared(found, file, look->inode,
                           O_WRONLY | O_CREAT | O_TRUNC | O_APPEND);
  REQUIRE(opened);
  CHECK((::fcntl(opened->get(), F_GETFL) & (O_ACCMODE | O_APPEND)) ==
        (O_WRONLY | O_APPEND));
  CHECK(*ReadFile(file) == "text");

  // Where changes show late, this one is too new.
  SharedDirectories late = found;
  late[0].shows_late = true;
  CHECK_FALSE(OpenShared(late, file, look->inode, O_RDONLY));
  CHECK_FALSE(OpenShared(found, file, look->inode + 1, O_RDONLY));
  CHECK_FALSE(OpenShared({}, file, look->inode, O_RDONLY));
  const std::string fifo = path + "/fifo";
  REQUIRE(::mkfifo(fifo.c_str(), 0600) == 0);
  const auto look_at_fifo = StatFile(fifo);
  REQUIRE(look_at_fifo);
  CHECK_FALSE(OpenShared(found, fifo, look_at_fifo->inode, O_RDONLY));
}

TEST_CASE("a directory on a local disk is shared only under the same kernel") {
  auto question = AskForDirectories({"/dev/shm"}, 5s);
  REQUIRE(question);
  FileQuestion other = question->inquiry.question();
  CHECK(other.marks().empty());
  CHECK(FindDirectories(other, 5s).size() == 1);
  other.mutable_files(0)->set_boot_id("another");
  CHECK(FindDirectories(other, 5s).empty());
}

TEST_CASE("a directory that another node lacks is not found") {
  const test::TemporaryDirectory directory;
  auto question = AskForDirectories({directory.path()}, 5s, {directory.path()});
  REQUIRE(question);
  FileQuestion other = question->inquiry.question();
  for (auto& mark : *other.mutable_marks()) {
    mark.set_contents("of another folder");
  }
  CHECK(FindDirectories(other, 5s).size() == 1);  // the kernel is the same
  other.mutable_files(0)->set_boot_id("another");
  CHECK(FindDirectories(other, 5s).empty());
}

}  // namespace
}  // namespace ssi
