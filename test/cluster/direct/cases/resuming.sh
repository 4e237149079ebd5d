# shellcheck shell=bash
# Direct tasks outlive their ssirun, and each runs once.

# Leaves line a done, b and c running, and d waiting.
kill_batch() {
  up
  printf 'hold %s; echo %s\n' a a b b c c d d >tasks
  touch a.go
  start --joblog log -S2 tasks
  await_starts 3
  eventually grep 'hold a' log
  kill_ssirun
}

check_rest() {
  touch go
  exits 0 ssirun "$@"
  # With --resume, `out` gets back the result that it has lost.
  same "$(sorted out), $(starts)" "$([[ $* != *--resume* ]] || echo 'a ')b c d, 4"
  left_nothing
}

sample_resume_while_running() {
  kill_batch
  exits 125 direct -q tasks
  has err --resume
  start --resume --joblog log -q tasks
  await_starts 4
  touch go
  ends 0
  same "$(sorted out), $(starts)" "a b c d, 4"
  same "$(cut -f1 log | sorted)" "1 2 3 4 Seq"
  exits 0 direct --resume -q tasks
  same "$(starts)" 4
  left_nothing
}

# Interrupts a batch whose first two lines have printed, and lets the third go on.
interrupt_printing() {
  rm -f go ./*.runs
  lines "printf 'a\\\\\\0\\n'" 'echo b' 'hold c; echo c'
  spawn ssirun "$@" -S1 tasks >out 2>err
  await_starts 1
  kill -TERM "$JOB"
  ends 143
  touch go
}

sample_emptied_output_is_refilled() {
  up
  for mode in --direct --home; do
    interrupt_printing $mode
    for _ in 1 2; do
      exits 0 ssirun $mode --resume -q tasks
      printf 'a\\\0\nb\nc\n' | cmp - out
    done
    ssirun $mode --resume -q tasks >>out 2>err
    same "$(wc -l <out)" 3
  done
}

sample_other_output_gets_the_rest() {
  up
  interrupt_printing --direct
  mv out first
  exits 0 direct --resume -q tasks
  same "$(<out)" c
  interrupt_printing --direct --no-group
  exits 125 direct --resume --no-group -q tasks
  has err 'lost the results of lines 1, 2'
}

long_resume_in_a_new_cluster() {
  kill_batch
  touch go
  await_no_holder
  ssictl local down >/dev/null
  up
  check_rest --direct --resume -q tasks
}

sample_failed_list() {
  kill_batch
  check_rest --direct -q tasks.failed
}

long_failed_list_without_direct() {
  kill_batch
  check_rest -q tasks.failed
}

long_torn_journal() {
  kill_batch
  printf '0123456789abcdef done 2' >>.tasks.journal
  check_rest --direct --resume -q tasks
}

long_edited_file() {
  kill_batch
  printf 'hold %s; echo %s\n' e e c c a a >tasks
  touch c.go e.go
  exits 0 direct --resume -q tasks
  same "$(sorted out), $(starts), $(holders)" "a c e, 4, "
}

long_killed_again_and_again() {
  up
  seq -f 'sleep 0.01; echo %g >>all.runs' 400 >tasks
  has_reached() { (($(starts) >= $1)); }
  for count in 20 60 100 140 180; do
    start --resume --joblog log -q tasks
    eventually has_reached $count
    kill_ssirun
  done
  exits 0 direct --resume --joblog log -q tasks
  sort -n all.runs | diff - <(seq 400)
  tail -n +2 log | cut -f1 | sort -n | diff - <(seq 400)
}

# The second ssirun finds the file emptied, and the later ones append to it.
check_resumed_command() {
  up
  local command=("$@" sh -c 'seq 200000; hold a; echo A; hold b; echo B; hold c; echo C; exit 3')
  start "${command[@]}"
  eventually grep 200000 out
  kill_ssirun
  touch a.go
  start --resume "${command[@]}"
  eventually grep A out
  kill_ssirun
  touch b.go
  spawn ssirun --direct --resume "${command[@]}" >>out 2>err
  eventually grep B out
  kill_ssirun
  await_starts 3
  touch go
  await_no_holder
  spawn ssirun --direct --resume "${command[@]}" >>out 2>err
  ends 3
  cmp out <(seq 200000 && printf '%s\n' A B C)
  same "$(starts)" 3
  # It has failed after an append, so its checkpoint zero is kept.
  (($# == 0)) || prints '^removed the checkpoints of 1 failed task' ssictl clean saved
  left_nothing
}

sample_single_command() { check_resumed_command; }
long_single_command_with_checkpoints() { check_resumed_command --checkpoint saved; }

# The command prints more than its node keeps. The last bytes that were printed
# may not have been acknowledged.
kill_after_a_long_head() {
  up
  LONG=(sh -c 'seq 2500000; hold a; echo end')
  spawn ssirun --direct "$@" "${LONG[@]}" >>out 2>err
  eventually prints '^2500000$' tail -n 1 out
  kill_ssirun
  touch go
}

sample_lost_head_is_a_failure() {
  kill_after_a_long_head
  exits 125 direct --resume "${LONG[@]}"
  has err 'standard output is incomplete: the first .* went to the earlier ssirun'
  same "$(tail -n 1 out), $(starts)" "end, 1"
}

long_lost_head_fails_a_pipe() {
  kill_after_a_long_head
  direct --resume "${LONG[@]}" 2>err | tail -n 1 >last
  same "${PIPESTATUS[0]} $(<last)" "125 end"
}

check_appended_output() {
  echo header >out
  kill_after_a_long_head "$@"
  direct --resume "$@" "${LONG[@]}" >>out 2>err
  cmp out <(echo header && "${LONG[@]}")
}

sample_appended_output_is_continued() { check_appended_output; }
long_appended_output_with_checkpoints() { check_appended_output --checkpoint saved; }

long_lost_head_fails_a_line() {
  up
  lines 'echo head; hold a; echo end'
  start --no-group -q tasks
  eventually grep head out
  eventually prints 'hold a' ssictl ps
  eventually prints '^0$' sh -c "ssictl logs $(number_of 'hold a') | grep -c '^head'"
  kill_ssirun
  touch go
  exits 1 direct --resume --no-group -q tasks
  has err 'standard output is incomplete'
}

# The last line has begun without the result of the second.
check_line_behind_a_barrier() {
  up
  lines 'echo 1 >1.out' 'cp mended 2.out' wait 'cat ./*.out >seen; hold a; cp seen total'
  start "${@:2}" -q tasks
  await_starts 1
  "$1"
  echo 2 >mended
  start --resume "${@:2}" -q tasks
  touch go
  ends 0
  same "$(joined total), $(starts)" "1 2, 2"
  exits 0 direct --resume "${@:2}" -q tasks
  same "$(starts)" 2
}

save_and_terminate() {
  kill -TERM "$JOB"
  ends 143
}

sample_running_line_behind_a_barrier() { check_line_behind_a_barrier kill_ssirun; }
long_saved_line_behind_a_barrier() { check_line_behind_a_barrier save_and_terminate --checkpoint saved; }

long_output_after_a_crash() {
  GRACE=5 up
  ssictl_on n3 block
  spawn bash -o pipefail -c 'seq 9 | ssirun --direct sh -c "cat; hold a; echo 10" | cat' >piped 2>&1
  local piped=$JOB
  start sh -c 'echo first; uname -n; hold b; echo last'
  await_starts 2
  eventually grep n2 out
  eventually grep -x 9 piped
  crash n2
  ssictl_on n3 noblock
  touch go
  ends 0
  same "$(joined out)" "first n3 last"
  ends 0 "$piped"
  grep -v ^ssirun: piped | diff - <(seq 10)
}

long_different_output_in_a_pipe() {
  GRACE=5 up
  spawn bash -o pipefail -c 'ssirun --direct sh -c "uname -n; hold a" | cat' >out 2>err
  eventually test -s out
  crash "$(<out)"
  touch go
  ends 125
  has err 'mix of two runs'
}
