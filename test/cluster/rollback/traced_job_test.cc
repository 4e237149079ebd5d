// A job behaves as it does natively while the undo log traces it.
#include "cluster/rollback/driver.h"

namespace ssi::test {
namespace {

void CheckCases(const std::vector<std::string>& names) {
  CheckDriver("transparency.py", names);
}

TEST_CASE("trapped calls do not fail beside a timer", "[sample]") {
  CheckCases({"timer"});
}

TEST_CASE("trapped calls do not fail if a dump is disturbed") {
  CheckCases({"continued_during_dump", "continued_throughout_dump",
              "front_end_signals"});
}

TEST_CASE("ignored signals do not end traced calls early", "[sample]") {
  CheckCases({"pipe_write", "exiting_children"});
}

TEST_CASE("a restarting write is not taken for a partial one", "[sample]") {
  CheckCases({"blocked_writer", "signalled_writer"});
}

TEST_CASE("traced waits keep their deadlines", "[.][alone]") {
  CheckCases({"deadlines", "deadlines_across_checkpoints",
              "deadlines_across_migration"});
}

TEST_CASE("AddressSanitizer reports leaks in a traced job") {
  SkipTestWithout("gcc");
  CheckCases({"leaks_at_home", "leaks_away"});
}

TEST_CASE("strace and gdb work in a traced job") {
  SkipTestWithout("strace");
  SkipTestWithout("gdb");
  CheckCases({"debuggers", "attach_twice"});
}

TEST_CASE("a Go program works in a traced job") {
  SkipTestWithout("go");
  CheckCases({"go_program"});
}

TEST_CASE("a traced program may restrict itself", "[sample]") {
  CheckCases({"own_filter", "not_dumpable"});
}

TEST_CASE("ssirun works in a traced job") {
  CheckCases({"nested_ssirun"});
}

TEST_CASE("job control works in a traced job", "[sample]") {
  CheckCases({"suspend", "stopped_child"});
}

TEST_CASE("traced processes may be killed at any moment") {
  CheckCases({"killed_children"});
}

TEST_CASE("idle threads hardly slow down trapped calls", "[.][alone]") {
  CheckCases({"idle_threads"});
}

TEST_CASE("traced threads exit and exec", "[sample]") {
  CheckDriver("traced_guests.py",
              {"n1", "threads_exec", "threads_leader", "fork_programs"});
}

TEST_CASE("the guests pass in a traced job at home") {
  CheckDriver("traced_guests.py", {"n1"});
}

TEST_CASE("the guests pass in a traced job on another node") {
  CheckDriver("traced_guests.py", {"n2"});
}

}  // namespace
}  // namespace ssi::test
