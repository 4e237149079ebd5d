#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <random>

#include <catch2/catch.hpp>

#include "checkpoint/streams/streams.h"
#include "job/relay/outputs/output_journal.h"
#include "job/relay/outputs/output_tail.h"
#include "job/relay/outputs/own_messages.h"
#include "support/child.h"
#include "support/seed.h"

namespace ssi {
namespace {

using undo::Extents;

struct JournaledFile {
  void Write(std::string_view data) {
    REQUIRE(journal.Write(file.get(), id, data).value() == data.size());
  }
  void Append(const std::string& data) const {
    std::ofstream(path, std::ios::app) << data;
  }
  [[nodiscard]] Extents Own(unsigned from = 1) const {
    return journal.Read(from, path).value().own.written;
  }
  // Keeps the first segment's synced records, as read after a reboot.
  void CutPower() const {
    const std::string segment = records + "/1";
    const auto reader = undo::RecordReader::Open(segment).value();
    std::uint64_t synced = 0;
    test::ReadAllOf(segment).copy(reinterpret_cast<char*>(&synced),
                                  sizeof synced, 16);
    std::filesystem::remove(segment);
    auto writer = undo::RecordWriter::Create(segment).value();
    REQUIRE(reader.ForEach([&](std::uint64_t at, const std::string& record) {
      if (at < synced) {
        writer.Append(record == reader.ReadFirst() ? "other boot" : record);
      }
      return writer.Flush();
    }));
  }
  TailOutcome Truncate(bool may_be_shared) {
    return TruncateOwnTail(
               {path, 0, Own(), RememberedMessages(records), may_be_shared},
               aside, [] {})
        .value();
  }

  test::TemporaryDirectory directory;
  std::string path = directory.path() + "/out";
  std::string records = directory.path() + "/saved/outputs";
  UniqueFd file = Open(path, O_WRONLY | O_CREAT | O_APPEND, 0600).value();
  std::uint64_t id = OutputJournal::IdOf(path);
  OutputJournal journal{records};
  unsigned first = journal.BeginSegment(0);
  checkpoint::RollbackBackup aside{directory.path() + "/saved"};
};

TEST_CASE_METHOD(JournaledFile, "the journal has the writes since a segment") {
  Write("a\n");
  Append("a\n");
  const unsigned second = journal.BeginSegment(0);
  journal.Add(OutputRecord::kPending, id, {.extent = {0, 2}});
  Write("a\n");
  CHECK(Own() == Extents{{0, 2}, {4, 2}});
  CHECK(journal.Read(first, path).value().pending.empty());
  CHECK(journal.Read(second, path).value().pending == Extents{{0, 2}});
  journal.RemoveBefore(second);
  CHECK_FALSE(journal.Has(first));
  CHECK(Own(second) == Extents{{4, 2}});
}

TEST_CASE_METHOD(JournaledFile, "a neighbour's equal bytes are not claimed") {
  SECTION("the relay died before its write") {
    journal.Add(OutputRecord::kIntended, id, ClaimFor(0, "a\n"));
  }
  SECTION("a restart has removed the job's") {
    Write("a\n");
    std::filesystem::resize_file(path, 0);
    journal.Add(OutputRecord::kTruncated, id, {});
  }
  journal.Sync();
  Append("a\n");
  CHECK(Own().empty());
}

TEST_CASE_METHOD(JournaledFile, "claims survive a power failure") {
  Write("a\n");
  Write(std::string(9998, 'b'));
  CutPower();
  const auto kept = GENERATE(as<std::uint64_t>(), 2, 4096, 8192, 10000);
  std::filesystem::resize_file(path, kept);
  Append(std::string(10000, 'c'));
  CHECK(Own() == Extents{{0, kept}});
  CHECK(journal.Read(first, path).value().own.is_partial == (kept == 2));
}

TEST_CASE_METHOD(JournaledFile, "claims survive SIGKILL at any moment") {
  std::mt19937 random(test::TestSeed());
  Extents expected;
  for (int round = 0; round < 20; ++round) {
    const std::uint64_t start = std::filesystem::file_size(path);
    const std::string data(1 + random() % 300'000, 'j');
    const pid_t relay = ::fork();
    REQUIRE(relay >= 0);
    if (relay == 0) {
      journal.BeginSegment(0);
      for (int i = 0; i < 10; ++i) {
        (void)journal.Write(file.get(), id, data);
      }
      ::_exit(0);
    }
    ::usleep(static_cast<unsigned>(random() % 5000));  // the random moment
    ::kill(relay, SIGKILL);
    ::waitpid(relay, nullptr, 0);
    expected.push_back({start, std::filesystem::file_size(path) - start});
    Append("neighbour\n");
  }
  CHECK(Own() == Clip(expected, 0, UINT64_MAX));
}

TEST_CASE_METHOD(JournaledFile, "output goes on if the journal fails") {
  std::ofstream(directory.path() + "/saved") << "not a directory";
  Write("a\n");
  CHECK(journal.TakeFailure());
  Write("b\n");
  CHECK_FALSE(journal.TakeFailure());
  CHECK(test::ReadAllOf(path) == "a\nb\n");
}

TEST_CASE_METHOD(JournaledFile, "ssirun's messages do not prevent truncation") {
  const std::string refusal = "ssirun: changed:\n  x\nuse --rollback\n";
  const std::string messages = "ssirun: lost\n" + refusal;
  Write("unfinished");
  Append(messages);
  CHECK(Truncate(false) == TailOutcome::kShared);
  RememberMessage(records, refusal);
  CHECK_FALSE(
      IsOnlyMessages(messages + "other\n", RememberedMessages(records)));
  const bool may_be_shared = GENERATE(false, true);
  CHECK(Truncate(may_be_shared) == TailOutcome::kTruncated);
  CHECK(test::ReadAllOf(path) == (may_be_shared ? messages : ""));
  CHECK(test::ReadAllOf(aside.directory() + path) == "unfinished" + messages);
}

TEST_CASE_METHOD(JournaledFile, "a pump writes batches of whole lines") {
  auto pipe = checkpoint::MakeLargePipe().value();
  checkpoint::Pump pump(std::move(pipe.out), std::move(file));
  bool admits = false;
  pump.sink = {[](std::string_view data) { return std::string(data); },
               [&] { return admits; }, checkpoint::WriteOnce};
  const std::string part = "start\n" + std::string(4000, 'x');
  std::string all;
  for (int i = 0; i < 40; ++i) {
    REQUIRE(WriteAll(pipe.in.get(), part.data(), part.size()));
    all += part;
    pump.Run();
  }
  CHECK(test::ReadAllOf(path) == "");
  admits = true;
  pump.Run();
  CHECK(test::ReadAllOf(path).size() == all.rfind('\n') + 1);
  SECTION("the rest follows at once for a checkpoint") {
    admits = false;
    pump.Expedite();
    pump.Run();
  }
  SECTION("or soon by itself") {
    CHECK(test::Eventually(
        [&] {
          pump.Run();
          return !pump.HoldsBack();
        },
        std::chrono::seconds(10)));
  }
  CHECK((test::ReadAllOf(path) == all));
}

}  // namespace
}  // namespace ssi
