#include "cluster/checkpoint/batch_jobs.h"

#include <algorithm>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::test {

namespace {

constexpr const char* kSort = R"(
seq 1 7 5000000 | awk '{print $1 * 7919 % 1000003, NR}' >in
sort -n -S 1M --parallel=2 in >sorted
md5sum <sorted
exit 3)";

constexpr const char* kXz = R"(
seq 2500000 >in
xz -T2 -1 -k --block-size=500000 in
xz -dc in.xz | md5sum)";

constexpr const char* kNumpy = R"(
cat >job.py <<'END'
import numpy, hashlib
from concurrent.futures import ThreadPoolExecutor
def work(seed):
    a = numpy.random.default_rng(seed).random((160, 160))
    for _ in range(40):
        a = a @ a.T
        a /= numpy.abs(a).max()
    return hashlib.sha256(a.tobytes()).hexdigest()
with ThreadPoolExecutor(3) as pool:
    for line in pool.map(work, range(24)):
        print(line, flush=True)
END
python3 job.py)";

constexpr const char* kR = R"(
cat >job.R <<'END'
set.seed(1)
for (i in 1:45) {
  m <- matrix(rnorm(14400), 120)
  cat(i, format(sum(svd(m)$d), digits = 12), "\n")
  write(i, "steps", append = TRUE)
}
quit(status = 5)
END
R --vanilla --no-echo <job.R)";

constexpr const char* kPipeline = R"(
seq 3000000 | tr 0-9 a-j | tee >(md5sum >sum) | gzip -1 | gzip -d |
  awk '{n += length} END {print n}'
until [ -s sum ]; do sleep 0.02; done
cat sum
exit 37)";

constexpr const char* kPool = R"(
cat >job.py <<'END'
import multiprocessing as m
total = m.Value('q', 0)
def work(n):
    value = sum(i * i % 7 for i in range(n, n + 60000))
    with total.get_lock():
        total.value += value
    return value
if __name__ == '__main__':
    with m.Pool(3) as pool:
        parts = pool.map(work, range(200), chunksize=1)
    print(sum(parts), total.value, sum(parts) == total.value)
    raise SystemExit(3)
END
python3 job.py)";

constexpr const char* kMake = R"(
for i in 1 2 3 4; do
  echo "#include <vector>
    int part$i(int n) {
      std::vector<int> v(n, $i);
      int s = 0;
      for (int x : v) s += x;
      return s; }" >part$i.cc
done
cat >main.cc <<'END'
#include <cstdio>
int part1(int); int part2(int); int part3(int); int part4(int);
int main() { std::printf("%d\n", part1(1) + part2(2) + part3(3) + part4(4)); }
END
printf 'parts = main.o part1.o part2.o part3.o part4.o
program: $(parts)
\tg++ -o $@ $(parts)
%%.o: %%.cc
\tg++ -O1 -c -o $@ $<
' >Makefile
make -s -j2 && ./program)";

constexpr const char* kSqlite = R"(
sqlite3 db 'create table t(x)'
for i in $(seq 60); do
  echo "insert into t values($i);"
  sleep 0.01
done | sqlite3 db
sqlite3 db 'select count(*), sum(x) from t; pragma integrity_check')";

// The shell has other streams in the place of its standard ones for a while.
constexpr const char* kScript = R"(
set -e
mkdir results
exec 3>&1 >log
while read -r line; do
  mkdir "results/$line"
  echo "$line" | tee "results/$line/log"
  echo "out $line" >&3
  sleep 0.03
done <<END
$(seq 30)
END
cat log >&3
exit 8)";

constexpr const char* kInPlace = R"(
seq 1000 1999 >numbers
cat >job.pl <<'END'
use strict;
open(my $file, '+<', 'numbers') or die;
open(my $log, '>>', 'log') or die;
select((select($log), $| = 1)[0]);
for my $round (1 .. 100) {
  for my $line (0 .. 999) {
    seek($file, 5 * $line, 0);
    read($file, my $number, 4);
    seek($file, 5 * $line, 0);
    print $file sprintf('%04d', ($number * 31 + $round) % 10000);
  }
  print $log "round $round\n";
}
print "done\n";
END
perl job.pl
exit 9)";

// Their processes talk to each other by TCP.
constexpr const char* kHttp = R"(
cat >job.py <<'END'
import hashlib, http.client, http.server, os, threading, time

class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    def do_POST(self):
        data = self.rfile.read(int(self.headers["Content-Length"]))
        for _ in range(1000):
            data = hashlib.sha256(data).digest()
        self.send_response(200)
        self.send_header("Content-Length", str(len(data) * 2000))
        self.end_headers()
        self.wfile.write(data * 2000)
    def log_message(self, *words):
        pass

