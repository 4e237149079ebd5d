// Tests checkpoint and restart of TCP connections within a job.
#include <netinet/in.h>
#include <sys/socket.h>

#include <chrono>
#include <random>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"
#include "integration/checkpoint/saved_job.h"
#include "support/seed.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// Three processes and one connection with much on its way, in both directions.
// Two share an end, one to read and one to write; the third has the other end
// in an edge-triggered epoll. All read slowly. Whatever is lost, doubled or out
// of order changes a sum.
constexpr const char* kTalk = R"(
cat >talk.py <<'END'
import hashlib, os, select, socket, sys, time
address, blocks = sys.argv[1], 2500
family = socket.AF_INET6 if ":" in address else socket.AF_INET

def words(who):
    return b"".join((b"%s %d " % (who, i)).ljust(997, b".") for i in range(blocks))

class Reader:
    def __init__(self, name):
        self.name, self.sum, self.size = name, hashlib.sha256(), 0
    def take(self, data):
        self.sum.update(data)
        self.size += len(data)
        time.sleep(0.004)
    def end(self):
        open(self.name, "w").write("%s: %d %s" % (self.name, self.size, self.sum.hexdigest()))
        os._exit(0)

def client(server):
    s = socket.create_connection(server)
    s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    s.setblocking(False)
    events = select.epoll()
    events.register(s, select.EPOLLIN | select.EPOLLOUT | select.EPOLLRDHUP | select.EPOLLET)
    reader, left, ended = Reader("client"), memoryview(words(b"client")), False
    while left or not ended:
        events.poll()
        more = True
        while more:
            more = False
            try:
                if left:
                    left = left[s.send(left[:20000]):]
                    more = True
                    if not left:
                        s.shutdown(socket.SHUT_WR)
            except BlockingIOError:
                pass
            try:
                if not ended:
                    data = s.recv(65536)
                    ended = not data
                    reader.take(data)
                    more = True
            except BlockingIOError:
                pass
    assert s.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY)
    reader.end()

listener = socket.create_server((address, 0), family=family)
if os.fork() == 0:
    client(listener.getsockname()[:2])
s = listener.accept()[0]
print("begun", flush=True)
open("begun", "w")
if os.fork() == 0:
    reader = Reader("server")
    while data := s.recv(65536):
        reader.take(data)
    reader.end()
s.sendall(words(b"server"))
s.shutdown(socket.SHUT_WR)
print([os.wait()[1] for _ in range(2)])
for name in ("client", "server"):
    print(open(name).read())
END
exec python3 talk.py )";

void CheckTalk(const std::string& address) {
  SavedJob job(kTalk + address);
  const std::string expected = job.Undisturbed();
  REQUIRE_THAT(expected, Catch::StartsWith("exit 0\nbegun\n[0, 0]\n"));
  std::mt19937 random(TestSeed());
  std::uniform_int_distribution<int> moments(0, 150);
  const std::chrono::milliseconds first(moments(random));
  const std::chrono::milliseconds second(moments(random));
  INFO("killed " << first.count() << " ms after it was saved, then saved after "
                 << second.count() << " ms more");
  REQUIRE(job.SaveAndKill("begun", first) == "saved");
  if (job.RestartSaveAndKill(second, 0ms) != "ended") {
    CHECK(job.Restart() == expected);
  }
}

TEST_CASE("processes talk by IPv4") {
  CheckTalk("127.0.0.1");
}
TEST_CASE("processes talk by IPv6") {
  CheckTalk("::1");
}

TEST_CASE("processes that talk do not notice that they are saved") {
  SavedJob job(std::string(kTalk) + "127.0.0.1");
  const std::string expected = job.Undisturbed();
  const std::string went = job.OnFullDisk("500m");
  CHECK_THAT(went, Catch::StartsWith("exit 0\nsaved\n"));
  CHECK_THAT(went, Catch::EndsWith(expected.substr(expected.find('\n'))));
}

// What a connection can be like when its job is saved, and what comes of it.
constexpr const char* kKinds = R"(
cat >kinds.py <<'END'
import os, socket, struct, time
LOCAL = "127.0.0.1"

def pair():
    with socket.create_server((LOCAL, 0)) as listener:
        client = socket.create_connection(listener.getsockname())
        return listener.accept()[0], client

