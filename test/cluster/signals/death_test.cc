// Tests that ssirun exits with the same wait status as the native program when
// the program exits or is killed on a remote node.
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include <algorithm>

#include <catch2/catch.hpp>

#include "cluster/signals/subject.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// All signals that end a program by default (signal(7)).
const std::vector<int> kEnding = {
    SIGHUP,  SIGINT,    SIGQUIT,  SIGILL,       SIGTRAP,   SIGABRT, SIGBUS,
    SIGFPE,  SIGKILL,   SIGUSR1,  SIGSEGV,      SIGUSR2,   SIGPIPE, SIGALRM,
    SIGTERM, SIGSTKFLT, SIGXCPU,  SIGXFSZ,      SIGVTALRM, SIGPROF, SIGIO,
    SIGPWR,  SIGSYS,    SIGRTMIN, SIGRTMIN + 3, SIGRTMAX};

std::optional<int> StatusNatively(const std::vector<std::string>& command) {
  Subject subject(nullptr, Mode::kNative, command);
  return subject.End();
}

// Dies of each signal that comes from outside, with no core in either mode.
void CheckKilled(const std::vector<int>& numbers) {
  rlimit none{0, 0};
  ::setrlimit(RLIMIT_CORE, &none);
  const std::vector<std::string> kWait = {
      "perl", "-e",
      "$| = 1; $SIG{$_} = 'DEFAULT' for keys %SIG; print "
      "\"ready\\n\"; sleep 100 while 1"};
  Cluster cluster;
  for (int signal : numbers) {
    INFO("signal " << signal);
    Subject subject(&cluster, Mode::kAway, kWait);
    REQUIRE(subject.Await("ready"));
    subject.Signal(signal);
    auto status = subject.End();
    REQUIRE(status);
    CHECK(WIFSIGNALED(*status));
    CHECK(WTERMSIG(*status) == signal);
    CHECK(!WCOREDUMP(*status));
    CHECK(cluster.WaitForBodies("n2", 0));
  }
}

TEST_CASE("death by a signal from outside", "[sample]") {
  CheckKilled({SIGINT, SIGKILL, SIGPIPE, SIGRTMIN + 3});
}
TEST_CASE("death by each signal from outside") {
  CheckKilled(kEnding);
}

void CheckKillsItself(const std::vector<int>& numbers) {
  Cluster cluster;
  for (int signal : numbers) {
    INFO("signal " << signal);
    const std::vector<std::string> kKillSelf = {
        "perl", "-e",
        "$SIG{PIPE} = $SIG{FPE} = 'DEFAULT'; kill " + std::to_string(signal) +
            " => $$; sleep 5; exit 9"};
    Subject subject(&cluster, Mode::kAway, kKillSelf);
    auto status = subject.End();
    CHECK(Describe(status) == "signal " + std::to_string(signal));
    CHECK(subject.err() == "");
  }
}
TEST_CASE("death by a signal of its own", "[sample]") {
  CheckKillsItself({SIGQUIT, SIGKILL, SIGSEGV, SIGPIPE, SIGSYS, SIGRTMAX});
}
TEST_CASE("death by each signal of its own") {
  CheckKillsItself(kEnding);
}

TEST_CASE("a program that crashes leaves its core file at home", "[sample]") {
  SkipTestWithout("gdb");
  if (rlimit limit{}; ReadAllOf("/proc/sys/kernel/core_pattern") != "core\n" ||
                      ::getrlimit(RLIMIT_CORE, &limit) != 0 ||
                      limit.rlim_max != RLIM_INFINITY) {
    SkipTest("this machine writes no core files to the working directory");
  }
  const auto [crash, function] = GENERATE(
      std::pair("ctypes.CDLL(None).atoi(8)", "strtol"),
      std::pair("threading.Thread(target=os.abort).start(); time.sleep(60)",
                "abort"));
  const Cluster cluster;
  std::vector<std::optional<int>> statuses;
  for (const Mode mode : {Mode::kNative, Mode::kAway}) {
    const TemporaryDirectory directory;
    Spawn spawn;
    spawn.directory = directory.path();
    Subject subject(
        &cluster, mode,
        {"/usr/bin/python3", "-c",
         std::string(
             "import ctypes, os, resource, signal, threading, time\n"
             "resource.setrlimit(resource.RLIMIT_CORE, (-1, -1))\n"
             "signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])\n"
             "print('ready', flush=True); signal.sigwait([signal.SIGUSR1])\n") +
             crash},
        spawn);
    REQUIRE(subject.Await("ready"));
    subject.Signal(SIGUSR1);
    statuses.push_back(subject.End());
    spawn.command = {"sh", "-c", "gdb -batch -ex bt /usr/bin/python3 core*"};
    CHECK_THAT(RunToEnd(spawn).out,
               Catch::Contains(function) &&
                   Catch::Contains("_PyEval_EvalFrameDefault"));
  }
  // ssirun passes the signal on, but has dumped no core itself.
  CHECK(WTERMSIG(statuses[1].value_or(0)) ==
        WTERMSIG(statuses[0].value_or(-1)));
}

