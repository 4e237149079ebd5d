// Barriers, and the warnings about lines that cannot work as tasks.
#include "tasks/batch/task_syntax.h"

#include <catch2/catch.hpp>

namespace ssi::batch {
namespace {

TEST_CASE("barriers are recognized") {
  for (const char* line : {"wait", "  wait ; # all", "#DISBATCH BARRIER"}) {
    CHECK(BarrierOf(line) == Barrier::kWait);
  }
  CHECK(BarrierOf("#DISBATCH BARRIER CHECK") == Barrier::kCheck);
  for (const char* line : {"waiter", "wait $!", "a & wait", "# wait"}) {
    CHECK(BarrierOf(line) == Barrier::kNone);
  }
}

TEST_CASE("lines of a script get a warning") {
  for (const char* line : {"export A=1",
                           "cd $(dirname x) || exit 1",
                           "module load gcc",
                           "source env.sh",
                           "conda activate x",
                           "N=3",
                           "D=$(date +%F)",
                           "D=`ls | head`",
                           "set -euo pipefail",
                           "run \\",
                           "a &&",
                           "| sort",
                           "for i in 1 2; do",
                           "done",
                           "if [ -e file ]; then",
                           "fi",
                           "f() {",
                           "f() { a; }",
                           "cat <<END",
                           "wait; merge",
                           "#DISBATCH PERENGINE START setup",
                           "run >out.$LAUNCHER_JID",
                           "run \"${DISBATCH_TASKID}\""}) {
    INFO(line);
    CHECK(WarningFor(line));
  }
}

TEST_CASE("ordinary lines get no warning") {
  for (const char* line : {"",
                           "# cd x",
                           "cd x && make",
                           "cd x; make; cd ..",
                           "A=1 run",
                           "export A=1; run",
                           "(cd x; run) &>log",
                           "module load x && run",
                           "source job.sh 3",
                           "for i in 1 2; do a; done",
                           "if a; then b; fi",
                           "echo done",
                           "echo $((1<<3))",
                           "cat <<<x",
                           "echo '<<' '|'",
                           "echo \\\\",
                           "a & b & wait",
                           "f() { a; }; f",
                           "ulimit -Sn",
                           "echo '$LAUNCHER_JID'",
                           "echo ${LAUNCHER_JID:-1}",
                           "LAUNCHER_JID=1; a $LAUNCHER_JID",
                           "find -exec a {} \\;",
                           "{ a; b; } >c",
                           "echo $(date) for x",
                           "exit 3"}) {
    INFO(line);
    CHECK(WarningFor(line).value_or("") == "");
  }
}

TEST_CASE("a frequent warning hides no other, and all are bounded") {
  WarningLimit limit;
  int same = 0;
  int others = 0;
  for (int i = 0; i < 100; ++i) {
    same += limit.Admit("same") ? 1 : 0;
    others += limit.Admit(std::to_string(i)) ? 1 : 0;
  }
  CHECK(same == 3);
  CHECK(others == 17);
}

}  // namespace
}  // namespace ssi::batch
