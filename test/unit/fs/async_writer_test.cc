#include "fs/home/async_writer.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <vector>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi {
namespace {

// Else the fsync that comes next would be made, and say that all is well.
TEST_CASE("a writer is not idle until its failure has been reported") {
  Loop loop;
  int heard = 0;
  AsyncWriter::Hooks hooks;
  hooks.failed = [&heard](int, int error, std::size_t) {
    heard = error;
  };
  auto pipe = MakePipe();
  REQUIRE(pipe);
  hooks.file = [&pipe](int number) -> Result<UniqueFd> {
    return number == 3 ? Open("/dev/full", O_WRONLY) : std::move(pipe->in);
  };
  AsyncWriter writer(loop, hooks);
  const std::array<std::byte, 1> data{};
  writer.Write(3, std::nullopt, data);
  // Its end is closed when the writer is done with both.
  writer.Write(4, std::nullopt, data);
  for (char byte = 0; ::read(pipe->out.get(), &byte, 1) == 1;) {
  }
  const auto is_idle = [&writer] {
    return writer.Idle();
  };
  CHECK_FALSE(test::Eventually(is_idle, std::chrono::milliseconds(50)));
  loop.poll();
  CHECK(heard == ENOSPC);
  CHECK(test::Eventually(is_idle, std::chrono::seconds(10)));
}

std::size_t ReadToEnd(const UniqueFd& from) {
  std::size_t all = 0;
  std::array<char, 4096> some{};
  for (ssize_t n = 0; (n = ::read(from.get(), some.data(), some.size())) > 0;) {
    all += static_cast<std::size_t>(n);
  }
  return all;
}

TEST_CASE("writes that wait for a slow file share one descriptor") {
  Loop loop;
  auto pipe = MakePipe();
  REQUIRE(pipe);
  int taken = 0;
  AsyncWriter::Hooks hooks;
  hooks.file = [&](int) -> Result<UniqueFd> {
    ++taken;
    return std::move(pipe->in);
  };
  AsyncWriter writer(loop, hooks);
  const std::vector<std::byte> more_than_it_takes(1 << 17);
  for (int i = 0; i < 20; ++i) {
    writer.Write(3, std::nullopt, more_than_it_takes);
  }
  CHECK(taken == 1);
  CHECK(ReadToEnd(pipe->out) == 20 * more_than_it_takes.size());
}

TEST_CASE("nothing is written after a write that had no descriptor") {
  Loop loop;
  auto pipe = MakePipe();
  REQUIRE(pipe);
  int taken = 0;
  std::size_t lost = 0;
  AsyncWriter::Hooks hooks;
  hooks.file = [&](int) -> Result<UniqueFd> {
    if (++taken == 1) {
      return FailErrno(EMFILE, "pidfd_getfd");
    }
    return std::move(pipe->in);
  };
  hooks.failed = [&lost](int, int error, std::size_t bytes) {
    CHECK(error == EMFILE);
    lost += bytes;
  };
  hooks.idle = [&loop] {
    loop.stop();
  };
  AsyncWriter writer(loop, hooks);
  const Loop::Work busy(loop);
  const std::array<std::byte, 5> data{};
  for (int i = 0; i < 2; ++i) {
    writer.Write(3, std::nullopt, data);
    writer.WhenIdle();
    loop.restart();
    loop.run();
  }
  CHECK(lost == 10);
  REQUIRE(taken == 2);
  CHECK(ReadToEnd(pipe->out) == 0);
}

}  // namespace
}  // namespace ssi
