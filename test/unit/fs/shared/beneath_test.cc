#include "fs/shared/beneath.h"

#include <fcntl.h>

#include <cerrno>
#include <filesystem>
#include <memory>

#include <catch2/catch.hpp>

#include "base/files.h"
#include "support/child.h"

namespace ssi {
namespace {

int ErrorOf(const Result<UniqueFd>& opened) {
  return opened ? 0 : opened.error().sys_errno;
}

TEST_CASE("paths resolve as long as they stay beneath the directory") {
  const test::TemporaryDirectory directory;
  const std::filesystem::path in = directory.path() + "/in";
  std::filesystem::create_directories(in / "a/b");
  std::filesystem::create_symlink("a", in / "down");
  std::filesystem::create_symlink("..", in / "up");
  std::filesystem::create_symlink(in / "a", in / "whole");
  REQUIRE(WriteFileAtomically(in / "a/file", "text", 0600));
  auto opened = Open(in, O_PATH | O_DIRECTORY);
  REQUIRE(opened);
  const auto from = std::make_shared<const UniqueFd>(*std::move(opened));
  auto find = [&from](const std::string& path, int flags = O_PATH) {
    return OpenBeneath({from, path}, flags);
  };

  CHECK(find("a/../down/file"));
  CHECK(find("up", O_PATH | O_NOFOLLOW));
  CHECK(ErrorOf(find("a/none")) == ENOENT);
  CHECK(ErrorOf(find("a/file/c")) == ENOTDIR);
  CHECK(ErrorOf(find("a", O_WRONLY)) == EISDIR);
  for (const char* out : {"..", "up", "up/in/a", "whole", "a/../../in"}) {
    INFO(out);
    auto found = find(out);
    REQUIRE_FALSE(found);
    CHECK(found.error().code == ErrorCode::kUnsupported);
  }
  // What is not there may only have another name by now.
  const auto old = OpenBeneath({from, "a/none", true}, O_PATH);
  CHECK(old.error().code == ErrorCode::kUnsupported);

  const auto name = OpenParent({from, "down/new"});
  REQUIRE(name);
  CHECK(name->name == "new");
  CHECK(OpenAt(name->directory.get(), "file", O_RDONLY));
  for (const char* none : {"a/", "a/..", ".", "up/new"}) {
    INFO(none);
    CHECK_FALSE(OpenParent({from, none}));
  }
}

}  // namespace
}  // namespace ssi
