# shellcheck shell=bash disable=SC2016
# What computing centres differ in: directories, login nodes, locks and kernels.
like_site=$TESTS/../../support/like-site

# Runs a command under the host name login2.
login2=(unshare --map-current-user --keep-caps --uts sh -c 'hostname login2 && exec "$@"' sh)

sample_state_directory() {
  up
  local state=$TOP/shared/scratch/ssi
  SSI_STATE_DIR=scratch exits 125 direct --checkpoint -- true
  has err 'not an absolute path'
  same "$(direct echo --checkpoint -v)" '--checkpoint -v'
  SSI_STATE_DIR=$state start --checkpoint -- sh -c 'hold a; echo done'
  await_starts 1
  ssictl checkpoint "$JOB" >/dev/null
  kill_ssirun
  ls "$state"/{saved/ssi-tasks-*/saved/1,commands/*.journal} >/dev/null
  same "$(find "$HOME" . -name '*ssi-tasks-*' -o -name '*.journal')" ''
  touch go
  exits 0 direct --resume sh -c 'hold a; echo done'  # a login without the variable
  same "$(<out), $(starts)" 'done, 1'
  left_nothing
}

sample_space_is_announced() {
  up
  printf "python3 -c 'import os; kept = os.urandom(20 << 20); os.system(\"hold %s\")'\n" a b c d e >tasks
  start --checkpoint saved -q tasks
  await_starts 4
  ssictl checkpoint "$(number_of python3 | head -n 1)" >/dev/null
  eventually grep -E 'will need about 2[4-9].\.. MiB in .*/saved \(4 tasks with 3 images' err
  touch go
  ends 0
}

sample_plain_job_on_rhel8() {
  up
  exits 125 "$like_site" rhel8 ssirun touch ran
  has err 'add --direct'
  [[ ! -e ran ]]
  exits 0 "$like_site" rhel8 ssirun --direct uname -n
  has out '^n[23]$'
}

# Leaves lines a and b running, and c waiting.
start_on_login2() {
  up
  printf 'hold %s; echo %s\n' a a b b c c >tasks
  spawn "${login2[@]}" ssirun --direct -S2 tasks >first.out 2>first.err
  FIRST=$JOB
  await_starts 2
}

sample_living_owner_is_named() {
  start_on_login2
  exits 125 "$like_site" local-flock ssirun --direct --resume -q tasks
  has err "already running under process $FIRST on login2"
  exits 125 "${login2[@]}" "$like_site" local-flock ssirun --direct --resume -q tasks
  lacks err waiting
  touch go
  ends 0
  same "$(sorted first.out), $(starts)" 'a b c, 3'
  same "$(find . -name '*.owner*')" ''
}

# The frozen owner keeps its flock, as a crashed NFS client does.
long_frozen_owner_is_replaced() {
  start_on_login2
  kill -STOP "$FIRST"
  touch a.go
  start --resume -S2 tasks
  SSI_DIRECT_TIMEOUT=60 await_starts 3
  has err 'taking over from process .* on login2'
  kill -CONT "$FIRST"
  ends 125 "$FIRST"
  has first.err 'has taken over'
  touch go
  ends 0
  same "$(sorted first.out out), $(starts)" 'a b c, 3'
  exits 0 direct --resume -q tasks
  same "$(starts)" 3
  left_nothing
}

long_single_command_is_taken_over() {
  up
  spawn "${login2[@]}" ssirun --direct hold a
  await_starts 1
  eventually compgen -G "$HOME/.local/state/ssi/commands/*.owner"
  exits 125 direct --resume hold a
  has err 'on login2'
  kill_ssirun
  touch go
  exits 0 direct --resume hold a
  same "$(starts)" 1
}
