# shellcheck shell=bash
# A batch of direct tasks gives the results of plain -q.

check_surroundings() {
  export ODD=$'a\n\xff b' EMPTY=
  greet() { echo hello; }
  export -f greet
  umask 027
  lines pwd umask 'echo "$ODD" ${EMPTY-unset} ~ $PATH' greet $'echo \xfe' cat 'id -u' nice \
    'yes | head -1; echo ${PIPESTATUS[0]}' 'grep SigBlk /proc/self/status' 'echo x >/dev/stdout'
  bash tasks | cat >native
  exits 0 direct "$@" -S1 tasks
  diff -a native out
  lines 'echo $(uname -n) $SLURM_JOB_ID ${SLURM_NTASKS-none} $TMPDIR $(ls /proc/self/fd)'
  SLURM_JOB_ID=1 SLURM_NTASKS=2 TMPDIR=$TOP/private exits 0 direct "$@" -q tasks
  has out "^n[23] 77 none $TASK_TMPDIR 0 1 2 3\$"
  same "$(<err)" ""
  left_nothing
}

up_in_odd_directory() {
  SLURM_JOB_ID=77 TMPDIR=/var/tmp up
  mkdir $'a \xff'
  ln -s $'a \xff' link
  cd link || exit
}

sample_surroundings() {
  up_in_odd_directory
  TASK_TMPDIR=/var/tmp check_surroundings
}

long_surroundings_with_checkpoints() {
  up_in_odd_directory
  TASK_TMPDIR=/tmp check_surroundings --checkpoint saved
  exits 0 direct --checkpoint saved touch ../beside
  has err 'beside, which is private'
}

sample_failures() {
  up
  lines 'echo a; echo b >&2; exit 3' '' '# comment' true no-such-program $'false \xff' 'kill -9 $$'
  exits 4 ssirun -S1 tasks
  cat out err tasks.failed >plain
  exits 4 direct -S1 tasks
  cat out err tasks.failed | diff -a plain -
  yes false | head -150 >tasks
  exits 101 direct --progress -q tasks
  has err '150 failed'
  cmp tasks tasks.failed
  seq -f 'echo %g' 300 | exits 0 direct -q -
  sort -n out | cmp - <(seq 300)
  : >tasks
  exits 0 direct -q tasks
  left_nothing
}

check_large_output() {
  head -c 5000000 /dev/urandom >data
  lines 'cat data' 'cat data >&2' 'cat data; cat data >&2' 'cat data'
  exits 0 direct "$@" tasks
  cat data data data | cmp - out
  cat data data | cmp - err
  printf 'echo %03000000d | wc -c\n' 0 >tasks
  exits 0 direct "$@" tasks
  same "$(<out)" 3000001
  left_nothing
}

sample_large_output_and_long_line() {
  up
  check_large_output -q
}

long_large_output_in_other_modes() {
  up
  check_large_output --no-group -S1
  check_large_output --checkpoint saved -q
  check_large_output --checkpoint saved --no-group -S1
}

long_unwritable_output() {
  up
  lines 'echo a'
  exits 125 bash -c 'ssirun --direct -q tasks >/dev/full'
  has err 'No space'
  cmp tasks tasks.failed
  exits 1 bash -c 'ssirun --direct --no-group -q tasks >/dev/full'
  same "$(direct -q tasks >&- 2>&- || echo $?)" "$(ssirun -q tasks >&- 2>&- || echo $?)"
  lines 'seq 100000' 'hold a'
  exits 141 bash -o pipefail -c 'ssirun --direct -q tasks | head -1'
  same "$(holders)" ""
  same "$(sorted tasks.failed)" "$(sorted tasks)"
  lines yes 'echo unread'
  exits 2 bash -o pipefail -c 'ssirun --direct --no-group -S1 tasks | head -1'
  left_nothing
}

sample_no_group() {
  up
  lines 'echo early; hold a; echo late'
  start --no-group -q tasks
  eventually grep early out
  same "$(pgrep -P "$JOB")" ""
  touch go
  ends 0
  same "$(joined out)" "early late"
}

long_background_processes() {
  up
  lines 'echo a > >(sleep 0.3; cat)' '(sleep 0.3; echo b) & echo c &'
  exits 0 direct -q tasks
  same "$(sorted out)" "a b c"
  exits 0 direct --checkpoint saved -q tasks
  same "$(sorted out)" "a b c"
  exits 0 direct --checkpoint saved sh -c 'hold z &'
  has err 'background processes were killed'
  lines '(hold a; echo late; hold b; echo unread; touch survived) & echo first' 'hold c'
  start -q tasks
  eventually grep first out
  touch a.go
  eventually grep late out
  touch c.go
  ends 0
  touch go
  eventually test -e survived
}

sample_barriers() {
  up
  lines 'sleep 0.2; echo a >a' 'echo b >b' wait 'cat a b' 'test -e mended' \
    '#DISBATCH BARRIER CHECK' 'echo last' 'export A=1'
  exits 1 direct -q tasks
  same "$(joined out)" "a b"
  has err 'line 8|tasks:8'
  touch mended
  exits 0 direct -q tasks.failed
  same "$(<out)" last
}

sample_warnings() {
  up
  lines 'echo >>own' 'echo >>all' 'echo >> ./all' 'echo >>all' 'echo >/tmp/x' 'echo >/tmp/y'
  exits 0 direct -q tasks
  has err 'lines 2 and 3 both append to all'
  has err 'line 5 names /tmp/x'
  same "$(wc -l <err)" 2
  mkdir a b
  lines 'cd a; echo >>./log' 'cd b; echo >>./log' "/bin/echo >$PWD/c 2>>/dev/null" ': >>/dev/null'
  exits 0 direct -q tasks
  same "$(<err)" ""
}

sample_retries_timeout_and_joblog() {
  up
  lines 'echo >>tries; test $(wc -l <tries) = 3' 'echo >>failures; exit 7'
  exits 1 direct --retries 2 --joblog log -q tasks
  same "$(wc -l <failures)" 3
  same "$(head -1 log | xargs)" "Seq Host Starttime JobRuntime Send Receive Exitval Signal Command"
  same "$(awk '$2 ~ /^n[23]$/ { print $1 ":" $7 }' log | sorted)" "1:0 2:7"
  lines 'echo begun; setsid hold a & hold b'
  exits 1 direct --timeout 1 -q tasks
  has err 'timed out'
  same "$(<out) $(holders)" "begun "
}

long_timeout_of_a_stubborn_line() {
  up
  lines 'trap "" TERM; hold a' 'trap "exit 0" TERM; hold b'
  exits 2 direct --timeout 1 -q tasks
  same "$(holders)" ""
}

check_cancelling() {
  lines '(setsid hold a &); timeout 100 hold b; true' 'hold c | hold d' 'echo unstarted'
  start "$@" -S2 tasks
  await_starts 4
  kill -TSTP "$JOB"
  eventually prints '^0$' holders -c -r R,S
  eventually prints T ps -o state= "$JOB"
  kill -CONT "$JOB"
  eventually prints '^0$' holders -c -r T,t
  kill -TERM "$JOB"
  ends 143
  same "$(holders)" ""
  same "$(sorted tasks.failed)" "$(sorted tasks)"
}

sample_suspend_and_cancel() {
  up
  check_cancelling
  left_nothing
}

long_suspend_and_cancel_with_checkpoints() {
  up
  check_cancelling --checkpoint saved
}
