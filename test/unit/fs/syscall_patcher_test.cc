#include "fs/fast_path/syscall_patcher.h"

#include <sys/syscall.h>

#include <string_view>

#include <catch2/catch.hpp>

namespace ssi::fast_path {
namespace {

using namespace std::string_view_literals;

// 0: it has none.
std::size_t SizeOfShape(std::string_view before, int number,
                        std::string_view behind = "") {
  std::vector<std::uint8_t> code(8, 0x90);
  code.insert(code.end(), before.begin(), before.end());
  const std::size_t at = code.size();
  code.insert(code.end(), {0x0f, 0x05});
  code.insert(code.end(), behind.begin(), behind.end());
  return MatchPattern(code, at, number).value_or(PatchPattern{}).size;
}

TEST_CASE("the instruction before a call is known by its bytes") {
  CHECK(SizeOfShape("\xb8\x06\x01\0\0"sv, SYS_newfstatat) == 5);
  CHECK(SizeOfShape("\xb8\x06\x01\0\0"sv, SYS_openat) == 0);
  CHECK(SizeOfShape("\x48\x8b\x44\x24\x18"sv, SYS_read) == 5);  // glibc 2.41
  CHECK(SizeOfShape("\x4c\x89\x5c\x24\x08"sv, SYS_read) == 5);  // and musl
  const auto padding = "\x77\x5b\xc3\x0f\x1f\x44\0\0"sv;
  CHECK(SizeOfShape("\x31\xc0"sv, SYS_read, padding) == 2);
  CHECK(SizeOfShape("\x31\xc0"sv, SYS_read, "\xc3\x90") == 0);
  CHECK(SizeOfShape("\x44\x89\xc0"sv, SYS_read, padding) == 0);
}

TEST_CASE("the end of a longer instruction is not taken for one") {
  CHECK(SizeOfShape("\x41\xb8\x01\0\0\0"sv, SYS_write) == 0);      // to r8d
  CHECK(SizeOfShape("\xc7\x45\xb8\x01\0\0\0"sv, SYS_write) == 0);  // the stack
  CHECK(SizeOfShape("\xc7\x44\x24\xb8\x01\0\0\0"sv, SYS_write) == 0);
  CHECK(SizeOfShape("\x45\x31\xc0"sv, SYS_read, "\xc3\x0f\x1f\x44\0\0"sv) == 0);
}

}  // namespace
}  // namespace ssi::fast_path
