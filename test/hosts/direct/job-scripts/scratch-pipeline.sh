#!/bin/bash
#SBATCH --time=5  # minutes
set -euo pipefail
cd "$SLURM_TMPDIR"
for part in {1..70}; do
  seq "$part" 70 50000 | gzip >"part.$part.gz"
  ((part != 17)) || "$SLURM_SUBMIT_DIR/pause" 1
done
{ zcat part.*.gz; "$SLURM_SUBMIT_DIR/pause" 2; } | sort -n -S 100K -T . | cksum >sum
find . -mindepth 1 | wc -l
cp sum "$SLURM_SUBMIT_DIR/result"
