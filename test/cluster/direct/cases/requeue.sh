# shellcheck shell=bash disable=SC2016
# Tasks that save themselves, and tasks with GPUs.
# shellcheck source=test/cluster/direct/cases/allocated_nodes.sh
source "$TESTS/cases/allocated_nodes.sh"
cp "$TESTS/trainer.py" .

last_node() { tail -qn 1 ./*.runs; }
migrate() { ssictl migrate "$JOB" "$(other_than "$(last_node)")" >/dev/null; }

sample_only_the_program_gets_notice() {
  up
  lines 'python3 trainer.py TERM | cat && echo next'
  start --requeue --checkpoint saved -q tasks
  await_starts 1
  migrate
  await_starts 2
  kill "$(ssid_of "$(last_node)")"
  await_starts 3
  touch go
  ends 0
  same "$(joined out), $(uniq trainer.runs | wc -l)" "0/0 saved 1/1 saved 2/2 next, 3"
  left_nothing
}

sample_runs_are_limited() {
  up
  exits 7 direct --requeue sh -c 'echo >>state; wc -l <state; exit $((SSI_RESTART_COUNT < 2 ? 85 : 7))'
  same "$(joined out)" "1 2 3"
  lines 'echo $SSI_RESTART_COUNT | tee state; exit 85'
  exits 1 direct --requeue --max-runs 3 -q tasks
  same "$(joined out)" "0 1 2"
  has err 'not finished in 3 runs'
  exits 125 direct --requeue sh -c 'echo idle; exit 85'
  has err 'changed no file'
  exits 85 direct sh -c 'exit 85'
  for wrong in KILL NONE TERM@ TERM@2m; do
    exits 125 direct --requeue=$wrong true
  done
  left_nothing
}

sample_gpus_are_divided_among_batches() {
  CUDA_VISIBLE_DEVICES=5,MIG-a ROCR_VISIBLE_DEVICES=5,6 up
  same "$(direct printenv CUDA_VISIBLE_DEVICES)" 5,MIG-a
  local name jobs=() line='echo $CUDA_VISIBLE_DEVICES/$ROCR_VISIBLE_DEVICES >$0.gpus; hold $0'
  for name in a b; do
    start --near n2 --gpus 1 sh -c "$line" $name
    jobs+=("$JOB")
  done
  await_starts 2
  same "$(sorted ./*.gpus)" "5/5 MIG-a/6"
  touch a.go
  ends 0 "${jobs[0]}"
  start --near n2 --gpus 2 sh -c "! [ -e b.go ] || $line" c
  eventually prints '2 GPUs' ssictl why "$JOB"
  direct --near n3 --gpus 1 touch b.go c.go
  ends 0
  same "$(<c.gpus)" 5,MIG-a/5,6
  exits 125 direct --gpus 3 true
  has err 'needs 3 GPUs, and it has 2'
}

long_crash_and_cancel_keep_the_files() {
  GRACE=5 up
  spawn bash -o pipefail -c 'ssirun --direct --requeue=USR1 python3 trainer.py USR1 | cat' >out 2>err
  await_starts 1
  eventually grep 0/0 out
  crash "$(last_node)"
  await_starts 2
  pkill -TERM -P "$JOB" ssirun
  eventually is_gone "$JOB"
  same "$(joined out)" "0/0 0/1 saved"
  touch go
  exits 0 direct --requeue=USR1 --resume python3 trainer.py USR1
  same "$(tail -n 3 out | joined)" "0/1 saved 1/2"
  left_nothing
}

long_shell_and_deadline() {
  up
  start --requeue=B:USR1@2 bash -c 'trap "echo trapped" USR1; hold a & until wait; do :; done'
  await_starts 1
  migrate
  await_starts 2
  same "$(holders -c)" 1
  touch go
  ends 0
  same "$(<out)" trapped
}

long_time_limit_and_preemption() {
  start_home
  ends_in 701 30
  worker 701
  start -v --requeue=USR1@14 bash -c 'srun python3 trainer.py USR1 requeue; echo $SLURM_RESTART_COUNT'
  eventually grep 'requeued on c-701' err
  logs c-701 'time limit in 1[234]'
  worker 702
  await_starts 2
  touch go
  ends 0
  same "$(joined out)" "0/0 saved 1/1 1"

  rm go
  start -v --requeue bash -c 'trap "echo once; exit" TERM; hold a'
  await_starts 3
  signal_all TERM c-702
  eventually grep 'requeued on c-702' err
  touch go
  worker 703
  ends 0
  same "$(<out), $(starts)" "once, 4"
  stop c-703 login
}

long_saved_tasks_are_not_dropped() {
  up
  start --checkpoint saved hold a
  await_starts 1
  kill "$JOB"
  ends 143
  touch go
  exits 125 direct --requeue --resume hold a
  has err 'add --start-over'
  exits 0 direct --requeue --start-over hold a
  left_nothing
}
