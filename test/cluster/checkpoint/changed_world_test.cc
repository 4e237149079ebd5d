// A restart gives the result of an uninterrupted run, or refuses before it has
// changed anything and names a way that works.

#include "cluster/checkpoint/changed_world.h"

#include <unistd.h>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::test {
namespace {

constexpr const char* kPlain = R"(exec "$@")";
constexpr const char* kSaveDirectory =
    R"([[ $1 = */ssirun ]] && set -- "$1" --save . "${@:2}"; exec "$@" >../out)";
constexpr const char* kRollBack = R"(exec "$@" --rollback)";

TEST_CASE("a restart with changed inputs", "[sample]") {
  CheckSituations({
      {.name = "the script is replaced",
       .job = R"sh(pause
         echo 300)sh",
       .change = "sed -i s/300/1000/ ../job"},
      {.name = "a script in its directory is replaced, and stays so",
       .setup = R"sh(printf 'pause\necho 300\n' >run)sh",
       .job = "export -f pause await; bash run",
       .has_old_files = true,
       .change = "sed -i s/300/350/ run",
       .check = "grep 300 ../out; grep 350 run"},
      {.name = "an input is overwritten",
       .setup = "seq 9 >../in",
       .job = "exec 3<../in; read -u 3; pause; cat <&3",
       .change = "seq 9 -1 1 >../in"},
      {.name = "an input is removed",
       .setup = "seq 9 >../in",
       .job = "exec 3<../in; read -u 3; pause; cat <&3",
       .change = "rm ../in"},
      {.name = "an input has grown",
       .setup = "seq 9 >../in",
       .job = "exec 3<../in; read -u 3; pause; cat <&3",
       .change = "echo more >>../in",
       .check = "tail -n +2 ../in | diff - ../out"},
      {.name = "the job replaces its input",
       .setup = "seq 9 >../in",
       .job =
           "exec 3<../in; pause; tac <&3 >../new; mv ../new ../in; cat ../in",
       .runs_on = true},
      {.name = "a large input is copied anew",
       .setup = "seq 2500000 >../in",
       .job = "exec 3<../in; read -u 3; pause; cksum <&3",
       .change = "cp ../in ../new; mv ../new ../in"},
      {.name = "a large input is changed",
       .setup = "seq 2500000 >../in",
       .job = "exec 3<../in; read -u 3; pause; cksum <&3",
       .change = "echo 7 1<>../in",
       .refused = kRollBack,
       .refusal = "put it back",
       .restart = R"sh(echo 1 1<>../in; exec "$@")sh"},
      {.name = "the program is removed",
       .setup = "cp /bin/bash ../shell",
       .job = "export -f pause await; ../shell -c 'pause; echo ran'",
       .change = "rm ../shell"},
  });
}

TEST_CASE("a restart with a changed standard input", "[sample]") {
  CheckSituations({
      {.name = "a pipe is not given again",
       .job = "read; pause; cksum",
       .start = R"sh(exec "$@" >../out < <(seq 400000))sh",
       .refused = kPlain,
       .refusal = "the same input again",
       .restart = R"sh(seq 400000 | "$@")sh"},
      {.name = "a pipe has other bytes",
       .job = "read; pause; cksum",
       .start = R"sh(exec "$@" >../out < <(seq 400000))sh",
       .refused = R"sh(seq 2 400000 | "$@")sh",
       .refusal = "does not begin with",
       .restart = R"sh(seq 400000 | "$@")sh"},
      {.name = "a pipe has delivered nothing yet",
       .job = "pause & cat; wait",
       .start = R"sh(exec "$@" >../out < <(await go; echo late))sh",
       .refused = kPlain,
       .refusal = "reading from a pipe",
       .restart = R"sh(echo late | "$@")sh"},
      {.name = "a pipe has only the rest",
       .job = "read; pause; cat",
       .start = R"sh(exec "$@" >../out < <(seq 3; await go; seq 4 6))sh",
       .restart = R"sh(seq 4 6 | "$@" --new-input)sh"},
      {.name = "a pipe had ended",
       .job = "cksum; pause",
       .start = R"sh(exec "$@" >../out < <(seq 9))sh",
       .restart = R"sh(seq 9 | "$@")sh"},
      {.name = "a file is replaced",
       .setup = "seq 9 >../in",
       .job = "read; pause; cat",
       .start = R"sh(exec "$@" <../in >../out)sh",
       .change = "sed -i 1,3d ../in",
       .restart = R"sh(exec "$@" <../in)sh"},
      {.name = "a file was deleted before",
       .setup = "seq 9 >../in",
       .job = "read; rm ../in; pause; cat",
       .start = R"sh(exec "$@" <../in >../out)sh"},
      {.name = "a large file has moved",
       .setup = "seq 2500000 >../in",
       .job = "read; pause; cksum",
       .start = R"sh(exec "$@" <../in >../out)sh",
       .change = "mv ../in ../moved",
       .refused = kPlain,
       .refusal = "supply a copy",
       .restart = R"sh(exec "$@" <../moved)sh"},
  });
}

