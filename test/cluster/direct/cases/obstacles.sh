# shellcheck shell=bash disable=SC2016,SC2086
# What CRIU cannot save by itself (../obstacles.py), in jobs and in tasks.
# The gates are in __pycache__, which no rollback touches.
GATES=$HOME/__pycache__
mkdir "$GATES" job
cp "$TESTS/obstacles.py" job

# serve PORT: greets each client, and writes its port to the file `server`.
serve() {
  rm -f "$GATES/server"
  spawn python3 -Sc "import socket
server = socket.create_server(('127.0.0.1', $1)); print(server.getsockname()[1], flush=True); links = []
while True: links.append(server.accept()[0]); links[-1].send(b'neighbour')" >"$GATES/server"
  eventually test -s "$GATES/server"
}

run_as_job() { spawn env -C job ssirun -v --checkpoint ../saved $OPTIONS python3 obstacles.py "${@:2}"; }
resume_as_job() { spawn env -C job ssirun -v --restart ../saved --rollback; }
run_as_task() { spawn env -C job ssirun -v --direct --near "$1" --checkpoint ../saved $OPTIONS --resume python3 obstacles.py "${@:2}"; }
resume_as_task() { run_as_task "$@"; }

# survives job|task NAME...: it is stopped twice, and a neighbour takes its port each time.
survives() {
  local gate node=n2
  touch "$GATES"/{a,b}.go
  NATIVE=1 env -C job python3 obstacles.py "${@:2}" >native
  rm -rf "$GATES"/{?.*,starts} saved out err
  "run_as_$1" $node "${@:2}" >>out 2>>err
  for gate in a b; do
    eventually test -s "$GATES/$gate.reached"
    kill "$JOB"
    ends 143
    [[ ! -e $GATES/port ]] || serve "$(<"$GATES/port")"
    touch "$GATES/$gate.go"
    node=$(other_than $node)
    "resume_as_$1" "$node" "${@:2}" >>out 2>>err
  done
  ends 0
  diff native out
  same "$(<"$GATES/starts")" start
  [[ $1 == job ]] || same "$(joined "$GATES"/?.reached)" "n2 n3 n2"
}

without_options() {
  up
  survives "$1" crossed listener segments inotify datagrams libuv
  same "$(grep -c 'listens on .*, since' err)" 2
}

sample_task() { without_options task; }
long_job() { without_options job; }

long_with_options() {
  up
  serve 0
  OPTIONS='--reconnect --no-io-uring'
  survives task connection ring
  survives job connection ring
}

# A stop cuts such a call short, and CRIU rewinds it. The tracer that attaches at a job's
# first checkpoint, or after a restore, must not do so again.
sample_checkpoint_during_a_large_random_read() {
  up
  local call options
  for call in 'os.getrandom(size)' 'os.pread(device, size, 0)'; do
    for options in '' '--direct --near n2,n3'; do
      rm -rf go out saved
      spawn ssirun $options --checkpoint saved python3 -Sc "import os
device = os.open('/dev/urandom', os.O_RDONLY); size = 8 << 20; print(os.uname()[1], flush=True)
while not os.path.exists('go'): assert len($call) == size" >out 2>err
      eventually test -s out
      ssictl checkpoint "$JOB" >/dev/null
      [[ -z $options ]] || prints 'is on' ssictl migrate "$JOB" "$(other_than "$(<out)")"
      touch go
      ends 0
    done
  done
}

long_large_unnamed_file() {
  up
  survives task scratch
}

long_rehearsal_names_the_cures() {
  up
  serve 0
  exits 1 ssirun --rehearse=1s python3 job/obstacles.py connection
  has err "rehearsal failed.*127.0.0.1:$(<"$GATES/server").*--reconnect"
  has err 'with --requeue'
}

long_other_programs_keep_their_ring() {
  up
  local probe='import ctypes, sys; print(ctypes.CDLL(None).syscall(425, int(sys.argv[1]), ctypes.create_string_buffer(120)))'
  same "$(direct --checkpoint saved python3 -c "$probe" 8)" "$(direct python3 -c "$probe" 8)"
  same "$(direct --checkpoint saved --io-uring python3 -c "$probe" 256)" "$(direct python3 -c "$probe" 256)"
  same "$(direct --checkpoint saved python3 -c "$probe" 256)" -1
}

sample_rehearsal_leaves_the_task_saved() {
  up
  exits 0 ssirun --rehearse=0 sh -c 'hold a; echo "it ends"'
  same "$(grep -c 'rehearsal: resumed' err), $(grep -c 'its image has [1-9]' err), $(holders -c)" "2, 3, 0"
  touch go
  exits 0 bash -c "$(tail -n 1 err)"
  same "$(<out), $(starts)" "it ends, 1"
  exits 3 ssirun --rehearse sh -c 'exit 3'
  has err 'rehearsal incomplete'
}
