// Which locks on shared files a task may give up while it is saved.
#include "checkpoint/files/lock_purpose.h"

#include <fstream>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::checkpoint {
namespace {

constexpr const char* kExclusive = "FLOCK  ADVISORY  WRITE 7 fe:00:12 0 EOF";

// A large file that the task writes.
LockedFile LockedOutput(const std::string& lock,
                        const std::string& flags = "02") {
  return {.path = "/data/file",
          .fd = FdInfo::Parse("pos:\t0\nflags:\t" + flags +
                              "\nmnt_id:\t1\nlock:\t1: " + lock + "\n"),
          .size = 1 << 20,
          .is_modified = true};
}

TEST_CASE("an exclusive lock may be given up only on the task's output") {
  for (const char* lock :
       {kExclusive, "POSIX  ADVISORY  WRITE 7 fe:00:12 0 EOF",
        "OFDLCK ADVISORY  WRITE -1 fe:00:12 0 9"}) {
    INFO(lock);
    const LockedFile output = LockedOutput(lock);
    CHECK(PurposeOfLock(output) == LockPurpose::kOwnContents);
    LockedFile empty = output;
    empty.size = 0;
    CHECK(PurposeOfLock(empty) == LockPurpose::kUnknown);
    LockedFile pid_file = output;
    pid_file.size = 6;
    CHECK(PurposeOfLock(pid_file) == LockPurpose::kUnknown);
    LockedFile old = output;
    old.is_modified = false;
    CHECK(PurposeOfLock(old) == LockPurpose::kUnknown);
    const LockedFile read_only = LockedOutput(lock, "00");
    CHECK(PurposeOfLock(read_only) == LockPurpose::kUnknown);
  }
}

TEST_CASE("some locks guard their file even if the task has not changed it") {
  const auto purpose_of = [](LockedFile file) {
    file.size = 96;
    file.is_modified = false;
    return PurposeOfLock(file);
  };
  CHECK(purpose_of(LockedOutput("FLOCK  ADVISORY  READ 7 fe:00:12 0 EOF")) ==
        LockPurpose::kOwnContents);
  CHECK(purpose_of(LockedOutput("LEASE  ACTIVE    WRITE 7 fe:00:12 0 EOF")) ==
        LockPurpose::kOwnContents);
  CHECK(purpose_of(LockedOutput(
            "POSIX  ADVISORY  WRITE 7 fe:00:12 1073741824 1073742335")) ==
        LockPurpose::kSqlite);
  LockedFile index = LockedOutput("POSIX  ADVISORY  WRITE 7 fe:00:12 120 120");
  index.path += "-shm";
  CHECK(purpose_of(index) == LockPurpose::kOwnContents);
  LockedFile hdf5 = LockedOutput(kExclusive);
  hdf5.is_hdf5 = true;
  CHECK(purpose_of(hdf5) == LockPurpose::kOwnContents);
}

TEST_CASE("an HDF5 file is known by its first bytes") {
  const test::TemporaryDirectory directory;
  const std::string path = directory.path() + "/file";
  CHECK(!HasHdf5Signature(path));
  std::ofstream(path) << "HDF5 is not in here";
  CHECK(!HasHdf5Signature(path));
  std::ofstream(path) << "\211HDF\r\n\032\n and more";
  CHECK(HasHdf5Signature(path));
}

}  // namespace
}  // namespace ssi::checkpoint
