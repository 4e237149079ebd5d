# shellcheck shell=bash
# Daemons in batch jobs. A fake squeue prints the file job.ID, and the cases send
# Slurm's signals.

POOL=$TOP/shared/tag7

# daemon NAME COMMAND...; it logs to NAME.log.
daemon() {
  "${@:2}" --speed 1 >"$1.log" 2>&1 &
  touch "$TOP/nodes"
  sed -i "/^$1 /d" "$TOP/nodes"
  echo "$1 - - $!" >>"$TOP/nodes"
  eventually grep -q 'listens on' "$1.log"
}

# start_home [VARIABLE=VALUE...]; sets ADDRESS.
start_home() {
  # shellcheck disable=SC2016
  printf '#!/bin/sh\nuntil [ "$1" = -j ]; do shift; done\ncat "%s/job.$2"\n' "$PWD" >"$TOP/shared/bin/squeue"
  chmod +x "$TOP/shared/bin/squeue"
  mkdir -p "$POOL"
  export SSI_KEY=$POOL/key
  [[ -e $SSI_KEY ]] || ssictl init >/dev/null
  daemon login env "$@" ssid --foreground --name login --listen 127.0.0.1:0 --no-balance
  ADDRESS=$(field login info.address)
  printf 'login\n%s\n' "$ADDRESS" >"$POOL/home"
}

ends_in() { echo "$((EPOCHSECONDS + $2)) RUNNING $1" >"job.$1"; }

# in_job ID SSID-OPTION...; the node is c-ID.
in_job() {
  daemon "c-$1" env SLURM_JOB_ID="$1" SLURMD_NODENAME=c SLURM_JOB_NODELIST=c SLURM_MEM_PER_NODE=1 \
    SLURM_JOB_CPUS_PER_NODE="${CPUS:-1}" SSI_RUNTIME_DIR="$TOP/run$1" ssid --listen 127.0.0.1:0 "${@:2}"
  shows "c-$1" state up
}
worker() { SSI_KEY=/nonexistent in_job "$1" --worker "$POOL/" "${@:2}"; }
member() { in_job "$1" --foreground --name "c-$1" --join "$ADDRESS" --accept-jobs --owner share; }

# field NODE PATH
field() {
  ssictl nodes --json | python3 -Sc '
import json, sys
for value in json.load(sys.stdin)["nodes"]:
    if value["info"]["name"] == sys.argv[1]:
        for key in sys.argv[2].split("."):
            value = value.get(key, False)
        print(len(value) if isinstance(value, list) else value)' "$@"
}
shows() { eventually prints "^$3\$" field "$1" "$2"; }
logs() { eventually grep -q "$2" "$1.log"; }

signal_all() {
  local pids
  mapfile -t pids < <(tree_of "$(ssid_of "$2")")
  kill "-$1" "${pids[@]}" 2>/dev/null || true
}

stop() {
  local node
  for node; do
    kill -TERM "$(ssid_of "$node")"
    ends 0 "$(ssid_of "$node")"
  done
}

start_guest() {
  # shellcheck disable=SC2016
  spawn ssirun --on "$1" perl -e '$| = 1; print "begun\n"; select undef, undef, undef, .05 until -e "go"' >guest.out
  GUEST=$JOB
  eventually test -s guest.out
  has_guest "$1"
}
has_guest() { ssictl where "$GUEST" | grep -qx "$1"; }

sample_worker_saves_its_task_by_its_own_clock() {
  start_home
  lines 'echo a; hold a; echo b'
  start --checkpoint saved -q tasks
  ends_in 1 12
  worker 1
  eventually is_held_on c-1
  ends 0 "$(ssid_of c-1)"
  has c-1.log 'reaches its time limit in [1-4]s'
  same "$(holders)" ""
  CPUS=300 worker 2 --time-limit 1000
  shows c-2 load.time_left '9[0-3][0-9]\..*'
  same "$(field c-2 info.cpus) $(field c-2 info.batch_job) $(field c-2 info.pool_tag)" "300 2 tag7"
  eventually is_held_on c-2
  touch go
  ends 0
  same "$(joined out), $(starts)" "a b, 1"
  local socket
  socket=$(grep -o '/tmp/.*/control' c-2.log)
  test -S "$socket"
  stop c-2 login
  test ! -e "${socket%/*}"
}

sample_sigterm_is_a_notice_however_often_it_comes() {
  start_home
  worker 1
  lines 'hold a'
  start -q tasks
  eventually is_held_on c-1
  for _ in 1 2 3; do
    kill -TERM "$(ssid_of c-1)"
    kill -CONT "$(ssid_of c-1)"
    sleep 0.6 # outside an allocation, this far apart they end ssid at once
  done
  is_held_on c-1
  touch go
  ends 0
  ends 0 "$(ssid_of c-1)"
  stop login
}

long_extended_limit() {
  start_home
  ends_in 1 12
  worker 1
  logs c-1 'job 1 ends in'
  ends_in 1 1000
  shows c-1 load.time_left '9[0-3][0-9]\..*'
  stop c-1 login
}

long_member_evicts_and_refuses_at_its_leave_time() {
  start_home
  ends_in 1 10
  member 1
  start_guest c-1
  eventually has_guest login
  prints 'time limit' ssictl why "$GUEST"
  prints 'allocation is about to end' ssictl migrate "$GUEST" c-1
  touch go
  ends 0
  stop c-1 login
}

long_cluster_in_one_allocation_works_until_the_end() {
  ends_in 1 14
  start_home SLURM_JOB_ID=1 SLURMD_NODENAME=login
  member 1
  start_guest c-1
  spawn ssirun --checkpoint own hold own >own.out 2>&1
  local own=$JOB
  lines 'hold a' 'echo late'
  start --checkpoint saved -q tasks
  logs login 'is saved in .*own'
  logs c-1 'is saved in .*saved'
  has_guest c-1
  is_held_on c-1
  touch go
  ends 0
  ends 0 "$own"
  ends 0 "$GUEST"
  same "$(<out) $(starts)" "late 2"
  stop c-1 login
}

long_suspension_beyond_the_old_end() {
  start_home
  worker 1 --time-limit 16
  start_guest c-1
  kill -TSTP "$(ssid_of c-1)"
  shows c-1 suspended True
  signal_all STOP c-1
  shows c-1 state down
  shows c-1 age '(1[7-9]|2[0-9])\..*'
  same "$(field c-1 suspended)" True
  signal_all CONT c-1
  shows c-1 suspended False
  shows c-1 state up
  lacks c-1.log evacuating
  has_guest c-1
  touch go
  ends 0
  stop c-1 login
}

long_workers_rejoin_a_restarted_home() {
  start_home
  worker 1
  worker 2
  logs c-1 'node c-2 is up'
  kill -KILL "$(ssid_of login)"
  ends 137 "$(ssid_of login)"
  logs c-1 "cannot join home: login at $ADDRESS.*refused"
  start_home
  shows c-1 state up
  shows c-2 state up
  stop c-1 c-2 login
}

long_idle_worker_exits_and_disappears() {
  start_home
  worker 1 --idle 1
  ends 0 "$(ssid_of c-1)"
  has c-1.log idle
  shows c-1 state down
  SSI_DIRECT_TIMEOUT=60 shows c-1 state ''
  stop login
  exits 1 ssid --worker "$TOP/unshared"
  has err 'compute nodes share'
}
