// A checkpoint of each format that there was lies here for good: users keep
// theirs, and every later release reads them.
#include <fcntl.h>

#include <fstream>

#include <catch2/catch.hpp>

#include "base/strings.h"
#include "checkpoint/files/sparse_files.h"
#include "checkpoint/store/packing.h"
#include "checkpoint/store/store.h"
#include "support/child.h"

namespace ssi::checkpoint {
namespace {

TEST_CASE("format 3 hashes a sparse file alike with holes and with zeros") {
  const test::TemporaryDirectory directory;
  const std::string path = directory.path() + "/file";
  const std::size_t zeros = GENERATE(0U, 200000U);
  (std::ofstream(path) << std::string(zeros, '\0')).seekp(200000) << "data";
  const auto file = Open(path, O_RDONLY);
  REQUIRE(file);
  CHECK(ToHex(HashOfSparseFile(file->get(), 200004).value_or("")) ==
        "e9cc75c0df1aea29c355016e9f15633d9dc451fa271ebea2a829c676bb3dbdd8");
}

TEST_CASE("a checkpoint of format 1 is read") {
  const std::string directory =
      std::string(SSI_SOURCE_DIR) + "/test/unit/checkpoint/format-1";
  auto store = Store::OpenToRead(directory);
  REQUIRE(store);
  CHECK(*store->Numbers() == std::vector<unsigned>{1});
  auto manifest = store->Read(1);
  REQUIRE(manifest);
  CHECK(store->CheckFiles(1, *manifest));

  CHECK(manifest->job() == "n1-7");
  REQUIRE(manifest->command_size() == 2);
  CHECK(manifest->command(1) == "in.txt");
  CHECK(manifest->user().groups(1) == 100);
  CHECK(manifest->clocks().monotonic() == 5'000'000'000);
  CHECK(manifest->numbers(0) == 3);
  CHECK(manifest->unread_input() == "next line\n");
  REQUIRE(manifest->files_size() == 1);
  CHECK(manifest->files(0).copy() == JobFile::SAVED);
  CHECK(manifest->files(0).stored() == "files/0");
  CHECK(manifest->repairs(0).fd() == 5);
  CHECK(manifest->waits(0).until() == 9'000'000'000);
  CHECK(manifest->streams(0).key() == "pipe:[123]");

  REQUIRE(manifest->stored_size() == 2);
  test::TemporaryDirectory out;
  REQUIRE(Unpack(store->PathOf(1), manifest->stored(0), out.path() + "/image"));
  CHECK(test::ReadAllOf(out.path() + "/image") == std::string(5000, 'm'));
  REQUIRE(Unpack(store->PathOf(1), manifest->stored(1), out.path() + "/file"));
  CHECK(test::ReadAllOf(out.path() + "/file") == "saved\n");
}

}  // namespace
}  // namespace ssi::checkpoint
