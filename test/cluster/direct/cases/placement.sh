# shellcheck shell=bash
# Which nodes get direct tasks, and how many.

# The options must leave room for one task on each worker.
check_reservation() {
  up
  lines 'hold a' 'hold b'
  start "$@" -q tasks
  local first=$JOB
  await_starts 2
  same "$(sorted ./*.runs)" "n2 n3"
  start "$@" hold c
  eventually prints 'waits for .*free CPU' ssictl why "$JOB"
  touch b.go
  await_starts 3
  cmp b.runs c.runs
  touch go
  ends 0
  ends 0 "$first"
}

sample_cpus_across_batches() { check_reservation --cpus 2; }
sample_memory_across_batches() { check_reservation --mem 600M; }

sample_pools() {
  up
  same "$(ssictl cpus --direct)" 4
  local show='echo $SSI_CPUS $OMP_NUM_THREADS $GOMAXPROCS'
  same "$(direct sh -c "$show")" "1 1 1"
  same "$(OMP_NUM_THREADS=8 direct sh -c "$show")" "1 8 1"
  same "$(OMP_NUM_THREADS=8 GOMAXPROCS=1 direct --cpus 2 sh -c "$show")" "2 2 1"
  same "$(direct --cpus 1 env -i nproc)" 1
}

sample_too_large() {
  up
  lines 'touch ran'
  exits 125 direct --cpus 3 -q tasks
  has err 'n2.*CPU'
  cmp tasks tasks.failed
  exits 125 direct --mem 2G touch ran
  has err n3
  test ! -e ran
  left_nothing
}

sample_near() {
  up
  yes 'uname -n' | head -20 >tasks
  exits 0 direct --near n3 -q tasks
  same "$(sort -u out)" n3
  same "$(direct --near n1 uname -n)" "$(uname -n)"
  exits 125 direct --near nowhere true
  has err nowhere
}

sample_unshared_directory() {
  up
  cd "$TOP/private" || exit
  lines 'echo ran'
  exits 125 direct -q tasks
  has err "n2 .*does not share $PWD"
  has err "n3 .*does not share $PWD"
  same "$(<out)" ""
  cd "$TOP" || exit # the workers have another directory of this name
  exits 125 direct true
}

sample_unshared_home_and_path() {
  up
  lines 'echo >~/result' 'echo fine'
  HOME=$TOP/private exits 1 direct -q tasks
  has err "does not share $TOP/private/result"
  same "$(<out)" fine
  cp /bin/true "$TOP/private/seq"
  lines 'seq 3' 'echo fine'
  PATH=$TOP/private:$PATH exits 1 direct -q tasks
  has err "does not share $TOP/private/seq"
  same "$(<out)" fine
}

sample_without_user_namespaces() {
  SSI_LOCAL_PROBE=-user_namespace up
  start --checkpoint saved hold a
  await_starts 1
  has err 'cannot be saved on n[23].*namespaces'
  prints 'cannot move now.*namespaces' ssictl why "$JOB"
  prints 'not moved.*namespaces' ssictl migrate "$JOB" "$(other_than "$(<a.runs)")"
  touch go
  ends 0
  same "$(starts)" 1
}

long_waiting_for_a_node() {
  exits 125 direct true
  has err ssid
  up
  ssictl_on n2 block
  ssictl_on n3 block
  start touch ran
  eventually grep 'waiting for a node' err
  kill -INT "$JOB"
  ends 130
  start uname -n
  eventually grep 'waiting for a node' err
  ssictl_on n3 noblock
  ends 0
  same "$(<out)" n3
  test ! -e ran
}
