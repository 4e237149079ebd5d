"""The programs that bench/undo.py measures."""
import os
import resource
import subprocess
import sys

LINES = 20_000


def serve() -> None:
    """Runs each input line, and answers with the CPU seconds of all so far."""
    for line in sys.stdin:
        subprocess.run(line, shell=True, check=True, stdin=subprocess.DEVNULL)
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        print(usage.ru_utime + usage.ru_stime, file=sys.stderr, flush=True)


def simulate() -> None:
    """Each step prints, extends a trajectory and replaces a restart file."""
    x = 0.3
    for step in range(5):
        for _ in range(3_000_000):
            x = 3.9 * x * (1 - x)
        print(step, x, flush=True)
        for name, mode in (("trajectory", "a"), ("restart.new", "w")):
            with open(name, mode) as file:
                file.write(f"{x}\n" * 5000)
        os.replace("restart.new", "restart")


def print_lines() -> None:
    for step in range(LINES):
        os.write(1, b"step %d has converged\n" % step)


if __name__ == "__main__":
    {"serve": serve, "simulate": simulate, "print": print_lines}[sys.argv[1]]()
