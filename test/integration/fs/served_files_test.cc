// Tests network file systems that show changes late or do not answer.
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "integration/fs/late_directory.h"
#include "integration/fs/two_nodes.h"
#include "support/child.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using test::NoMounts;

TEST_CASE("a file system that hangs is named") {
  test::SkipWithoutFuse();
  test::TemporaryDirectory directory;
  const std::string file = directory.path() + "/file";
  std::ofstream(file) << "text";
  auto hangs = [&] {
    return test::MountHanging(directory.path());
  };
  auto needs = [&] {
    return FileInquiry::Needs{{file, {AskedFile::SAME, R_OK}}};
  };
  const std::string at_source = test::AskAcross(hangs, NoMounts, needs, 300ms);
  CHECK_THAT(at_source,
             Contains(directory.path()) && Contains("does not answer"));
  const std::string at_target = test::AskAcross(NoMounts, hangs, needs, 300ms);
  CHECK_THAT(at_target,
             Contains(directory.path()) && Contains("does not answer"));
}

TEST_CASE("a file system may show a new file late, and under another inode") {
  test::SkipWithoutFuse();
  test::TemporaryDirectory directory;
  const std::string backing = directory.path() + "/backing";
  const std::string shown = directory.path() + "/shown";
  std::filesystem::create_directory(backing);
  std::filesystem::create_directory(shown);
  std::ofstream(backing + "/file") << "text";
  CHECK(
      test::AskAcross([&] { return test::Bind(backing, shown); },
                      [&] { return test::MountLate(backing, shown, 700ms); },
                      [&] {
                        return FileInquiry::Needs{
                            {shown + "/file", {AskedFile::SAME, R_OK | W_OK}}};
                      }) == "");
}

}  // namespace
}  // namespace ssi
