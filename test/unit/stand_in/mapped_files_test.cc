#include "stand_in/mapped_files.h"

#include <unistd.h>

#include <catch2/catch.hpp>

#include "fs/hash_cache.h"
#include "support/child.h"

namespace ssi {
namespace {

TEST_CASE("a mapped file is read for its hash only where that can be of use") {
  const test::TemporaryFolder folder;
  HashCache hashes(folder.path() + "/hashes");
  auto hash_of = [&hashes](bool shared, std::uint64_t limit) {
    auto fd = MakeMemFd("mapped");
    REQUIRE(fd);
    REQUIRE(::write(fd->get(), "bytes", 5) == 5);
    MappedFiles files;
    auto id = files.Add(*std::move(fd), "/data", shared);
    REQUIRE(id);
    files.LearnHash(*id, hashes, limit);
    return files.Get(*id)->sha256;
  };
  CHECK(hash_of(false, 5).size() == kSha256Size);
  CHECK(hash_of(false, 4).empty());
  CHECK(hash_of(true, 5).empty());
}

}  // namespace
}  // namespace ssi
