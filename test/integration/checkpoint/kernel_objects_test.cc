// Tests that kernel objects are preserved both for the checkpointed process and
// for the restored one.
#include <catch2/catch.hpp>

#include "integration/checkpoint/saved_job.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// The same each time; it makes the file "begun", and waits for $SAVED then.
void CheckSaved(const std::string& script) {
  SavedJob job("cat >job.py; exec python3 job.py", R"(
import ctypes, fcntl, mmap, os, pty, signal, sys, threading, time
def await_saved():
    open('begun', 'w').close()
    while not os.path.exists(os.environ['SAVED']):
        time.sleep(0.01)
)" + script);
  const std::string expected = job.Undisturbed();
  INFO(script);
  REQUIRE_THAT(expected, Catch::StartsWith("exit 0\n") &&
                             !Catch::Contains("Error") &&
                             Catch::Contains("right"));
  CHECK(job.SaveAndGoOn("begun") == expected);
  CHECK(job.Restart() == expected);
}

TEST_CASE("a background process with threads whose parent has ended") {
  CheckSaved(R"(
if os.fork() == 0:
    if os.fork() == 0:
        thread = threading.Thread(target=await_saved)
        thread.start()
        thread.join()
        open('end', 'w').close()
    os._exit(0)
os.wait()
while not os.path.exists('end'):
    time.sleep(0.01)
print('right')
)");
}

TEST_CASE("semaphores that one process makes and others find by their names") {
  CheckSaved(R"(
import multiprocessing
def other(ping, pong):
    for i in range(20):
        ping.acquire()
        pong.release()
if __name__ == '__main__':
    spawn = multiprocessing.get_context('spawn')
    ping, pong, own = (spawn.Semaphore(0) for i in range(3))
    process = spawn.Process(target=other, args=(ping, pong))
    process.start()
    for i in range(20):
        ping.release()
        if not pong.acquire(timeout=20):
            os._exit(1)
        if i == 9:
            await_saved()
    process.join()
    own.release()
    print(own.acquire(timeout=20), 'right')
)");
}

// One of them has text on its way in both directions, of another one the
// program has ended.
TEST_CASE("terminals that a job has made itself") {
  CheckSaved(R"(
def read(fd, size):
    text = b''
    while len(text) < size:
        text += os.read(fd, size - len(text))
    return text
ended = pty.fork()
if ended[0] == 0:
    os.write(1, b'last words')
    os._exit(0)
os.waitpid(ended[0], 0)
master, slave = pty.openpty()
name = os.ttyname(slave)
os.write(slave, b'out\n')
os.write(master, b'one\ntwo\nthr')
print(read(master, 5))
await_saved()
os.write(master, b'ee\n')
print(read(master, 17), [os.read(slave, 99) for i in range(3)])
os.write(slave, b'put\n')
print(read(master, 5))
print(read(ended[1], 10), name == os.ttyname(slave))
try:
    os.read(ended[1], 10)
except OSError:
    print('right')
)");
}

TEST_CASE("a program on a terminal of script(1)") {
  SavedJob job(
      "script -qec 'seq 2000; touch begun; "
      "until [ -e $SAVED ]; do sleep 0.02; done; seq 2000; exit 5' /dev/null");
  const std::string expected = job.Undisturbed();
  REQUIRE_THAT(expected, Catch::StartsWith("exit 5\n1\r\n"));
  CHECK(job.SaveAndGoOn("begun") == expected);
  CHECK(job.Restart() == expected);
}

TEST_CASE("a controlling terminal opened as /dev/tty") {
  CheckSaved(R"(
child, master = pty.fork()
if child == 0:
    terminal = os.open('/dev/tty', os.O_RDWR)
    await_saved()
    os.write(terminal, b'by its name')
    os._exit(0)
print(os.read(master, 20), os.waitpid(child, 0)[1], 'right')
)");
}

// The second one is let go on before the job is saved.
TEST_CASE("a process that somebody has stopped") {
  CheckSaved(R"(
def state(pid):
    return open('/proc/%d/stat' % pid).read().split()[2]
def make():
    pid = os.fork()
    if pid == 0:
        while True:
            time.sleep(1)
    os.kill(pid, signal.SIGSTOP)
    while state(pid) != 'T':
        time.sleep(0.01)
    return pid
one, other = make(), make()
os.kill(other, signal.SIGCONT)
await_saved()
time.sleep(0.1)
print(state(one), state(other), 'right')
os.kill(one, signal.SIGCONT)
while state(one) == 'T':
    time.sleep(0.01)
for pid in one, other:
    os.kill(pid, signal.SIGKILL)
)");
}

