# shellcheck shell=bash disable=SC2016
# The batch system cannot wait for a task of ssirun.
# shellcheck source=test/cluster/direct/cases/allocated_nodes.sh
source "$TESTS/cases/allocated_nodes.sh"

sample_dependency_on_the_task_is_refused() {
  local call
  start_home
  printf '#!/bin/sh\necho "$@" $(cat) >>%s/calls\n' "$PWD" >../bin/sbatch
  chmod +x ../bin/sbatch
  CPUS=2 worker 701
  for call in 'sbatch --dependency=afterok:$SLURM_JOB_ID next' 'sbatch -d $SLURM_JOB_ID next' \
    'sbatch --dep afterany:5:$SLURM_JOB_ID --wrap true' 'echo "#SBATCH -dafter:$SLURM_JOB_ID" | sbatch' \
    'echo "#SBATCH -d afterok:$SLURM_JOB_ID" >next; sbatch next'; do
    exits 1 direct bash -c "$call"
    has err 'sbatch: error: job [0-9]+ is a task of ssirun.*nothing was submitted'
  done
  test ! -e calls
  exits 0 direct bash -c 'sbatch -d afterok:5 next </dev/null; echo "#SBATCH -d 6" | sbatch -H'
  same "$(joined calls)" "-d afterok:5 next -H #SBATCH -d 6"
  stop c-701 login
}
