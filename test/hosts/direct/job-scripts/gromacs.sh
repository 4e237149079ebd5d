#!/bin/bash
#SBATCH -n 1 -c 2
#SBATCH --mem=1G
# ssirun: --cpus 2 --mem 1G
# needs: command -v gmx
# during: gmx mdrun
set -e
printf '#include "oplsaa.ff/%s.itp"\n' forcefield spce >topol.top
printf '%s\n' '[ system ]' water '[ molecules ]' >>topol.top
printf '%s\n' nsteps=4000 dt=0.001 coulombtype=PME >grompp.mdp
{
  gmx solvate -cs spc216 -box 2.5 -o conf.gro -p
  gmx grompp -maxwarn 2
  gmx mdrun -ntmpi 1 -ntomp "$SLURM_CPUS_PER_TASK" -reprod
  gmx mdrun -ntmpi 2 -ntomp 1 -nsteps 10 -s topol -deffnm ranks
} &>gmx.out
grep 'Using . OpenMP' md.log
cksum confout.gro >result
