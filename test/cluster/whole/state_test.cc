// Tests that whole-job migration preserves a job's state: its output equals
// that of an unmigrated run.
#include <algorithm>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/whole/whole_job.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr auto kLimit = 60s;

// A program that makes the file `ready`, and waits until there is a file `go`.
struct Program {
  std::vector<std::string> command;
  std::string name;  // of a process of it
};

std::string Told(const Output& output) {
  return Describe(output.status) + "\n" + output.out + output.err;
}

Output RunAtHome(const Program& program) {
  const TemporaryDirectory directory;
  const TemporaryDirectory temporary;
  std::ofstream(directory.path() + "/go") << "\n";
  Spawn spawn;
  spawn.command = program.command;
  spawn.directory = directory.path();
  spawn.environment["TMPDIR"] = temporary.path();
  return RunToEnd(spawn, kLimit);
}

Output RunMoved(const SharedCluster& cluster, const Program& program,
                const std::vector<std::string>& nodes) {
  for (const char* name : {"/ready", "/go"}) {
    std::filesystem::remove(cluster.directory() + name);
  }
  Spawn spawn;
  spawn.command = program.command;
  spawn.directory = cluster.directory();
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  WholeJob job(*cluster, spawn);
  REQUIRE(Eventually(
      [&] { return std::filesystem::exists(cluster.directory() + "/ready"); },
      kLimit));
  for (const auto& node : nodes) {
    REQUIRE(job.MoveTo(node));
    CHECK(job.IsOn(node, program.name));
  }
  std::ofstream(cluster.directory() + "/go") << "\n";
  return {job.front().Wait(kLimit), ReadAllOf(spawn.out), ReadAllOf(spawn.err)};
}

// As it is, after one move, and after moves there and back.
void CheckSameMoved(const Program& program) {
  (void)CriuOrSkip();
  const std::string expected = Told(RunAtHome(program));
  const SharedCluster cluster(2);
  CHECK(Told(RunMoved(cluster, program, {"n2"})) == expected);
  CHECK(Told(RunMoved(cluster, program, {"n2", "n1", "n2", "n1"})) == expected);
}

// Its files are made, used and looked at by a shell.
constexpr const char* kFiles = R"sh(
here=$PWD
cd "$TMPDIR" || exit 1
printf '#!/bin/sh\necho runs\n' >program
chmod 755 program
ln program other-name
ln -s program symbolic
mkfifo -m 640 fifo
truncate -s 20M sparse
printf x | dd of=sparse bs=1 seek=5M conv=notrunc status=none
mkdir -p empty closed/below
echo data >closed/below/file
chmod 400 closed/below/file
exec 5<closed/below/file
touch -d @1000000000.123456789 program closed/below/file sparse
chmod 500 closed/below closed
touch -h -d @1100000000 closed/below empty fifo symbolic
shape() {
  find . -mindepth 1 -type d -printf '%p %m %T@\n' -o \
    -printf '%p %y %m %n %s %T@ %l\n' | sort
}
before=$(shape)
: >"$here/ready"
until test -e "$here/go"; do sleep 0.02; done
after=$(shape)
test "$before" = "$after" && echo same ||
  printf 'before:\n%s\nafter:\n%s\n' "$before" "$after"
test "$(stat -c %b sparse)" -lt 1000 && echo sparse
./program
./other-name
cat <&5
chmod -R u+w .
exit 7)sh";

TEST_CASE("whole-job migration preserves files", "[sample]") {
  CheckSameMoved({{"bash", "-c", kFiles}, "bash"});
}

// Nobody waits for them before the job has moved.
constexpr const char* kChildren = R"(
my @children;
for my $end (0 .. 2) {
  my $child = fork;
  if (!$child) {
    kill 9, $$ if $end == 0;
    kill 15, $$ if $end == 1;
    exit 3;
  }
  push @children, $child;
}
for my $child (@children) {
  select undef, undef, undef, 0.02 until `cut -d' ' -f3 /proc/$child/stat` eq "Z\n";
}
close(open(my $ready, '>', 'ready'));
select undef, undef, undef, 0.02 until -e 'go';
for my $child (@children) {
  waitpid $child, 0;
  print "$?\n";
})";

TEST_CASE("zombies migrate with their job", "[sample]") {
  CheckSameMoved({{"perl", "-e", kChildren}, "perl"});
}

