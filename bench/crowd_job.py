"""Prints the ms that a child costs the parent's loop, alone and beside 1,000 threads."""
import os
import pathlib
import signal
import threading

CHILDREN = 100
SUPERVISOR = pathlib.Path(f"/proc/{os.getppid()}/schedstat")


def cost_of_child() -> float:
    before = int(SUPERVISOR.read_text().split()[0])
    for _ in range(CHILDREN):
        if (child := os.fork()) == 0:
            os._exit(0)
        os.waitpid(child, 0)
    return (int(SUPERVISOR.read_text().split()[0]) - before) / CHILDREN / 1e6


def start_crowd() -> None:
    reader, writer = os.pipe()
    if os.fork() == 0:
        threading.stack_size(256 * 1024)
        for _ in range(1000):
            threading.Thread(target=threading.Event().wait).start()
        os.write(writer, b"\n")
        threading.Event().wait()
    os.read(reader, 1)


alone = cost_of_child()
start_crowd()
print(alone, cost_of_child(), flush=True)
signal.pause()  # while the benchmark verifies where the threads are
