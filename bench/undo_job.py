"""The programs that bench/undo.py measures."""
import os
import resource
import socket
import subprocess
import sys

LINES = 4000


def serve() -> None:
    """Runs each input line, and answers with the CPU seconds of all so far."""
    os.dup2(os.open("out", os.O_WRONLY | os.O_CREAT | os.O_TRUNC), 1)
    for line in sys.stdin:
        subprocess.run(line, shell=True, check=True, stdin=subprocess.DEVNULL)
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        print(usage.ru_utime + usage.ru_stime, file=sys.stderr, flush=True)


def simulate() -> None:
    """Each step prints, extends a trajectory and replaces a restart file."""
    x = 0.3
    for step in range(5):
        for _ in range(500_000):
            x = 3.9 * x * (1 - x)
        print(step, x, flush=True)
        for name, mode in (("trajectory", "a"), ("restart.new", "w")):
            with open(name, mode) as file:
                file.write(f"{x}\n" * 5000)
        os.replace("restart.new", "restart")


def print_lines() -> None:
    for step in range(LINES):
        os.write(1, b"step %d: %d\n" % (step, sum(range(1000))))


def talk() -> None:
    ours, theirs = socket.socketpair()
    child = os.fork()
    for _ in range(LINES // 2):
        os.write((theirs if child else ours).fileno(), b"%d" % sum(range(1000)))
        (theirs if child else ours).recv(6)
    if child:
        os.wait()


if __name__ == "__main__":
    {"serve": serve, "simulate": simulate, "print": print_lines, "talk": talk}[sys.argv[1]]()
