# shellcheck shell=bash
# shellcheck disable=SC2016 # the lines expand their own variables
# `ssictl cancel`, and what `ssictl tasks` and `ssictl logs` then show.

STUBBORN='trap "echo >>termed" TERM; echo >>stubborn.runs; while [ -e tasks ]; do sleep 0.1; done'

state_is() { eventually prints "^$1 +$2 " ssictl tasks "$1"; }

# ids_of PATTERN: waits until such a task is listed.
ids_of() {
  eventually prints "$1" ssictl tasks
  ssictl tasks | awk -v pattern="$1" '$0 ~ pattern { print $1 }'
}

check_lines() {
  lines 'echo fine' 'echo early; hold a' 'hold b' "$STUBBORN" 'echo last'
  spawn ssirun "$@" -S 1 --retries 2 --halt 1 tasks >out 2>err
  await_starts 1
  local fine running waiting stubborn
  fine=$(ids_of 'echo fine') running=$(ids_of 'hold a')
  waiting=$(ids_of 'hold b') stubborn=$(ids_of termed)
  same "$(ssictl logs "$fine") $(ssictl logs "$running")" "fine early"
  prints 'has not started' ssictl logs "$waiting"
  ssictl cancel "$waiting"
  state_is "$waiting" cancelled
  ssictl cancel "$running" "$waiting" "$fine"
  await_starts 2
  ssictl cancel "$stubborn"
  eventually prints 'being cancelled|^[0-9.]+ +cancelled' ssictl tasks "$stubborn"
  ends 3
  same "$(starts) $(holders) $(wc -l <termed)" "2  1"
  same "$(joined out)" "fine early last"
  has err '2 done, 0 failed, 3 cancelled, 0 not run'
  lacks err retry
  same "$(ssictl tasks --state cancelled | grep -c ' cancelled ') $(wc -l <tasks.failed)" "3 3"
  same "$(ssictl logs "$running" 2>/dev/null)" early
  prints '2 done, 3 cancelled; ended' ssictl status
}

sample_direct_lines() {
  up
  check_lines --direct
  left_nothing
}

sample_plain_lines() { up; check_lines; }

sample_lines_of_a_killed_ssirun_are_stopped() {
  lines 'hold a' 'hold b'
  spawn ssirun --home -S 1 tasks
  state_is "$JOB.2" waiting
  kill_ssirun
  same "$(ssictl tasks | grep -c ' stopped ')" 2
  prints '2 unfinished; stopped' ssictl status
  exits 1 ssictl cancel "$JOB.2"
  await_no_holder
}

job_of() {
  eventually prints "$1" ssictl jobs
  ssictl jobs --json | python3 -Sc 'import json, sys; print(json.load(sys.stdin)["jobs"][0]["pid"])'
}

sample_jobs_are_not_retried() {
  up
  spawn ssirun --retries 2 hold a 2>err
  await_starts 1
  ssictl cancel "$(job_of 'hold a')"
  ends 143
  lines 'hold b'
  spawn ssirun -q --retries 2 tasks 2>err
  await_starts 2
  prints 'is a batch' ssictl cancel "$JOB"
  ssictl cancel "$(job_of 'hold b')@n1"
  ends 1
  same "$(starts) $(holders)" "2 "
  exits 1 ssictl cancel $$
  has err 'there is no task'
}

long_job_that_ignores_sigterm() {
  up
  lines
  ssirun --on n2 bash -c "$STUBBORN" &
  await_starts 1
  ssictl cancel $!
  ends 137 $!
  same "$(wc -l <termed)" 1
}

long_job_that_has_migrated_as_a_whole() {
  up
  lines
  ssirun --engine criu --on n2 bash -c "hold a & $STUBBORN" &
  await_starts 2
  eventually prints "^$! +n1 +n2 " ssictl jobs
  ssictl cancel $!
  ends 137 $!
  same "$(wc -l <termed)" 1
  await_no_holder
}

long_lines_without_a_daemon() {
  lines 'hold a' 'hold b'
  spawn ssirun --home --no-group -S 1 tasks 2>err
  await_starts 1
  prints 'no-group' ssictl logs "$JOB.1"
  exits 1 ssictl cancel "$JOB.3"
  ssictl cancel "$JOB.2" "$JOB.1"
  ends 2
  same "$(starts)" 1
}

long_lines_with_checkpoints() { up; check_lines --direct --checkpoint saved; }
long_lines_that_save_themselves() { up; check_lines --direct --requeue=USR1; }

long_single_command() {
  up
  start --retries 2 bash -c 'trap "exit 0" TERM; hold a & wait'
  await_starts 1
  ssictl cancel "$(number_of 'hold a')"
  ends 143
  same "$(starts) $(<err)" "1 ssirun: on $(<a.runs): cancelled"
}

long_saved_line() {
  up
  lines 'hold a'
  start --checkpoint saved --near n2 -q tasks
  await_starts 1
  ssictl_on n2 expel
  ssictl cancel "$(ids_of ' saved .*hold a')"
  ends 1
  has err 'cancelled: hold a'
  await_no_holder
}

# The tasks of one line have different ids, and only the barrier behind a
# cancelled line stops the batch.
long_repeats_and_barriers() {
  up
  lines 'hold a' '#DISBATCH BARRIER CHECK' '#DISBATCH REPEAT 3 echo $DISBATCH_REPEAT_INDEX' \
    '#DISBATCH BARRIER CHECK' 'echo never'
  start -S 1 tasks
  ssictl cancel "$(ids_of 'INDEX' | sed -n 2p)"
  touch go
  ends 1
  same "$(joined out)" "0 2"
  has err 'stops at the barrier in line 4'
}
