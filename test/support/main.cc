// Catch2 2's main, compiled once for all tests.
#define CATCH_CONFIG_RUNNER  // NOLINT: Catch2's name
#include <unistd.h>

#include <iostream>

#include <catch2/catch.hpp>

#include "skipped.h"

namespace {

int& StatusWithoutFailure() {
  static int status = 0;
  return status;
}

}  // namespace

void ssi::test::MarkSkipped(const std::string& why) {
  constexpr int kSkipped = 77;  // test/CMakeLists.txt
  std::cerr << "skipped: " << why << "\n";
  StatusWithoutFailure() = kSkipped;
}

int main(int argc, char** argv) {
  // What ctest leaves open is its own log, to which it writes all the time: no
  // test is to have that among its files.
  ::close_range(STDERR_FILENO + 1, ~0U, 0);
  // Catch2 returns the number of failures, which could read as "skipped".
  return Catch::Session().run(argc, argv) != 0 ? 1 : StatusWithoutFailure();
}
