#include "deputy/calls/call_descriptor.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"
#include "support/child.h"

namespace ssi {
namespace {

std::uint8_t FlagsOfWrite(int nr, const UniqueFd& fd, std::int64_t written) {
  supervisor::LaidOutCall call;
  call.nr = nr;
  call.args[0] = static_cast<std::uint64_t>(fd.get());
  call.buffer_count = 1;
  call.buffers[0].length = 16;
  return ReplyFlagsOf(HostPid{::getpid()}, call, written);
}

TEST_CASE("a short write is final for a file, but not for a pipe",
          "[call_descriptor]") {
  const int nr = GENERATE(SYS_write, SYS_writev);
  const test::TemporaryDirectory directory;
  const UniqueFd file(::open((directory.path() + "/file").c_str(),
                             O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  CHECK(FlagsOfWrite(nr, file, 10) == supervisor::kRegularFile);

  std::array<int, 2> ends{};
  REQUIRE(::pipe2(ends.data(), O_CLOEXEC) == 0);
  const UniqueFd reader(ends[0]);
  const UniqueFd writer(ends[1]);
  CHECK(FlagsOfWrite(nr, writer, 10) == supervisor::kNoReplyFlags);
}

}  // namespace
}  // namespace ssi
