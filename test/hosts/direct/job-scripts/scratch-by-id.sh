#!/bin/bash
#SBATCH -J staged
set -e
local_disk=/mnt/lscratch/${SLURM_JOB_ID} shared=$HOME/scratch/$SLURM_JOB_ID
mkdir -p "$shared"
cd "$local_disk"
for n in 1 2; do
  seq "$n" >"part.$n"
  "$SLURM_SUBMIT_DIR/pause" "$n"
done
cp -r "$local_disk" "$shared/copy"
cd "$shared"
grep -r . | sort >"$SLURM_SUBMIT_DIR/result"
