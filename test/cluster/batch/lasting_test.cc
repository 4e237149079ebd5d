// A queue that lasts: --resume, --retries, --timeout, --joblog and barriers.
#include <signal.h>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

// `sh hold NAME` writes its pid to NAME and waits for the file go.
constexpr const char* kLastingPrelude = R"sh(
  PATH=$0:$PATH
  await() { until eval "$1"; do sleep .01; done; }
  lines() { printf '%s\n' "$@" >jobs; }
  alive() { for p in $(cat "$@"); do grep -s '^State:.[^Z]' /proc/$p/status; done; }
  killed() {
    rm -f held; ssirun "$@" & await '[ -s held ]'; kill -9 $!; wait
    await '[ -z "$(alive held)" ]'
  }
  echo 'echo $$ >$1; until [ -e go ]; do sleep .01; done' >hold
)sh";

void CheckSession(const std::string& script, const std::string& expected,
                  const Cluster& cluster = Cluster(1)) {
  const Output run = RunToEnd(
      cluster.Ours({"bash", "-c", kLastingPrelude + script, SSI_BIN_DIR}));
  INFO(run.err);
  CHECK(run.status);
  CHECK(run.out == expected);
}

TEST_CASE("a killed batch resumes, and logs each result once", "[sample]") {
  CheckSession(R"sh(
    lines 'echo a' 'echo a' 'sh hold held' 'echo a' 'echo b'
    killed -S1 --resume --joblog log jobs; touch go; echo killed
    lines 'echo new' 'echo a' 'sh hold held' 'echo a' 'echo a' 'exit 3'
    ssirun -S1 --resume --joblog log jobs; echo $?
    sed -i '$d' jobs; ssirun -S1 --resume --joblog log jobs; echo $?
    head -1 log; sed 1d log | cut -f 1,2,6- | tr '\t\n' ' ,'
  )sh",
               "a\na\nkilled\nnew\na\n1\n0\n"
               "Seq\tHost\tStarttime\tJobRuntime\tSend\tReceive\tExitval\tSigna"
               "l\tCommand\n"
               "1 : 2 0 0 echo a,2 : 2 0 0 echo a,6 : 4 0 0 echo new,3 : 0 0 0 "
               "sh hold held,4 : 2 0 0 echo a,7 : 0 3 0 exit 3,");
}

TEST_CASE("a row that a crash kept out of the job log is added", "[sample]") {
  CheckSession(R"sh(
    lines true :; ssirun -S1 --joblog log jobs; cp log whole
    sed -i '/ done 2 /q' .jobs.journal; sed -i '$d' log
    ssirun -S1 --resume --joblog log jobs && cmp log whole; echo $?
  )sh",
               "0\n");
}

TEST_CASE("the list of a killed batch runs every unfinished line", "[sample]") {
  const std::string list = GENERATE("jobs.failed", "sub/rest");
  CheckSession("list=" + list + R"sh(
    mkdir sub; lines 'echo a' 'test -e ok && echo b' 'sh hold held' wait 'echo c'
    killed -S1 --failed $list jobs; touch ok
    killed -S1 $list; touch go
    ssirun -q $list.failed; echo $?; cat $list.failed
    ssirun -q --resume --failed $list jobs; echo $?
    ssirun -S1 --failed $list jobs
  )sh",
               "a\nb\nc\n0\nsh hold held\nwait\necho c\n0\na\nb\nc\n");
}

TEST_CASE("a pipe resumes only with a list of failed lines", "[sample]") {
  CheckSession(R"sh(
    echo echo a | ssirun -q --resume -; echo $?
    for i in 1 2; do echo echo a | ssirun -q --resume --failed f -; done
  )sh",
               "125\na\n");
}

TEST_CASE("a batch goes on if its journal cannot be written", "[sample]") {
  CheckSession(R"sh(
    { yes true | head -n 25; echo false; } >jobs
    (ulimit -f 1; ssirun --home -S1 jobs 2>err); echo $?; grep -c journal err
    ssirun -q jobs.failed; cat jobs.failed
    rm .jobs.journal; mkdir .jobs.journal
    ssirun --home -S1 jobs 2>err; echo $?; grep -c journal err
  )sh",
               "1\n1\nfalse\n1\n1\n");
}

