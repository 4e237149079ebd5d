#include "process/procfs/proc_files.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"
#include "process/procfs/fd_info.h"

namespace ssi {
namespace {

TEST_CASE("the lists of /proc are sorted and include fd 0") {
  const HostPid self{::getpid()};
  const UniqueFd input(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  REQUIRE(::dup2(input.get(), STDIN_FILENO) == STDIN_FILENO);
  const auto links = FdLinksOf(self);
  REQUIRE(links);
  CHECK(links->front().fd == STDIN_FILENO);
  CHECK(links->front().target == "/dev/null");
  CHECK(std::ranges::is_sorted(DescriptorsOf(self)));
  CHECK(std::ranges::is_sorted(AllProcesses()));
  CHECK(std::ranges::count(AllProcesses(), self) == 1);
  CHECK_FALSE(FdLinksOf(HostPid{0}));
}

TEST_CASE("fdinfo shows the access mode, offset and locks of a file") {
  const HostPid self{::getpid()};
  const UniqueFd file = *MakeMemFd("fd-info");
  REQUIRE(::write(file.get(), "abc", 3) == 3);
  const FdInfo info = FdInfo::Read(self, file.get());
  CHECK((info.IsOpen() && info.IsReadable() && info.IsWritable()));
  CHECK(info.position == 3);
  CHECK_FALSE(info.HasLock());
  REQUIRE(::flock(file.get(), LOCK_EX) == 0);
  CHECK(FdInfo::ReadOwn(file.get()).HasLock());
  CHECK_FALSE(FdInfo::ReadOwn(file.get()).HasLease());

  const UniqueFd path = *Open(FdPath(self, file.get()), O_PATH);
  CHECK_FALSE(FdInfo::Read(self, path.get()).IsReadable());
  const FdInfo closed = FdInfo::Read(self, path.get() + 100);
  CHECK_FALSE((closed.IsOpen() || closed.IsReadable() || closed.IsWritable()));
}

}  // namespace
}  // namespace ssi
