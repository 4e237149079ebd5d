"""The cost of the undo log, which a job has from its first checkpoint on."""
import contextlib
import functools
import io
import os
import pathlib
import shlex
import subprocess
import sys
import tarfile
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

import undo_job

PROGRAM = [sys.executable, "-S", undo_job.__file__]
OTHERS_FILES = 100_000
# Row, command and budget. The inputs are in the parent directory.
WORKLOADS = (
    ("simulation", shlex.join([*PROGRAM, "simulate"]), 1.03),
    ("make of 6 files", "make -f ../Makefile", 1.1),
    ("untar of 1000 files", "tar -xf ../files.tar", 2.5))


def tree_cpu_seconds(pid: int) -> float:
    """Of a process and its living descendants, without reaped children."""
    clock = (~pid << 3) | 2  # as from clock_getcpuclockid(3)
    return time.clock_gettime(clock) + sum(
        tree_cpu_seconds(int(child))
        for children in pathlib.Path(f"/proc/{pid}/task").glob("*/children")
        for child in children.read_text().split())


class Job:
    def __init__(self, node: Any, process: "subprocess.Popen[bytes]") -> None:
        self.node, self.process = node, process

    def run(self, command: str) -> float:
        """Returns the CPU seconds of job, supervisor and ssirun so far."""
        assert self.process.stdin and self.process.stderr
        self.process.stdin.write(f"{command}\n".encode())
        return (float(self.process.stderr.readline()) +
                tree_cpu_seconds(self.process.pid))

    def checkpoint(self) -> None:
        self.node.output("ssictl", "checkpoint", self.process.pid)


@contextlib.contextmanager
def started_job(node: Any, directory: str) -> Iterator[Job]:
    with (tempfile.TemporaryDirectory(dir=node.folder) as saved,
          open(f"{directory}/out", "wb") as out,
          subprocess.Popen(
              node.words("ssirun", "--checkpoint", saved, "--every", "0",
                         *PROGRAM, "serve"),
              env=node.env, cwd=directory, bufsize=0, stdin=subprocess.PIPE,
              stdout=out, stderr=subprocess.PIPE) as process):
        job = Job(node, process)
        job.run("true")
        yield job


def cpu_milliseconds(node: Any, command: str, with_log: bool) -> float:
    # Kept until the end: ext4 is slow to allocate inodes beside deleted ones.
    with started_job(node, tempfile.mkdtemp(dir=node.work)) as job:
        if with_log:
            job.checkpoint()
        before = job.run("true")
        return (job.run(command) - before) * 1e3


def checkpoint_milliseconds(node: Any, crowded: bool) -> float:
    with started_job(node, node.work / ("crowded" if crowded else "empty")) as job:
        begin = time.monotonic()
        job.checkpoint()
        return (time.monotonic() - begin) * 1e3


def write_inputs(directory: pathlib.Path) -> None:
    for n in range(6):
        (directory / f"{n}.cc").write_text(
            "#include <vector>\n"
            f"void Add{n}(std::vector<int>& v) {{ v.push_back({n}); }}\n")
    (directory / "Makefile").write_text(
        "VPATH = ..\nparts.a: 0.o 1.o 2.o 3.o 4.o 5.o\n\tar rc $@ $^\n")
    with tarfile.open(directory / "files.tar", "w") as archive:
        for n in range(1000):
            member = tarfile.TarInfo(f"{n // 25}/{n}")
            member.size, member.uid, member.gid = 16384, os.getuid(), os.getgid()
            archive.addfile(member, io.BytesIO(os.urandom(member.size)))
    for name in ("empty", "crowded"):
        (directory / name).mkdir()
    for n in range(OTHERS_FILES):
        os.mknod(directory / f"crowded/{n}")
    os.sync()


def compare(bench: Any, what: str, run: Callable[[bool], float],
            budget: float | None, unit: str = "ms",
            against: str = "CPU time without a log") -> None:
    for way, found in bench.in_turns({"ours": lambda: run(True),
                                      "reference": lambda: run(False)}):
        bench.sample(f"{what}: {way}", found)
    reference = bench.median(f"{what}: reference")
    bench.row(what, bench.median(f"{what}: ours"), reference, unit,
              f"<= {budget} x" if budget else "-",
              budget and budget * reference, against)


def measure(bench: Any, node: Any) -> None:
    write_inputs(node.work)
    for what, command, budget in WORKLOADS:
        compare(bench, f"undo log, {what}",
                functools.partial(cpu_milliseconds, node, command), budget)
    printing = shlex.join([*PROGRAM, "print"])
    compare(bench, "undo log, a line of output",
            lambda log: cpu_milliseconds(node, printing, log) * 1e3 / undo_job.LINES,
            None, unit="us")
    compare(bench, f"checkpoint beside {OTHERS_FILES} files",
            functools.partial(checkpoint_milliseconds, node), 1.2,
            against="empty directory")
