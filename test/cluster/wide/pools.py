"""Prints the sizes of default pools, at the top and in a worker."""
import concurrent.futures
import multiprocessing
import multiprocessing.pool
import os
import subprocess
import sys


def sizes():
    with multiprocessing.get_context("fork").Pool():
        workers = len(multiprocessing.active_children())
    with concurrent.futures.ProcessPoolExecutor() as executor:
        return (os.cpu_count(), len(os.sched_getaffinity(0)), workers,
                vars(executor)["_max_workers"], int(subprocess.check_output("nproc")))


if __name__ == "__main__":
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    print("top", *sizes())
    context = multiprocessing.get_context(sys.argv[1])
    with concurrent.futures.ProcessPoolExecutor(1, context) as outer:
        print("worker", *outer.submit(sizes).result())
    with multiprocessing.pool.ThreadPool() as threads:
        print("threads", vars(threads)["_processes"],
              vars(concurrent.futures.ThreadPoolExecutor())["_max_workers"])
