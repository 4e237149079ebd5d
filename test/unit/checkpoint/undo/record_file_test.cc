#include "checkpoint/undo/log/record_file.h"

#include <filesystem>
#include <fstream>
#include <vector>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::undo {
namespace {

using Records = std::vector<std::string>;

// Three synced records and an unsynced one.
struct SampleRecordFile {
  SampleRecordFile() {
    REQUIRE(writer);
    for (const auto& record : synced) {
      writer->Append(record);
    }
    REQUIRE(writer->Sync());
    last = writer->Append("last");
    REQUIRE(writer->Flush());
  }

  [[nodiscard]] Result<Records> Read() const {
    SSI_ASSIGN(const auto reader, RecordReader::Open(path));
    Records records;
    SSI_TRY(reader.ForEach([&](std::uint64_t, const std::string& record) {
      records.push_back(record);
      return Status();
    }));
    return records;
  }

  void CheckDamage(const std::string& bytes, std::size_t at) const {
    CAPTURE(at);
    std::filesystem::remove(path);
    std::ofstream(path) << bytes;
    const auto records = Read();
    REQUIRE(records.has_value() == (at >= last));
    if (records) {
      CHECK(*records == synced);
    } else {
      CHECK_THAT(records.error().message, Catch::Contains(path));
    }
  }

  test::TemporaryDirectory directory;
  std::string path = directory.path() + "/records";
  Result<RecordWriter> writer = RecordWriter::Create(path);
  Records synced = {"first", "", std::string(40, '\0')};
  std::uint64_t last = 0;
};

TEST_CASE_METHOD(SampleRecordFile, "flushed records are read back in order") {
  REQUIRE(writer->Replace(last, "LAST"));
  writer->Append("only buffered");
  synced.emplace_back("LAST");
  CHECK(Read().value() == synced);
  CHECK(RecordReader::Open(path).value().ReadFirst().value() == "first");
  CHECK_FALSE(RecordWriter::Create(path));
}

TEST_CASE_METHOD(SampleRecordFile,
                 "a truncation is refused or costs only unsynced records") {
  const std::string bytes = test::ReadAllOf(path);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    CheckDamage(bytes.substr(0, size), size);
  }
}

TEST_CASE_METHOD(SampleRecordFile,
                 "a flipped byte is refused or costs only unsynced records") {
  const std::string bytes = test::ReadAllOf(path);
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    for (const int mask : {0x01, 0x80, 0xff}) {
      std::string damaged = bytes;
      damaged[at] = static_cast<char>(damaged[at] ^ mask);
      CheckDamage(damaged, at);
    }
  }
}

TEST_CASE_METHOD(SampleRecordFile, "an incomplete file names the cause") {
  writer->MarkIncomplete(std::string(500, 'x') + ": no space");
  const auto records = Read();
  REQUIRE_FALSE(records);
  CHECK_THAT(records.error().message, Catch::EndsWith(": no space"));
}

}  // namespace
}  // namespace ssi::undo
