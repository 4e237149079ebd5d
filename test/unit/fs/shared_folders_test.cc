#include "fs/shared_folders.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <filesystem>

#include <catch2/catch.hpp>

#include "base/files.h"
#include "fs/look_at_file.h"
#include "support/child.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

TEST_CASE("folders to share are those that somebody names, and some mounts") {
  const auto mounts = ParseMounts(
      "36 35 98:0 / / rw - ext4 /dev/root rw\n"
      "37 36 0:50 / /home rw - nfs4 nas:/home rw\n"
      "38 36 0:51 / /scratch rw - lustre mgs@tcp:/fs rw\n");
  CHECK(FoldersToShare({}, mounts) == std::vector<std::string>{"/scratch"});
  CHECK(FoldersToShare({"/home", "/scratch"}, mounts) ==
        std::vector<std::string>{"/home", "/scratch"});
}

TEST_CASE("a file is shared by its name and its mount") {
  const SharedFolders folders = {{"/data", 7}};
  CHECK(MayBeShared(folders, "/data/a/b"));
  CHECK_FALSE(MayBeShared(folders, "/database"));
  CHECK(FindFolder(folders, "/data/a", 7) == folders.data());
  CHECK(FindFolder(folders, "/data/usb/a", 8) == nullptr);
}

TEST_CASE(
    "a folder that is seen is found by its mark, and files in it by name") {
  const test::TemporaryFolder folder;
  const std::string link = folder.path() + "/link";
  const std::string inside = folder.path() + "/inside";
  std::filesystem::create_directory(inside);
  std::filesystem::create_symlink(inside, link);
  auto question = AskForFolders({link, folder.path() + "/none"}, 5s, {inside});
  REQUIRE(question);
  CHECK(question->missing == std::vector{folder.path() + "/none"});
  REQUIRE(question->folders.size() == 1);
  const std::string path = question->folders[0].path;
  CHECK(std::filesystem::equivalent(path, inside));

  const auto found = FindFolders(question->inquiry.question(), 5s);
  REQUIRE(found.size() == 1);
  CHECK(found[0].path == path);

  const std::string file = path + "/file";
  REQUIRE(WriteFileAtomically(file, "text", 0600));
  const auto look = LookAtFile(file);
  REQUIRE(look);
  auto opened = OpenShared(found, file, look->inode,
                           O_WRONLY | O_CREAT | O_TRUNC | O_APPEND);
  REQUIRE(opened);
  CHECK((::fcntl(opened->get(), F_GETFL) & (O_ACCMODE | O_APPEND)) ==
        (O_WRONLY | O_APPEND));
  CHECK(*ReadFile(file) == "text");

  // Where changes show late, this one is too new.
  SharedFolders late = found;
  late[0].shows_late = true;
  CHECK_FALSE(OpenShared(late, file, look->inode, O_RDONLY));
  CHECK_FALSE(OpenShared(found, file, look->inode + 1, O_RDONLY));
  CHECK_FALSE(OpenShared({}, file, look->inode, O_RDONLY));
  const std::string fifo = path + "/fifo";
  REQUIRE(::mkfifo(fifo.c_str(), 0600) == 0);
  const auto look_at_fifo = LookAtFile(fifo);
  REQUIRE(look_at_fifo);
  CHECK_FALSE(OpenShared(found, fifo, look_at_fifo->inode, O_RDONLY));
}

TEST_CASE("a folder on a local disk is shared under the same kernel only") {
  auto question = AskForFolders({"/dev/shm"}, 5s);
  REQUIRE(question);
  FileQuestion other = question->inquiry.question();
  CHECK(other.marks().empty());
  CHECK(FindFolders(other, 5s).size() == 1);
  other.mutable_files(0)->set_boot_id("another");
  CHECK(FindFolders(other, 5s).empty());
}

TEST_CASE("a folder that another node does not have is not found") {
  const test::TemporaryFolder folder;
  auto question = AskForFolders({folder.path()}, 5s, {folder.path()});
  REQUIRE(question);
  FileQuestion other = question->inquiry.question();
  for (auto& mark : *other.mutable_marks()) {
    mark.set_contents("of another folder");
  }
  CHECK(FindFolders(other, 5s).empty());
}

}  // namespace
}  // namespace ssi
