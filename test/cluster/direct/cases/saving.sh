# shellcheck shell=bash
# Under --checkpoint a task leaves its node and goes on elsewhere.

# Sets FROM and TO.
start_task() {
  up
  lines 'echo a; echo b >/tmp/b; echo c >/dev/shm/$$; hold a; cat /tmp/b /dev/shm/$$; uname -n'
  start --checkpoint saved -q tasks
  await_starts 1
  FROM=$(<a.runs) TO=$(other_than "$(<a.runs)")
}

check_moved() {
  eventually is_held_on "$TO"
  touch go
  ends 0
  same "$(joined out), $(starts)" "a b c $TO, 1"
  left_nothing
}

sample_migrate() {
  start_task
  has err 'private to a task'
  prints 'can move now' ssictl why "$(number_of echo)"
  prints "is on $TO" ssictl migrate "$(number_of echo)" "$TO"
  check_moved
}

sample_expel_and_wait_on_disk() {
  start_task
  ssictl_on "$TO" block
  ssictl_on "$FROM" expel
  same "$(holders)" ""
  eventually prints ' saved ' ssictl ps
  eventually prints '1 saved' ssictl jobs
  ssictl_on "$TO" noblock
  check_moved
}

long_leave() {
  start_task
  ssictl_on "$FROM" leave
  check_moved
}

long_sigterm_to_ssid() {
  start_task
  kill -TERM "$(ssid_of "$FROM")"
  check_moved
}

long_sigterm_to_ssirun() {
  start_task
  kill -TERM "$JOB"
  ends 143
  has err --resume
  same "$(<out)$(holders)" ""
  start --checkpoint saved --near "$TO" --resume -q tasks
  check_moved
}

long_expel_without_home() {
  start_task
  kill_ssirun
  ssictl_on "$FROM" expel
  start --checkpoint saved --resume -q tasks
  check_moved
}

long_kill_a_saved_task() {
  start_task
  ssictl_on "$TO" block
  ssictl_on "$FROM" expel
  eventually prints ' saved ' ssictl ps
  ssictl kill "$(number_of echo)"
  ends 1
  cmp tasks tasks.failed
}

long_crash() {
  GRACE=5 up
  start --checkpoint saved sh -c 'for i in a b; do echo $i | tee -a log; hold $i; done'
  await_starts 1
  ssictl checkpoint "$JOB" >/dev/null
  touch a.go
  await_starts 2
  crash "$(<a.runs)"
  touch go
  ends 0
  same "$(joined out log)" "a b a b"
  same "$(<b.runs)" "$(other_than "$(<a.runs)")"
}

long_input_across_migrate_self() {
  up
  local script='for n in n2 n3 n2; do
    head -c 100000; ssictl migrate self $n >&2 || exit; uname -n >>nodes; done; cat'
  seq 200000 >data
  exits 0 direct --checkpoint saved bash -c "$script" <data
  cmp data out
  seq 200000 | exits 0 direct --checkpoint saved bash -c "$script"
  cmp data out
  same "$(joined nodes)" "n2 n3 n2 n2 n3 n2"
}

long_migrate_a_busy_filter() {
  up
  numbers() { for ((i = 0; ; i++)); do
    [[ ! -e go ]] || return 0
    seq $i $((i + 3000))
    sleep 0.01
  done; }
  start --checkpoint saved cat < <(numbers | tee data)
  eventually test -s out
  for node in n2 n3 n2 n3; do
    prints "is on $node" ssictl migrate "$JOB" $node
    ssictl checkpoint "$JOB" >/dev/null
  done
  touch go
  ends 0
  cmp data out
}
