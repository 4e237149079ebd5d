# shellcheck shell=bash
# A job with checkpoints runs once, also where flock(2) is local to a machine.
export SSI_PROBE=-local_disks

# Runs a command under the host name login2.
login2=(unshare --map-current-user --keep-caps --uts sh -c 'hostname login2 && exec "$@"' sh)
restart=(ssirun --restart ../saved --rollback)

# Sets FIRST. A copy of the lock file hides its flock.
start_first_copy() {
  up
  spawn ssirun --checkpoint ../saved --every 0 hold a >../first.out 2>../first.err
  FIRST=$JOB
  await_starts 1
  eventually ssictl checkpoint "$FIRST"
  cp ../saved/lock ../saved/copy
  mv ../saved/copy ../saved/lock
}

sample_running_job_is_not_restarted() {
  start_first_copy
  exits 125 "${login2[@]}" "${restart[@]}"
  has err "already running, on .* as process $FIRST"
  exits 125 "${restart[@]}"
  has err "already running, on .* as process $FIRST"
  lacks err waiting
  touch go
  ends 0
  same "$(starts), $(find ../saved -name '*owner*')" '1, '
}

long_job_without_a_lease_is_not_restarted() {
  SSI_PROBE='' start_first_copy
  exits 125 "${login2[@]}" "${restart[@]}"
  has err "already running, .* if you know that it has ended: .rm "
  touch go
  ends 0
}

long_frozen_job_loses_its_lease_and_ends() {
  local keeper
  start_first_copy
  keeper=$(pgrep -x ssi-lease | grep -xFf <(tree_of "$FIRST"))
  kill -STOP "$keeper"
  # It takes the lease, and then finds that the directory is not for a new job.
  exits 125 "${login2[@]}" ssirun --checkpoint ../saved true
  has err 'has checkpoints of another job'
  kill -CONT "$keeper"
  ends 125
  has ../first.err 'was restarted elsewhere'
  await_no_holder
  touch go
  exits 0 "${restart[@]}"
}
