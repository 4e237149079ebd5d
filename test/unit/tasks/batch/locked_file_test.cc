// What follows a lost lock. test/vms/cases/nfs-lost-locks loses a real one.
#include "tasks/batch/locked_file.h"

#include <fcntl.h>
#include <sys/file.h>

#include <fstream>

#include <catch2/catch.hpp>

#include "base/files.h"
#include "base/unique_fd.h"
#include "support/child.h"

namespace ssi::batch {
namespace {

struct TornFile {
  TornFile() { std::ofstream(path) << "one\ntw"; }
  [[nodiscard]] Status Rewrite() const {
    return RelockAndRewrite(file.get(), path, 4, "two\nthree\n");
  }
  [[nodiscard]] UniqueFd OpenAgain() const {
    return Open(path, O_WRONLY | O_CREAT | O_APPEND, 0600).value();
  }
  test::TemporaryDirectory directory;
  std::string path = directory.path() + "/file";
  UniqueFd file = OpenAgain();
};

TEST_CASE_METHOD(TornFile, "a file is completed and locked again") {
  REQUIRE(LockPatiently(file.get()) == 0);
  REQUIRE(Rewrite());
  REQUIRE(WriteAll(file.get(), "four\n", 5));
  CHECK(test::ReadAllOf(path) == "one\ntwo\nthree\nfour\n");
  CHECK(::flock(OpenAgain().get(), LOCK_EX | LOCK_NB) != 0);
}

TEST_CASE_METHOD(TornFile, "a file that another process has taken is kept") {
  const UniqueFd other = OpenAgain();
  SECTION("locked") {
    REQUIRE(LockPatiently(other.get()) == 0);
  }
  SECTION("replaced") {
    REQUIRE(WriteFileAtomically(path, "one\ntw", 0600));
  }
  SECTION("extended") {
    REQUIRE(WriteAll(other.get(), "o\nthree\nfour\n", 13));
  }
  SECTION("emptied") {
    std::ofstream(path) << "";
  }
  const std::string before = test::ReadAllOf(path);
  CHECK_FALSE(Rewrite());
  CHECK_FALSE(WriteAll(file.get(), "more\n", 5));
  CHECK(test::ReadAllOf(path) == before);
}

}  // namespace
}  // namespace ssi::batch
