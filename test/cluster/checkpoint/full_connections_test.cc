// Tests checkpoints, restarts and whole-job migrations of jobs that have more
// TCP data in flight than their socket buffers take a second time.
#include <signal.h>
#include <sys/syscall.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/whole/whole_job.h"
#include "support/criu.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// Each generator fills a connection, yields until the file ../go exists, and
// then checks every byte.
constexpr const char* kFullConnections = R"py(
import os, random, select, signal, struct, sys, threading, time
from socket import *
DATA = memoryview(random.Random(1).randbytes(6 << 20))

def listen():
    listener = create_server(("127.0.0.1", 0))
    listener.setsockopt(SOL_SOCKET, SO_RCVBUF, 65536)
    return listener

def connect(listener):
    s = socket()
    s.setsockopt(SOL_SOCKET, SO_RCVBUF, 65536)
    s.connect(listener.getsockname())
    return s

def pair():
    with listen() as listener:
        return connect(listener), listener.accept()[0]

def fill(s):
    sent = 0
    try:
        while sent < 4 << 20: sent += s.send(DATA[sent:sent + 65536], MSG_DONTWAIT)
    except BlockingIOError: pass
    s.setsockopt(SOL_SOCKET, SO_SNDBUF, 100000)
    return sent

def finish(s, sent):
    s.sendall(DATA[sent:])
    s.shutdown(SHUT_WR)

def fork(function):
    if os.fork() == 0:
        function()
        os._exit(0)

def expect(s, size=len(DATA)):
    assert s.makefile("rb").read() == DATA[:size]

def raises(kind, function):
    try: function()
    except kind: return True

def blocked_process():
    a, b = pair(); sent = fill(a)
    fork(lambda: finish(a, sent)); a.close()
    yield
    expect(b); os.wait()

def blocked_threads():
    ends = pair()
    for s in ends: threading.Thread(target=finish, args=(s, fill(s)), daemon=True).start()
    yield
    for s in ends: expect(s)

def new_process():
    a, b = pair(); sent = fill(a)
    yield
    fork(lambda: finish(a, sent)); a.close()
    expect(b); os.wait()

def exec_in_thread():
    a, b = pair(); sent = fill(a)
    yield
    def echo():
        os.dup2(a.fileno(), 1)
        threading.Thread(target=os.execvp, args=("echo", ["echo", "end"])).start()
        time.sleep(60)
    fork(echo); a.close()
    assert b.makefile("rb").read() == bytes(DATA[:sent]) + b"end\n"
    os.wait()

def passed_socket():
    here, there = socketpair()
    def take():
        sent, fds, *_ = recv_fds(there, 20, 1)
        finish(socket(fileno=fds[0]), int(sent))
    fork(take)
    a, b = pair(); sent = fill(a)
    yield
    threading.Thread(target=send_fds, args=(here, [b"%d" % sent], [a.fileno()])).start()
    expect(b); os.wait()

def event_loop():
    a, b = pair(); sent = fill(a); got = bytearray()
    a.setblocking(False)
    events = select.epoll()
    events.register(a, select.EPOLLOUT | select.EPOLLET); events.register(b, select.EPOLLIN)
    yield
    while len(got) < len(DATA):
        for fd, _ in events.poll():
            if fd == b.fileno(): got += b.recv(1 << 20)
            try:
                while fd == a.fileno() and sent < len(DATA): sent += os.write(fd, DATA[sent:])
            except BlockingIOError: pass
    assert got == DATA

def interrupted_then_shut_down():
    a, b = pair(); sent = fill(a)
    yield
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    assert raises(KeyboardInterrupt, lambda: (signal.setitimer(0, 0.05), os.write(a.fileno(), DATA[sent:])))
    a.setsockopt(SOL_SOCKET, SO_SNDTIMEO, struct.pack("ll", 0, 10000))
    assert raises(BlockingIOError, lambda: a.send(b"late"))
    a.shutdown(SHUT_WR)
    assert raises(BrokenPipeError, lambda: a.send(b"late"))
    got = b.makefile("rb").read()
    assert len(got) >= sent and got == DATA[:len(got)]

def closed():
    a, b = pair(); sent = fill(a)
    yield
    a.close(); expect(b, sent)

def not_accepted():
    listener = listen(); a = connect(listener); sent = fill(a)
    a.shutdown(SHUT_WR)
    yield
    expect(listener.accept()[0], sent)

def never_read():
    ends = pair()
    for s in ends: fill(s)
    yield

signal.signal(signal.SIGCONT, lambda *_: os.write(1, b"SIGCONT\n"))
cases = [case() for case in (passed_socket, blocked_process, blocked_threads, new_process,
         exec_in_thread, event_loop, interrupted_then_shut_down, closed, not_accepted, never_read)]
for case in cases: next(case)
open("../ready", "w").close()
while not os.path.exists("../go"): time.sleep(0.01)
for case in cases:
    next(case, None)
    print(case.__name__, flush=True)
)py";

// Returns a process whose send was replaced by pause(2), or 0.
pid_t HeldSender(pid_t below) {
  for (const pid_t pid : Named("python3", below)) {
    if (ReadAllOf("/proc/" + std::to_string(pid) + "/syscall")
            .starts_with(std::to_string(SYS_pause) + " ")) {
      return pid;
    }
  }
  return 0;
}

class FullConnections {
 protected:
  FullConnections() {
    std::filesystem::create_directory(Path("job"));
    std::ofstream(Path("go")).close();
    Child native(Program());
    native_ = Finish(native);
    REQUIRE_THAT(native_, Catch::StartsWith("exit 0\n") &&
                              Catch::EndsWith("never_read\n"));
    std::filesystem::remove(Path("go"));
    std::filesystem::remove(Path("ready"));
  }

