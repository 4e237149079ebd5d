// Tests which instructions the remote access decoder accepts.
#include "process/tracing/remote_access.h"

#include <random>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "process/cpu/instruction_length.h"

namespace ssi {
namespace {

std::size_t LengthOf(std::vector<std::uint8_t> code) {
  const auto found = DecodeRemoteAccess(code);
  code.pop_back();
  CHECK_FALSE(DecodeRemoteAccess(code));  // nothing is read behind the end
  return found ? found->length : 0;
}

TEST_CASE("the length of an instruction with one memory operand is decoded") {
  CHECK(LengthOf({0x8b, 0x07}) == 2);                    // mov (%rdi),%eax
  CHECK(LengthOf({0xf0, 0x48, 0x0f, 0xb1, 0x17}) == 5);  // lock cmpxchg
  CHECK(LengthOf({0x41, 0x8b, 0x04, 0x24}) == 4);        // mov (%r12),%eax
  CHECK(LengthOf({0x66, 0xc7, 0x47, 0x08, 1, 2}) == 6);  // movw $,8(%rdi)
  CHECK(LengthOf({0x48, 0x81, 0xa7, 0, 1, 0, 0, 1, 2, 3, 4}) == 11);  // andq
}

TEST_CASE("vector and string instructions qualify for remote access") {
  CHECK(LengthOf({0xf3, 0xa4}) == 2);                          // rep movsb
  CHECK(LengthOf({0xf3, 0x48, 0xab}) == 3);                    // rep stosq
  CHECK(LengthOf({0x0f, 0x10, 0x07}) == 3);                    // movups
  CHECK(LengthOf({0xc4, 0xc1, 0x7e, 0x6f, 0x04, 0x24}) == 6);  // (%r12)
  CHECK(LengthOf({0x62, 0xe1, 0x7f, 0x29, 0x7f, 0x00}) == 6);  // masked
}

TEST_CASE("a remote access to a string is bounded") {
  const RemoteInstruction words{3, RemoteInstruction::Kind::kCopy, 8};
  auto size_of = [&words](std::uint64_t count) {
    return StringSize(words, {0, {0, count}});
  };
  CHECK(size_of(8192) == 65536);
  CHECK(size_of(8193) == 0);
  CHECK(size_of((std::uint64_t{1} << 61) + 1) == 0);
}

TEST_CASE("both decoders agree on the length of a remote access") {
  std::mt19937 random(1);
  int vectors = 0;
  std::vector<std::uint8_t> code(kMaxInstructionLength);
  for (int i = 0; i < 1'000'000; ++i) {
    for (std::uint8_t& byte : code) {
      byte = static_cast<std::uint8_t>(random());
    }
    if (const auto found = DecodeRemoteAccess(code)) {
      vectors += found->kind == RemoteInstruction::Kind::kVector ? 1 : 0;
      if (found->length !=
          DecodeInstruction(std::string(code.begin(), code.end())).length) {
        CAPTURE(code);
        FAIL("the lengths differ");
      }
    }
  }
  CHECK(vectors > 500);
}

TEST_CASE("no other instruction qualifies for remote access") {
  CHECK(LengthOf({0x8b, 0xc7}) == 0);                    // registers alone
  CHECK(LengthOf({0x8b, 0x05, 0, 0, 0, 0}) == 0);        // by its own place
  CHECK(LengthOf({0x8b, 0x04, 0x24}) == 0);              // (%rsp)
  CHECK(LengthOf({0x48, 0x8b, 0x27}) == 0);              // to %rsp
  CHECK(LengthOf({0x64, 0x8b, 0x07}) == 0);              // %fs:
  CHECK(LengthOf({0xff, 0x17}) == 0);                    // call *(%rdi)
  CHECK(LengthOf({0xff, 0x37}) == 0);                    // push
  CHECK(LengthOf({0xf3, 0xa6}) == 0);                    // repe cmpsb
  CHECK(LengthOf({0x0f, 0x6f, 0x07}) == 0);              // MMX
  CHECK(LengthOf({0xc5, 0xfe, 0x6f, 0x04, 0x24}) == 0);  // vmovdqu (%rsp)
  CHECK(LengthOf({0xc4, 0xe2, 0x6d, 0x90, 0x04, 0x8f}) == 0);  // gather
  CHECK(LengthOf({0x0f, 0x05, 0x07}) == 0);                    // syscall
  CHECK(LengthOf({0xc7, 0xf8, 0, 0, 0, 0}) == 0);              // xbegin
}

}  // namespace
}  // namespace ssi
