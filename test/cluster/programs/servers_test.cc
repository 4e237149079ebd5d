// Migrates third-party servers under constant load from clients outside the
// job. No client may notice.
#include <signal.h>
#include <sys/stat.h>

#include <array>
#include <fstream>
#include <set>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

struct Server {
  std::string setup{};  // a script that makes its files
  // Listens at "socket" in the directory where it is started.
  std::vector<std::string> command;
  // A script of clients that prints what they are answered, the same each time.
  std::string clients;
};

Spawn Script(const std::string& directory, const std::string& script) {
  Spawn spawn;
  spawn.command = {"sh", "-ec", script};
  spawn.directory = directory;
  return spawn;
}

std::string Prepare(const Server& server, const std::string& directory) {
  REQUIRE(::mkdir(directory.c_str(), 0755) == 0);
  auto made = RunToEnd(Script(directory, server.setup));
  INFO(made.err);
  REQUIRE(Describe(made.status) == "exit 0");
  return directory;
}

// It accepts connections when its clients get through once.
std::string FirstAnswers(const Server& server, const std::string& directory) {
  struct stat info {};
  REQUIRE(Eventually(
      [&] { return ::stat((directory + "/socket").c_str(), &info) == 0; },
      60s));
  Output said;
  (void)Eventually(
      [&] {
        said = RunToEnd(Script(directory, server.clients), 120s);
        return Describe(said.status) == "exit 0";
      },
      10s);
  INFO(said.out << said.err << ReadAllOf(directory + "/err"));
  REQUIRE(Describe(said.status) == "exit 0");
  return said.out;
}

struct Native {
  std::string answers;
  std::string status;
};

Native RunNatively(const Server& server, const std::string& directory) {
  Spawn spawn;
  spawn.command = server.command;
  spawn.directory = Prepare(server, directory);
  spawn.out = directory + "/out";
  spawn.err = directory + "/err";
  Child child(spawn);
  Native native;
  native.answers = FirstAnswers(server, directory);
  child.Kill(SIGTERM);
  native.status = Describe(child.Wait(20s));
  return native;
}

// Its clients come again and again until the file "stop" is there.
Child StartClients(const Server& server, const std::string& directory,
                   const std::string& answers) {
  std::ofstream(directory + "/expected") << answers;
  std::ofstream(directory + "/clients") << server.clients;
  Spawn spawn = Script(directory,
                       "while [ ! -e stop ]; do sh -e ./clients >answers; "
                       "cmp answers expected; echo; done");
  spawn.out = directory + "/rounds";
  spawn.err = directory + "/complaints";
  return Child(spawn);
}

void CheckServer(const Server& server) {
  TemporaryDirectory directory;
  Native native = RunNatively(server, directory.path() + "/native");
  REQUIRE(!native.answers.empty());

  Cluster cluster(3);
  Spawn spawn;
  const std::string moved = directory.path() + "/moved";
  spawn.directory = Prepare(server, moved);
  spawn.out = moved + "/out";
  spawn.err = moved + "/err";
  Job job(cluster, {}, server.command, spawn);
  pid_t pid = job.CommandPid();
  REQUIRE(pid > 0);
  CHECK(FirstAnswers(server, moved) == native.answers);
  Child clients = StartClients(server, moved, native.answers);

  constexpr int kHops = 12;
  static constexpr std::array kRoute = {"n2", "n3", "n2", "n1"};
  auto rounds = [&] {
    return ReadAllOf(moved + "/rounds").size();
  };
  std::set<std::string> served_at;  // where /proc shows it
  for (std::size_t hop = 0; hop < kHops && clients.Runs(); ++hop) {
    const std::string node = kRoute[hop % 4];
    // It may get there by itself, after a call that brought it home.
    bool gone = Eventually(
        [&] {
          return job.MoveTo(node) ||
                 job.last_refusal().find("it is on " + node + " already") !=
                     std::string::npos;
        },
        10s);
    INFO(job.last_refusal());
    REQUIRE(gone);
    // They are served there.
    auto body = cluster.Bodies(node);
    std::size_t before = rounds();
    CHECK(
        Eventually([&] { return rounds() > before || !clients.Runs(); }, 120s));
    if (body.size() == 1 && cluster.Bodies(node) == body) {
      served_at.insert(node);
    }
  }
  CHECK(served_at == std::set<std::string>{"n2", "n3"});
  std::ofstream(moved + "/stop") << "";
  CHECK(Describe(clients.Wait(120s)) == "exit 0");
  CHECK(ReadAllOf(moved + "/complaints") == "");
  ::kill(pid, SIGTERM);
  CHECK(Describe(job.front().Wait(20s)) == native.status);
  INFO(ReadAllOf(moved + "/err"));
}

