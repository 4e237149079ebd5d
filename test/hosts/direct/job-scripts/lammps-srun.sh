#!/bin/bash
#SBATCH --nodes=1
#SBATCH --ntasks-per-node=2
#SBATCH --cpus-per-task=1
# ssirun: --ntasks 2
# needs: command -v lmp mpirun
# during: lmp
set -e
export OMP_NUM_THREADS=$SLURM_CPUS_PER_TASK
srun lmp -in in.liquid -var steps 6000 -screen none
grep -o 'on . procs' log.lammps
srun lmp -var steps 100 <in.liquid | grep -o 'on . procs'
srun -n 1 lmp -in in.liquid -var steps 100 | grep -o 'on . procs'
