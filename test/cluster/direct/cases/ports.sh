# shellcheck shell=bash disable=SC2016
# ssirun --port, and ssictl exec.

# serve SSIRUN-ARGUMENT...: sets PORT to the one at home.
serve() {
  cp "$TESTS/server.py" .
  start --port 0:8888 "$@"
  eventually grep 'listening on localhost' err
  PORT=$(grep -oP 'listening on localhost:\K\d+' err)
}

# client CODE: Python, with connect(REQUEST) and rest(CONNECTION).
client() {
  python3 -Sc "import os, socket, time
def connect(request):
    connection = socket.create_connection(('localhost', $PORT), 100)
    connection.sendall(request.encode() + b'\n')
    return connection
def rest(connection): return connection.makefile('rb').read()
$1"
}
who() { client 'print(rest(connect("who")).decode(), end="")'; }
node_of() { who | cut -d' ' -f2; }

sample_connections_reach_the_task() {
  up
  serve --near n2 bash -c 'hold a; exec python3 server.py a'
  await_starts 1
  client 'early = connect("who"); open("go", "w"); print(rest(early).decode())' >early
  has early '^a n2 1$'
  client 'import hashlib
data, upload = os.urandom(20_000_000), connect("digest")
upload.sendall(data); upload.shutdown(socket.SHUT_WR)
assert rest(upload).decode() == hashlib.sha1(data).hexdigest()'
  prints "port $PORT is in use.*HOME_PORT" direct --port "$PORT" true
  same "$(client 'last = connect("exit\n3"); time.sleep(.5); print(len(rest(last)))')" 3000000
  ends 3
  left_nothing
}

sample_bad_ports() {
  exits 125 direct --port 99999 true
  has err 'HOME_PORT'
  exits 125 direct --port 0.0.0.0:0:80 true
  has err 'add --any-user'
  exits 125 direct --port 80 --idle 1m true
  has err 'requires --checkpoint'
}

sample_exec() {
  up
  MARK=mine start --near n2 hold a
  await_starts 1
  same "$(ssictl exec "$JOB" -- sh -c 'echo $(uname -n) $MARK $SSI_TASK $PWD')" "n2 mine 1 $PWD"
  same "$(echo 'echo $((6 * 7))' | SHELL=/bin/sh ssictl exec "$JOB")" 42
  same "$(ssictl exec "$JOB" uname -n)" n2
  local status=0
  ssictl exec "$JOB" -- sh -c 'exit 7' || status=$?
  same $status 7
  SHELL=/bin/sh python3 -Sc 'import pty, sys; pty.spawn(sys.argv[1:])' ssictl exec "$JOB" \
    <<<'test -t 0 && echo on-$(uname -n); exit' >typed
  has typed on-n2
  touch go
  ends 0
}

long_exec_in_a_saved_task() {
  up
  start --near n2,n3 --checkpoint saved bash -c 'echo private >/tmp/note; hold a; cat /tmp/note'
  await_starts 1
  ssictl checkpoint "$JOB" >/dev/null
  spawn ssictl exec "$JOB" -- bash -c 'echo added >>/tmp/note; hold b'
  local shell=$JOB
  await_starts 2
  JOB=$(number_of 'echo private')
  ssictl checkpoint "$JOB" >/dev/null
  touch b.go
  ends 0 "$shell"
  ssictl migrate "$JOB" "$(other_than "$(<a.runs)")" >/dev/null
  same "$(ssictl exec "$JOB" cat /tmp/note | joined)" 'private added'
  touch go
  wait
  same "$(joined out)" 'private added'
}

