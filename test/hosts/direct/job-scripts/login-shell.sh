#!/bin/bash -l
#SBATCH --job-name="two words" --ntasks=1 --cpus-per-task=2 --mem-per-cpu=100
# ssirun: --ntasks 1 --cpus 2 --mem 200M
set -e
describe() {
  env | grep -E '^(SITE_|SLURM_(JOB_(NAME|CPUS|NUM|PART|USER)|CPUS|N[TPN]|TASKS|MEM|STEP|PROC|CLUSTER|SUBMIT_H))' | sort
  scontrol show job "$SLURM_JOB_ID" | grep -oE '(JobState|NumCPUs|NumTasks|CPUs/Task)=\w+|Command=.*' | sed "s|$PWD/[./]*||"
  scontrol show hostnames "$SLURM_JOB_NODELIST" | wc -l
  squeue -j "$SLURM_JOB_ID" -o '%.12j %3t %C %D %P'
  squeue -h --job="$SLURM_JOB_ID" -O State,NumCPUs:.4
}
for n in 1 2; do
  describe
  /usr/bin/srun ./pause "$n"
done
scontrol write batch_script "$SLURM_JOB_ID" - | cksum
scontrol update JobId="$SLURM_JOB_ID" Comment=ending
trap 'echo signalled >result' USR1
scancel --batch --signal=USR1 "$SLURM_JOB_ID"
until [[ -e result ]]; do sleep 0.1; done
