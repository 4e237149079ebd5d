# shellcheck shell=bash disable=SC2016
# No task repeats its work in silence: not after an early crash, a purge or an obstacle.
#
# The starts are counted in __pycache__, which no rollback touches.
mkdir "$HOME/__pycache__"
readonly APPENDS='uname -n >>~/__pycache__/starts; echo row >>rows; hold a; echo late >>rows'

real_starts() { wc -l <"$HOME/__pycache__/starts"; }

sample_crash_before_the_first_checkpoint() {
  GRACE=5 up
  lines "$APPENDS"
  start --checkpoint saved -q tasks
  await_starts 1
  crash "$(<a.runs)"
  touch go
  ends 0
  same "$(joined rows), $(real_starts)" "row late, 2"
  has err 'with its changes to files undone'
  lacks err 'may have found the files'
}

interrupt() {
  rm -f go rows ./*.runs
  start --checkpoint saved -q tasks
  await_starts 1
  kill -INT "$JOB"
  ends 130
  touch go
}

long_interruption_before_the_first_checkpoint() {
  up
  lines "$APPENDS"
  interrupt
  has err '1 unfinished task has changed files'
  interrupt # a new run needs no --resume
  same "$(find saved -name ssi-zero | wc -l)" 1
  exits 0 direct --resume -q tasks
  same "$(joined rows)" "row late"
}

long_failure_before_the_first_checkpoint() {
  up
  lines 'echo 1 >own; false'
  exits 1 direct --checkpoint saved -q tasks
  left_nothing
  rm own
  exits 1 direct --checkpoint saved --from-checkpoint -q tasks
  has err 'it has no checkpoint, and starts from the beginning'
  lines 'echo row >>rows; test -e mended'
  exits 1 direct --checkpoint saved -q tasks
  touch mended
  exits 0 direct --from-checkpoint -q tasks
  same "$(<rows)" row
}

long_short_lines_go_without() {
  GRACE=5 up
  yes 'grep -c "^TracerPid:.[1-9]" /proc/self/status; true' | head -n 40 >tasks
  echo "$APPENDS" >>tasks
  start --near n2 --checkpoint saved -S 1 -q tasks
  eventually compgen -G 'saved/*/saved/41/1'
  same "$(head -n 3 out | joined)" "1 1 1"
  (($(grep -c 0 out) > 20))
  touch go
  ends 0
}

save_and_stop() {
  rm -f go rows ./*.runs
  start --checkpoint "$TOP/shared/scratch" "$@"
  await_starts 1
  kill -TERM "$JOB"
  ends 143
  touch go
}

# check_purge STATUS PURGE ARGUMENT...
check_purge() {
  save_and_stop "${@:3}"
  eval "$2"
  for options in "--checkpoint $TOP/shared/scratch --resume" --as-is; do
    # shellcheck disable=SC2086
    exits "$1" direct $options "${@:3}"
    has err 'checkpoints are gone.*--start-over'
    same "$(<rows)" row
  done
  exits 0 direct --checkpoint "$TOP/shared/scratch" --start-over "${@:3}"
  has err 'starts again from the beginning'
  same "$(joined rows)" "row row late"
}

sample_purge_of_a_saved_line() {
  up
  lines "$APPENDS"
  check_purge 1 'rm -r ../scratch' -q tasks
}

long_purge_that_leaves_the_directories() {
  up
  lines "$APPENDS"
  check_purge 1 'find ../scratch ! -type d -delete' -q tasks
}

long_purge_of_a_single_command() {
  up
  check_purge 125 'rm -r ../scratch' bash -c "$APPENDS"
}

long_purge_while_it_waits() {
  up
  lines "$APPENDS"
  start --near n2 --checkpoint saved -q tasks
  await_starts 1
  ssictl_on n2 expel
  eventually prints ' saved ' ssictl ps
  rm -r saved/*/saved/1
  touch go
  ssictl_on n2 noblock
  ends 1
  has err 'checkpoints are gone'
  same "$(<rows)" row
}

long_purge_of_a_failed_line() {
  up
  lines "$APPENDS; test -e mended"
  start --checkpoint saved -q tasks
  await_starts 1
  ssictl checkpoint "$JOB" >/dev/null
  touch go
  ends 1
  find saved ! -type d -delete
  touch mended
  exits 1 direct --from-checkpoint -q tasks
  has err 'checkpoints are gone'
  same "$(real_starts)" 1
  exits 0 direct --resume -q tasks
  same "$(real_starts)" 2
}