TEST_CASE("ssictl debug brings a process home, and sends it back", "[sample]") {
  Cluster cluster;
  Subject subject(&cluster, Mode::kAway,
                  {"perl", "-e", R"($| = 1; print "ready\n"; sleep 100)"});
  REQUIRE(subject.Await("ready"));
  const auto debugged =
      RunToEnd(cluster.Ours({std::string(SSI_BIN_DIR) + "/ssictl", "debug",
                             std::to_string(subject.pid()), "--", "sh", "-c",
                             "grep -c libc.so /proc/$SSI_PID/maps; grep "
                             "TracerPid /proc/$SSI_PID/status; exit 7"}));
  INFO(debugged.err);
  CHECK(Describe(debugged.status) == "exit 7");
  CHECK_THAT(debugged.out, !Catch::StartsWith("0") && Catch::EndsWith("\t0\n"));
  CHECK(subject.IsAway());
}

void CheckExits(int step) {
  Cluster cluster;
  for (int code = 0; code < 256; code += step) {
    const std::vector<std::string> kExit = {"dash", "-c",
                                            "exit " + std::to_string(code)};
    Subject subject(&cluster, Mode::kAway, kExit);
    auto status = subject.End();
    CHECK(Describe(status) == "exit " + std::to_string(code));
    CHECK(subject.err() == "");
  }
}
TEST_CASE("some exit statuses", "[sample]") {
  CheckExits(51);
}
TEST_CASE("all exit statuses") {
  CheckExits(1);
}

TEST_CASE("a program exits just as a handled signal arrives", "[sample]") {
  const Cluster cluster;
  Subject subject(&cluster, Mode::kAway,
                  {std::string(SSI_GUEST_DIR) + "/fork_exits", "200"});
  CHECK(Describe(subject.End(60s)) == "exit 0");
  CHECK(subject.err() == "");
  CHECK(subject.out() == "PASS\n");
  CHECK_THAT(cluster.log("n2"), Catch::Contains("runs here"));
}

TEST_CASE("a child forked remotely dies of SIGTRAP", "[sample]") {
  const Cluster cluster;
  Subject subject(
      &cluster, Mode::kAway,
      {"perl", "-e",
       "$SIG{USR1} = sub {$go = 1}; my $p = fork or (sleep(60), exit); "
       "sleep 1 until $go; kill TRAP => $p; wait; print $? & 127"});
  REQUIRE(cluster.WaitForBodies("n2", 2));
  subject.Signal(SIGUSR1);
  CHECK(Describe(subject.End(60s)) == "exit 0");
  CHECK(subject.out() == std::to_string(SIGTRAP));
  CHECK_THAT(cluster.log("n2"), Catch::Contains("runs here"));
}

TEST_CASE("a program exits with a blocked signal pending", "[sample]") {
  CheckScenario(
      {.command = {"perl", "-e",
                   "use POSIX; $| = 1; sigprocmask(SIG_BLOCK, POSIX::SigSet->"
                   "new(SIGTERM, SIGUSR1)); print \"ready\\n\"; <STDIN>; my $p "
                   "= POSIX::SigSet->new; do {sigpending($p); select undef, "
                   "undef, undef, 0.01} until $p->ismember(SIGTERM); exit 5"},
       .drive =
           [](Subject& subject) {
             REQUIRE(subject.Await("ready"));
             subject.Signal(SIGTERM);
             subject.Signal(SIGUSR1);
           },
       .hopping = false});
}

