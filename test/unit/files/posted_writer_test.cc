#include "files/home/posted_writer.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

// Else the fsync that comes next would be made, and say that all is well.
TEST_CASE("a writer is not idle before its failure has been heard") {
  Loop loop;
  int heard = 0;
  PostedWriter::Hooks hooks;
  hooks.failed = [&heard](int, int error, std::size_t) {
    heard = error;
  };
  PostedWriter writer(loop, hooks);
  const std::array<std::byte, 1> data{};
  auto full = Open("/dev/full", O_WRONLY);
  auto pipe = MakePipe();
  REQUIRE((full && pipe));
  writer.Write(*std::move(full), 3, std::nullopt, data);
  // Its end is closed when the writer is done with both.
  writer.Write(std::move(pipe->in), 4, std::nullopt, data);
  for (char byte = 0; ::read(pipe->out.get(), &byte, 1) == 1;) {
  }
  CHECK_FALSE(writer.Idle());
  loop.poll();
  CHECK(heard == ENOSPC);
  CHECK(writer.Idle());
}

}  // namespace
}  // namespace ssi
