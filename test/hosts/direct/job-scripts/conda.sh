#!/bin/bash
#SBATCH -c2
# ssirun: --cpus 2
# needs: command -v micromamba
eval "$(/srv/micromamba shell hook -s bash)"
micromamba activate /srv/conda
srun --unbuffered python - >result <<'END'
import multiprocessing, os, sys, numpy
def mean(seed): return numpy.random.default_rng(seed).random(10**6).mean()
size = int(os.environ["SLURM_CPUS_PER_TASK"])
with multiprocessing.Pool(size) as pool:
    for n in 1, 2:
        os.system(f"./pause {n}")
        print(sys.prefix, size, sum(pool.map(mean, range(4 * n))))
END