def rest(s):
    s.settimeout(5)
    data = b""
    try:
        while got := s.recv(65536):
            data += got
    except OSError as error:
        return data, error.strerror
    return data, "end"

half = pair()
half[0].send(b"last words")
half[0].shutdown(socket.SHUT_WR)
half[1].send(b"answer")

both = pair()
for s in both:
    s.send(b"bye")
    s.shutdown(socket.SHUT_WR)

gone, left = pair()
gone.send(b"from the dead")
gone.close()

gone, reset = pair()
gone.send(b"then reset")
gone.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
gone.close()

# More than fits at the reader, from a process that has ended.
writer, late = pair()
if os.fork() == 0:
    writer.sendall(b"x" * 1500000)
    os._exit(0)
writer.close()
os.wait()

OPTIONS = ((6, 4, 77), (6, 7, 3), (6, 18, 99000), (6, 25, 20000), (0, 1, 16), (0, 10, 0))
options = pair()
for option in OPTIONS:
    options[1].setsockopt(*option)
options[1].setsockopt(6, 13, b"reno")

queue = socket.create_server((LOCAL, 0))
waiting = []
for word in (b"one", b"", b"three"):
    waiting.append(socket.create_connection(queue.getsockname()))
    if word:
        waiting[-1].send(word)
with socket.create_connection(queue.getsockname()) as hasty:
    hasty.send(b"gone before")

open("begun", "w")
time.sleep(1)

print("half", rest(half[1]), half[0].recv(9))
half[1].send(b"more")
print("half", half[0].recv(9))
print("both", rest(both[0]), rest(both[1]))
print("left", rest(left))
print("reset", rest(reset))
data, end = rest(late)
print("late", len(data), set(data), end)
print("options", [options[1].getsockopt(*o[:2]) == o[2] for o in OPTIONS],
      options[1].getsockopt(6, 13, 16).strip(b"\0"))
options[0].send(b"works")
print(options[1].recv(9), options[0].getsockname() == options[1].getpeername())
queue.settimeout(5)
for i in range(4):
    s, address = queue.accept()
    s.settimeout(0.2)
    try:
        data = s.recv(20)
    except OSError:
        data = "nothing"
    print("accepted", [address == w.getsockname() for w in waiting], data)
END
exec python3 kinds.py)";

TEST_CASE("connections are restored in every state") {
  SavedJob job(kKinds);
  const std::string expected = job.Undisturbed();
  REQUIRE_THAT(expected, Catch::Contains("accepted [True, False, False]"));
  REQUIRE(job.SaveAndKill("begun", 0ms) == "saved");
  REQUIRE(job.RestartSaveAndKill(0ms, 0ms) == "saved");
  CHECK(job.Restart() == expected);
}

