# shellcheck shell=bash
# shellcheck disable=SC2016
# Tasks on workers whose allocations end. The cases play the batch system, and
# signal every process as proctrack/linuxproc does.

up_home() {
  ssictl local up -n 1 --no-balance --grace 5 >"$TOP/nodes"
  mkdir -m 700 "$TOP/pool"
  cp -p "$SSI_RUNTIME_DIR/local/key" "$TOP/pool"
  awk '$1 == "n1" { print $1; print $5 }' "$TOP/nodes" >"$TOP/pool/home"
  trap 'STATUS=$?; release; set +e; trap - ERR; (exit $STATUS); clean_up' EXIT
}

# allocate [OPTION...]; sets WORKER.
allocate() {
  ALLOCATIONS=$((ALLOCATIONS + 1))
  PBS_JOBID=$ALLOCATIONS ssid --worker "$TOP/pool" --listen 127.0.0.1:0 \
    --grace 5 --no-balance "$@" 2>>"$TOP/workers.log" &
  WORKER=$!
}

signal_all() {
  local signal pids
  mapfile -t pids < <(tree_of "$WORKER" | tac)
  for signal; do
    kill "-$signal" "${pids[@]}" 2>/dev/null || true
  done
}

release() {
  signal_all TERM CONT TERM
  eventually is_gone "$WORKER"
}

await_checkpoint() { eventually compgen -G 'saved/*/saved/1/[0-9]*'; }

# Advances the task beyond its first checkpoint, and hands it to a new worker.
preempt_and_finish() {
  await_checkpoint
  touch a.go
  eventually test -e b.runs
  release
  allocate
  touch go
  ends 0
}

sample_notice_is_hidden() {
  up_home
  allocate
  start -v --checkpoint saved bash -c 'trap "echo signal" TERM CONT; hold a && hold b && echo end'
  preempt_and_finish
  same "$(joined out), $(starts)" "end, 2"
  has err 'saved on'
  lacks err interrupted
  left_nothing
}

long_notice_during_checkpoints() {
  up_home
  local round script='
import os, select, signal
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
memory = b"x" * (40 << 20)
print("begin", flush=True)
while not os.path.exists("go"): select.epoll().poll(0.05)
print(memory.count(b"x"))'
  start -v --checkpoint saved --every 1s python3 -Sc "$script"
  for round in 0 1 2 3 4; do
    allocate
    eventually ssictl checkpoint "$JOB"
    ssictl checkpoint "$JOB" >/dev/null 2>&1 &
    sleep "0.0$((2 * round))" # varies the step that the signals hit
    release
  done
  allocate
  touch go
  ends 0
  same "$(joined out)" "begin $((40 << 20))"
  lacks err interrupted
}

# The Python statement $1 takes a blocked SIGTERM.
check_accepted_notice() {
  up_home
  allocate
  start --checkpoint saved python3 -Sc "
import ctypes, os, signal, threading
signal.pthread_sigmask(signal.SIG_BLOCK, [15])
seen = []
def accept():
    $1
    seen.append(15)
threading.Thread(target=accept, daemon=True).start()
os.system('hold a; hold b')
print(seen)"
  preempt_and_finish
  same "$(<out)" "[]"
  has err 'goes on from its last checkpoint'
}

long_notice_by_sigwait() { check_accepted_notice 'signal.sigwait([15])'; }

long_notice_by_signalfd() {
  check_accepted_notice 'os.read(ctypes.CDLL(None).signalfd(-1, (1 << 14).to_bytes(128, "little"), 0), 128)'
}

long_early_exit_is_no_result() {
  up_home
  allocate
  lines 'trap "exit 0" TERM; echo $$ $PPID >pids; hold a >/dev/null 2>&1 & wait; echo end'
  start -q tasks
  await_starts 1
  local task host
  read -r task host <pids
  kill -TERM "$task"
  until is_gone "$task"; do :; done
  kill -TERM "$host" "$WORKER"
  release
  allocate
  touch go
  ends 0
  same "$(<out)" end
}

long_own_signal_arrives() {
  up_home
  allocate
  start --checkpoint saved bash -c 'trap "exit 7" TERM; hold a'
  await_checkpoint
  ssictl kill "$(number_of trap)"
  ends 7
}

long_suspension() {
  up_home
  allocate
  start --timeout 10s --checkpoint saved bash -c 'trap "echo signal" TSTP CONT; hold a; echo end'
  await_checkpoint
  signal_all TSTP
  sleep 2 # as Slurm does
  signal_all STOP
  eventually grep 'suspended by the batch system' err
  sleep 6 # longer than the lease
  signal_all CONT
  eventually grep 'is back' err
  touch go
  ends 0
  same "$(joined out), $(starts)" "end, 1"
  lacks err interrupted
}

long_lines_that_outlast_allocations() {
  up_home
  seq -f 'hold %g' 100 >tasks
  start -S 1 -q tasks
  eventually grep 'ssictl workers add' err
  for _ in 1 2 3 4; do
    allocate --time-limit 5
    eventually is_gone "$WORKER"
  done
  ends 125
  has err 'outlasts a whole allocation.*without --checkpoint'
  has err 'no more lines are started'
  same "$(starts)" 4
}

long_idle_task_is_reported() {
  up_home
  allocate --time-limit 12
  start --checkpoint saved sleep 600
  eventually grep 'next to no CPU time' err
}

long_bad_luck() {
  up_home
  start hold a
  for round in {1..11}; do
    allocate
    await_starts "$round"
    release
  done
  eventually prints '^8$' sh -c 'ls -d .ssi-tasks-*/host-* | wc -l'
  kill_ssirun
  allocate
  touch go
  exits 0 direct --resume hold a
  left_nothing
}

long_neighbour_kills_the_host() {
  up
  lines 'hold a' 'until [ -e a.runs ]; do sleep 0.1; done; kill -9 $PPID; sleep 100'
  start --near n2 -q tasks
  eventually prints '^2$' grep -c 'line 1: interrupted' err
  touch go
  ends 1
  same "$(<tasks.failed)" "$(tail -1 tasks)"
}

long_held_results_free_their_slots() {
  up_home
  allocate
  seq -f 'echo %g' 400 >tasks
  exits 0 timeout 25 ssirun --direct -q tasks
  seq 400 | cmp - <(sort -n out)
}
