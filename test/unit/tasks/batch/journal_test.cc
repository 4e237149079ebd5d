// Reads a stored journal: that of a batch which was resumed and then lost its
// machine. The fixture must never change.
#include <fstream>

#include <catch2/catch.hpp>

#include "support/child.h"
#include "tasks/batch/journal/complete_list.h"
#include "tasks/batch/journal/find_journal.h"

namespace ssi::batch {
namespace {

struct StoredJournal {
  Result<FoundJournal> Load(const std::string& contents) const {
    std::ofstream(path) << contents;
    return FindSourceJournal(list, [](const std::string& text) { FAIL(text); });
  }
  [[nodiscard]] std::string Completed(const std::string& old) const {
    std::ofstream(list) << old;
    REQUIRE(CompleteList(*Load(fixture).value().file, list));
    return test::ReadAllOf(list);
  }
  test::TemporaryDirectory directory;
  std::string path = directory.path() + "/.jobs.journal";
  std::string list = directory.path() + "/jobs.failed";
  std::string fixture = test::ReadAllOf(
      std::string(SSI_SOURCE_DIR) + "/test/unit/tasks/batch/version-1.journal");
};

TEST_CASE_METHOD(StoredJournal, "a journal of version 1 opens") {
  History history = Load(fixture).value().history;
  CHECK(history.runs() == 2);
  CHECK(history.run_directory() == "/no/such/run");
  CHECK(history.line(1).done_in == 1);
  CHECK(history.line(2).attempts == 3);
  // Its output was not synced before the reboot.
  CHECK(history.line(3).done_in == 0);
  CHECK(history.line(3).attempts == 0);
  CHECK(history.Match("echo one") == 3U);
  CHECK(history.Match("echo one") == 1U);
  CHECK_FALSE(history.Match("echo one"));
}

TEST_CASE_METHOD(StoredJournal, "a journal torn at any byte is continued") {
  for (std::size_t size = 0; size < fixture.size(); ++size) {
    const std::string torn = fixture.substr(0, size);
    auto found = Load(torn + std::string(size % 3, '\0')).value();
    found.file->Append("directory /new\nline");
    REQUIRE(found.file->Flush());
    History history;
    REQUIRE(Replay(*found.file, history));
    REQUIRE(history.run_directory() == "/new\nline");
    REQUIRE(test::ReadAllOf(path).starts_with(
        torn.substr(0, torn.rfind('\n') + 1)));
  }
  fixture[fixture.find("done 5") + 5] = '4';
  CHECK(Load(fixture).value().history.line(4).done_in == 0);
}

TEST_CASE_METHOD(StoredJournal, "a foreign or newer journal is left alone") {
  for (const char* contents :
       {"Dear diary", "ssi-journal 2\n", "ssi-journal 10\n"}) {
    CHECK_FALSE(Load(contents));
    CHECK_FALSE(JournalForList(list, false, {}, nullptr));
    CHECK_FALSE(JournalForList(list, true, {}, nullptr));
    CHECK(test::ReadAllOf(path) == contents);
  }
}

TEST_CASE_METHOD(StoredJournal, "completing a list keeps the user's edits") {
  const std::string rest = "echo one\n#DISBATCH BARRIER CHECK\necho merge\n";
  for (const char* old : {"", "test -e ok\n", "test -e"}) {
    CHECK(Completed(old) == "test -e ok\n" + rest);
  }
  CHECK(Completed("test -e fixed") == "test -e fixed\n" + rest);
}

}  // namespace
}  // namespace ssi::batch