TEST_CASE("redis migrates under load") {
  SkipTestWithout("redis-server");
  CheckServer(
      {.setup = "awk 'BEGIN {srand(5); for (i = 0; i < 400; i++) {k = \"a:\" "
                "int(rand() * 20); print \"incrby n:\" i % 7, i; print "
                "\"append\", k, i; print \"strlen\", k; print \"zadd z\", "
                "int(rand() * 1000), i; print \"lpush l\", i} print \"zrange z "
                "0 -1\"; print \"lrange l 0 50\"}' >commands",
       .command = {"redis-server", "--port", "0", "--unixsocket", "socket",
                   "--save", "", "--daemonize", "no"},
       .clients =
           "redis-benchmark -s socket -c 8 -n 400 -t get,set,incr,lpop -q "
           ">benchmark & redis-cli -s socket eval \"for _, k in "
           "ipairs({'a:*','n:*','z','l'}) do for _, n in "
           "ipairs(redis.call('keys', k)) do redis.call('del', n) end end\" 0; "
           "redis-cli -s socket <commands; wait $!; ! grep -i err benchmark"});
}

// Says and hears the memcached protocol: 4 connections in turn.
const std::string kMemcachedClient = R"(python3 -c '
import hashlib, socket
def ask(line, c, end):
    c[0].sendall(line)
    said = b""
    while not said.endswith(end):
        more = c[0].recv(65536)
        assert more, "closed"
        said += more
    return said
clients = []
for i in range(4):
    s = socket.socket(socket.AF_UNIX)
    s.connect("socket")
    clients.append((s,))
total = hashlib.sha256()
for i in range(300):
    c = clients[i % 4]
    value = (b"%d " % i) * (1 + i * 7 % 500)
    said = ask(b"set k%d 0 0 %d\r\n%s\r\n" % (i % 50, len(value), value), c, b"\r\n")
    assert said == b"STORED\r\n", said
    said = ask(b"get k%d\r\n" % (i % 50), clients[(i + 1) % 4], b"END\r\n")
    assert value in said
    total.update(said)
print(total.hexdigest())
')";

TEST_CASE("memcached migrates under load") {
  SkipTestWithout("memcached");
  CheckServer({.command = {"memcached", "-s", "socket", "-U", "0", "-u", "root",
                           "-t", "2"},
               .clients = kMemcachedClient});
}

TEST_CASE("node.js migrates under load") {
  SkipTestWithout("node");
  CheckServer(
      {.setup = "cat >server.js <<'END'\n"
                "const http = require('http'), crypto = require('crypto');\n"
                "http.createServer((request, response) => {\n"
                "  const hash = crypto.createHash('sha256');\n"
                "  for (let i = 0; i < 50; i++) hash.update(request.url);\n"
                "  setTimeout(() => response.end(hash.digest('hex') + '\\n'),\n"
                "             request.url.length % 3);\n"
                "}).listen('socket');\n"
                "END\n",
       .command = {"node", "server.js"},
       .clients = "curl -sS --fail --unix-socket socket 'http://x/a[1-60]' & "
                  "curl -sS --fail --unix-socket socket 'http://x/b[1-60]' >b;"
                  "wait $!; cat b"});
}

TEST_CASE("nginx migrates under load") {
  SkipTestWithout("/usr/sbin/nginx");
  CheckServer(
      {.setup =
           "mkdir files logs; for i in 1 2 3 4 5 6 7 8 9; do seq $i 200 "
           "$((i * 20000)) >files/$i; done; cat >conf <<END\n"
           "daemon off; master_process off; pid pid; error_log stderr;\n"
           "events { worker_connections 64; }\n"
           "http { access_log off; client_body_temp_path t1; proxy_temp_path "
           "t2;\nfastcgi_temp_path t3; uwsgi_temp_path t4; scgi_temp_path "
           "t5;\nserver { listen unix:$PWD/socket; root $PWD/files; } }\n"
           "END\n",
       .command = {"sh", "-c", "exec /usr/sbin/nginx -p . -c conf"},
       .clients = "for i in 1 2 3 4 5; do curl -sS --fail --unix-socket socket "
                  "'http://x/[1-9]' | cksum; done"});
}

}  // namespace
}  // namespace ssi::test
