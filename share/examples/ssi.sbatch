#!/bin/bash
# Runs a program for longer than the time limit: takes a checkpoint shortly
# before the limit, and requeues the job, which then resumes from it.
#
#     sbatch ssi.sbatch
#
#SBATCH --nodes=2
#SBATCH --exclusive
#SBATCH --time=24:00:00
#SBATCH --signal=B:USR1@300  # warns this script 300 seconds before the end
#SBATCH --requeue
#SBATCH --open-mode=append

# Each run has its own checkpoints, and its own directory for results.
saved=$PWD/saved-$SLURM_JOB_ID
mkdir -p "run-$SLURM_JOB_ID" && cd "run-$SLURM_JOB_ID" || exit

# Join the allocated machines into a cluster.
ssictl up || exit

if compgen -G "$saved/[0-9]*" >/dev/null; then
  ssirun --restart "$saved" --rollback >>result 2>>messages &
else
  ssirun --checkpoint "$saved" ../simulate >result 2>messages &
fi
program=$!

save_and_queue() {
  ssictl ends-soon
  scontrol requeue "$SLURM_JOB_ID"
}
trap save_and_queue USR1

wait "$program"  # returns when the program exits or the warning arrives
wait "$program" && rm -r "$saved"
