#include "checkpoint/files/job_files.h"

#include <catch2/catch.hpp>

namespace ssi::checkpoint {
namespace {

constexpr std::int64_t kSecond = 1'000'000'000;

FoundFile File(const std::string& path, std::uint64_t size,
               std::int64_t time = 5 * kSecond + 1) {
  FoundFile file;
  file.path = path;
  file.size = size;
  file.modified_at = file.changed_at = time;
  return file;
}

void Add(Manifest& manifest, const FoundFile& file, JobFile::Copy copy) {
  JobFile& noted = *manifest.add_files();
  noted.set_path(file.path);
  noted.set_size(file.size);
  noted.set_modified_at(file.modified_at);
  noted.set_copy(copy);
}

std::vector<std::string> Paths(const std::vector<FoundFile>& files) {
  std::vector<std::string> paths;
  for (const auto& file : files) {
    paths.push_back(file.path);
  }
  return paths;
}

TEST_CASE("files that are open or newer than the job count as changed by it") {
  FoundFile file = File("in.dat", 1, 10 * kSecond);
  CHECK(MayHaveChanged(file, 10 * kSecond));
  CHECK_FALSE(MayHaveChanged(file, 60 * kSecond));
  SECTION("open for writing") {
    file.open_for_writing = true;
    CHECK(MayHaveChanged(file, 60 * kSecond));
  }
  SECTION("unpacked with an old time") {
    file.changed_at = 61 * kSecond;
    CHECK(MayHaveChanged(file, 60 * kSecond));
  }
}

TEST_CASE("copies fit the limit: open files first, then small ones") {
  FoundFile open = File("open", 60);
  open.open_for_writing = true;
  Choice choice =
      ChooseWithin({File("b", 30), File("a", 50), open, File("c", 10)}, 100);
  CHECK(Paths(choice.copied) == std::vector<std::string>{"open", "c", "b"});
  CHECK(Paths(choice.left_out) == std::vector<std::string>{"a"});
}

TEST_CASE("an unmodified directory has no differences") {
  Manifest manifest;
  Add(manifest, File("a", 1), JobFile::SAVED);
  Add(manifest, File("b", 2), JobFile::NONE);
  CHECK(FindDifferences(manifest, {File("a", 1), File("b", 2)},
                        [](const JobFile&) { return false; })
            .empty());
}

TEST_CASE("a time in whole seconds does not prove that a file is unchanged") {
  const bool is_equal = GENERATE(false, true);
  const FoundFile file = File("a", 1, 5 * kSecond);
  Manifest manifest;
  Add(manifest, file, JobFile::SAVED);
  CHECK(FindDifferences(manifest, {file}, [is_equal](const JobFile&) {
          return is_equal;
        }).empty() == is_equal);
}

TEST_CASE("each difference says whether it can be undone") {
  Manifest manifest;
  Add(manifest, File("grown", 900), JobFile::SAVED);
  Add(manifest, File("input", 7), JobFile::NONE);
  Add(manifest, File("removed", 7), JobFile::SAVED);
  auto differences = FindDifferences(
      manifest,
      {File("grown", 1200), File("input", 7, 9 * kSecond), File("later", 3)},
      [](const JobFile&) { return true; });
  std::vector<std::string> told;
  for (const auto& difference : differences) {
    told.push_back(Describe(difference));
  }
  CHECK(told == std::vector<std::string>{
                    "grown was changed: 1200 bytes, 900 at the checkpoint",
                    "input was changed (the checkpoint has no copy of it)",
                    "removed is gone", "later is new"});
}

// Memory is written without a trace in the time of its file.
TEST_CASE("a saved file is compared if its time differs or it backs memory") {
  Manifest manifest;
  Add(manifest, File("saved", 7), JobFile::SAVED);
  const bool is_memory = GENERATE(true, false);
  manifest.mutable_files(0)->set_is_memory(is_memory);
  const bool equal = GENERATE(true, false);
  auto differences = FindDifferences(
      manifest, {File("saved", 7, (is_memory ? 5 : 99) * kSecond)},
      [equal](const JobFile&) { return equal; });
  CHECK(differences.empty() == equal);
  CHECK((equal || differences[0].is_memory == is_memory));
}

}  // namespace
}  // namespace ssi::checkpoint