TEST_CASE("a program is killed by one signal in the handler of another") {
  CheckScenario(
      {.command = {"perl", "-e",
                   "$| = 1; $SIG{USR1} = sub {print \"handler\\n\"; kill TERM "
                   "=> $$; sleep 10; print \"alive\\n\"}; print \"ready\\n\"; "
                   "sleep 10 while 1"},
       .drive =
           [](Subject& subject) {
             REQUIRE(subject.Await("ready"));
             subject.Signal(SIGUSR1);
           },
       .hopping = false});
}

TEST_CASE("a limit of file size, handled and not", "[sample]") {
  const std::string kWrite =
      "use POSIX; $| = 1; $SIG{XFSZ} = sub {print \"xfsz\\n\"}; open F, '>', "
      "'/dev/shm/ssi-test-' . $$ or die; unlink '/dev/shm/ssi-test-' . $$; "
      "syswrite F, 'x' x 4000; my $r = syswrite F, 'y' x 4096; print $r // "
      "$!+0, \"\\n\"; $r = syswrite F, 'z'; print $r // $!+0, \"\\n\"; "
      "$SIG{XFSZ} = 'DEFAULT'; syswrite F, 'z'; print \"alive\\n\"";
  CheckScenario(
      {.command = {"bash", "-c", "ulimit -f 4; exec perl -e \"$0\"", kWrite},
       .hopping = false});
}

// By the kernel's own faults: handler with address, then death by default.
void CheckFaults(const std::vector<std::string>& kinds) {
  Cluster cluster;
  for (const auto& what : kinds) {
    const std::vector<std::string> kRaise = {
        "python3", "-c",
        "import ctypes, faulthandler, mmap, os, sys, tempfile\n"
        "what = sys.argv[1]\n"
        "sum(range(5000000))\n"  // to be seen
        "if what == 'SEGV': ctypes.string_at(16)\n"
        "if what == 'BUS':\n"
        "  f = tempfile.TemporaryFile(); f.truncate(4096)\n"
        "  c = ctypes.CDLL(None); c.mmap.restype = ctypes.c_void_p\n"
        "  ctypes.string_at(c.mmap(None, 8192, 1, 2, f.fileno(), 0) + 4096)\n"
        "code = {'FPE': b'\\x31\\xc9\\x89\\xc8\\x31\\xd2\\xf7\\xf1\\xc3',\n"
        "        'ILL': b'\\x0f\\x0b\\xc3'}[what]\n"
        "m = mmap.mmap(-1, 4096, prot=7)\n"
        "m.write(code)\n"
        "at = ctypes.addressof(ctypes.c_char.from_buffer(m))\n"
        "ctypes.CFUNCTYPE(None)(at)()\n",
        what};
    INFO(what);
    auto native = StatusNatively(kRaise);
    Witness witness(cluster, "n2");
    Subject subject(&cluster, Mode::kAway, kRaise);
    auto status = subject.End();
    CHECK(Describe(status) == Describe(native));
    CHECK(witness.AwaySeconds() > 0);
    CHECK(WIFSIGNALED(status.value_or(0)));
  }
}
TEST_CASE("a fault kills a remote program", "[sample]") {
  CheckFaults({"SEGV", "FPE"});
}
TEST_CASE("the other kinds of fault kill a remote program") {
  CheckFaults({"BUS", "ILL"});
}

pid_t ParentOf(pid_t pid) {
  std::string stat = ReadAllOf("/proc/" + std::to_string(pid) + "/stat");
  auto end = stat.rfind(')');
  return end == std::string::npos ? -1 : std::stoi(stat.substr(end + 4));
}

bool AllGone(const std::vector<pid_t>& pids) {
  return Eventually(
      [&] {
        return std::all_of(pids.begin(), pids.end(), [](pid_t pid) {
          return StateOf(pid) == '-' || StateOf(pid) == 'Z';
        });
      },
      15s);
}

