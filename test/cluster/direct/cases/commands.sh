# shellcheck shell=bash
# `ssirun --direct CMD` behaves like CMD.

sample_status_and_arguments() {
  up
  exits 3 direct sh -c 'uname -n; echo b >&2; exit 3'
  has out '^n[23]$'
  same "$(<err)" b
  exits 127 direct no-such-program
  exits 126 direct /etc/passwd
  same "$(direct printf '[%s]' '' 'a b' $'\xff\n' '$x' -q)" $'[][a b][\xff\n][$x][-q]'
  same "$(direct sh -c 'echo 1; echo 2 >&2; echo 3' 2>&1 | joined)" "1 2 3"
  same "$(seq 50000 | xargs ssirun --direct echo | wc -w)" 50000
  exits 125 direct cat <(echo a)
  has err '/dev/fd/.* not open'
  left_nothing
}

sample_streams_stay_blocking() {
  up
  flags() { grep -h flags "/proc/$BASHPID/fdinfo/"[02]; }
  mkfifo silent
  echo 'echo text >&2' >tasks
  {
    (flags) >before
    ssirun --direct sleep 0.2
    ssirun --direct -q tasks
    (flags) >after
  } <>silent 2>&1 | cat >out
  cmp before after
}

sample_input() {
  up
  head -c 3000000 /dev/urandom >data
  direct cat <data | direct cat /dev/stdin | cmp - data
  each() { while read -r word; do direct echo "$word"; done; }
  first() { direct sh -c 'read a; echo "[$a]"' && cat; }
  seq 3 >three
  same "$(each <three | each | joined)" "1 2 3"
  same "$(first <three | first | joined)" "[[1]] 2 3"
  same "$(yes | direct head -1)" y
  direct true <&-
}

sample_unwritable_output() {
  up
  exits 141 bash -o pipefail -c 'ssirun --direct yes | head -1'
  exits 125 bash -c 'ssirun --direct echo a >/dev/full'
  has err 'No space'
  exits 125 bash -c 'ssirun --direct echo a >&-'
  exits 0 bash -c 'ssirun --direct true >&- 2>&-'
}

check_signals() {
  up
  start "$@" bash -c 'trap "echo noted" USR1; hold a & wait; wait $!; echo $?'
  await_starts 1
  kill -USR1 "$JOB"
  eventually grep noted out
  touch a.go
  ends 0
  same "$(joined out)" "noted 0"
  start "$@" bash -c 'trap "echo bye; exit 9" TERM; hold b'
  await_starts 2
  kill -TERM "$JOB"
  ends 9
  same "$(<out)" bye
  start "$@" sh -c 'echo ready; exec sleep 100'
  eventually grep ready out
  kill -INT "$JOB"
  ends 130
}

sample_signals() { check_signals; }
long_signals_with_checkpoints() { check_signals --checkpoint saved; }

long_signal_with_a_stalled_reader() {
  up
  mkfifo pipe
  spawn ssirun --direct sh -c 'seq 30000; hold a' 1<>pipe 2>err
  await_starts 1
  kill -TERM "$JOB"
  ends 143
  touch go
  spawn ssirun --direct sh -c 'seq 30000; hold b' 1<>pipe 2>err
  await_starts 2
  eventually prints 'has ended' ssictl why "$JOB"
  kill -TERM "$JOB"
  ends 125
}

long_retries_timeout_and_background() {
  up
  seq 2 | exits 0 direct --retries 1 sh -c 'cat; ! mkdir tried'
  same "$(joined out)" "1 2 1 2"
  exits 124 direct --timeout 1 hold a
  exits 0 direct sh -c 'hold b &'
  has err 'background processes'
}