# A driver numbers its workers' results, and notes those that they report.
long_delivered_results_stay() {
  GRACE=5 up
  spawn python3 -Sc 'import socket
server = socket.create_server(("127.0.0.1", 0)); print(server.getsockname()[1], flush=True); peers = []
for n in range(2): peers.append(server.accept()[0]); peers[n].sendall(b"%d, and more" % n)
peers[1].recv(1)' >port
  eventually test -s port
  start --checkpoint saved bash -c 'hold a; exec 3<>/dev/tcp/127.0.0.1/$(<port); read -n 1 -u 3
    echo 42 >result.$REPLY; hold b'
  await_starts 1
  ssictl checkpoint "$JOB" >/dev/null
  touch a.go
  eventually grep 'cannot be saved' err
  crash "$(<a.runs)"
  touch go
  ends 0
  same "$(joined result.0 result.1)" "42 42"
  has err 'starts again from the beginning.*first minute.*has a connection'
}

long_unsaved_task_says_that_it_starts_again() {
  up
  spawn python3 -Sc 'import socket, time
server = socket.create_server(("127.0.0.1", 0)); print(server.getsockname()[1], flush=True); time.sleep(999)' >port
  eventually test -s port
  lines 'echo row >>rows; exec 3<>/dev/tcp/127.0.0.1/$(<port); echo >&3; hold a'
  start --checkpoint saved -q tasks
  eventually grep 'cannot be saved' err
  kill -TERM "$JOB"
  ends 143
  touch go
  direct --checkpoint saved --resume -q tasks 2>err
  same "$(joined rows)" "row row"
  has err 'starts again from the beginning.*could not be saved'
  has err '1 line was started again'
}

# The client asks again as soon as it has an answer, and cannot repeat a request.
long_request_under_way() {
  up
  spawn python3 -Sc 'import socket, threading, time
server = socket.create_server(("127.0.0.1", 0)); print(server.getsockname()[1], flush=True)
def serve(peer):
    while delay := peer.recv(1): open("asked", "w"); time.sleep(ord(delay)); peer.send(b"k")
while True: threading.Thread(target=serve, args=[server.accept()[0]]).start()' >port
  eventually test -s port
  local client='import socket, sys
peer = socket.create_connection(("127.0.0.1", int(open("port").read())))
peer.send(b"\0"); peer.recv(1); peer.send(bytes([int(sys.argv[1])])); open("sent", "w"); print(peer.recv(1).decode())'
  start --near n2,n3 --checkpoint saved --reconnect python3 -Sc "$client" 3
  eventually test -e sent
  prints 'is on' ssictl migrate "$JOB" "$(other_than "$(ssictl ps | awk '/python3/ { print $3; exit }')")"
  ends 0
  same "$(<out)" k
  rm sent
  start --checkpoint saved --reconnect python3 -Sc "$client" 99
  eventually test -e sent
  ssictl checkpoint "$JOB" >/dev/null
  eventually grep 'no complete answer has come from 127.0.0.1' err
}

long_space_includes_programs() {
  up
  cp /bin/bash large
  head -c 120M /dev/urandom >>large
  start --checkpoint saved ./large -c 'hold a; true'
  await_starts 1
  ssictl checkpoint "$JOB" >/dev/null
  eventually grep 'will need about' err
  (($(du -sm saved | cut -f1) <= $(grep -oP 'will need about \K[0-9]+(?=\S* MiB)' err) + 2))
}

# Usage is measured whenever somebody looks, also while the task is frozen.
long_snapshots_do_not_count_as_memory() {
  up
  lines "python3 -Sc 'import os; kept = os.urandom(400 << 20); os.system(\"hold a\")'"
  start --checkpoint saved -q tasks
  local task=$JOB
  await_starts 1
  spawn sh -c 'until [ -e go ]; do ssictl ps & sleep 0.005; done; wait' >/dev/null 2>&1
  for _ in {1..20}; do
    ssictl checkpoint "$task" >/dev/null
  done
  touch go
  ends 0
  ends 0 "$task"
  prints 'peak memory 4[0-4][0-9]\.' ssictl why "$(ssictl tasks | awk 'END { print $1 }')"
}

long_run_directory_that_others_can_change() {
  up
  lines "$APPENDS"
  save_and_stop -q tasks
  chmod -R g+w ../scratch
  exits 125 direct --resume -q tasks
  has err 'other users can change .*chmod'
  eval "$(grep -o 'chmod -R.*' err)"
  exits 0 direct --resume -q tasks
  same "$(joined rows)" "row late"
}
