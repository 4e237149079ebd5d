// Tests TaskRelay with tasks that are clients of a server outside.
#include "integration/tasks/relay/hosted_task.h"

namespace ssi::test {
namespace {

using Catch::Matchers::Contains;

// It keeps connections alive. The answer to /stall pauses half way, until there
// is a file `rest`.
Child StartWebServer() {
  Spawn spawn;
  spawn.command = {"python3", "-c", R"(
import http.server, os, time
class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    def log_message(*arguments): pass
    def do_GET(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nb\n")
        if self.path == "/stall":
            open("stalled", "w")
            while not os.path.exists("rest"): time.sleep(.02)
            self.close_connection = True
        self.wfile.write(b"a\n")
server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
print(server.server_port, file=open("port", "w"), flush=True)
server.serve_forever())"};
  Child server(spawn);
  REQUIRE(Eventually([] { return ReadAllOf("port").ends_with('\n'); },
                     std::chrono::seconds(30)));
  return server;
}

// Returns the command that runs it.
std::string WebClient(const std::string& program) {
  std::ofstream("client.py") << R"(
import http.client, os, select, sys, time
server = http.client.HTTPConnection("127.0.0.1", int(open("port").read()))
def get():
    server.request("GET", "/")
    return server.getresponse().read().decode()
def gate(name):
    print(name, file=sys.stderr, flush=True)
    while not os.path.exists(name): time.sleep(.02)
)" << program;
  return "python3 client.py";
}

TEST_CASE("a client that reports all the time is saved between two requests") {
  const TaskDirectory directory;
  const Child server = StartWebServer();
  HostedTask task(WebClient(R"(
get(); print("one", flush=True)
while not os.path.exists("one"):
    try: assert get() == "b\na\n"
    except ConnectionResetError: server.close(); print("reset", flush=True)
    until = time.monotonic() + .05
    while time.monotonic() < until: pass
)"));
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  task.RunTo("reset");
  OpenGate("one");
  CHECK(task.FinishResumed() == "one\nreset\n");
}

// The cases differ in the call with which the client waits.
void CheckStalledDownloadIsNotCut(const std::string& command) {
  const Child server = StartWebServer();
  HostedTask task(command + " | tail -n 2 | sort");
  task.spec.takes_checkpoint_zero = true;  // so it is watched for obstacles
  task.Start();
  task.Await([&] { return task.notices.contains("in use"); });
  CHECK_THAT(task.Stop(), Contains("has a connection to 127.0.0.1"));
  OpenGate("rest");
  CHECK(task.Finish() == "exit 0");
  CHECK(task.out == "a\nb\n");
}

TEST_CASE("a stalled download by curl is not cut") {
  SkipTestWithout("curl");
  const TaskDirectory directory;
  CheckStalledDownloadIsNotCut(
      "curl -s --noproxy '*' http://127.0.0.1:$(<port)/stall");
}

TEST_CASE("a stalled download is not cut, however it waits", "[long]") {
  const TaskDirectory directory;
  const std::string wait =
      GENERATE("pass", "select.select([peer], [], [])", "watcher.poll()");
  CAPTURE(wait);
  CheckStalledDownloadIsNotCut(
      WebClient(fmt::format(R"(
server.connect(); peer = server.sock; watcher = select.epoll()
if {}: watcher.register(peer, select.EPOLLIN)
peer.send(b"GET /stall HTTP/1.1\r\n\r\n")
while True:
    {}
    if not os.write(1, peer.recv(999)): break
)",
                            int{wait.contains("poll")}, wait)));
}

TEST_CASE("a client that fails on its lost connection fails the task") {
  const TaskDirectory directory;
  const Child server = StartWebServer();
  HostedTask task(WebClient("get(); gate('one'); gate('two'); print(get())") +
                  " | sort; gate three");
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  for (const auto& [passed, next] :
       {std::pair("one", "two"), {"two", "three"}}) {
    OpenGate(passed);
    task.RunTo(next);
    REQUIRE(task.Stop() == "");
  }
  OpenGate("three");
  CHECK(task.Finish() == "exit 125");
  CHECK_THAT(task.notices,
             Contains("(python3) has failed on its connection to 127.0.0.1:"));
}

TEST_CASE("a script whose connection is reset in mid-answer fails the task") {
  const TaskDirectory directory;
  const Child server = StartWebServer();
  const std::string rest = GENERATE("read -r -u 3", "cat <&3 | sort");
  CAPTURE(rest);
  HostedTask task(R"(exec 3<>/dev/tcp/127.0.0.1/$(<port)
printf 'GET /stall HTTP/1.1\r\n\r\n' >&3
until [[ $REPLY == b ]]; do read -r -u 3; done
gate one
)" + rest + "; true");
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  OpenGate("one");
  CHECK(task.Finish() == "exit 125");
  CHECK_THAT(task.notices, Contains("has failed on its connection to"));
}

TEST_CASE("a lost connection is not blamed for another failure") {
  const TaskDirectory directory;
  const Child server = StartWebServer();
  const std::string after = GENERATE("", R"(
try: get()
except ConnectionResetError: server.close(); get())");
  HostedTask task(WebClient("get(); gate('one')" + after + "\nexit(3)") +
                  "; echo $?");
  task.RunTo("one");
  REQUIRE(task.Stop() == "");
  OpenGate("one");
  CHECK(task.FinishResumed() == "one\n3\n");
}

}  // namespace
}  // namespace ssi::test
