# shellcheck shell=bash disable=SC2016
# What is left of a task that fails or cannot resume, and how its user finds out.

# The line fails after its checkpoint, unless the directory `results` exists.
fail_after_checkpoint() {
  rm -f go ./*.runs
  lines 'echo early; hold a; echo row >>rows; echo 42 >results/answer'
  start --checkpoint saved "$@" -q tasks
  await_starts 1
  ssictl checkpoint "$JOB" >/dev/null
  touch go
  ends 1
  has err 'last checkpoint of 1 failed task is kept \([0-9.]+ .iB\)'
}

sample_failed_line_goes_on_from_its_checkpoint() {
  up
  fail_after_checkpoint
  mkdir results
  exits 0 direct --from-checkpoint -q tasks
  same "$(joined out rows results/answer), $(starts)" "early row 42, 1"
}

long_kept_checkpoints_block_nothing() {
  up
  fail_after_checkpoint
  fail_after_checkpoint --resume
  fail_after_checkpoint
  same "$(find saved -name manifest | wc -l)" 1
  prints '^removed the checkpoints of 1 failed task' ssictl clean saved
  left_nothing
  fail_after_checkpoint
  mkdir results
  exits 0 direct --checkpoint saved --resume -q tasks
  same "$(starts)" 2
  left_nothing
}

long_timed_out_line_goes_on() {
  up
  start --checkpoint saved --timeout 4 sh -c 'hold a; echo end'
  await_starts 1
  ssictl checkpoint "$JOB" >/dev/null
  ends 124
  touch go
  exits 0 direct --from-checkpoint sh -c 'hold a; echo end'
  same "$(<out), $(starts)" "end, 1"
  left_nothing
}

# Leaves the first line saved, with `input` open.
save_reader() {
  up
  seq 3000000 >input
  lines '{ hold a; wc -l; } <input' 'echo other'
  start --checkpoint saved -S1 tasks
  await_starts 1
  kill -TERM "$JOB"
  ends 143
  touch go
}

long_refusal_fails_only_its_line() {
  save_reader
  mv input away
  export SSI_DIRECT_TIMEOUT=100
  start --checkpoint saved --retries 1 --resume -q tasks
  eventually grep other out
  ends 1
  has err 'cannot resume.*input, which the task is reading, is gone.*--resume.*--start-over'
  mv away input
  exits 0 direct --checkpoint saved --resume -q tasks
  same "$(sorted out), $(starts)" "3000000 other, 1"
}

long_refusal_names_the_file_as_it_is() {
  up
  seq 3000000 >'the job input'
  lines '{ hold a; wc -l; } <"the job input"'
  start --checkpoint saved -q tasks
  await_starts 1
  kill -TERM "$JOB"
  ends 143
  rm 'the job input'
  export SSI_DIRECT_TIMEOUT=100
  exits 1 direct --checkpoint saved --resume -q tasks
  has err '/the job input, which the task is reading, is gone'
}

long_start_over_on_request() {
  save_reader
  rm saved/*/saved/1/ssi-changes # as after release 0.7
  echo damaged | tee saved/*/saved/1/*/manifest >/dev/null
  exits 1 direct --checkpoint saved --resume -q tasks
  has err 'does not start again.*--start-over'
  exits 0 direct --checkpoint saved --start-over -q tasks
  same "$(sorted out), $(starts)" "3000000 other, 2"
  has err '1 line was started again'
  left_nothing
}

long_changed_input_as_is() {
  save_reader
  seq 2900000 >input
  exits 0 direct --checkpoint saved --as-is -q tasks
  same "$(sorted out), $(starts)" "2900000 other, 1"
}

sample_bad_node_is_given_up() {
  up
  seq -f 'touch $(uname -n).runs; until [ -e n2.runs -a -e n3.runs ]; do sleep 0.1; done
    [ $(uname -n) = n2 ] && echo %g' 12 | paste -d';' - - >tasks
  exits 0 direct --retries 1 -q tasks
  sort -n out | cmp - <(seq 12)
  has err 'on n3: exit 1; retry 1 of 1'
  exits 12 direct --near n3 --retries 1 -q tasks
  lacks err 'is not used'
}

long_bad_node_is_named() {
  up
  seq -f 'uname -n >>all.runs; [ $(uname -n) = n2 ] && hold %g' 9 >tasks
  start --retries 1 -q tasks
  eventually prints '^7$' grep -c n3 all.runs
  touch go
  ends 0
  has err 'node n3 is not used: lines that fail there succeed'
}

sample_halt() {
  up
  lines false true false 'echo unstarted'
  for mode in --direct --home; do
    exits 2 ssirun $mode --halt 2 -S1 tasks
    has err '2 have failed \(--halt\)'
    same "$(<out), $(joined tasks.failed)" ", false false echo unstarted"
  done
}

sample_logs() {
  local number
  up
  lines 'echo early; echo doubt >&2; hold a; echo late; exit 3'
  start -q tasks
  await_starts 1
  number=$(number_of echo)
  same "$(ssictl logs "$number" 2>doubts), $(<doubts)" "early, doubt"
  local batch=$JOB
  spawn ssictl logs -f "$number" >followed 2>/dev/null
  eventually grep early followed
  touch go
  ends 0
  ends 1 "$batch"
  same "$(joined followed)" "early late"
  same "$(ssictl logs "$number" 2>/dev/null | joined)" "early late"
  exits 1 ssictl logs $((number + 1))
}

long_logs_of_a_saved_task() {
  up
  lines 'seq 200000; hold a'
  start --checkpoint saved --near n2 -q tasks
  await_starts 1
  ssictl logs "$JOB" | cmp - <(seq 200000)
  ssictl_on n2 expel
  eventually prints ' saved ' ssictl ps
  ssictl logs "$JOB" | cmp - <(seq 200000)
}

# The change that is made under strace must be rolled back like any other.
check_debugging() {
  local job=$JOB
  await_starts 1
  ssictl checkpoint "$job" >/dev/null
  exits 7 ssictl debug "$job" -- sh -c 'cat $0; cat; grep -c TracerPid:.0 /proc/$SSI_PID/status; exit 7' "$1" <<<input
  same "$(joined out)" "private input 1"
  spawn ssictl debug "$job" -- strace 2>traced
  eventually grep attached traced
  kill -INT "$JOB"
  wait "$JOB" || true
  : >traced
  spawn ssictl debug "$job" -- strace -f -e trace=openat -p "$(<pid)" 2>traced
  eventually grep attached traced
  touch a.go
  await_starts 2
  kill -INT "$JOB"
  wait "$JOB" || true
  JOB=$job
}

readonly DEBUGGED='echo $$ >pid; echo private >${TMPDIR:-.}/own; ln -s ${TMPDIR:-.}/own note
  hold a; echo row >>rows; hold b'

long_debug_a_task() {
  GRACE=5 up
  start --checkpoint saved bash -c "$DEBUGGED"
  check_debugging note
  has traced openat
  crash "$(<a.runs)"
  touch go
  ends 0
  same "$(<rows), $(<a.runs)" "row, $(other_than "$(<b.runs)")"
}

long_debug_a_job() {
  up
  spawn ssirun --checkpoint ../saved bash -c "$DEBUGGED" >job.out 2>&1
  check_debugging note
  has traced openat
  kill_ssirun
  eventually flock -n ../saved/lock true
  spawn ssirun --restart ../saved --rollback >>job.out 2>&1
  touch go
  ends 0
  same "$(<rows)" row
}
