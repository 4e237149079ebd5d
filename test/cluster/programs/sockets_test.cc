// Runs third-party programs as socket clients or servers of a program outside
// their job.
#include <catch2/catch.hpp>

#include "cluster/programs/words.h"
#include "support/modes.h"

namespace ssi::test {
namespace {

using Kind = Program::Kind;

const std::string kPython = "python3";

// Makes the file `name`.
std::string File(const std::string& name, const std::string& text) {
  return "cat >" + name + " <<'END'\n" + text + "\nEND\n";
}

// Outside: answers each message, a length and its bytes, with the same bytes
// turned round, after a moment.
const std::string kServer = R"(
import os, socket, time
listener = socket.socket(socket.AF_UNIX)
listener.bind('made')
listener.listen()
os.rename('made', 'server')
client = listener.accept()[0]
while head := client.recv(4, socket.MSG_WAITALL):
    data = client.recv(int.from_bytes(head, 'little'), socket.MSG_WAITALL)
    time.sleep(0.001)
    client.sendall(head + data[::-1])
)";

// Outside: four clients at once of a server whose port is in a file, each with
// ROUNDS lines to add up; then says that this was all. They pause together at
// times, or a server that is slower than they are would never block.
const std::string kClients = R"(
import os, socket, sys, threading, time
while not os.path.exists('../port'):
    time.sleep(0.01)
address = ('127.0.0.1', int(open('../port').read()))
results = {}
lull = threading.Barrier(4, lambda: time.sleep(0.05), timeout=120)
def talk(number):
    total = 0
    with socket.create_connection(address) as s, s.makefile('rw') as f:
        for i in range(int(sys.argv[1])):
            f.write(f'{number} {i}\n')
            f.flush()
            total = (total * 31 + int(f.readline())) % 1000003
            time.sleep(0.0005)
            if i % 100 == 99:
                lull.wait()
    results[number] = total
threads = [threading.Thread(target=talk, args=[n]) for n in range(4)]
for t in threads: t.start()
for t in threads: t.join()
with socket.create_connection(address) as s:
    s.sendall(b'quit\n')
with open('results', 'w') as out:
    print(sorted(results.items()), file=out)
)";

Program ServerInJob(const std::string& name, const std::string& text,
                    const std::vector<std::string>& interpreter, double scale) {
  Program program{.name = name,
                  .setup = File("clients.py", kClients) + File("program", text),
                  .command = interpreter,
                  .kind = Kind::kWaits};
  program.command.emplace_back("program");
  program.beside = "exec " + kPython + " clients.py " + Count(scale, 1200);
  return program;
}

Program ClientInJob(const std::string& name, const std::string& text,
                    const std::vector<std::string>& interpreter, double scale) {
  Program program{.name = name,
                  .setup = File("server.py", kServer) + File("program", text),
                  .command = interpreter,
                  .kind = Kind::kWaits};
  program.command.emplace_back("program");
  program.command.push_back(Count(scale, 2000));
  program.beside = "exec " + kPython + " server.py";
  program.awaits = "server";
  return program;
}

TEST_CASE("python3: select and sockets, with a server outside") {
  CheckInAllModes([](double scale) {
    return ClientInJob("python3", R"(
import hashlib, select, socket, sys
s = socket.socket(socket.AF_UNIX)
s.settimeout(30)
s.connect('server')
digest = hashlib.sha256()
for i in range(int(sys.argv[1])):
    data = digest.digest() * (i * 37 % 1500 + 1)
    s.sendall(len(data).to_bytes(4, 'little') + data)
    assert select.select([s], [], [], 30)[0] == [s]
    got = b''
    while len(got) < len(data) + 4:
        got += s.recv(100000)
    assert got[4:] == data[::-1]
    digest.update(got)
print(digest.hexdigest())
)",
                       {kPython}, scale);
  });
}