TEST_CASE("a rollback undoes each kind of change", "[sample]") {
  CheckSituations({
      {.name = "links, types and permissions",
       .job = R"sh(mkdir dir locked moved; echo 1 | tee file dir/a moved/b one x
         ln one two; ln -s file link; mkfifo fifo; pause; list
         ln -sfn dir link; rm -r dir file fifo one two; mkdir file
         echo 2 | tee dir fifo file/c locked/new; chmod 500 locked x
         mv moved there; ln -s there moved)sh",
       .runs_on = true,
       .refused = kPlain,
       .refusal = "--rollback",
       .restart = kRollBack},
      {.name = "files that are older than the job",
       .setup =
           "mkdir todo; seq 9 | tee todo/a packed log sorted other; echo 1 >x",
       .job = R"sh(pause; list; mv todo done; gzip packed; echo 10 >>log
         sort -r -o sorted sorted; chmod 400 sorted; ln -f other x)sh",
       .has_old_files = true,
       .runs_on = true,
       .restart = kRollBack},
      {.name = "a large old file that is not the job's",
       .setup = "seq 2500000 >large",
       .job = "pause; echo 1 >>log; cat log",
       .runs_on = true,
       .change = "echo mine >>large; echo mine >notes",
       .restart = kRollBack,
       .check = "diff $NATIVE/out ../out; grep mine large; grep mine notes"},
      {.name = "a large old file below --save",
       .setup = "seq 2500000 >large",
       .job = "pause; echo 1 >>log; cat log",
       .start = kSaveDirectory,

       .has_old_files = true,
       .runs_on = true,
       .change = "echo >>large",
       .refused = kRollBack,
       .refusal = "--rollback --as-is",
       .restart = R"sh(exec "$@" --rollback --as-is)sh",
       .notice = "cannot be rolled back"},
      {.name = "a file was fetched from elsewhere",
       .setup = "seq 9 >../in",
       .job = "pause; mv ../in .; cat in",
       .has_old_files = true,
       .runs_on = true,
       .restart = kRollBack},
      {.name = "what is set aside is not among the checkpoints",
       .job = "pause; list",
       .start = kSaveDirectory,
       .change = "echo mine >notes",
       .restart = kRollBack,
       .check = "diff $NATIVE/out ../out; grep -r mine ../saved.rolled-back"},
      {.name = "a sparse file of 64 GB",
       .job = "truncate -s 64G db; echo 1 >>db; pause; echo 2 >>db; tail -c 9 "
              "db | od -c",
       .runs_on = true,
       .restart = kRollBack},
  });
}

TEST_CASE("a write that blocks on another node is saved and completed",
          "[sample]") {
  CheckSituations({
      {.name = "a full pipe",
       .job = R"sh(perl -e 'exit(syswrite(STDOUT, "x" x 900000) != 900000)' |
         { read -rN 1; pause; wc -c; }; echo ${PIPESTATUS[@]})sh"},
  });
}

