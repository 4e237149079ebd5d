#!/bin/bash
#SBATCH --ntasks=2
# ssirun: --ntasks 2
# needs: command -v pw.x && test -e /usr/share/espresso/pseudo/Si.pz-vbc.UPF
# during: pw.x
set -e
export ESPRESSO_PSEUDO=/usr/share/espresso/pseudo ESPRESSO_TMPDIR=$SLURM_TMPDIR OMP_NUM_THREADS=1
cat >si.in <<END
&control /
&system ibrav=2, celldm(1)=10.3, nat=2, ntyp=1, ecutwfc=35 /
&electrons conv_thr=1d-10 /
ATOMIC_SPECIES
Si 28.1 Si.pz-vbc.UPF
ATOMIC_POSITIONS alat
Si 0 0 0
Si 0.25 0.25 0.25
K_POINTS automatic
12 12 12 1 1 1
END
mpirun -np "$SLURM_NTASKS" pw.x -in si.in >si.out
grep -E '^!|running on' si.out >result
