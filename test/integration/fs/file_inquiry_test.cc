#include "fs/shared/file_inquiry.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "fs/shared/answer_question.h"
#include "integration/fs/two_nodes.h"
#include "support/child.h"

namespace ssi {
namespace {

namespace fs = std::filesystem;
using test::AskAcross;
using test::Bind;
using test::NoMounts;

constexpr FileNeed kWritten{AskedFile::SAME, R_OK | W_OK};
constexpr FileNeed kRead{AskedFile::CONTENTS, R_OK};
constexpr FileNeed kDirectory{AskedFile::SAME, W_OK | X_OK};

void Write(const std::string& path, const std::string& text) {
  std::ofstream(path) << text;
}

// Two files with one name, and a directory for each, of which the second node
// has `other` where the first has `shown`.
struct TwoDirectories {
  test::TemporaryDirectory directory;
  std::string shown = directory.path() + "/shown";
  std::string other = directory.path() + "/other";
  std::string file = shown + "/file";

  TwoDirectories() {
    fs::create_directory(shown);
    fs::create_directory(other);
  }
  [[nodiscard]] std::string Ask(const FileNeed& need) const {
    return AskAcross(
        NoMounts, [this] { return Bind(other, shown); },
        [&] {
          return FileInquiry::Needs{{file, need}};
        });
  }
};

TEST_CASE("a node sees the files in a shared directory") {
  test::SkipWithoutMounts();
  test::TemporaryDirectory directory;
  const std::string odd = directory.path() + "/\xff odd\nname";
  Write(directory.path() + "/written", "1");
  Write(odd, "2");
  CHECK(AskAcross(NoMounts, NoMounts, [&] {
          return FileInquiry::Needs{{directory.path(), kDirectory},
                                    {directory.path() + "/written", kWritten},
                                    {odd, kRead},
                                    {odd + "gone", kWritten},
                                    {"/dev/null", {AskedFile::THERE, W_OK}}};
        }) == "");
  // What proved it is gone, too.
  CHECK(std::distance(fs::directory_iterator(directory.path()), {}) == 2);
}

TEST_CASE("a directory mounted at another path is recognised as the same") {
  test::SkipWithoutMounts();
  test::TemporaryDirectory directory;
  const std::string here = directory.path() + "/here";
  const std::string there = directory.path() + "/there";
  fs::create_directories(here);
  fs::create_directories(there);
  Write(there + "/file", "1");
  auto show = [&] {
    return Bind(there, here);
  };
  CHECK(AskAcross(show, show, [&] {
          return FileInquiry::Needs{{here + "/file", kWritten}};
        }) == "");
}

// As a server's disk, of which it gives the others one directory.
TEST_CASE("a node sees a directory without its parents") {
  test::SkipWithoutMounts();
  test::TemporaryDirectory directory;
  test::TemporaryDirectory aside;
  const std::string shared = directory.path() + "/shared";
  fs::create_directory(shared);
  Write(shared + "/file", "1");
  auto show = [&] {
    return Bind(shared, aside.path()) && test::MountMemory(directory.path()) &&
           fs::create_directory(shared) && Bind(aside.path(), shared);
  };
  CHECK(AskAcross(NoMounts, show, [&] {
          return FileInquiry::Needs{{shared + "/file", kWritten}};
        }) == "");
}

TEST_CASE("a directory with the same path can be a different one") {
  test::SkipWithoutMounts();
  TwoDirectories two;
  Write(two.file, "text");
  CHECK(two.Ask(kWritten) == "MISSING " + two.file + "\n");
  CHECK(two.Ask(kRead) == "MISSING " + two.file + "\n");

  Write(two.other + "/file", "text");
  CHECK(two.Ask(kWritten) == "OTHER " + two.file + "\n");
  CHECK(two.Ask(kRead) == "");

  Write(two.other + "/file", "test");
  CHECK(two.Ask(kRead) == "OTHER " + two.file + "\n");
  fs::remove(two.other + "/file");
  fs::create_directory(two.other + "/file");
  CHECK(two.Ask({AskedFile::THERE, 0}) == "OTHER " + two.file + "\n");
}

TEST_CASE("a file removed during the inquiry is not reported as missing") {
  constexpr std::chrono::seconds kLimit{10};
  const TwoDirectories two;
  Write(two.file, "text");
  auto inquiry = FileInquiry::Begin({{two.file, kWritten}}, kLimit);
  REQUIRE(inquiry);
  fs::remove(two.file);
  auto answer = AnswerFileQuestion(inquiry->question(), kLimit);
  REQUIRE(answer);
  CHECK(answer->files(0).state() == SeenFile::MISSING);
  CHECK(inquiry->FindUnseen(*answer, kLimit).value().empty());
}

// The disks of copied machines: all numbers and times of what is on them are
// equal.
TEST_CASE("a cloned disk counts as a different one") {
  test::SkipWithoutMounts();
  test::TemporaryDirectory directory;
  const std::string file = directory.path() + "/file";
  auto copy = [&] {
    const timespec then{1'700'000'000, 5};
    const std::array times{then, then};
    if (!test::MountMemory(directory.path())) {
      return false;
    }
    Write(file, "text");
    return ::utimensat(AT_FDCWD, file.c_str(), times.data(), 0) == 0;
  };
  CHECK(AskAcross(copy, copy, [&] {
          return FileInquiry::Needs{{file, kWritten}};
        }) == "OTHER " + file + "\n");
  CHECK(AskAcross(copy, copy, [&] {
          return FileInquiry::Needs{{file, kRead}};
        }) == "");

  // Nor is it proved where nothing can be written.
  auto copy_to_read = [&] {
    return copy() && ::mount(nullptr, directory.path().c_str(), nullptr,
                             MS_REMOUNT | MS_RDONLY, nullptr) == 0;
  };
  CHECK(AskAcross(copy_to_read, copy_to_read, [&] {
          return FileInquiry::Needs{{file, {AskedFile::SAME, R_OK}}};
        }) == "UNPROVEN " + file + "\n");
}

TEST_CASE("a file that a job writes must not be read-only on the target") {
  test::SkipWithoutMounts();
  test::TemporaryDirectory directory;
  const std::string file = directory.path() + "/file";
  Write(file, "text");
  auto read_only = [&] {
    return Bind(directory.path(), directory.path(), MS_RDONLY);
  };
  auto ask = [&](const test::Mounts& asker, const FileNeed& need) {
    return AskAcross(asker, read_only, [&] {
      return FileInquiry::Needs{{file, need}};
    });
  };
  CHECK(ask(NoMounts, kWritten) == "NO_ACCESS " + file + "\n");
  CHECK(ask(NoMounts, kRead) == "");
  // The asker marks another directory of the same disk.
  CHECK(ask(read_only, {AskedFile::SAME, R_OK}) == "");
}

TEST_CASE("ten thousand files take no time") {
  test::SkipWithoutMounts();
  test::TemporaryDirectory directory;
  FileInquiry::Needs needs;
  for (int i = 0; i < 10'000; ++i) {
    const std::string path =
        fmt::format("{}/{}/{}", directory.path(), i % 100, i);
    fs::create_directories(fs::path(path).parent_path());
    Write(path, std::to_string(i));
    needs.emplace(path, i % 2 == 0 ? kRead : kWritten);
  }
  const auto begin = std::chrono::steady_clock::now();
  CHECK(AskAcross(NoMounts, NoMounts, [&] { return needs; }) == "");
  const std::chrono::duration<double> lasted =
      std::chrono::steady_clock::now() - begin;
  INFO(lasted.count() << " s");
  CHECK(lasted.count() < 2 * test::Slowness());
}

}  // namespace
}  // namespace ssi