TEST_CASE("a checkpointed program receives no SIGCONT") {
  CheckSaved(R"(
heard = []
signal.signal(signal.SIGCONT, lambda *unused: heard.append(1))
thread = threading.Thread(target=await_saved)
thread.start()
thread.join()
time.sleep(0.1)
print(heard, signal.getsignal(signal.SIGCONT) is not signal.SIG_DFL)
os.kill(os.getpid(), signal.SIGCONT)
print(heard, 'right')
)");
}

// As script(1) does, which stops when its child does.
TEST_CASE("a program is not notified that a checkpoint stopped its child") {
  CheckSaved(R"(
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCHLD])
child = os.fork()
if child == 0:
    while True:
        time.sleep(1)
await_saved()
time.sleep(0.1)
told = signal.sigtimedwait([signal.SIGCHLD], 0)
print(told is None or told.si_status != signal.SIGSTOP)
os.kill(child, signal.SIGKILL)
told = signal.sigwaitinfo([signal.SIGCHLD])
while told.si_status == signal.SIGCONT:
    told = signal.sigwaitinfo([signal.SIGCHLD])
print(told.si_status, 'right')
)");
}

TEST_CASE("a lease on a file that is saved") {
  CheckSaved(R"(
file = os.open('leased', os.O_RDWR | os.O_CREAT, 0o600)
os.write(file, b'contents')
fcntl.fcntl(file, fcntl.F_SETSIG, signal.SIGUSR2)
fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
await_saved()
assert fcntl.fcntl(file, fcntl.F_GETSIG) == signal.SIGUSR2
print(fcntl.fcntl(file, fcntl.F_GETLEASE) == fcntl.F_WRLCK, 'right')
)");
}

// One event waits to be read when it is saved.
TEST_CASE("contexts for asynchronous input and output") {
  CheckSaved(R"(
libc = ctypes.CDLL(None, use_errno=True)
context = ctypes.c_ulong(0)
text = ctypes.create_string_buffer(b'text')
events = ctypes.create_string_buffer(32 * 8)
file = os.open('written', os.O_RDWR | os.O_CREAT, 0o600)
def write(at):
    block = ctypes.create_string_buffer(64)
    ctypes.memmove(ctypes.byref(block, 16), ctypes.byref(ctypes.c_uint16(1)), 2)
    ctypes.memmove(ctypes.byref(block, 20), ctypes.byref(ctypes.c_uint32(file)), 4)
    for i, value in enumerate((ctypes.addressof(text), 4, at)):
        ctypes.memmove(ctypes.byref(block, 24 + 8 * i),
                       ctypes.byref(ctypes.c_uint64(value)), 8)
    pointer = ctypes.c_void_p(ctypes.addressof(block))
    return libc.syscall(209, context, 1, ctypes.byref(pointer))
def read(least, most):
    return libc.syscall(208, context, least, most, events, None)
print(libc.syscall(206, 8, ctypes.byref(context)), write(0), read(1, 1), write(4))
await_saved()
print(write(8), read(2, 8), os.pread(file, 20, 0), 'right')
)");
}

TEST_CASE("a private mapping shows what others write to its file") {
  CheckSaved(R"(
size = 4 * 4096
libc = ctypes.CDLL(None, use_errno=True)
libc.mmap.restype = ctypes.c_void_p
libc.mmap.argtypes = [ctypes.c_void_p, ctypes.c_size_t] + 3 * [ctypes.c_int] + [ctypes.c_long]
file = libc.memfd_create(b'x', 1)
os.write(file, b'a' * size)
at = libc.mmap(None, size, 3, mmap.MAP_PRIVATE, file, 0)
own = (ctypes.c_char * size).from_address(at)
own[4096] = b'o'
await_saved()
os.pwrite(file, b'b' * size, 0)
print(own[0], own[4096], own[4097], own[size - 1], 'right')
)");
}

// Saved again after it was made again.
TEST_CASE("the exit status of a zombie is preserved") {
  SavedJob job(R"(exec python3 -c "
import os, time
ends = 9, 15, 0, 3 << 8
children = []
for end in ends:
    child = os.fork()
    if child == 0:
        if end & 127:
            os.kill(os.getpid(), end)
        os._exit(end >> 8)
    os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT)
    children.append(child)
open('begun', 'w')
while not os.path.exists(os.environ['SAVED']):
    time.sleep(0.01)
print([os.waitpid(child, 0)[1] for child in children])
")");
  const std::string expected = job.Undisturbed();
  CHECK(expected == "exit 0\n[9, 15, 0, 768]\n");
  REQUIRE(job.SaveAndKill("begun", 0ms) == "saved");
  REQUIRE(job.RestartSaveAndKill("begun", 0ms) == "saved");
  CHECK(job.Restart() == expected);
}

}  // namespace
}  // namespace ssi::test
