# shellcheck shell=bash disable=SC2016
# On a worker a task has a batch job of its own.
# shellcheck source=test/cluster/direct/cases/allocated_nodes.sh
source "$TESTS/cases/allocated_nodes.sh"

# The real commands only log their calls.
start_site() {
  local name
  start_home
  for name in srun scontrol scancel sbatch sacct; do
    printf '#!/bin/sh\necho %s "$@" $SLURM_JOB_ID $OMP_NUM_THREADS >>%s/calls\n' "$name" "$PWD" >"../bin/$name"
    chmod +x "../bin/$name"
  done
  site_worker 701
}

site_worker() {
  mkdir -p "$HOME"/{named,lscratch}/"$1"
  SLURM_TMPDIR=$HOME/named/$1 SLURM_STEP_ID=0 CPUS=2 worker "$1"
}

# move FROM TO: the first job ends, and takes its directories with it.
move() {
  eventually is_held_on "c-$1"
  ssictl checkpoint "$JOB" >/dev/null
  stop "c-$1"
  rm -rf "$HOME"/{named,lscratch}/"$1" "$HOME/disk"
  site_worker "$2"
}

sample_scratch_and_steps_move_with_the_task() {
  start_site
  cat >job.sh <<'END'
for n in 1 2; do
  echo $n | tee $SLURM_TMPDIR/$n >~/lscratch/$SLURM_JOB_ID/$n
  ../bin/srun hold $n
  echo $SLURM_JOB_ID >>ids
done
srun cat $SLURM_TMPDIR/* ~/lscratch/$SLURM_JOB_ID/*
sacct -j $SLURM_JOB_ID
END
  start --checkpoint saved bash job.sh
  move 701 702
  touch 1.go
  await_starts 2
  move 702 703
  touch go
  ends 0
  same "$(joined out), $(starts), $(uniq ids | wc -l), $(<calls)" "1 2 1 2, 2, 1, sacct -j 703"
  same "$(find "$HOME"/{named,lscratch} -mindepth 1 -printf '%P ')" "703 703 "
  stop c-703 login
}

sample_commands_mean_the_task() {
  start_site
  lines 'echo $SLURM_JOB_ID'{,,}
  exits 0 direct -q tasks
  direct printenv SLURM_JOB_ID >>out
  same "$(sort -u out | grep -cE '^2[0-9]{9}$')" 4
  same "$(direct --worker-job printenv SLURM_JOB_ID SLURM_STEP_ID | joined)" "701 0"
  for options in --cpus=2 '--cpus=2 --checkpoint=saved'; do
    # shellcheck disable=SC2086
    exits 143 direct $options --timeout 1h bash -c 'squeue -hj $SLURM_JOB_ID -o %T/%l
      scontrol show job $SLURM_JOB_ID | grep -o NumCPUs=.
      scontrol requeue $SLURM_JOB_ID || echo refused
      sbatch next; scancel 5 $SLURM_JOB_ID; echo survived'
    same "$(joined out)" "RUNNING/1:00:00 NumCPUs=2 refused"
    same "$(joined calls)" "sbatch next scancel 5"
    rm calls
  done
  exits 3 direct --cpus 2 srun -ln2 sh -c 'echo $OMP_NUM_THREADS $(cat); exit $((3 * SLURM_PROCID))' <<<input
  same "$(sorted out)" "0: 1 input 1: 1 input"
  exits 0 direct bash -c 'PATH=$0:/usr/bin; srun echo inside' "$TOP/shared/bin"
  same "$(<out)" inside
  stop c-701 login
}

sample_scratch_is_shared_without_checkpoints() {
  start_site
  lines 'echo staged >$SLURM_TMPDIR/data' wait 'cd ~/lscratch/$SLURM_JOB_ID && cat $SLURM_TMPDIR/data'
  exits 1 direct -q tasks
  same "$(<out)" ""
  has err 'line 1: .SLURM_TMPDIR is the same for all tasks'
  has err "would share $HOME/lscratch/701 and the job's id"
  exits 0 direct --worker-job -q tasks
  same "$(<out)" staged
  stop c-701 login
}

sample_limits_tmpdir_and_header() {
  ulimit -Ss 8192 -Sn 500
  start_site
  mkdir ../large
  printf '%s\n' '#SBATCH -c 4' 'echo $(ulimit -s) $(ulimit -n) $(mktemp)' >job.sh
  ulimit -Ss 9000 -Sn 400
  TMPDIR=$TOP/shared/large exits 0 direct --checkpoint saved bash job.sh
  same "$(<out)" "9000 500 $(echo "$TOP"/shared/large/*)"
  has err 'job.sh ask for more .* --cpus 4'
  stop c-701 login
}

sample_task_does_not_resume_without_its_local_files() {
  start_site
  start --checkpoint saved bash -c 'hold 1; mkdir ~/disk; echo kept >~/disk/part; hold 2; cat ~/disk/*'
  await_starts 1
  ssictl checkpoint "$JOB" >/dev/null
  touch 1.go
  await_starts 2
  move 701 702
  eventually grep -q 'cannot resume.*has written .*/disk/part' err
  mkdir "$HOME/disk"
  echo kept >"$HOME/disk/part"
  touch go
  site_worker 703
  ends 0
  same "$(<out) $(starts)" "kept 2"
  stop c-702 c-703 login
}

