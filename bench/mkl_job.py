"""Solves eigenvalue problems with numpy, which must be built with Intel's MKL.

usage: mkl_job.py [PROBLEMS]

MKL's OpenMP runtime registers itself in /dev/shm at its first use, and again in
each worker of a pool. A problem takes roughly 20 ms. The output is the same in
every run.
"""
import multiprocessing
import os
import sys

os.environ.update(MKL_NUM_THREADS="2", MKL_DYNAMIC="false", KMP_BLOCKTIME="0")

import numpy  # noqa: E402 (reads the variables)


def solve(seed: int) -> float:
    matrix = numpy.random.default_rng(seed).random((500, 500))
    return round(float(numpy.linalg.eigvalsh(matrix @ matrix.T)[-2]), 5)


def main(problems: str = "200") -> None:
    seeds = range(int(problems) // 2)
    print(round(sum(map(solve, seeds)), 3), flush=True)
    with open("/proc/self/maps") as maps:
        if "libmkl_intel_thread" not in maps.read():
            sys.exit("this numpy does not use MKL")
    with multiprocessing.get_context("fork").Pool(1) as pool:
        print(round(sum(pool.map(solve, seeds)), 3))


if __name__ == "__main__":
    main(*sys.argv[1:])
