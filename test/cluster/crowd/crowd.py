"""The cases of crowd_test.cc. Usage: crowd.py BIN_DIR CASE [ARGUMENT]."""

import ctypes
import mmap
import os
import resource
import select
import shutil
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Callable

SSIRUN = f"{sys.argv[1]}/ssirun"
SSICTL = f"{sys.argv[1]}/ssictl"
MYSELF = [sys.executable, "-S", *sys.argv[:2]]


def wait_until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.02)


def is_away(pid: int) -> bool:
    """A stand-in has the agent's window, and none of its libraries."""
    maps = Path(f"/proc/{pid}/maps").read_text()
    return "/memfd:" in maps and "/libc" not in maps


def children_of(pid: int) -> list[int]:
    return [int(n) for n in Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


def count_fds(pid: int) -> int:
    return len(os.listdir(f"/proc/{pid}/fd"))


class Echo:
    """A program for n2 that copies its input, and has begun to."""

    def __init__(self, *command: str) -> None:
        its_input, self.input = os.pipe()
        self.output, its_output = os.pipe()
        self.process = subprocess.Popen([SSIRUN, "--on", "n2", *command],
                                        stdin=its_input, stdout=its_output)
        os.close(its_input)
        os.close(its_output)
        self.round_trip()

    def round_trip(self) -> float:
        began = time.monotonic()
        os.write(self.input, b"x")
        assert os.read(self.output, 1) == b"x"
        return time.monotonic() - began

    def end(self) -> None:
        self.round_trip()
        os.close(self.input)
        assert self.process.wait() == 0


def burst(size: str) -> None:
    count = int(size)
    hold, release = os.pipe()
    shells: list[subprocess.Popen[bytes]] = []
    for first in range(0, count, 250):
        for i in range(first, min(count, first + 250)):
            shutil.copy("/bin/sh", f"sh{i}")
            shells.append(subprocess.Popen(
                [SSIRUN, "--on", "n3" if i % 4 == 0 else "n2", f"./sh{i}", "-c",
                 f"read x; exit {i % 100}"], stdin=hold))
        wait_until(lambda: all(is_away(shell.pid) for shell in shells[first:]))
    # One for each program, the pooled connections, and the job's own.
    assert count_fds(os.getppid()) < count + 2 * 32 + 36, count_fds(os.getppid())
    assert subprocess.check_output([SSICTL, "ps"]).count(b" ./sh") == count
    control = os.environ["SSI_RUNTIME_DIR"] + "/local/n2/control"
    subprocess.run([SSICTL, "expel"], env={**os.environ, "SSI_CONTROL": control}, check=True)
    wait_until(lambda: sum(is_away(shell.pid) for shell in shells) == count // 4)
    os.close(release)
    assert [shell.wait() for shell in shells] == [i % 100 for i in range(count)]


def measure(supervisor: str) -> None:
    """Prints the event loop's CPU time for a child, a wait and a signal."""
    def used() -> int:
        return int(Path(f"/proc/{supervisor}/schedstat").read_text().split()[0])

    def cost(action: Callable[[], object]) -> int:
        before = used()
        for _ in range(20):
            action()
        return (used() - before) // 20_000

    empty, _ = os.pipe()
    signal.signal(signal.SIGUSR1, lambda *_: None)
    actions: list[Callable[[], object]] = [
        lambda: os.waitpid(os.fork() or os._exit(0), 0),
        lambda: select.select([empty], [], [], 0.0002),
        lambda: os.kill(os.getpid(), signal.SIGUSR1)]
    rounds = [[cost(action) for action in actions] for _ in range(15)]
    print(*map(min, zip(*rounds)))


def echo() -> None:
    while data := os.read(0, 1):
        os.write(1, data)


def crowd(kind: str) -> None:
    """Starts a thousand tasks that wait in a call at home."""
    hold, release = os.pipe()
    threading.stack_size(1 << 18)
    for _ in range(1000):
        if kind == "threads":
            threading.Thread(target=os.read, args=(hold, 1), daemon=True).start()
        elif os.fork() == 0:
            os.close(release)
            os._exit(len(os.read(hold, 1)))
    echo()
    os.close(release)
    for _ in range(0 if kind == "threads" else 1000):
        os.wait()
    os._exit(0)


def costs(kind: str) -> None:
    # Waking a stand-in on another CPU costs twice as much.
    os.sched_setaffinity(os.getppid(), os.sched_getaffinity(0))
    command = [SSIRUN, "--on", "n2", *MYSELF, "measure", str(os.getppid())]
    before = subprocess.check_output(command).split()
    tasks = Echo(*MYSELF, "crowd", kind)
    crowded = subprocess.check_output(command).split()
    assert all(map(is_away, [tasks.process.pid, *children_of(tasks.process.pid)]))
    tasks.end()
    after = subprocess.check_output(command).split()
    print("microseconds:", before, crowded, after)
    for beside, *alone in zip(crowded, before, after):
        assert int(beside) <= 1.5 * max(map(int, alone))


def stuck_freeze() -> None:
    """The parent of a vfork cannot stop, and its freeze is given 200 ms."""
    os.mkfifo("fifo")
    if (stuck := os.fork()) == 0:
        os.posix_spawn("/bin/true", ["true"], os.environ,
                       file_actions=[(os.POSIX_SPAWN_OPEN, 0, "fifo", os.O_RDONLY, 0)])
        os._exit(os.wait()[1])
    wait_until(lambda: children_of(stuck))
    guest = Echo("cat")

    def longest_call_during_move() -> float:
        move = subprocess.Popen([SSICTL, "migrate", str(stuck), "n2"], stderr=subprocess.PIPE)
        longest = 0.0
        while move.poll() is None:
            longest = max(longest, guest.round_trip())
        assert b"does not stop" in move.communicate()[1]
        return longest

    try:
        assert any(longest_call_during_move() < 0.1 for _ in range(5))
        assert is_away(guest.process.pid)
    finally:
        Path("fifo").write_text("")
    guest.end()
    assert os.waitpid(stuck, 0)[1] == 0


def limit(kind: str) -> None:
    guests = [Echo("cat")]
    if kind == "files":
        most = count_fds(os.getppid()) + 12
        resource.prlimit(os.getppid(), resource.RLIMIT_NOFILE, (most, most))
    else:
        resource.prlimit(os.getppid(), resource.RLIMIT_NPROC, (1, 1))
    guests += [Echo("cat") for _ in range(3)]
    assert [is_away(guest.process.pid) for guest in guests] == [True, False, False, False]
    for guest in guests:
        guest.end()


def map_file(path: str) -> None:
    with open(path, "rb") as file:
        data = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY)
    echo()
    assert data[:3] == b"new"


def many_jobs() -> None:
    """Without inotify, a small file is compared, and a large one keeps its user at home."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (4096, 4096))
    for _ in range(int(Path("/proc/sys/fs/inotify/max_user_instances").read_text()) - 128):
        ctypes.CDLL(None).inotify_init()
    Path("small").write_bytes(b"old")
    Path("large").write_bytes(b"new" * 2_000_000)
    jobs = [Echo(*MYSELF, "map_file", "small") for _ in range(135)]
    jobs.append(Echo(*MYSELF, "map_file", "large"))
    for job in jobs[:-1]:
        assert any(is_away(command) for child in children_of(job.process.pid)
                   for command in children_of(child))
    assert ctypes.CDLL(None).inotify_init() >= 0
    with open("small", "r+b") as file:
        file.write(b"new")
    for job in jobs:
        job.end()


if __name__ == "__main__":
    globals()[sys.argv[2]](*sys.argv[3:])
