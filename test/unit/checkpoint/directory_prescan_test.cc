// Tests that a scan made before the job stops, once updated, equals a full scan
// made afterwards.
#include "checkpoint/files/directory_prescan.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <random>

#include <catch2/catch.hpp>

#include "support/child.h"
#include "support/seed.h"

namespace ssi::checkpoint {
namespace {

namespace fs = std::filesystem;

void Append(const std::string& path, const std::string& text) {
  std::ofstream(path, std::ios::app) << text;
}

std::string Text(const DirectoryContents& contents) {
  std::string text;
  for (const auto& [path, file] : contents.files) {
    text +=
        fmt::format("{} {} {} {} {:o} {}\n", path, file.size, file.modified_at,
                    file.changed_at, file.mode, file.has_other_paths);
  }
  for (const auto& [path, entry] : contents.others) {
    text += fmt::format("{} {:o} {}\n", path, entry.mode(), entry.target());
  }
  return text;
}

// A directory with some files, that was looked through.
struct Looked {
  test::TemporaryDirectory temporary;
  std::string directory = temporary.path() + "/work";
  std::string left_out = directory + "/checkpoints";
  std::optional<DirectoryPrescan> look;

  Looked() {
    for (const char* below : {"/a/b/c", "/a/d", "/checkpoints"}) {
      fs::create_directories(directory + below);
    }
    for (const char* name : {"/top", "/a/one", "/a/b/two", "/a/b/c/three"}) {
      Append(directory + name, "text");
    }
    look.emplace(std::vector{directory}, left_out);
  }
  void Check() {
    auto found = look->Finish();
    auto now = ScanDirectories({directory}, left_out);
    REQUIRE((found && now));
    CHECK(Text(*found) == Text(*now));
  }
};

TEST_CASE("nothing has changed since an early scan") {
  Looked looked;
  looked.Check();
}

TEST_CASE("a file changes after an early scan") {
  Looked looked;
  const std::string file = looked.directory + "/a/b/two";
  SECTION("it was written") {
    Append(file, "more");
  }
  SECTION("it got its old time back") {
    struct stat info {};
    REQUIRE(::stat(file.c_str(), &info) == 0);
    Append(file, "more");
    const std::array times{info.st_atim, info.st_mtim};
    REQUIRE(::utimensat(AT_FDCWD, file.c_str(), times.data(), 0) == 0);
  }
  SECTION("another one was renamed into its place") {
    Append(looked.directory + "/new", "other");
    fs::rename(looked.directory + "/new", file);
  }
  SECTION("it was removed") {
    fs::remove(file);
  }
  SECTION("it was written by a name outside") {
    fs::create_hard_link(file, looked.temporary.path() + "/link");
    looked.look.emplace(std::vector{looked.directory}, looked.left_out);
    Append(looked.temporary.path() + "/link", "more");
  }
  SECTION("it got another name, and was written by that") {
    fs::create_hard_link(file, looked.directory + "/link");
    Append(looked.directory + "/link", "more");
  }
  SECTION("it was written as memory") {
    const int fd = ::open(file.c_str(), O_RDWR | O_CLOEXEC);
    void* memory = ::mmap(nullptr, 4, PROT_WRITE, MAP_SHARED, fd, 0);
    ::close(fd);
    REQUIRE(memory != MAP_FAILED);
    *static_cast<char*>(memory) = 'T';
    ::munmap(memory, 4);
  }
  SECTION("its owner still has it open") {
    std::ofstream out(file);
    out << "other text" << std::flush;
    looked.Check();
    return;
  }
  looked.Check();
}

TEST_CASE("a directory changes after an early scan") {
  Looked looked;
  const std::string directory = looked.directory + "/a/b";
  SECTION("it was moved, and written to there") {
    fs::rename(directory, looked.directory + "/moved");
    Append(looked.directory + "/moved/c/three", "more");
  }
  SECTION("it was moved away") {
    fs::rename(directory, looked.temporary.path() + "/gone");
    Append(looked.temporary.path() + "/gone/c/three", "more");
  }
  SECTION("a link took its place") {
    fs::rename(directory, looked.directory + "/moved");
    Append(looked.directory + "/moved/two", "more");
    fs::create_symlink(looked.directory + "/moved", directory);
  }
  SECTION("it was made anew") {
    fs::remove_all(directory);
    fs::create_directories(directory + "/new/below");
    Append(directory + "/new/below/file", "text");
  }
  SECTION("the job's folder is another one") {
    fs::rename(looked.directory, looked.temporary.path() + "/old");
    fs::create_directory(looked.directory);
    Append(looked.directory + "/file", "text");
  }
  SECTION("only what does not count was changed") {
    Append(looked.left_out + "/1", "text");
    Append(looked.directory + "/.ssi-mark-x", "text");
  }
  looked.Check();
}

TEST_CASE("the kernel's event queue overflows after an early scan") {
  Looked looked;
  const int one =
      ::open((looked.directory + "/top").c_str(), O_WRONLY | O_CLOEXEC);
  const int other =
      ::open((looked.directory + "/a/one").c_str(), O_WRONLY | O_CLOEXEC);
  for (int i = 0; i < 20'000; ++i) {
    REQUIRE(::write(i % 2 == 0 ? one : other, "x", 1) == 1);
  }
  ::close(one);
  ::close(other);
  looked.Check();
}

// Of a few names, so that they meet.
TEST_CASE("random changes after an early scan") {
  const unsigned seed = test::TestSeed();
  std::mt19937 random(seed);
  for (int round = 0; round < 20; ++round) {
    Looked looked;
    auto path = [&] {
      constexpr std::array kNames = {"/a", "/top", "/x", "/b"};
      std::string one = looked.directory;
      for (auto depth = random() % 3 + 1; depth > 0; --depth) {
        one += kNames[random() % kNames.size()];
      }
      return one;
    };
    for (int step = 0; step < 20; ++step) {
      std::error_code ignored;
      switch (random() % 6) {
        case 0:
          fs::create_directory(path(), ignored);
          break;
        case 1:
          fs::remove_all(path(), ignored);
          break;
        case 2:
          fs::create_symlink(path(), path(), ignored);
          break;
        case 3:
          fs::permissions(path(), static_cast<fs::perms>(0700 + random() % 8),
                          ignored);
          break;
        case 4:
          Append(path(), "more");
          break;
        default:
          fs::rename(path(), path(), ignored);
      }
    }
    looked.Check();
  }
}

}  // namespace
}  // namespace ssi::checkpoint
