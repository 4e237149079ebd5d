// Tests that jobs store a program once, and that none depends on another's
// copy.
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "checkpoint/files/kept_programs.h"
#include "support/child.h"

namespace ssi::checkpoint {
namespace {

namespace fs = std::filesystem;

class JobsOfOneUser {
 public:
  JobsOfOneUser() {
    std::ofstream(PathOf("program")) << kProgram;
    std::ofstream(PathOf("input")) << "data";
  }

  [[nodiscard]] std::string PathOf(const std::string& name) const {
    return directory_.path() + "/" + name;
  }
  [[nodiscard]] KeptPrograms Job(const std::string& name) const {
    REQUIRE(KeptPrograms::Join(PathOf(name), PathOf("common")));
    return KeptPrograms(PathOf(name), KeptPrograms::Writers::kMany);
  }
  // Returns the path of the job's copy.
  [[nodiscard]] std::string Keep(const std::string& job,
                                 const std::string& file = "program") const {
    KeptPrograms programs = Job(job);
    const KeptProgram kept = programs.Keep(PathOf(file), file).value();
    REQUIRE(programs.Settle());
    return programs.PathOf(kept);
  }

  static constexpr const char* kProgram = "\177ELF and its code";

 private:
  test::TemporaryDirectory directory_;
};

TEST_CASE_METHOD(JobsOfOneUser, "jobs share a program, but not their inputs") {
  CHECK(fs::equivalent(Keep("a"), Keep("b")));
  CHECK_FALSE(fs::equivalent(Keep("a", "input"), Keep("b", "input")));
}

TEST_CASE_METHOD(JobsOfOneUser, "of two copies made at once, one remains") {
  KeptPrograms slow = Job("a");
  const KeptProgram kept = slow.Keep(PathOf("program"), "program").value();
  const std::string other = Keep("b");
  REQUIRE(slow.Settle());
  CHECK(fs::equivalent(slow.PathOf(kept), other));
  CHECK(fs::hard_link_count(other) == 3);
}

TEST_CASE_METHOD(JobsOfOneUser, "a job keeps its program when all else goes") {
  (void)Keep("a");
  KeptPrograms programs = Job("b");
  const KeptProgram kept = programs.Keep(PathOf("program"), "program").value();
  const bool has_settled = GENERATE(true, false);
  REQUIRE((!has_settled || programs.Settle()));
  fs::remove_all(PathOf("a"));
  fs::remove_all(PathOf("common"));
  REQUIRE(programs.Settle());
  CHECK(test::ReadAllOf(programs.PathOf(kept)) == kProgram);
}

TEST_CASE_METHOD(JobsOfOneUser, "a common copy that is cut short is replaced") {
  fs::resize_file(Keep("a"), 5);
  CHECK(test::ReadAllOf(Keep("b")) == kProgram);
  CHECK(fs::equivalent(Keep("b"), Keep("c")));
}

TEST_CASE_METHOD(JobsOfOneUser, "a common copy goes a while after its jobs") {
  const fs::path common = PathOf("common") / fs::path(Keep("a")).filename();
  KeptPrograms::RemoveUnlinked(PathOf("common"), Nanos(0));
  CHECK(fs::exists(common));
  fs::remove_all(PathOf("a"));
  KeptPrograms::RemoveUnlinked(PathOf("common"), std::chrono::hours(1));
  CHECK(fs::exists(common));
  KeptPrograms::RemoveUnlinked(PathOf("common"), Nanos(0));
  CHECK(fs::is_empty(PathOf("common")));
}

}  // namespace
}  // namespace ssi::checkpoint