// Everything of one job on both nodes is killed one by one; nothing is left.
TEST_CASE("either half of ssirun, the stand-in or the remote process is killed",
          "[sample]") {
  Cluster cluster;
  for (std::string victim :
       {"front", "supervisor", "stand-in", "body", "sandbox init"}) {
    INFO("killed: " << victim);
    Subject subject(&cluster, Mode::kAway,
                    {"perl", "-e",
                     "$| = 1; unless (fork) {exec 'sleep', 1000} "
                     "print \"ready\\n\"; sleep 1000"});
    // The program of its child is at home.
    REQUIRE(subject.Await("ready"));
    REQUIRE(Eventually(
        [&] {
          auto list = cluster.Ssictl({"ps"}).out;
          auto line = list.find("\n" + std::to_string(subject.pid()) + " ");
          return line != std::string::npos &&
                 list.find(" away ", line) != std::string::npos;
        },
        15s));
    auto all = DescendantsOf(subject.child().pid());
    auto away = cluster.Bodies("n2");
    REQUIRE(away.size() == 1);
    REQUIRE(all.size() == 3);  // supervisor, CMD, its child
    pid_t body = away[0];
    pid_t init = ParentOf(body);
    // The guest supervisor stays a while for more of this job.
    std::vector<pid_t> there = {body, init};
    pid_t pid = victim == "front"        ? subject.child().pid()
                : victim == "supervisor" ? all[0]
                : victim == "stand-in"   ? subject.pid()
                : victim == "body"       ? body
                                         : init;
    REQUIRE(::kill(pid, SIGKILL) == 0);
    auto status = subject.End();
    INFO(subject.err());
    // What was killed on n2 is lost with its work.
    bool lost = victim == "supervisor" || pid == body || pid == init;
    CHECK(Describe(status) == (lost ? "exit 125" : "signal 9"));
    if (victim == "stand-in" || victim == "body" || victim == "sandbox init") {
      // As natively, CMD's child lives on.
      pid_t child = all[2];
      CHECK(StateOf(child) == 'S');
      ::kill(child, SIGKILL);
    }
    CHECK(AllGone(all));
    CHECK(AllGone(there));
  }
}

// The parent is a program of its own, and only its child is moved.
TEST_CASE("a parent at home sees its remote child stop, continue and die",
          "[sample]") {
  const std::string kParent = R"(
import os, signal, sys
pid = os.fork()
if pid == 0:
    os.execvp('sleep', ['sleep', '1000'])
print('child', pid, flush=True)
def said():
    _, status = os.waitpid(pid, os.WUNTRACED | os.WCONTINUED)
    if os.WIFSTOPPED(status): return 'stopped %d' % os.WSTOPSIG(status)
    if os.WIFCONTINUED(status): return 'continued'
    if os.WIFSIGNALED(status): return 'killed %d' % os.WTERMSIG(status)
    return 'exit %d' % os.WEXITSTATUS(status)
for i in range(5):
    print(said(), flush=True)
)";
  Cluster cluster;
  for (Mode mode : {Mode::kNative, Mode::kHopping}) {
    // Not hopping by itself: the child is moved below.
    TemporaryDirectory directory;
    Spawn spawn;
    spawn.out = directory.path() + "/out";
    std::optional<Job> job;
    std::optional<Child> native;
    const std::vector<std::string> kCommand = {"python3", "-c", kParent};
    if (mode == Mode::kNative) {
      spawn.command = kCommand;
      native.emplace(spawn);
    } else {
      job.emplace(cluster, std::vector<std::string>{}, kCommand, spawn);
    }
    auto lines = [&] {
      return ReadAllOf(spawn.out);
    };
    REQUIRE(Eventually([&] { return lines().find('\n') != std::string::npos; },
                       20s));
    pid_t child = std::stoi(lines().substr(6));
    REQUIRE(Eventually([&] { return NameOf(child) == "sleep"; }, 10s));
    if (mode != Mode::kNative) {
      auto moved = cluster.Ssictl({"migrate", std::to_string(child), "n2"});
      INFO(moved.err);
      REQUIRE(Describe(moved.status) == "exit 0");
    }
    auto says = [&](const std::string& text) {
      bool seen =
          Eventually([&] { return lines().ends_with(text + "\n"); }, 15s);
      INFO(NameOfMode(mode) << ", waited for " << text << " in\n" << lines());
      CHECK(seen);
    };
    ::kill(child, SIGSTOP);
    says("stopped 19");
    ::kill(child, SIGCONT);
    says("stopped 19\ncontinued");
    ::kill(child, SIGSTOP);
    says("continued\nstopped 19");
    ::kill(child, SIGCONT);
    says("stopped 19\ncontinued");
    ::kill(child, SIGTERM);
    says("killed 15");
    auto status = native ? native->Wait(10s) : job->front().Wait(10s);
    CHECK(Describe(status) == "exit 0");
  }
}

}  // namespace
}  // namespace ssi::test
