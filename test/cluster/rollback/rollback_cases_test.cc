// Real programs are saved, killed at a fixed point, and rolled back. The tables
// are in cases/; see run_cases.py.
#include <string>

#include <catch2/catch.hpp>

#include "support/child.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

void CheckCases(const std::string& group, const std::string& pattern = "") {
  (void)CriuOrSkip();
  Spawn spawn;
  spawn.command = {
      "sh",
      "-c",
      R"(PATH=$0:$PATH exec python3 -B "$@")",
      SSI_BIN_DIR,
      std::string(SSI_SOURCE_DIR) + "/test/cluster/rollback/run_cases.py",
      group,
      pattern};
  const std::string end = Describe(Child(spawn).Wait(std::chrono::minutes(4)));
  if (end == "exit 77") {
    SkipTest("needs /dev/fuse, python3-fusepy, setfacl or a second group");
  }
  CHECK(end == "exit 0");
}

TEST_CASE("a rollback undoes the job's own changes", "[sample]") {
  CheckCases("own_files");
}

TEST_CASE("a rollback repeats no submission, and loses no reported file",
          "[sample]") {
  CheckCases("outside_effects", "submission|new, |rows, server|no_|second");
}

TEST_CASE("a rollback takes back nothing that the outside has seen") {
  CheckCases("outside_effects");
}

TEST_CASE("a rollback restores ACLs", "[sample]") {
  CheckCases("permissions", "(sed|directory).*ACL");
}

TEST_CASE("a rollback restores groups and ACLs after any change") {
  CheckCases("permissions");
}

TEST_CASE("outputs, pipes and sockets are written without traps", "[sample]") {
  CheckCases("own_outputs", "untrapped");
}

TEST_CASE("an output that is written without traps is rolled back") {
  CheckCases("own_outputs");
}

TEST_CASE("a restart restores deleted files without a trace", "[sample]") {
  CheckCases("deleted_files");
}

TEST_CASE("a rollback cuts a trajectory and spares a common log", "[sample]") {
  CheckCases("large_files,neighbours", "cut_back|common_log");
}

TEST_CASE("a guest's fast writes are rolled back", "[sample]") {
  CheckCases("fast_paths", "lookups|(written|changed)_directly|visible");
}

// These two run alone: an inherited file stays at home while another test has
// an fd queued in a socket.
TEST_CASE("checkpoints leave inherited files on the fast path",
          "[.][sample-alone]") {
  CheckCases("fast_paths", "stdout|read_directly");
}

TEST_CASE("checkpoints leave the fast paths on", "[.][alone]") {
  CheckCases("fast_paths");
  CheckCases("watchers");
}

TEST_CASE("a damaged undo log is refused", "[sample]") {
  CheckCases("broken_logs", "^damaged");
}

TEST_CASE("files beyond the save limit are rolled back or refused") {
  CheckCases("large_files");
}

TEST_CASE("the next checkpoint heals a broken undo log") {
  CheckCases("broken_logs");
}

TEST_CASE("a rollback loses nothing of a neighbour") {
  SkipTestWithout("sqlite3");
  CheckCases("neighbours");
}

TEST_CASE("a neighbour's equal line is not taken for the job's") {
  CheckCases("equal_lines");
}

TEST_CASE("lines appended to the output by name are not repeated") {
  CheckCases("named_outputs", "at_home|guest");
}

TEST_CASE("a whole job does not repeat lines appended to its output by name") {
  CheckCases("named_outputs", "whole job");
}

TEST_CASE("the undo log copes with coarse times and full disks") {
  CheckCases("file_systems");
}

TEST_CASE("a removed directory comes back as the same inode") {
  CheckCases("inodes", "directory");
}

TEST_CASE("an older checkpoint recognises recreated hard links") {
  CheckCases("inodes", "links");
}

TEST_CASE("files are rolled back after the loss of a node") {
  CheckCases("lost_nodes");
}

}  // namespace
}  // namespace ssi::test