TEST_CASE("a connection that both sides have shut down still knows its peer") {
  SavedJob job(R"(exec python3 -c '
import os, socket, time
listener = socket.create_server(("127.0.0.1", 0))
one = socket.create_connection(listener.getsockname()); other = listener.accept()[0]
one.shutdown(socket.SHUT_WR); other.shutdown(socket.SHUT_WR)
peer = one.getsockopt(socket.SOL_SOCKET, 28, 16)
open("begun", "w").close()
while not os.path.exists(os.environ["SAVED"]): time.sleep(0.01)
print(one.getsockopt(socket.SOL_SOCKET, 28, 16) == peer, one.recv(1) == b"")')");
  REQUIRE(job.SaveAndKill("begun", 0ms) == "saved");
  CHECK(job.Restart() == "exit 0\nTrue True\n");
}

// No socket has SO_REUSEADDR, so each TIME_WAIT state blocks its port.
constexpr const char* kAddresses = R"(exec python3 -c '
import os, struct, time
from socket import *
def shut(s): s.shutdown(SHUT_WR)
def reset(s): s.setsockopt(SOL_SOCKET, SO_LINGER, struct.pack("ii", 1, 0)); s.close()
def keep(s): pass
def attempt(call, *arguments):
    try: return call(*arguments)
    except OSError as error: return error.strerror
def addresses(s): return s.getsockname(), attempt(s.getpeername)
sockets = []
for family, host in (AF_INET, "127.0.0.1"), (AF_INET6, "::1"):
    bound = socket(family); bound.bind((host, 0))
    sockets.append((host + " bound", bound))
    for steps in ((keep, keep), (shut, keep), (shut, shut), (shut, socket.close),
                  (socket.close, keep), (socket.close, shut), (reset, keep)):
        for order in 1, -1:
            with socket(family) as listener:
                listener.bind((host, 0)); listener.listen()
                ends = create_connection(listener.getsockname()[:2]), listener.accept()[0]
            for step, s in zip(steps, ends[::order]): step(s)
            name = host, order, [step.__name__ for step in steps]
            sockets += [(name, s) for s in ends if s.fileno() >= 0]
before = [addresses(s) for name, s in sockets]
open("begun", "w").close()
while not os.path.exists(os.environ["SAVED"]): time.sleep(0.01)
for (name, s), old in zip(sockets, before):
    print(name, addresses(s) == old or (old, addresses(s)), attempt(s.recv, 1, MSG_DONTWAIT))')";

TEST_CASE("TCP sockets keep their addresses in every state") {
  SavedJob job(kAddresses);
  const std::string expected = job.Undisturbed();
  REQUIRE_THAT(expected, Catch::StartsWith("exit 0\n"));
  REQUIRE(job.SaveAndKill("begun", 0ms) == "saved");
  CHECK(job.Restart() == expected);
}

UniqueFd ListenOn(const std::string& port) {
  UniqueFd other(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(std::stoi(port)));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int one = 1;
  ::setsockopt(other.get(), SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
  REQUIRE(::bind(other.get(), reinterpret_cast<sockaddr*>(&address),
                 sizeof address) == 0);
  REQUIRE(::listen(other.get(), 1) == 0);
  return other;
}

// connect(2) may give one port to several connections, but bind(2) may not.
TEST_CASE("a connection whose port is taken continues on another") {
  SavedJob job(R"(exec python3 -c '
import os, socket, struct, time
listener = socket.create_server(("127.0.0.1", 0))
one = socket.create_connection(listener.getsockname(), source_address=("127.0.0.1", 0))
other, address = listener.accept()
for s in one, other: s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
one.send(b"unread")
open("port", "w").write(str(address[1]))
os.rename("port", "begun")
while not os.path.exists(os.environ["SAVED"]): time.sleep(0.01)
print(other.recv(9), one.getsockname() == other.getpeername() != address)')");
  REQUIRE(job.SaveAndKill("begun", 0ms) == "saved");
  const UniqueFd other = ListenOn(ReadAllOf(job.Work() + "/begun"));
  CHECK(job.Restart() == "exit 0\nb'unread' True\n");
}

TEST_CASE("a checkpoint leaves all bytes in a connection with fixed buffers") {
  SavedJob job(R"(exec python3 -c '
import os, select, socket, time
listener, one = socket.create_server(("127.0.0.1", 0)), socket.socket()
for s in listener, one:
    for option in socket.SO_SNDBUF, socket.SO_RCVBUF: s.setsockopt(socket.SOL_SOCKET, option, 65536)
one.connect(listener.getsockname()); other = listener.accept()[0]
sent = 0
for size in 65536, 4096, 512, 64:
    try:
        while True: sent += one.send(bytes(size), socket.MSG_DONTWAIT)
    except BlockingIOError: select.select([], [one], [], 0.1)
open("begun", "w").close()
while not os.path.exists(os.environ["SAVED"]): time.sleep(0.01)
one.close()
print(sent - len(other.makefile("rb").read()))')");
  CHECK(job.SaveAndGoOn("begun") == "exit 0\n0\n");
}

// Tells its port in the file "begun".
constexpr const char* kServer = R"(exec python3 -c '
import os, socket, time
listener = socket.create_server(("127.0.0.1", 0))
open("port", "w").write(str(listener.getsockname()[1]))
os.rename("port", "begun")
time.sleep(1)
print("done")')";

TEST_CASE("a job that listens says who has taken its port") {
  SavedJob job(kServer);
  REQUIRE(job.SaveAndKill("begun", 0ms) == "saved");
  const std::string port = ReadAllOf(job.Work() + "/begun");
  UniqueFd other = ListenOn(port);
  CHECK_THAT(job.Restart(),
             Catch::StartsWith("port " + port + ", where") &&
                 Catch::Contains("(python3) listens, is in use"));
  other.Reset();
  CHECK(job.Restart() == "exit 0\ndone\n");
}

}  // namespace
}  // namespace ssi::test
