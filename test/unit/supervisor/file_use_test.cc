#include "supervisor/file_use.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <algorithm>

#include <catch2/catch.hpp>

#include "supervisor/call_table.h"

namespace ssi::supervisor {
namespace {

TEST_CASE("each row with a descriptor or a path says what it does with it") {
  for (const CallRow& row : AllCalls()) {
    INFO(row.name);
    const bool has_file = std::ranges::any_of(row.args, [](const Arg& arg) {
      return arg.kind == ArgKind::kFd || arg.kind == ArgKind::kDirFd ||
             arg.kind == ArgKind::kPath;
    });
    CHECK((!has_file || row.files != FileUse::kNone));
    CHECK((!IsDataCall(row.files) || row.args[0].kind == ArgKind::kFd));
  }
}

TEST_CASE("calls are classified by their use of open files") {
  CHECK(FileCallOf(SYS_read, {5}).number == 5);
  CHECK(FileCallOf(SYS_pwrite64).is_plain);
  CHECK_FALSE(FileCallOf(SYS_writev).is_plain);
  CHECK(FileCallOf(SYS_sendfile, {4, 9}).other == 9);
  CHECK(FileCallOf(SYS_copy_file_range, {4, 0, 9}).other == 9);
  CHECK(FileCallOf(SYS_dup2, {4, 9}).other == 9);
  CHECK(FileCallOf(SYS_dup, {4, 9}).other == -1);
  CHECK(FileCallOf(SYS_pidfd_getfd, {4, 9}).number == 9);
  CHECK(FileCallOf(SYS_openat2, {4, 4096}).path == 4096);
  CHECK(FileCallOf(SYS_mmap, {0, 1, 1, MAP_PRIVATE, 6}).itself == 6);
  CHECK(FileCallOf(SYS_mmap, {0, 1, 1, MAP_ANONYMOUS, 6}).itself == -1);
  CHECK(FileCallOf(SYS_fcntl, {4, F_DUPFD, 9}).use == FileUse::kCopies);
  CHECK(FileCallOf(SYS_fcntl, {4, F_DUPFD, 9}).other == -1);
  CHECK(FileCallOf(SYS_fcntl, {4, F_SETLK}).use == FileUse::kControls);
  CHECK(FileCallOf(SYS_fcntl, {4, F_GETFL}).use == FileUse::kAtHome);
  CHECK(FileCallOf(SYS_fcntl, {4, F_SETLEASE, F_RDLCK}).use ==
        FileUse::kLeases);
  CHECK(FileCallOf(SYS_fcntl, {4, F_SETLEASE, F_UNLCK}).use ==
        FileUse::kAtHome);
}

TEST_CASE("a range of descriptors can be all, and none") {
  const FileCall all = FileCallOf(SYS_close_range, {3, ~0U, 0});
  CHECK(all.use == FileUse::kCloses);
  CHECK(all.number == 3);
  CHECK(all.other == kFdUpperBound);
  CHECK(FileCallOf(SYS_close_range, {5, 4, 0}).use == FileUse::kNone);
}

TEST_CASE("only calls that set RLIMIT_FSIZE count as file size limits") {
  CHECK(FileCallOf(SYS_setrlimit, {RLIMIT_FSIZE, 1}).use == FileUse::kLimits);
  CHECK(FileCallOf(SYS_prlimit64, {0, RLIMIT_FSIZE, 1}).use ==
        FileUse::kLimits);
  CHECK(FileCallOf(SYS_prlimit64, {0, RLIMIT_FSIZE, 0}).use == FileUse::kNone);
  CHECK(FileCallOf(SYS_prlimit64, {0, RLIMIT_NOFILE, 1}).use == FileUse::kNone);
}

TEST_CASE("an *at form passes each argument on, to one of the same kind") {
  for (const AtForm& form : AllAtForms()) {
    const CallRow& older = *FindCall(form.nr);
    const CallRow& at = *FindCall(form.at_nr);
    INFO(older.name << " as " << at.name);
    CHECK(older.files == at.files);
    CHECK(at.Has(kOnFastPath));
    const CallArgs given = {10, 11, 12, 13, 14, 15};
    CallArgs converted{};
    CHECK(form.Convert(given.data(), converted.data()) == form.at_nr);
    std::size_t passed = 0;
    for (std::size_t i = 0; i < converted.size(); ++i) {
      const ArgKind kind = at.args.at(i).kind;
      const std::uint64_t value = converted.at(i);
      if (value == given.at(passed)) {
        CHECK(kind == older.args.at(passed++).kind);
      } else {
        CHECK((static_cast<int>(value) == AT_FDCWD) ==
              (kind == ArgKind::kDirFd));
      }
    }
    CHECK(older.args.at(passed).kind == ArgKind::kNone);
  }
}

}  // namespace
}  // namespace ssi::supervisor
