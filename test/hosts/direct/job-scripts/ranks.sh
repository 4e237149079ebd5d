#!/bin/bash
#SBATCH -n 2 -J farm
# ssirun: --ntasks 2
# status: 4
# shellcheck disable=SC2016
srun -l sh -c './pause 1; echo $SLURM_PROCID/$SLURM_NTASKS in step $SLURM_STEP_ID' | sort >result
seq 50000 | srun sh -c './pause 2; wc -l'
printf '%s\n' '0 echo first %t' '1 echo second %t %o' >farm.conf
srun --multi-prog farm.conf | sort
mkdir sub
srun -D sub -o '%x-%2t.%s' --export=ALL,GIVEN=yes sh -c 'echo $GIVEN ${PWD##*/}; echo error >&2'
grep -r . sub | sort
srun -n1 -D sub -o single echo here; find . -name single
KEPT=1 LOST=2 srun -n1 --export=KEPT /bin/sh -c 'echo $KEPT.$LOST'
srun -n1 no-such-program; echo $?
srun -n1 sh -c 'kill $$'; echo $?
srun -n3 true; echo $?
srun sh -c 'exit $((3 + SLURM_PROCID))'