  [[nodiscard]] std::string Path(const std::string& name) const {
    return cluster_.directory() + "/" + name;
  }
  [[nodiscard]] Spawn InJobDirectory(Spawn spawn) const {
    spawn.directory = Path("job");
    spawn.out = Path("out");
    spawn.err = Path("err");
    return spawn;
  }
  [[nodiscard]] Spawn Program() const {
    Spawn spawn;
    spawn.command = {"python3", "-c", kFullConnections};
    return InJobDirectory(spawn);
  }
  void AwaitReady() const {
    REQUIRE(Eventually([&] { return std::filesystem::exists(Path("ready")); },
                       30s));
  }
  std::string Finish(Child& job) const {
    std::ofstream(Path("go")).close();
    const std::string status = Describe(job.Wait(30s));
    UNSCOPED_INFO(ReadAllOf(Path("err")));
    return status + "\n" + ReadAllOf(Path("out"));
  }

  std::string criu_ = CriuOrSkip();
  Environment home_kernel_{"SSI_PROBE", "-so_buf_lock"};
  Environment other_kernel_{"SSI_LOCAL_PROBE", "-so_buf_lock"};
  SharedCluster cluster_;
  std::string native_;
};

TEST_CASE_METHOD(FullConnections,
                 "full TCP connections survive checkpoints and a restart") {
  Child job(InJobDirectory(
      cluster_->Ours({"ssirun", "--checkpoint", Path("saved"), "--every", "0",
                      "python3", "-c", kFullConnections})));
  AwaitReady();
  // The second checkpoint finds the backlog of the first.
  for (int i = 0; i < 2; ++i) {
    const Output saved =
        cluster_->Ssictl({"checkpoint", std::to_string(job.pid())});
    INFO(saved.err);
    REQUIRE(Describe(saved.status) == "exit 0");
    CHECK(Eventually([&] { return HeldSender(job.pid()) != 0; }, 10s));
  }
  REQUIRE(Finish(job) == native_);

  Child restarted(InJobDirectory(
      cluster_->Ours({"ssirun", "--restart", Path("saved"), "--rollback"})));
  CHECK(Finish(restarted) == native_);
}

TEST_CASE_METHOD(FullConnections,
                 "full TCP connections survive whole-job migrations") {
  WholeJob job(*cluster_, Program());
  AwaitReady();
  for (const char* node : {"n2", "n1", "n2"}) {
    REQUIRE(job.MoveTo(node));
    CHECK(job.IsOn(node, "python3"));
  }
  CHECK(
      Eventually([&] { return HeldSender(cluster_->daemon("n2")) != 0; }, 10s));
  CHECK(Finish(job.front()) == native_);
}

TEST_CASE_METHOD(FullConnections,
                 "a held TCP sender stays at home and obeys job control") {
  Child job(InJobDirectory(
      cluster_->Ours({"ssirun", "--checkpoint", Path("saved"), "--every", "0",
                      "python3", "-c", kFullConnections})));
  AwaitReady();
  REQUIRE(Describe(cluster_->Ssictl({"checkpoint", std::to_string(job.pid())})
                       .status) == "exit 0");
  pid_t sender = 0;
  REQUIRE(Eventually(
      [&] {
        sender = HeldSender(job.pid());
        return sender != 0;
      },
      10s));
  const Output moved =
      cluster_->Ssictl({"migrate", std::to_string(sender), "n2"});
  CHECK(Describe(moved.status) != "exit 0");
  CHECK_THAT(moved.err, Catch::Contains("traced"));

  const pid_t command = ParentOf(sender);
  ::kill(command, SIGSTOP);
  CHECK(Eventually([&] { return StateOf(job.pid()) == 'T'; }, 10s));
  ::kill(command, SIGCONT);
  CHECK(Eventually([&] { return StateOf(job.pid()) != 'T'; }, 10s));
  CHECK(Eventually(
      [&] { return ReadAllOf(Path("out")).starts_with("SIGCONT\n"); }, 10s));
  CHECK_THAT(Finish(job),
             Catch::StartsWith("exit 0\nSIGCONT\n") &&
                 Catch::EndsWith(native_.substr(native_.find('\n'))));
}

TEST_CASE_METHOD(FullConnections,
                 "a send that checkpoints cut short is completed") {
  constexpr const char* kSender = R"py(
import os, time
from socket import *
listener = create_server(("127.0.0.1", 0))
listener.setsockopt(SOL_SOCKET, SO_RCVBUF, 65536)
if os.fork() == 0:
    s = create_connection(listener.getsockname())
    s.setsockopt(SOL_SOCKET, SO_SNDBUF, 65536)
    s.send(bytes(4000000)); os._exit(0)
s = listener.accept()[0]; s.recv(1, MSG_PEEK)
open("../ready", "w").close()
while not os.path.exists("../go"): time.sleep(0.01)
print(len(s.makefile("rb").read())); os.wait()
)py";
  Child job(InJobDirectory(
      cluster_->Ours({"ssirun", "--checkpoint", Path("saved"), "--every", "0",
                      "python3", "-c", kSender})));
  AwaitReady();
  for (int i = 0; i < 2; ++i) {
    REQUIRE(Describe(cluster_->Ssictl({"checkpoint", std::to_string(job.pid())})
                         .status) == "exit 0");
  }
  CHECK(Finish(job) == "exit 0\n4000000\n");
}

}  // namespace
}  // namespace ssi::test
