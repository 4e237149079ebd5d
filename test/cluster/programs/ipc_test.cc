// Runs third-party programs that use System V IPC and timers on a remote node.
#include <catch2/catch.hpp>

#include "cluster/programs/words.h"
#include "support/modes.h"

namespace ssi::test {
namespace {

// Through a queue and back, counted by a semaphore.
TEST_CASE("perl: messages and semaphores") {
  CheckInAllModes([](double scale) {
    return Program{.name = "perl", .command = {"perl", "-e", R"(
use strict;
use IPC::SysV qw(IPC_PRIVATE IPC_CREAT IPC_RMID IPC_NOWAIT GETALL SETALL);
my $queue = msgget(IPC_PRIVATE, IPC_CREAT | 0600) // die "msgget: $!";
my $set = semget(IPC_PRIVATE, 3, IPC_CREAT | 0600) // die "semget: $!";
semctl($set, 0, SETALL, pack("s*", 5, 0, 7)) or die "SETALL: $!";
my $sum = 0;
for my $i (1 .. )" + Count(scale, 1200) + R"() {
  $sum = ($sum * 31 + $_) % 1000003 for 1 .. 30000;
  msgsnd($queue, pack("l! a*", 1 + $i % 3, "$i:$sum"), 0) or die "msgsnd: $!";
  semop($set, pack("s!3", 1, 1, 0)) or die "semop: $!";
  if ($i % 3 == 0) {
    for my $type (3, 2, 1) {
      my $message;
      msgrcv($queue, $message, 100, $type, 0) or die "msgrcv: $!";
      my ($got, $text) = unpack("l! a*", $message);
      $sum = ($sum + length($text) * $got) % 1000003;
      semop($set, pack("s!3", 1, -1, IPC_NOWAIT)) or die "semop: $!";
    }
  }
}
my $values = "";
semctl($set, 0, GETALL, $values) or die "GETALL: $!";
print join(" ", $sum, unpack("s*", $values)), "\n";
msgctl($queue, IPC_RMID, 0);
semctl($set, 0, IPC_RMID, 0);
)"}};
  });
}

// Real time goes on at home, CPU time wherever it is used.
TEST_CASE("python3: interval timers") {
  CheckInAllModes([](double scale) {
    return Program{.name = "python3", .command = {"python3", "-c", R"(
import signal, time
seen = {}
def handler(number, frame):
    seen[number] = seen.get(number, 0) + 1
for number in signal.SIGALRM, signal.SIGPROF, signal.SIGVTALRM:
    signal.signal(number, handler)
begun = time.monotonic()
used = time.process_time()
signal.setitimer(signal.ITIMER_REAL, 0.05, 0.05)
signal.setitimer(signal.ITIMER_PROF, 0.05, 0.05)
total = 0
for i in range()" + Count(scale, 20e6) + R"():
    total = (total * 31 + i) % 1000003
left, every = signal.setitimer(signal.ITIMER_REAL, 0)
assert 0 < left <= 0.05 and every == 0.05, (left, every)
left, every = signal.setitimer(signal.ITIMER_PROF, 0)
assert 0 < left <= 0.06 and every > 0.04, (left, every)
real = (time.monotonic() - begun) / 0.05
cpu = (time.process_time() - used) / 0.05
# One that comes while the last still waits is not seen.
assert 1 <= seen[signal.SIGALRM] <= real + 1, (seen, real)
assert cpu / 4 - 2 <= seen[signal.SIGPROF] <= real + 2, (seen, cpu, real)
signal.setitimer(signal.ITIMER_VIRTUAL, 0.1)
while signal.SIGVTALRM not in seen:
    total = (total * 31 + 7) % 1000003
signal.alarm(1)
signal.pause()
print(seen[signal.SIGVTALRM], signal.getitimer(signal.ITIMER_VIRTUAL))
)"}};
  });
}

}  // namespace
}  // namespace ssi::test