TEST_CASE("python3: messages, datagrams and options") {
  CheckInAllModes([](double scale) {
    return ClientInJob("python3", R"(
import array, os, socket, sys
s = socket.socket(socket.AF_UNIX)
s.connect('server')
udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
udp.bind(('127.0.0.1', 0))
udp.settimeout(0.0005)
one, other = socket.socketpair()
total = 0
for i in range(int(sys.argv[1])):
    data = str(i).encode() * 50
    s.sendmsg([len(data).to_bytes(4, 'little'), data])
    got = s.recvmsg(len(data) + 4, 0, socket.MSG_WAITALL)[0]
    assert got[4:] == data[::-1]
    udp.sendto(got, udp.getsockname())
    assert udp.recvfrom(4000) == (got, udp.getsockname())
    try:
        udp.recv(1)
    except TimeoutError:
        total += 1
    r, w = os.pipe()
    socket.send_fds(one, [b'x'], [w])
    os.close(w)
    fd = socket.recv_fds(other, 10, 3)[1][0]
    os.write(fd, data)
    assert os.read(r, 5000) == data
    os.close(fd), os.close(r)
    one.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 10000 + i)
    total += one.getsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF)
print(total)
)",
                       {kPython}, scale);
  });
}

TEST_CASE("perl: a client of a server outside") {
  CheckInAllModes([](double scale) {
    return ClientInJob("perl", R"(
use strict; use IO::Socket::UNIX; use IO::Select; use Socket;
my $s = IO::Socket::UNIX->new(Peer => 'server') or die $!;
my $ready = IO::Select->new($s);
my $sum = 0;
for my $i (1 .. $ARGV[0]) {
  my $data = join ',', $i .. $i + 300;
  print $s pack('V', length $data), $data;
  $s->flush;
  $ready->can_read(30) or die 'nothing';
  read($s, my $got, length($data) + 4) or die $!;
  substr($got, 4) eq reverse($data) or die 'other data';
  $sum = ($sum * 31 + unpack('%32C*', $got)) % 1000003;
}
print "$sum\n";
)",
                       {"perl"}, scale);
  });
}

TEST_CASE("python3: an asyncio server with clients outside") {
  CheckInAllModes([](double scale) {
    return ServerInJob("python3", R"(
import asyncio, os
async def main():
    over = asyncio.Event()
    async def serve(reader, writer):
        while line := await reader.readline():
            if line == b'quit\n':
                over.set()
                break
            a, b = line.split()
            writer.write(b'%d\n' % (int(a) * 1000 + int(b)))
            await writer.drain()
        writer.close()
    server = await asyncio.start_server(serve, '127.0.0.1', 0)
    with open('../made', 'w') as f:
        f.write(str(server.sockets[0].getsockname()[1]))
    os.rename('../made', '../port')
    await over.wait()
    server.close()
asyncio.run(main())
print('served')
)",
                       {kPython}, scale);
  });
}

TEST_CASE("ruby: a server with clients outside") {
  CheckInAllModes([](double scale) {
    return ServerInJob("ruby", R"(
require 'socket'
server = TCPServer.new('127.0.0.1', 0)
File.write('../made', server.addr[1].to_s)
File.rename('../made', '../port')
clients = []
over = false
until over
  ready, = IO.select([server] + clients)
  ready.each do |io|
    if io == server
      clients << server.accept
    elsif (line = io.gets).nil?
      clients.delete(io).close
    elsif line == "quit\n"
      over = true
    else
      a, b = line.split.map(&:to_i)
      io.puts(a * 1000 + b)
    end
  end
end
puts 'served'
)",
                       {"ruby", "--disable-gems"}, scale);
  });
}

TEST_CASE("curl: files from an nginx outside") {
  CheckInAllModes([](double scale) {
    Program program{
        .name = "curl",
        .setup = Words(scale, 500'000) + "\n" + File("../nginx.conf", R"(
daemon off;
master_process off;
error_log stderr;
events {}
http {
  access_log off;
  client_body_temp_path body;
  proxy_temp_path proxy;
  fastcgi_temp_path fastcgi;
  uwsgi_temp_path uwsgi;
  scgi_temp_path scgi;
  server {
    listen unix:work/server;
    root work;
  }
}
)"),
        // The trace costs enough CPU time to be seen on each node.
        .command = {"curl", "-sS", "--trace-ascii", "/dev/null",
                    "--unix-socket", "server", "--limit-rate", "8M",
                    "http://home/words", "-o", "one", "http://home/none", "-o",
                    "two", "-w", "%{http_code} %{size_download}\\n"},
        .kind = Kind::kWaits};
    // Until it has been asked for what is not there.
    program.beside =
        "cd ..; setpriv --pdeathsig TERM nginx -e stderr -p $PWD -c nginx.conf "
        "-g 'pid nginx.pid;' 2>log & "
        "until grep -q none log; do sleep 0.1; done; kill $!; wait $! || true";
    program.awaits = "server";
    return program;
  });
}

}  // namespace
}  // namespace ssi::test
