// A checkpoint of each format that there was lies here for good: users keep
// theirs, and every later release reads them. The messages of formats 2 to 5
// were encoded by protoc with the schema of the release that introduced each.
// test/releases restarts real checkpoints of those releases.
#include <fcntl.h>

#include <cstring>
#include <fstream>

#include <catch2/catch.hpp>

#include "base/strings.h"
#include "checkpoint/files/sparse_files.h"
#include "checkpoint/pages/page_reader.h"
#include "checkpoint/store/packing.h"
#include "checkpoint/store/store.h"
#include "checkpoint/undo/log/segments.h"
#include "support/child.h"

namespace ssi::checkpoint {
namespace {

std::string SampleOf(int format) {
  return fmt::format("{}/test/unit/checkpoint/format-{}", SSI_SOURCE_DIR,
                     format);
}

Manifest ReadSample(int format) {
  const Store store = Store::OpenToRead(SampleOf(format)).value();
  Manifest manifest = store.Read(1).value();
  CHECK(store.CheckFiles(1, manifest));
  CHECK(manifest.job() == "n1-7");
  return manifest;
}

TEST_CASE("format 2 has connections") {
  const Manifest manifest = ReadSample(2);
  REQUIRE(manifest.connections_size() == 1);
  const TcpConnection& connection = manifest.connections(0);
  CHECK(connection.kind() == TcpConnection::NOT_ACCEPTED);
  CHECK(connection.one().unread() == 9);
  CHECK(connection.other().port() == 5001);
  CHECK(connection.other().sends_no_more());
}

TEST_CASE("format 3 has inputs") {
  const Manifest manifest = ReadSample(3);
  CHECK(manifest.pipe_input().size() == 12);
  REQUIRE(manifest.programs_size() == 1);
  CHECK(manifest.programs(0).path() == "/home/u/in.txt");
  CHECK(manifest.programs(0).use() == KeptProgram::READ);
}

TEST_CASE("format 4 has an undo log") {
  const auto chain =
      undo::Segments(SampleOf(4)).ChainFrom(ReadSample(4).undo_segment());
  REQUIRE(chain);
  REQUIRE(chain->segments.size() == 1);
  CHECK(chain->segments[0].start.host() == "n1");
  std::string last;
  CHECK(undo::RecordReader::Open(chain->segments[0].log())
            .value()
            .ForEach([&last](std::uint64_t, const std::string& bytes) {
              last = bytes;
              return Status();
            }) == true);
  undo::Record record;
  REQUIRE(record.ParseFromString(last));
  CHECK(record.kind() == undo::Record::DATA);
  CHECK(record.data() == "old");
}

TEST_CASE("format 5 has packs of pages") {
  PageReader reader =
      PageReader::Open(SampleOf(5) + "/1", ReadSample(5)).value();
  const PagedFile& file = reader.files().at("criu/pages-1.img");
  std::string bytes(file.size, '\0');
  REQUIRE(reader.Read(file, {0, file.size}, [&](std::uint64_t at, auto part) {
    std::memcpy(&bytes[at], part.data(), part.size());
    return Status();
  }));
  CHECK(bytes == std::string(8192, 'a') + std::string(4096, '\0') + "end");
}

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
  auto store = Store::OpenToRead(SampleOf(1));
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
