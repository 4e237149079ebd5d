#!/bin/bash
#SBATCH -n 1
set -e
work=/mnt/scratch/$USER/$SLURM_JOB_ID
mkdir -p "/mnt/scratch/$USER"
mkdir "$work"
cd "$work"
exec 3>open
for n in 1 2; do
  mkdir "part.$n"
  echo "$n" | tee "part.$n/data" >&3
  echo "$n" >>"$work.log"
  rm -f stale
  ((n == 2)) || echo old >stale
  "$SLURM_SUBMIT_DIR/pause" "$n"
done
grep -r . | sort >"$SLURM_SUBMIT_DIR/result"
cat "$work.log"
rm -r "$work" "$work.log"
