"""The cost of the undo log, which a job has from its first checkpoint on."""
import contextlib
import io
import os
import pathlib
import shlex
import subprocess
import sys
import tarfile
import tempfile
import time
from collections.abc import Iterator

import undo_job
from harness import Bench, Cluster

PROGRAM = [sys.executable, "-S", undo_job.__file__]
OTHERS_FILES = 100_000
# Row, command and budget. The inputs are in the parent directory.
WORKLOADS = (
    ("A simulation", shlex.join([*PROGRAM, "simulate"]), 1.15),
    ("`make` of 2 files", "make -f ../Makefile", 1.15),
    ("A filter", "zcat ../in.gz | awk '{print $1, $1 % 7}'", 1.15),
    ("A pipeline", "zcat ../in.gz | tr 1 x | cut -c2- | grep -v 77 | wc -l", 1.15),
    (f"{undo_job.LINES:,} lines of output", shlex.join([*PROGRAM, "print"]), 1.15),
    (f"{undo_job.LINES:,} messages on a socket", shlex.join([*PROGRAM, "talk"]), 1.15),
    (f"{undo_job.LINES:,} lines in a shared log",
     shlex.join([*PROGRAM, "print"]) + " >>log", None),
    ("untar of 1,000 files", "tar -xf ../files.tar", None))


def tree_cpu_seconds(pid: int) -> float:
    """Of a process and its living descendants, without reaped children."""
    clock = (~pid << 3) | 2  # as from clock_getcpuclockid(3)
    return time.clock_gettime(clock) + sum(
        tree_cpu_seconds(int(child))
        for children in pathlib.Path(f"/proc/{pid}/task").glob("*/children")
        for child in children.read_text().split())


class Job:
    def __init__(self, cluster: Cluster, process: "subprocess.Popen[bytes]") -> None:
        self.cluster, self.process = cluster, process

    def run(self, command: str) -> float:
        """Returns the CPU seconds of job, supervisor and ssirun so far."""
        assert self.process.stdin and self.process.stderr
        self.process.stdin.write(f"{command}\n".encode())
        return (float(self.process.stderr.readline()) +
                tree_cpu_seconds(self.process.pid))

    def checkpoint(self) -> None:
        self.cluster.output(["ssictl", "checkpoint", self.process.pid])


@contextlib.contextmanager
def started_job(cluster: Cluster, directory: str | pathlib.Path) -> Iterator[Job]:
    with (tempfile.TemporaryDirectory(dir=cluster.directory) as saved,
          cluster.start(
              ["ssirun", "--checkpoint", saved, "--every", 0, *PROGRAM, "serve"],
              cwd=directory, bufsize=0, stdin=subprocess.PIPE,
              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process):
        job = Job(cluster, process)
        job.run("true")
        yield job


def cpu_milliseconds(job: Job, command: str) -> float:
    # Kept until the end: ext4 is slow to allocate inodes beside deleted ones.
    directory = tempfile.mkdtemp(dir=job.cluster.work)
    before = job.run("true")
    return (job.run(f"cd {directory}; {command}") - before) * 1e3


def checkpoint_milliseconds(cluster: Cluster, crowded: bool) -> float:
    with started_job(cluster, cluster.work / ("crowded" if crowded else "empty")) as job:
        begin = time.monotonic()
        job.checkpoint()
        return (time.monotonic() - begin) * 1e3


def write_inputs(directory: pathlib.Path) -> None:
    subprocess.run("seq 400000 | gzip -1 >in.gz", shell=True, check=True, cwd=directory)
    for n in range(2):
        (directory / f"{n}.cc").write_text(
            "#include <vector>\n"
            f"void Add{n}(std::vector<int>& v) {{ v.push_back({n}); }}\n")
    (directory / "Makefile").write_text(
        "VPATH = ..\nparts.a: 0.o 1.o\n\tar rc $@ $^\n")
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


def measure(bench: Bench) -> None:
    if not bench.criu():
        bench.skip("the undo log", "CRIU")
        return
    with bench.cluster("--no-balance") as cluster:
        write_inputs(cluster.work)
        # Short turns, since the speed of a virtual machine changes within seconds.
        with (started_job(cluster, tempfile.mkdtemp(dir=cluster.work)) as logged,
              started_job(cluster, tempfile.mkdtemp(dir=cluster.work)) as plain):
            logged.checkpoint()
            for what, command, budget in WORKLOADS:
                bench.compare(what, lambda: cpu_milliseconds(logged, command), "ms", "no log",
                              lambda: cpu_milliseconds(plain, command), budget, 5 * bench.rounds)
        bench.compare(f"First checkpoint beside {OTHERS_FILES:,} files (elapsed)",
                      lambda: checkpoint_milliseconds(cluster, True), "ms",
                      "empty directory", lambda: checkpoint_milliseconds(cluster, False),
                      1.2)