# Such tools have a second seccomp filter, which must not trap CRIU's own calls.
sample_copying_tools_are_saved() {
  ulimit -Ss hard
  start_site
  start --checkpoint saved bash -c ': setfacl; { hold 1; echo a; hold 2; id -G; } | gzip | zcat | sed s/a/b/'
  move 701 702
  touch 1.go
  await_starts 2
  move 702 703
  touch go
  ends 0
  same "$(joined out), $(starts)" "b $(id -G), 2"
  stop c-703 login
}

long_acl_is_copied() {
  start_site
  mkdir project
  touch project/data
  setfacl -R -m g:4242:rX project
  exits 0 direct --checkpoint saved cp -a project copy
  same "$(getfacl -c copy copy/data)" "$(getfacl -c project project/data)"
  exits 0 direct --checkpoint saved sh -c 'cp -a pro?ect unnamed'
  same "$(getfacl -c unnamed/data)" "$(getfacl -c project/data)"
  if ((EUID != 0)); then # short lines are traced only if they name it
    yes true | head -n 20 >tasks
    printf '%s\n' 'cp -a project named' true true true 'cp -a pro?ect hidden' >>tasks
    exits 1 direct --checkpoint saved -S 1 -q tasks
    same "$(getfacl -c named/data)" "$(getfacl -c project/data)"
    has err 'Name the project directory in the line'
  fi
  stop c-701 login
}

long_mpi_ranks_are_never_all_rank_zero() {
  local family
  start_site
  echo '#include <mpi.h>
    #include <stdio.h>
    int main() { int n; MPI_Init(0, 0); MPI_Comm_size(MPI_COMM_WORLD, &n); printf("of%d\n", n); return MPI_Finalize(); }' >size.c
  export OMPI_ALLOW_RUN_AS_ROOT=1 OMPI_ALLOW_RUN_AS_ROOT_CONFIRM=1
  for family in openmpi mpich; do
    "mpicc.$family" -o size size.c
    exits 0 direct --cpus 2 bash -ec "./size; srun ./size; mpirun.$family ./size; srun -n2 nice ./size"
    same "$(joined out)" "of1 of1 of2 of2 of2 of2"
    direct --ntasks 2 srun sh -c './si?e' >out 2>&1 && fail "the ranks were not connected"
    lacks out '^of1'
    has out 'mpi=pmix'
    direct --ntasks 2 srun --mpi=pmix sh -c './si?e' >out 2>&1 || has out first_in_PATH
    lacks out '^of1'
  done
  stop c-701 login
}