long_address_follows_the_task() {
  up
  serve --checkpoint saved python3 server.py a
  local first
  first=$(node_of)
  client 'held = connect("hold"); held.recv(99); open("held", "w")
try: print("end of file", rest(held))
except ConnectionResetError: print("reset")' >fate &
  eventually test -e held
  ssictl checkpoint "$JOB" >/dev/null
  ssictl migrate "$JOB" "$(other_than "$first")" >/dev/null
  wait $!
  same "$(<fate)" reset
  same "$(who)" "a $(other_than "$first") 3"

  # A stranger takes its port while it is saved, and must get no connection.
  kill -TERM "$JOB"
  ends 143
  spawn python3 -Sc "import socket, time
server = socket.create_server(('127.0.0.1', $(<a.port))); open('taken', 'w'); time.sleep(999)"
  eventually test -e taken
  serve --resume --checkpoint saved python3 server.py a
  prints '^a n. 4$' who
  ssictl migrate "$JOB" "$(other_than "$(node_of)")" >/dev/null
  prints '^a n. 6$' who
}

long_service_outlives_its_ssirun() {
  up
  serve --near n2 python3 server.py a
  same "$(who)" 'a n2 1'
  kill_ssirun
  serve --resume --near n2 python3 server.py a
  same "$(who)" 'a n2 2'
}

long_idle_service_is_saved() {
  up
  serve --checkpoint saved --idle 2s python3 server.py a
  client 'held = connect("hold"); time.sleep(5); held.recv(99)'
  lacks err 'is idle'
  eventually prints ' saved ' ssictl ps
  has err 'is idle, and saved until the next connection'
  prints 'waits for a connection' ssictl why "$JOB"
  same "$(pgrep -cf 'python3 server.py a$' -P "$(tree_of "$(ssid_of n2)" | paste -sd,),$(
    tree_of "$(ssid_of n3)" | paste -sd,)")" 0
  prints '^a n. 2$' who
  eventually prints ' saved ' ssictl ps
  kill -TERM "$JOB"
  ends 143
  serve --resume --checkpoint saved python3 server.py a
  prints '^a n. 3$' who
}

long_busy_service_is_not_idle() {
  up
  serve --checkpoint saved --idle 1s bash -c 'python3 server.py a & timeout 6 yes >/dev/null
    touch worked; wait'
  eventually grep 'is idle' err
  test -e worked
}

long_tasks_share_a_port() {
  up
  lines 'python3 server.py '{a,b,c}
  serve --retries 2 -q tasks
  # Prints how many of N open connections each task has got.
  shares() {
    client "held = [connect('hold') for _ in range($1)]
for one in held: print(one.recv(99).split()[0].decode())" | sort | uniq -c | xargs
  }
  eventually prints '^2 a 2 b 2 c$' shares 6
  client 'held = [connect("hold") for _ in range(2)]
busy = {one.recv(99).split()[0] for one in held}
assert not busy & {rest(connect("who")).split()[0]}'
  client 'rest(connect("exit\n1"))'
  for _ in {1..10}; do who >/dev/null; done
  eventually prints '^2 a 2 b 2 c$' shares 6

  # The other node is full, so this one must come back where it has failed.
  local alone
  alone=$(ssictl ps | awk '/server.py/ {print $NF, $3}' | sort -k2 | uniq -uf1 | cut -d' ' -f1)
  PORT=$(<"$alone.port") client 'rest(connect("exit\n1"))'
  eventually prints '^2 a 2 b 2 c$' shares 6
}

long_stuck_clients_hold_up_nothing() {
  ulimit -Sn 1024 # as usual: ssi raises its own limit, and so does this server
  up
  lines 'ulimit -Sn 4096; python3 server.py a' 'hold b; echo result'
  serve -q tasks
  await_starts 1
  ulimit -Sn 4096
  client 'idle = [connect("hold") for _ in range(1000)]
for one in idle: one.recv(99)
deaf = [connect("flood") for _ in range(20)]
time.sleep(3); open("loaded", "w"); time.sleep(999)' &
  eventually test -e loaded
  touch b.go
  eventually grep result out
  prints '^a n. 1001$' who
  (($(awk '/^VmHWM/ { print $2 }' "/proc/$JOB/status") < 100000))
  pkill -P $!
}
