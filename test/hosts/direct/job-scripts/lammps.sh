#!/bin/bash
#SBATCH --job-name=liquid
#SBATCH --ntasks=1
# needs: command -v lmp
# during: lmp
set -e
lmp -in in.liquid -var steps 5000 -screen none -log "$SLURM_JOB_NAME.log"
grep -o 'on . procs' liquid.log
