#include "fs/mount/file_calls.h"

#include <cerrno>
#include <filesystem>

#include <catch2/catch.hpp>

namespace ssi::mfs {
namespace {

TEST_CASE("a handle from a previous file host names no file") {
  wire::FileCall opening;
  opening.set_what(wire::FileCall::OPEN);
  opening.set_path(std::filesystem::canonical("/proc/self/exe"));
  FileCalls previous;
  FileCalls current;
  wire::FileCall reading;
  reading.set_what(wire::FileCall::READ);
  reading.set_size(4);

  reading.set_file(current.Make(opening).file());
  CHECK(current.Make(reading).data() == "\177ELF");
  reading.set_file(previous.Make(opening).file());
  CHECK(current.Make(reading).error() == EBADF);
}

}  // namespace
}  // namespace ssi::mfs
