#!/bin/bash
#SBATCH -N 1 -n 2
# ssirun: --cpus 2
# needs: command -v lmp mpirun
# during: lmp
set -e
mpirun -np 2 lmp -in in.liquid -var steps 6000 -screen none
grep -o 'on . procs' log.lammps
mpirun lmp -in in.liquid -var steps 100 | grep -o 'with . MPI tasks x . OpenMP'
