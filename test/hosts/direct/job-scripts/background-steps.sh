#!/bin/bash
#SBATCH --ntasks=2
# ssirun: --ntasks 2
# shellcheck disable=SC2016
for n in 1 2; do
  for i in 1 2 3 4; do
    srun --exclusive -N1 -n1 --mem=100 -o "step.$n.$i" sh -c 'touch busy.$1; ./pause $0
      echo $SLURM_NTASKS $(($(echo busy.* | wc -w) <= 2)); rm busy.$1' "$n" "$i" &
  done
  wait
done
grep . step.* >result