// The nodes are on one machine, where the job that leaves listens still.
constexpr const char* kNotAccepted = R"(
use IO::Socket::INET;
my $listener = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 50);
my @clients = map { IO::Socket::INET->new('127.0.0.1:' . $listener->sockport) } 1 .. 12;
print { $clients[$_] } "client $_\n" for 0 .. $#clients;
close(open(my $ready, '>', 'ready'));
select undef, undef, undef, 0.02 until -e 'go';
$listener->blocking(0);
while (my $accepted = $listener->accept) {
  print scalar <$accepted>;
})";

TEST_CASE("pending connections migrate with their job exactly once",
          "[sample]") {
  CheckSameMoved({{"perl", "-e", kNotAccepted}, "perl"});
}

// Each client sends more than the receive buffer holds, and then its FIN.
constexpr const char* kFullBacklog = R"(
import os, socket, time
listener = socket.create_server(('127.0.0.1', 0))
listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
data = os.urandom(1 << 20)
clients = [socket.create_connection(listener.getsockname()) for _ in range(2)]
sent = [client.send(data, socket.MSG_DONTWAIT) for client in clients]
clients[0].close()
clients[1].shutdown(socket.SHUT_WR)
open('ready', 'w').close()
while not os.path.exists('go'):
    time.sleep(0.02)
for size in sent:
    print(listener.accept()[0].makefile('rb').read() == data[:size])
)";

TEST_CASE("pending connections keep data that exceeds their receive buffer",
          "[sample]") {
  CheckSameMoved({{"python3", "-c", kFullBacklog}, "python3"});
}

// As a linker and the next line of a Makefile. On one machine the job that
// leaves has the file open, too.
constexpr const char* kWritesPrograms = R"(
close(open(my $ready, '>', 'ready'));
until (-e 'go') {
  open(my $program, '>', 'program');
  print $program "#!/bin/sh\n";
  chmod 0755, $program;
  1 for 1 .. 200_000;
  close $program;
  system('./program') == 0 or print "$!\n";
})";

TEST_CASE("a program that a job was writing during migration can be executed",
          "[sample]") {
  CheckSameMoved({{"perl", "-e", kWritesPrograms}, "perl"});
}

// The timer is so fast that a signal is pending at every restore. Its frame
// goes on a stack that, like a thread's, arrives apart from CRIU's images.
constexpr const char* kFrequentSignals = R"(
import ctypes, os, signal, struct, time
stack = ctypes.create_string_buffer(4 << 20)
assert ctypes.CDLL(None).sigaltstack(
    struct.pack('PiN', ctypes.addressof(stack), 0, len(stack)), None) == 0
signal.signal(signal.SIGALRM, lambda *_: None)
signal.setitimer(signal.ITIMER_REAL, 0.01, 0.01)
open('ready', 'w').close()
while not os.path.exists('go'):
    ctypes.memset(ctypes.addressof(stack) + len(stack) - 32768, 1, 32768)
    time.sleep(0.001)
signal.setitimer(signal.ITIMER_REAL, 0)
)";

TEST_CASE("a signal pending during whole-job migration leaves stacks intact",
          "[sample]") {
  CheckSameMoved({{"python3", "-c", kFrequentSignals}, "python3"});
}

constexpr const char* kSignalMasks = R"(
import os, signal, threading, time
masks = [[signal.SIGUSR1], [], [signal.SIGTRAP, signal.SIGRTMAX]]
barrier = threading.Barrier(len(masks), lambda: open('ready', 'w').close())
def work(i):
    signal.pthread_sigmask(signal.SIG_SETMASK, masks[i])
    barrier.wait()
    while not os.path.exists('go'):
        time.sleep(0.01)
    masks[i] = sorted(signal.pthread_sigmask(signal.SIG_BLOCK, []))
threads = [threading.Thread(target=work, args=[i]) for i in (1, 2)]
for thread in threads:
    thread.start()
work(0)
for thread in threads:
    thread.join()
print(masks)
)";

TEST_CASE("each thread keeps its signal mask in whole-job migration",
          "[sample]") {
  CheckSameMoved({{"python3", "-c", kSignalMasks}, "python3"});
}

// Threads write to memory all the time, and check it.
TEST_CASE("threads and their memory survive repeated whole-job migrations",
          "[sample]") {
  const std::string guest = std::string(SSI_GUEST_DIR) + "/moving_areas";
  CheckSameMoved({{"sh", "-c",
                   R"(GUEST_UNTIL=$PWD/go "$0" 100 | while read -r line; do
                        echo "$line"; : >ready; done)",
                   guest},
                  "moving_areas"});
}

}  // namespace
}  // namespace ssi::test
