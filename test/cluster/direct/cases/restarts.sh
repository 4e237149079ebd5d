# shellcheck shell=bash disable=SC2016
# One table of changed surroundings, for a job and for a task. Each change
# strikes the saved program and is put right, and no work is repeated.
#
# The gates are in __pycache__, which no rollback touches.

prepare() {
  rm -rf "$HOME/__pycache__"/{starts,?.*} saved
  mkdir -p "$HOME/__pycache__" job/mount
  rm -f job/mount/rows job/.tasks.journal
  sed "s|\"\.\./|\"$HOME/__pycache__/|" "$TESTS/saved_program.py" >job/program.py
  cp "$(PATH=$PATH:/sbin ldconfig -p | awk '/libz.so.1 .*x86-64/ { print $NF; exit }')" job/library.so
  [[ -e job/input ]] || seq 3000000 >job/input
  echo 'python3 program.py' >job/tasks
}

open_gate() { touch "$HOME/__pycache__/$1.go"; }
await_gate() { eventually test -s "$HOME/__pycache__/$1.reached"; }
in_job() { spawn env -C job "$@" >>out 2>err; }
store() { if [[ $MODE == job ]]; then echo saved; else echo saved/*/saved/1; fi; }
manifests() { cksum "$(store)"/[0-9]*/manifest; }

# Leaves a checkpoint at each gate. A stopped task has not run since.
save_twice() {
  prepare
  : >out
  if [[ $MODE == job ]]; then
    in_job ssirun --checkpoint ../saved python3 program.py
  else
    in_job ssirun --direct --near n2 --checkpoint ../saved -q tasks
  fi
  await_gate a
  # With a client from outside, the listener must keep its port.
  eventually ssictl checkpoint "$JOB" 9<>"/dev/tcp/127.0.0.1/$(<"$HOME/__pycache__/a.reached")"
  open_gate a
  await_gate b
  if [[ $MODE == stopped ]]; then
    ssictl_on n2 expel
  fi
  kill -TERM "$JOB"
  ends 143
  ssictl_on n2 noblock
  open_gate b
}

resume() {
  if [[ $MODE == job ]]; then
    in_job ssirun --restart ../saved --rollback
  else
    in_job ssirun --direct --near n2 --checkpoint ../saved --resume -q tasks
  fi
}

# refused PATTERN: a task would be tried again, so it is cancelled.
refused() {
  local before
  before=$(manifests)
  resume
  if [[ $MODE == job ]]; then
    ends 125
  else
    eventually grep 'cannot resume on n2' err
    kill -TERM "$JOB"
    ends 143
  fi
  has err "$1"
  same "$(manifests)" "$before"
}

new_cluster() {
  ssictl local down >/dev/null
  GRACE=5 up
}

strike_input() {
  mv job/input away
  refused 'input, which'
  mv away job/input
}

strike_cpu() {
  SSI_PROBE=-bmi1 new_cluster
  SSI_PROBE=-bmi1 refused 'lacks bmi1'
  new_cluster
}

strike_library() { rm job/library.so; }
strike_damage() { echo damaged >"$(store)/2/criu/inventory.img.zst"; }

# The mount point is not ours to write to.
strike_mount() {
  mv job/mount away
  ln -s /proc/unmounted job/mount
  refused mount/rows
  rm job/mount
  mv away job/mount
}

strike_port() {
  local port
  port=$(<"$HOME/__pycache__/b.reached")
  spawn python3 -c "import socket, time
server = socket.create_server(('127.0.0.1', $port)); print(flush=True); time.sleep(600)" >taken
  local holder=$JOB
  eventually test -s taken
  refused "port $port"
  kill "$holder"
  ends 143 "$holder"
}

# A lease on a file that the program has open holds CRIU up.
strike_kill() {
  spawn python3 -c "import fcntl, signal, time
signal.signal(signal.SIGIO, lambda *_: print('opened', flush=True))
fcntl.fcntl(rows := open('job/mount/rows'), fcntl.F_SETLEASE, fcntl.F_RDLCK)
print('leased', flush=True); time.sleep(600)" >lease
  local holder=$JOB
  eventually grep leased lease
  resume
  eventually grep opened lease
  kill_ssirun
  [[ $MODE == job ]] || crash n2
  kill "$holder"
  ends 143 "$holder"
  new_cluster
  eventually flock -n saved/lock true
}

check_changes() {
  local change
  GRACE=5 up
  prepare
  open_gate a && open_gate b
  (cd job && python3 program.py && cat mount/rows) >native
  for change; do
    echo "$change" >&2
    save_twice
    "strike_$change"
    resume
    ends 0
    cat out job/mount/rows | diff native -
    same "$(<"$HOME/__pycache__/starts")" start
  done
}

readonly ALL_CHANGES=(input mount library port cpu kill damage)
sample_task_without_its_input() { MODE=task check_changes input; }
long_job() { MODE=job check_changes "${ALL_CHANGES[@]}"; }
long_task() { MODE=task check_changes "${ALL_CHANGES[@]}"; }
long_stopped_task() { MODE=stopped check_changes "${ALL_CHANGES[@]}"; }
