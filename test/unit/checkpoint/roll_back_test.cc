#include "checkpoint/files/roll_back.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cstring>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "base/clock.h"
#include "base/unique_fd.h"
#include "checkpoint/files/save_files.h"
#include "support/child.h"
#include "support/without_locks.h"

namespace ssi::checkpoint {
namespace {

// A job's directory with a checkpoint of its files; this process is the job.
class SavedDirectory {
 public:
  SavedDirectory() : store_(*Store::OpenToWrite(directory() + "/checkpoints")) {
    Write("out.log", "one\n");
    Write("removed", "was here");
    log_ = ::open(Path("out.log").c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
    Take(1 << 20);
  }
  ~SavedDirectory() { ::close(log_); }
  SavedDirectory(const SavedDirectory&) = delete;
  SavedDirectory& operator=(const SavedDirectory&) = delete;
  SavedDirectory(SavedDirectory&&) = delete;
  SavedDirectory& operator=(SavedDirectory&&) = delete;

  void Take(std::uint64_t limit) { Take(limit, store_.directory()); }
  void Take(std::uint64_t limit, const std::string& left_out) {
    auto draft = store_.Begin();
    REQUIRE(draft);
    Manifest manifest;
    const HostPid self{::getpid()};
    REQUIRE(SaveFiles(
        {{directory()}, left_out, SystemClock().Real().count(), limit},
        std::span(&self, 1), *draft, manifest));
    REQUIRE(draft->Finish(manifest));
  }
  [[nodiscard]] const std::string& directory() const {
    return temporary_.path();
  }
  [[nodiscard]] std::string Path(const std::string& name) const {
    return directory() + "/" + name;
  }
  void Write(const std::string& name, const std::string& contents) const {
    std::ofstream(Path(name)) << contents;
  }
  [[nodiscard]] std::string Read(const std::string& name) const {
    return test::ReadAllOf(Path(name));
  }
  [[nodiscard]] const Store& store() const { return store_; }
  [[nodiscard]] Manifest manifest() const {
    auto manifest = store_.Read(store_.Numbers()->back());
    REQUIRE(manifest);
    return *manifest;
  }
  [[nodiscard]] std::vector<Difference> Compare() const {
    auto differences = CompareFiles(store_, manifest());
    REQUIRE(differences);
    return *differences;
  }

 private:
  test::TemporaryDirectory temporary_;
  Store store_;
  int log_ = -1;
};

std::uint64_t InodeOf(const std::string& path) {
  struct stat info {};
  REQUIRE(::stat(path.c_str(), &info) == 0);
  return info.st_ino;
}

TEST_CASE("files are as the checkpoint knew them until they are changed") {
  SavedDirectory saved;
  CHECK(saved.Compare().empty());
  saved.Write("out.log", "one\n");  // the same again, later
  CHECK(saved.Compare().empty());
  saved.Write("out.log", "two\n");
  CHECK(saved.Compare().size() == 1);
}

TEST_CASE("a roll-back puts files back and loses nothing") {
  SavedDirectory saved;
  saved.Write("out.log", "one\ntwo\n");
  saved.Write("later", "new");
  std::filesystem::remove(saved.Path("removed"));
  const std::uint64_t inode = InodeOf(saved.Path("out.log"));
  auto differences = saved.Compare();
  REQUIRE(differences.size() == 3);
  auto aside = RollBack(saved.store(), 1, saved.manifest(), differences);
  REQUIRE(aside);
  CHECK(saved.Read("out.log") == "one\n");
  CHECK(InodeOf(saved.Path("out.log")) == inode);
  CHECK(saved.Read("removed") == "was here");
  CHECK_FALSE(std::filesystem::exists(saved.Path("later")));
  CHECK(test::ReadAllOf(*aside + saved.Path("out.log")) == "one\ntwo\n");
  CHECK(test::ReadAllOf(*aside + saved.Path("later")) == "new");
  CHECK(saved.Compare().empty());
}

TEST_CASE("a roll-back gives renamed files without a copy their names back") {
  SavedDirectory saved;
  std::filesystem::create_directory(saved.Path("todo"));
  for (const char* name : {"todo/input", "left", "right", "rotated"}) {
    saved.Write(name, name);
  }
  saved.Take(0);
  auto rename = [&saved](const char* from, const char* to) {
    std::filesystem::rename(saved.Path(from), saved.Path(to));
  };
  rename("todo", "done");
  rename("left", "spare");
  rename("right", "left");
  rename("spare", "right");
  rename("rotated", "rotated.1");
  saved.Write("rotated", "newer");
  REQUIRE(RollBack(saved.store(), 2, saved.manifest(), saved.Compare()));
  for (const char* name : {"todo/input", "left", "right", "rotated"}) {
    CHECK(saved.Read(name) == name);
  }
  CHECK(saved.Compare().empty());
}

TEST_CASE("files and their directory are restored with mode and time") {
  SavedDirectory saved;
  const std::string directory = saved.Path("below");
  std::filesystem::create_directory(directory);
  saved.Write("below/file", "text");
  REQUIRE(::chmod((directory + "/file").c_str(), 0640) == 0);
  REQUIRE(::chmod(directory.c_str(), 0550) == 0);
  auto draft = saved.store().Begin();
  REQUIRE(draft);
  Manifest manifest;
  REQUIRE(SaveFiles({{directory}, "", 0, 1 << 20}, {}, *draft, manifest));
  REQUIRE(draft->Finish(manifest));
  manifest = saved.manifest();
  // As a copy of another node has it.
  const std::string copy = saved.store().PathOf(2) + "/files/0";
  REQUIRE(::chmod(copy.c_str(), 0600) == 0);
  REQUIRE(::utimensat(AT_FDCWD, copy.c_str(), nullptr, 0) == 0);
  REQUIRE(::chmod(directory.c_str(), 0750) == 0);
  std::filesystem::remove_all(directory);

  auto differences = CompareFiles(saved.store(), manifest);
  REQUIRE(differences);
  CHECK(differences->size() == 2);
  REQUIRE(RollBack(saved.store(), 2, manifest, *differences));
  CHECK(saved.Read("below/file") == "text");
  using std::filesystem::perms;
  CHECK(std::filesystem::status(directory + "/file").permissions() ==
        perms{0640});
  CHECK(std::filesystem::status(directory).permissions() == perms{0550});
  CHECK(CompareFiles(saved.store(), manifest)->empty());
  REQUIRE(::chmod(directory.c_str(), 0750) == 0);
}

// Its time does not tell that it was written to.
TEST_CASE("a file that backs shared memory is rolled back without a backup") {
  SavedDirectory saved;
  saved.Write("shared", "then");
  const UniqueFd file = *Open(saved.Path("shared"), O_RDWR);
  void* memory =
      ::mmap(nullptr, 4, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  REQUIRE(memory != MAP_FAILED);
  saved.Take(1 << 20);
  struct stat before {};
  REQUIRE(::fstat(file.get(), &before) == 0);
  std::memcpy(memory, "now!", 4);
  const std::array times = {before.st_atim, before.st_mtim};
  REQUIRE(::futimens(file.get(), times.data()) == 0);
  auto differences = saved.Compare();
  REQUIRE(differences.size() == 1);
  CHECK(differences[0].is_memory);
  differences[0].is_disposable = true;
  auto aside = RollBack(saved.store(), 2, saved.manifest(), differences);
  REQUIRE(aside);
  CHECK(aside->empty());
  CHECK(std::memcmp(memory, "then", 4) == 0);
  ::munmap(memory, 4);
}

TEST_CASE("a file too large to save is named and cannot be rolled back") {
  SavedDirectory saved;
  saved.Write("large", std::string(1 << 20, 'x'));
  saved.Take(1000);
  std::vector<std::string> left_out;
  const Manifest manifest = saved.manifest();
  for (const auto& file : manifest.files()) {
    // This process may have others open for writing, by who has started it.
    if (file.copy() == JobFile::LEFT_OUT &&
        file.path().starts_with(saved.Path(""))) {
      left_out.push_back(file.path());
    }
  }
  // Where blocks can be shared nothing is too large.
  if (!left_out.empty()) {
    CHECK(left_out == std::vector{saved.Path("large")});
    saved.Write("large", "");
    auto differences = saved.Compare();
    REQUIRE(differences.size() == 1);
    CHECK_FALSE(differences[0].can_be_undone);
  }
}

TEST_CASE("checkpoints that a manifest lists are not the job's files") {
  SavedDirectory saved;
  saved.Take(1 << 20, "");
  CHECK(saved.Compare().empty());
}

TEST_CASE("a roll-back notices a quota that is reported late") {
  SavedDirectory saved;
  SECTION("for a backup") {
    saved.Write("out.log", "one\ntwo\n");
  }
  SECTION("for a restored file") {
    std::filesystem::remove(saved.Path("removed"));
  }
  const std::string log = saved.Read("out.log");
  const auto differences = saved.Compare();
  const Manifest manifest = saved.manifest();
  const auto roll_back = [&] {
    return RollBack(saved.store(), 1, manifest, differences);
  };
  const auto failed = test::WithFailingCall(SYS_fsync, EDQUOT, roll_back);
  REQUIRE_FALSE(failed);
  CHECK(failed.error().sys_errno == EDQUOT);
  CHECK(saved.Read("out.log") == log);
  CHECK(saved.Compare().size() == 1);
  REQUIRE(roll_back());
  CHECK(saved.Compare().empty());
}

TEST_CASE("a roll-back keeps the symbolic links that it removes") {
  SavedDirectory saved;
  std::filesystem::create_symlink("run-17", saved.Path("best"));
  const auto aside =
      RollBack(saved.store(), 1, saved.manifest(), saved.Compare());
  REQUIRE(aside);
  CHECK(saved.Compare().empty());
  CHECK(std::filesystem::read_symlink(*aside + saved.Path("best")) == "run-17");
}

}  // namespace
}  // namespace ssi::checkpoint