TEST_CASE("a restart with changed attributes", "[sample]") {
  CheckSituations({
      {.name = "permissions and times",
       .setup = "mkdir ../dir; seq 9 | tee old ../in",
       .job = "exec 3<../in 4>log 5<../dir; pause; cat old - <&3 >&4; cat log",
       .has_old_files = true,
       .change = "chmod g+ws . ../dir ../job; chmod 400 ../in log; touch old "
                 "log ../in"},
      {.name = "all has been copied, as from a backup",
       .job = "exec 3>log; echo 1 >&3; pause; echo 2 >&3; list",
       .change = "cd ..; cp -r work copy; rm -r work; mv copy work"},
      {.name = "an open file has grown, and is taken as it is",
       .job = "exec 3>log; pause; echo 1 >&3; cat log",
       .runs_on = true,
       .restart = R"sh(exec "$@" --as-is)sh"},
      {.name = "a directory and a named pipe are gone",
       .job = "mkdir ../dir; cd ../dir; mkfifo p; exec 3<>p; echo 1 >&3; "
              "pause; head -n 1 <&3",
       .change = "rm -r ../dir",
       .notice = "dir was missing and has been recreated"},
      {.name = "the working directory is gone",
       .job = "echo 1 >closed; pause; cat closed",
       .change = "cd ..; mv work away; mkdir work",
       .refused = kPlain,
       .refusal = "rest of the working directory",
       .restart = R"sh(cp ../away/closed .; exec "$@")sh"},
      {.name = "the working directory is gone, and not needed",
       .job = "echo 1 >closed; exec 3>open; echo 2 >&3; pause; cat open",
       .restart = R"sh(cd ..; rm -r work; exec "$@" --rollback)sh",
       .notice = "closed is gone, with the rest of the working directory"},
      {.name = "an open log is gone",
       .job = "exec 3>>../log; echo 1 >&3; pause; echo 2 >&3; cat ../log",
       .change = "rm ../log",
       .refused = R"sh(exec "$@" --as-is)sh",
       .refusal = "use --rollback",
       .restart = kRollBack},
      {.name = "environment, umask, limits, priority and signals",
       .job = "ulimit -Sn 200; umask 027; pause; echo $X; umask; ulimit -Sn; "
              "grep SigIgn /proc/$$/status",
       .start = R"sh(X=1 exec "$@" >../out)sh",
       .restart = R"sh(cd /; umask 077; ulimit -n 900 -t 600; trap "" USR1
         X=2 exec nice "$@")sh"},
      {.name = "a limit that the job has raised",
       .job = "ulimit -n 700; pause; ulimit -n",
       .start = R"sh(ulimit -Sn 300; exec "$@" >../out)sh",
       .refused = R"sh(ulimit -n 600; exec "$@")sh",
       .refusal = "ulimit -H -n",
       .restart = R"sh(ulimit -n 800; exec "$@")sh"},
      {.name = "a limit of which the job has taken the maximum",
       .job = "ulimit -n hard; pause; ulimit -n",
       .start = R"sh(ulimit -Sn 300; exec "$@" >../out)sh",
       .restart = R"sh(ulimit -n 600; exec "$@")sh",
       .notice = "the hard limit here is 600",
       .check = "grep -x 600 ../out"},
      {.name = "clocks and counters",
       .job = R"sh(export -f pause await; python3 -c 'if True:
           import os, resource, subprocess, time
           def read(): return (time.monotonic(), time.process_time(),
             time.thread_time(), sum(resource.getrusage(0)[:2]),
             time.clock_gettime(time.CLOCK_BOOTTIME), os.getpid())
           while time.process_time() < .3: sum(range(9999))
           before = read(); subprocess.run(["bash", "-c", "pause"])
           print([0 <= b - a < 60 for a, b in zip(before, read())])')sh"},
      {.name = "sockets whose names were removed",
       .job = R"sh(export -f pause await; python3 -c 'if True:
           import os, subprocess; from socket import *
           ends = []
           for name in os.environ["ROOT"] + "/s", os.getcwd() + "/s":
             for kind in SOCK_STREAM, SOCK_DGRAM:
               server, client = (socket(AF_UNIX, kind) for _ in "sc")
               server.bind(name); stream = kind == SOCK_STREAM
               if stream: server.listen()
               client.connect(name); os.unlink(name); client.send(b"1")
               ends += [(client, server, server.accept()[0] if stream else server)]
           subprocess.run(["bash", "-c", "pause"])
           for client, _, peer in ends:
             client.send(b"2"); print(peer.recv(1), peer.recv(1))'; list)sh"},
  });
}

TEST_CASE("a restart with another scratch directory", "[sample]") {
  if (::geteuid() == 0) {
    SkipTest("root can create any directory");
  }
  CheckSituations({
      {.name = "temporary files",
       .setup = "echo beside >../scratch/data",
       .job = "echo 1 >$TMPDIR/a; exec 3>>$TMPDIR/a; pause; echo 2 >&3; cat "
              "$TMPDIR/a $(mktemp) ../scratch/data",
       .change = "rm -r ../scratch/1; mkdir ../scratch/2; chmod 555 ../scratch",
       .restart = R"sh(TMPDIR=$ROOT/scratch/2 exec "$@")sh",
       .notice = "at that path"},
      {.name = "the working directory",
       .job = "exec 3>result; echo 1 >&3; pause; echo 2 >&3",
       .start = R"sh(cd $TMPDIR; exec "$@" >$ROOT/out)sh",
       .change = "rm -r ../scratch/1; mkdir ../scratch/2; chmod 555 ../scratch",
       .restart = R"sh(TMPDIR=$ROOT/scratch/2 exec "$@" --rollback)sh",
       .check = "diff $NATIVE/scratch/1/result ../scratch/2/result"},
      {.name = "closed files in the working directory",
       .job = "echo 1 | tee a >b; pause; echo 2 >>a; cat a b",
       .start = R"sh(cd $TMPDIR; exec "$@" >$ROOT/out)sh",
       .runs_on = true,
       .change = "rm -r ../scratch/1; mkdir ../scratch/2; chmod 555 ../scratch",
       .restart = R"sh(TMPDIR=$ROOT/scratch/2 exec "$@" --rollback)sh"},
      {.name = "one that can be made again",
       .job = "pause; cat $(mktemp)",
       .change = "rm -r ../scratch/1",
       .restart = R"sh(TMPDIR=$ROOT exec "$@")sh",
       .notice = "recreated"},
  });
}

TEST_CASE("checkpoints among the job's own files", "[sample]") {
  CheckSituations({
      {.name = "the job uses the same names in the same directory",
       .job = R"sh(mkdir 100 kept; echo 1 | tee 100/U kept/U lock ended; pause
         mkdir 1; echo 2 | tee -a 1/U 100/U; grep -r . *)sh",
       .checkpoints = "work",
       .runs_on = true,
       .restart = kRollBack},
      {.name = "they are reached through a symbolic link",
       .setup = "ln -s work ../link",
       .job = "echo 1 >table; pause; echo 2 >>table; cat table",
       .checkpoints = "link/saved",
       .runs_on = true,
       .restart = kRollBack},
  });
}

TEST_CASE("a restart after its output was emptied", "[sample]") {
  constexpr const char* kCount = "seq 3; pause; echo 4";
  constexpr const char* kAppend = R"(exec "$@" >>../out)";
  CheckSituations({
      {.name = "as by a requeue",
       .job = kCount,
       .start = kAppend,
       .change = ": >../out",
       .restart = kAppend},
      {.name = "each restart empties its own file for messages",
       .job = "pause; echo 4; echo note >&2",
       .restart = R"sh("$@" 2>../messages; exec "$@" 2>../messages)sh"},
      {.name = "only its end is lost",
       .job = kCount,
       .change = "truncate -s 3 ../out",
       .restart = kAppend},
      {.name = "the script has written more than was there",
       .job = kCount,
       .start = kAppend,
       .change = "echo second attempt >../out",
       .restart = kAppend,
       .check = R"sh(test "$(xargs <../out)" = "1 2 3 second attempt 4")sh"},
      {.name = "it was too large for a copy",
       .job = "truncate -s 65M ../out; pause; echo 4",
       .start = kAppend,
       .change = ": >../out",
       .refused = kRollBack,
       .refusal = "--open-mode=append",
       .restart = R"(exec "$@" --as-is)",
       .notice = "continues without them",
       .check = "echo 4 | cmp - ../out"},
  });
}

TEST_CASE("a restart cuts no output without a backup", "[sample]") {
  if (::geteuid() == 0) {
    SkipTest("root can read any file");
  }
  CheckSituations({
      {.name = "it cannot be read",
       .job = "echo 1; pause; echo 2",
       .start = R"(exec "$@" >>../out)",
       .change = "echo other >>../out",
       .refused = R"(trap 'chmod 600 ../out' EXIT; chmod 200 ../out; "$@")",
       .refusal = "chmod u+r",
       .check = "grep other ../out"},
      {.name = "only an inherited descriptor can write to it",
       .job = "echo 1; pause; echo 2",
       .start = R"(exec >>../out; chmod 400 ../out; exec "$@")",
       .runs_on = true,
       .restart =
           R"(chmod 600 ../out; exec >>../out; chmod 400 ../out; exec "$@")"},
      {.name = "the job has added much",
       .job = "echo 1; pause; head -c 65M /dev/zero; echo last",
       .runs_on = true,
       .check = "cmp $NATIVE/out ../out; grep -rq last ../saved.rolled-back"},
      {.name = "somebody else has added much",
       .job = "echo 1; pause; echo 2",
       .change = "truncate -s 65M ../out; echo other >>../out",
       .check = R"sh(test "$(tr -d '\0' <../out | xargs)" = "1 other 2")sh"},
  });
}

}  // namespace

}  // namespace ssi::test