TEST_CASE("barriers order the stages, also in the failed list", "[sample]") {
  CheckSession(R"sh(
    lines 'sleep .2; echo 1 >a &' 'echo 2 >b &' wait 'cat a b'
    bash jobs; ssirun -S9 jobs 2>&1
    lines 'test -e ok' '#DISBATCH BARRIER CHECK' 'echo merged'
    ssirun -S9 jobs; echo $?; cmp jobs jobs.failed
    lines 'export A=1' 'test -e ok' wait true
    ssirun -S9 jobs 2>&1 | grep -o 'line [0-9]'; touch ok
    ssirun -S9 --resume jobs 2>&1 | grep -o '. of 3 already'
  )sh",
               "1\n2\n1\n2\n1\nline 1\nline 3\n1 of 3 already\n");
}

TEST_CASE("lines behind a barrier are repeated with a failed line",
          "[sample]") {
  const std::string again = GENERATE("--resume jobs", "jobs.failed");
  CheckSession("again='" + again + R"sh('
    echo 1 >a.in
    lines 'cp a.in a' 'cp b.in b' wait 'cat ? >all; echo >>runs' wait 'wc -l <all'
    ssirun -S2 jobs >out; echo $? $(<out); cat jobs.failed
    echo 2 >b.in; ssirun -q $again >out; echo $? $(<out)
    ssirun -q --resume jobs; wc -l <runs
    rm a b; bash jobs
  )sh",
               "1 1\ncp b.in b\nwait\ncat ? >all; echo >>runs\nwait\nwc -l "
               "<all\n0 2\n2\n2\n");
}

TEST_CASE("a result that is older than its inputs is made again", "[sample]") {
  CheckSession(R"sh(
    lines 'echo 1 >a' wait 'cat ?'; ssirun -q jobs
    lines 'echo 1 >a' 'echo 2 >b' wait 'cat ?'; ssirun -q --resume jobs
    lines 'echo 3 >c'; ssirun -q --resume jobs
    lines 'echo 3 >c' wait 'cat ?'; ssirun -q --resume jobs; ssirun -q --resume jobs
  )sh",
               "1\n1\n2\n1\n2\n3\n");
}

TEST_CASE("copies of a task file's lines are as private as it is", "[sample]") {
  CheckSession(R"sh(
    umask 022; lines false; mkdir -m 700 closed; cp jobs closed
    for mode in 644 640 600; do
      chmod $mode jobs; ssirun -q --joblog log jobs; echo $(stat -c %a jobs.failed log)
    done
    ssirun -q jobs.failed; stat -c %a jobs.failed.failed
    ssirun -q --failed 1 - <jobs; cat jobs | ssirun -q --failed 2 -
    ssirun -q --failed 3 closed/jobs; echo $(stat -c %a 1 2 3)
  )sh",
               "644 644\n640 640\n600 600\n600\n600 600 600\n");
}

TEST_CASE("no escape code in a name reaches the terminal", "[sample]") {
  CheckSession(R"sh(
    name=$'a\e[2J\xc2\x9b'
    lines "ssictl jobs; false $name"; mv jobs "$name"
    {
      ssirun -q "$name"; ssirun "./$name"; ssirun -v "./$name"
      ssirun -q "$name/x"; ssictl migrate 1 "$name"
    } >out 2>&1
    LC_ALL=C grep -c $'[\e\x9b]' out; [ $(grep -cF 'a?[2J??' out) -ge 5 ] || cat out
  )sh",
               "0\n");
}

TEST_CASE("options may follow a task file, but not a command", "[sample]") {
  CheckSession(R"sh(
    lines 'echo one' 'test -e ok && echo two'
    ssirun -S1 jobs; touch ok; ssirun -vq jobs --resume --retries 1
    ssirun -q jobs --resume jobs; echo $?
    ssirun -q jobs --joblog; echo $? $(wc -l <jobs)
    ssirun --retries 1 echo -q jobs --resume
  )sh",
               "one\ntwo\n125\n125 2\n-q jobs --resume\n");
}

