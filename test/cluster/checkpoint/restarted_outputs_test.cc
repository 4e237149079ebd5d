// After any number of restarts, a file that is a job's standard output has each
// of its lines once, and all that others have written.

#include <catch2/catch.hpp>

#include "cluster/checkpoint/changed_world.h"

namespace ssi::test {
namespace {

constexpr const char* kAppending = R"(exec "$@" >>../out)";
// The relay writes the output of a job that may restart by itself.
constexpr const char* kRelayed =
    R"([ "$1" = bash ] || set -- "$1" --on-loss restart "${@:2}"; exec "$@" >>../out)";

// A job stops at `gate N` while $ROOT/closedN exists. `until_gate N COMMAND`
// restarts it up to there.
const std::string kGates = R"sh(
  gate() { : >$ROOT/at$1; while [ -e $ROOT/closed$1 ]; do sleep .02; done; }
  until_gate() { rm -f ../at$1; : >../closed$1; "${@:2}" & await at$1; }
  ssictl=${1%/*}/ssictl
  save() { "$ssictl" checkpoint $!; }
  crash() { kill -9 $!; wait $! || :; unlocked rm ../closed*; }
)sh";

std::string OutputIs(const std::string& words) {
  return "xargs <../out | diff - <(echo " + words + ")";
}

TEST_CASE("a restart cuts back an output with only the job's bytes") {
  const std::string start = GENERATE(kAppending, kRelayed);
  CAPTURE(start);
  CheckSituations({
      {.name = "rows with times",
       .job = R"sh(rows() { seq -f "%g $EPOCHREALTIME" $@; }
         rows 1000; pause; rows 1001 90000)sh",
       .start = start,
       .runs_on = true,
       .restart = kAppending,
       .notice = "out was cut back",
       .check = "cmp <(cut -d' ' -f1 ../out) <(cut -d' ' -f1 $NATIVE/out); "
                "grep -rq '^90000 ' ../saved.rolled-back"},
      {.name = "binary data",
       .job = "echo 1; pause; head -c 300000 /dev/urandom",
       .start = start,
       .runs_on = true,
       .check = "test $(wc -c <../out) = $(wc -c <$NATIVE/out)"},
      {.name = "a neighbour then writes what was removed",
       .job = kGates + "echo 1; pause; gate 1; echo 2",
       .start = start,
       .runs_on = true,
       .restart = kGates + R"(until_gate 1 "$@"; crash; echo 2 >>../out; "$@")",
       .check = OutputIs("1 2 2")},
  });
}

TEST_CASE("a restart keeps what others have written to its output") {
  const std::string start = GENERATE(kAppending, kRelayed);
  CAPTURE(start);
  CheckSituations({
      {.name = "their lines equal the job's new ones",
       .job = "seq 2; pause; seq 3 5",
       .start = start,
       .change = R"sh(printf '3\nother\n4\ndied\n' >>../out)sh",
       .restart = R"sh(exec >>../out; "$@" || exit)sh",
       .notice = "is not truncated",
       .check = OutputIs("1 2 3 other 4 died 3 4 5")},
      {.name = "the job's last line is unfinished",
       .job = "pause; printf 'one\\nthr'; : >../done; await end; echo ee",
       .start = start,
       .runs_on = true,
       .restart = R"(sleep 30 >>../out 2>&1 & trap 'kill $!; wait' EXIT
         until [ /proc/$!/fd/1 -ef ../out ]; do sleep .02; done; "$@")",
       .notice = "is not truncated"},
      {.name = "the job repeats its own",
       .job = "seq 2; pause; seq 3 4",
       .start = start,
       .runs_on = true,
       .change = "echo other >>../out",
       .check = OutputIs("1 2 3 4 other")},
  });
}

TEST_CASE("further restarts lose and double nothing in a shared log") {
  const auto restarted = [](const std::string& script) {
    return Situation{
        .name = script,
        .job = kGates +
               "echo 1; pause; echo 2; gate 1; echo 3; : >../done; "
               "await end; echo 2; gate 2; echo 3",
        .start = kAppending,
        .runs_on = true,
        .change = "echo other >>../out",
        .restart = kGates + script,
        .check = OutputIs("1 2 3 other 2 3")};
  };
  const std::string saved_again =
      R"(until_gate 1 "$@"; save; crash; until_gate 2 "$@"; crash; )";
  CheckSituations({
      restarted(R"(for n in 1 2; do until_gate $n "$@"; crash; done; "$@")"),
      restarted(saved_again + R"("$@")"),
      restarted(saved_again + R"("$1" "$2" "$3/1")"),
      restarted(R"sh(until_gate 1 "$@"; for _ in {1..5}; do save; done; crash
        test "$(ls $SAVED/ssi-undo/outputs/[0-9]* | wc -l)" -le 3; "$@")sh"),
  });
}

TEST_CASE("a restart tells the job's output from other bytes") {
  CheckSituations({
      {.name = "a refusal has gone to the same file",
       .job = "echo a >data; echo 1; pause; echo b >data; echo 2 >&2",
       .start = R"(exec "$@" >../out 2>&1)",
       .runs_on = true,
       .restart = R"sh(if "$@" >>../out 2>&1; then exit; fi
         test "$(wc -l <../out)" -gt 3; exec "$@" --rollback)sh"},
      {.name = "ssirun's messages go to the same file",
       .job = "echo 1; pause; echo 2 >&2; : >../done; await end",
       .start = R"(exec "$@" >../out 2>&1)",
       .runs_on = true,
       .restart = R"(exec "$@" --as-is >>../out 2>&1)"},
      {.name = "somebody has appended to the job's own file",
       .job = "seq 2; pause; seq 3 4",
       .runs_on = true,
       .change = "echo other >>../out",
       .restart = R"sh(exec timeout 30 "$@" >>../out)sh",
       .check = OutputIs("1 2 3 4 other")},
      {.name = "the relay's journal is damaged",
       .job = "seq 2; pause; seq 3 4",
       .start = kRelayed,
       .runs_on = true,
       .change = "truncate -s 300 $SAVED/ssi-undo/outputs/1",
       .refused = R"(exec "$@")",
       .refusal = "is torn",
       .restart = R"(exec "$@" --as-is)"},
  });
}

}  // namespace
}  // namespace ssi::test
