#include "base/fd_reserve.h"

#include <fcntl.h>
#include <sys/resource.h>

#include <utility>
#include <vector>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

TEST_CASE("one hole in a full descriptor table is no headroom") {
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const rlimit few{128, before.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
  std::vector<UniqueFd> all;
  while (auto fd = Open("/", O_PATH)) {
    all.push_back(*std::move(fd));
  }
  all.front().Reset();
  CHECK_FALSE(CheckDescriptorHeadroom());
  all.erase(all.begin(), all.end() - 1);
  CHECK(CheckDescriptorHeadroom());
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
}

}  // namespace

}  // namespace ssi
