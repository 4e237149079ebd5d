#!/bin/bash
#SBATCH -n 2
# ssirun: --cpus 2
# needs: python3 -c 'import mpi4py'
cat >sum.py <<'END'
import os
from mpi4py import MPI
world = MPI.COMM_WORLD
for n in 1, 2:
    os.system(f"./pause {n}")
    print(world.rank, os.environ["SLURM_PROCID"], world.allreduce(n + world.rank))
END
srun --label --output=rank-%t.out python3 sum.py && cat rank-?.out >result