# One connection for all questions, or one for each.
def ask(address, who):
    sum = hashlib.sha256()
    connection = http.client.HTTPConnection(*address)
    for i in range(500):
        connection.request("POST", "/", b"%d %d" % (who, i))
        sum.update(connection.getresponse().read())
        if who % 2:
            connection.close()
    open(f"sum{who}", "w").write(sum.hexdigest())
    os._exit(0)

server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
for who in range(3):
    if os.fork() == 0:
        ask(server.server_address, who)
threading.Thread(target=server.serve_forever, daemon=True).start()
print([os.wait()[1] for _ in range(3)])
for who in range(3):
    print(open(f"sum{who}").read())
END
python3 job.py)";

constexpr const char* kMpi = R"(
cat >job.py <<'END'
import ctypes, sys, time
mpi = ctypes.CDLL("libmpi.so.40", mode=ctypes.RTLD_GLOBAL)
def known(name):
    return ctypes.byref(ctypes.c_char.in_dll(mpi, name))
world, longs, total = known("ompi_mpi_comm_world"), known("ompi_mpi_long"), known("ompi_mpi_op_sum")
rank, size = ctypes.c_int(), ctypes.c_int()
mpi.MPI_Init(None, None)
mpi.MPI_Comm_rank(world, ctypes.byref(rank))
mpi.MPI_Comm_size(world, ctypes.byref(size))
rank, size, words = rank.value, size.value, 2000
out, got = (ctypes.c_long * words)(), (ctypes.c_long * words)()
for step in range(200):
    out[:] = [step * 7 + i + rank for i in range(words)]
    mpi.MPI_Sendrecv(out, words, longs, (rank + 1) % size, step, got, words, longs, (rank - 1) % size, step, world, None)
    if got[:] != [step * 7 + i + (rank - 1) % size for i in range(words)]:
        mpi.MPI_Abort(world, 3)
    if rank == 0 and step % 20 == 0:
        print("step", step, flush=True)
    time.sleep(0.005)
mine, sum = ctypes.c_long(rank + 1), ctypes.c_long()
mpi.MPI_Allreduce(ctypes.byref(mine), ctypes.byref(sum), 1, longs, total, world)
if rank == 0:
    print("sum", sum.value)
mpi.MPI_Finalize()
sys.exit(0)
END
export OMPI_ALLOW_RUN_AS_ROOT=1 OMPI_ALLOW_RUN_AS_ROOT_CONFIRM=1
mpirun --oversubscribe -np 2 python3 job.py)";

constexpr const char* kRCluster = R"(
cat >job.R <<'END'
library(parallel)
workers <- makeCluster(2)
for (i in 1:25) {
  parts <- parSapply(workers, 1:20, function(k) sum(sqrt(k * 1:20000)))
  cat(i, format(sum(parts) + i, digits = 15), "\n")
}
stopCluster(workers)
cat("done\n")
END
R --vanilla --no-echo <job.R)";

}  // namespace

const std::vector<BatchJob>& BatchJobs() {
  static const std::vector<BatchJob> jobs = {
      {"sort", "true", kSort},
      {"xz", "xz --version", kXz},
      {"numpy", "python3 -c 'import numpy'", kNumpy},
      {"R", "R --version", kR, true},
      {"pipeline", "true", kPipeline},
      {"pool", "python3 -c ''", kPool},
      {"make", "make --version && g++ --version", kMake},
      {"sqlite3", "sqlite3 --version", kSqlite},
      {"script", "true", kScript},
      {"in place", "perl -e ''", kInPlace},
      {"http", "python3 -c ''", kHttp},
      {"mpirun", "mpirun --version && python3 -c ''", kMpi, true},
      {"R cluster", "R --version", kRCluster, true},
  };
  return jobs;
}

bool IsAvailable(const BatchJob& job) {
  Spawn spawn;
  spawn.command = {"sh", "-c", job.available};
  return Describe(RunToEnd(spawn).status) == "exit 0";
}

const BatchJob& BatchJobOrSkip(std::string_view name) {
  const auto& jobs = BatchJobs();
  auto found = std::find_if(jobs.begin(), jobs.end(), [&](const BatchJob& job) {
    return job.name == name;
  });
  REQUIRE(found != jobs.end());
  if (!IsAvailable(*found)) {
    SkipTest("this machine has no programs for " + found->name);
  }
  return *found;
}

}  // namespace ssi::test
