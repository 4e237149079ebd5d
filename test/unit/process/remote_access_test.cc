#include "process/tracing/remote_access.h"

#include <vector>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

std::size_t LengthOf(std::vector<std::uint8_t> code) {
  const std::size_t length = LengthOfRemoteAccess(code);
  code.pop_back();
  CHECK(LengthOfRemoteAccess(code) == 0);  // nothing is read behind the end
  return length;
}

TEST_CASE("the length of an instruction with one memory operand is decoded") {
  CHECK(LengthOf({0x8b, 0x07}) == 2);                    // mov (%rdi),%eax
  CHECK(LengthOf({0xf0, 0x48, 0x0f, 0xb1, 0x17}) == 5);  // lock cmpxchg
  CHECK(LengthOf({0x41, 0x8b, 0x04, 0x24}) == 4);        // mov (%r12),%eax
  CHECK(LengthOf({0x66, 0xc7, 0x47, 0x08, 1, 2}) == 6);  // movw $,8(%rdi)
  CHECK(LengthOf({0x48, 0x81, 0xa7, 0, 1, 0, 0, 1, 2, 3, 4}) == 11);  // andq
}

TEST_CASE("no other instruction qualifies for remote access") {
  CHECK(LengthOf({0x8b, 0xc7}) == 0);              // registers alone
  CHECK(LengthOf({0x8b, 0x05, 0, 0, 0, 0}) == 0);  // by its own place
  CHECK(LengthOf({0x8b, 0x04, 0x24}) == 0);        // (%rsp)
  CHECK(LengthOf({0x48, 0x8b, 0x27}) == 0);        // to %rsp
  CHECK(LengthOf({0x64, 0x8b, 0x07}) == 0);        // %fs:
  CHECK(LengthOf({0xff, 0x17}) == 0);              // call *(%rdi)
  CHECK(LengthOf({0xff, 0x37}) == 0);              // push
  CHECK(LengthOf({0xf3, 0xa4}) == 0);              // rep movsb
  CHECK(LengthOf({0x0f, 0x10, 0x07}) == 0);        // movups
  CHECK(LengthOf({0x0f, 0x05, 0x07}) == 0);        // syscall
  CHECK(LengthOf({0xc7, 0xf8, 0, 0, 0, 0}) == 0);  // xbegin
}

}  // namespace
}  // namespace ssi