TEST_CASE("disBatch's directives shape the lines", "[sample]") {
  CheckSession(R"sh(
    mkdir sub; echo 'echo $DISBATCH_REPEAT_INDEX_ZP' >sub/script
    lines '#DISBATCH PREFIX ( cd sub ; ' '#DISBATCH SUFFIX  ) >log.$DISBATCH_TASKID' \
      ls '# note' '#DISBATCH BARRIER' '#DISBATCH REPEAT 2 start 5 step 10 sh script' \
      'cat late' '#DISBATCH SUFFIX' '#DISBATCH PREFIX echo $DISBATCH_REPEAT_INDEX' \
      '#DISBATCH repeat 2'
    ssirun -S1 jobs; echo here >sub/late; ssirun -q jobs.failed; grep . log.*
    ssirun -q jobs --resume 2>&1 | grep -o '6 of 6'
    lines '#DISBATCH REPEAT many echo a' 'echo merged'; ssirun -q jobs; echo $?
  )sh",
               "0\n1\nlog.0:script\nlog.2:000005\nlog.3:000015\nlog.4:here\n6 "
               "of 6\n125\n");
}

TEST_CASE("trailing blanks do not make a line new", "[sample]") {
  CheckSession(R"sh(
    lines 'echo a ' 'echo b' 'echo c\'; ssirun -S1 jobs >/dev/null
    lines 'echo a' 'echo b  ' 'echo c\ '; ssirun -S1 --resume jobs
  )sh",
               "c \n");
}

TEST_CASE("failed lines and commands are retried", "[sample]") {
  CheckSession(R"sh(
    lines 'echo >>a; [ $(wc -l <a) = 2 ]' 'echo >>b; false'
    ssirun -q --retries 2 jobs; echo $? $(wc -l <a) $(wc -l <b); cat jobs.failed
    echo input >in; ssirun --retries 1 sh -c 'cat; exit 7' <in; echo $?
    ssirun --retries 9 sh -c 'trap "echo got; exit 5" TERM; set held; . ./hold' &
    await '[ -s held ]'; kill $!; wait $!; echo $?
  )sh",
               "1 2 3\necho >>b; false\ninput\ninput\n7\ngot\n5\n");
}

TEST_CASE("a timeout ends all processes, by force if need be", "[sample]") {
  CheckSession(R"sh(
    line='(setsid sh hold $0.1 &); trap "" TERM; timeout 1h sh hold $0.2; sh hold $0.3'
    lines "sh -c '$line' p" true
    ssirun --timeout 2 sh -c "$line" q &
    ssirun -S2 --timeout 2s --joblog log jobs; echo $?; wait $!; echo $?
    echo [pq].?; alive [pq].?; tail -1 log | cut -f 7
  )sh",
               "1\n124\np.1 p.2 p.3 q.1 q.2 q.3\n-1\n");
}

TEST_CASE("no process of a line survives its batch", "[sample]") {
  const std::string signal = GENERATE("TERM", "KILL");
  const std::string option = GENERATE("", "--home");
  CheckSession("signal=" + signal + " option=" + option + R"sh(
    lines '(setsid sh hold a &); timeout 1h env -i sh hold b; true'
    ssirun $option -q jobs & await '[ -s a -a -s b ]'; kill -$signal $!; wait
    [ $signal = TERM ] || await '[ -z "$(alive a b)" ]'
    alive a b; echo ended
  )sh",
               "ended\n");
}

// Starts `command`, which runs the file jobs, and waits until that is on n2.
Child StartAway(const Cluster& cluster, const std::string& command) {
  Child child(cluster.Ours({"bash", "-c", kLastingPrelude + std::string(R"sh(
    echo 'echo $$ >held; while :; do :; done' >spin
    lines '[ -e held ] || timeout 1h sh spin; true'
    exec )sh") + command,
                            SSI_BIN_DIR}));
  CheckSession("await '[ -s held ]'; ssictl migrate $(cat held) n2 >&2", "",
               cluster);
  REQUIRE(cluster.SeenComputing("n2"));
  return child;
}

TEST_CASE("cancelling a batch ends its guests in other groups", "[sample]") {
  const Cluster cluster;
  Child batch = StartAway(cluster, "ssirun -q jobs");
  const int signal = GENERATE(SIGTERM, SIGKILL);
  batch.Kill(signal);
  CHECK(batch.Wait(std::chrono::seconds(20)) == signal);
  CHECK(cluster.WaitForBodies("n2", 0));
}

TEST_CASE("a command that loses a guest is retried", "[sample]") {
  const Cluster cluster;
  Child command = StartAway(cluster, "ssirun --retries 1 sh jobs 2>err");
  ::kill(cluster.Bodies("n2").at(0), SIGKILL);
  CHECK(Describe(command.Wait(std::chrono::seconds(20))) == "exit 0");
  CHECK(ReadAllOf(cluster.directory() + "/err").contains("exit 125; retry 1"));
}

}  // namespace
}  // namespace ssi::test
