#include "fs/mapped/mapped_files.h"

#include <fcntl.h>

#include <filesystem>

#include <catch2/catch.hpp>

#include "fs/shared/hash_cache.h"
#include "support/child.h"

namespace ssi {
namespace {

TEST_CASE("a mapped file is read for its hash only where that can be of use") {
  const test::TemporaryDirectory directory;
  HashCache hashes(directory.path() + "/hashes");
  auto hash_of = [&hashes](bool shared, std::uint64_t limit) {
    auto fd = Open("/bin/sh", O_RDONLY);
    REQUIRE(fd);
    MappedFiles files;
    auto id = files.Add(*std::move(fd), "/data", shared);
    REQUIRE(id);
    files.LearnHash(*id, hashes, limit);
    return files.Get(*id)->sha256;
  };
  const std::uint64_t size = std::filesystem::file_size("/bin/sh");
  CHECK(hash_of(false, size).size() == kSha256Size);
  CHECK(hash_of(false, size - 1).empty());
  CHECK(hash_of(true, size).empty());
}

TEST_CASE("a mapped file that has writers gets no hash") {
  const test::TemporaryDirectory directory;
  HashCache hashes(directory.path() + "/hashes");
  auto fd = MakeMemFd("mapped");
  REQUIRE(fd);
  MappedFiles files;
  const auto id = files.Add(*std::move(fd), "/data", false);
  REQUIRE(id);
  files.LearnHash(*id, hashes, MappedFiles::kMaxHashedBytes);
  CHECK(files.Get(*id)->check == FileCheck::kContents);
  CHECK(files.Get(*id)->sha256.empty());
}

}  // namespace
}  // namespace ssi
