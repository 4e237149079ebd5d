"""What a direct task's checkpoints cost the file system, and what a resume costs its node."""
import concurrent.futures
import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

import storage_job
from harness import Bench, Cluster, Row

MEGABYTES = 200
ROUNDS = 100


class Task:
    def __init__(self, cluster: Cluster, process: "subprocess.Popen[bytes]",
                 saved: pathlib.Path) -> None:
        self.cluster, self.process, self.saved = cluster, process, saved

    def ask(self, request: str = "") -> bytes:
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write(request.encode())
        if not (answer := self.process.stdout.readline()):
            raise ValueError("the task has ended")
        return answer

    def control(self, verb: str, *words: str) -> None:
        self.cluster.output(["ssictl", verb, self.process.pid, *words])

    def files(self) -> dict[tuple[int, int], int]:
        """Returns the sizes in the task's store, by inode and modification time."""
        found = (path.lstat() for path in self.saved.glob("*/saved/[0-9]*/**/*"))
        return {(info.st_ino, info.st_mtime_ns): info.st_size for info in found}


@contextlib.contextmanager
def started_task(cluster: Cluster, kind: str, megabytes: int) -> Iterator[Task]:
    with (tempfile.TemporaryDirectory(dir=cluster.work) as saved,
          cluster.start(["ssirun", "--direct", "--near", "n1,n2", "--checkpoint", saved,
                         "--every", 0, sys.executable, "-S", storage_job.__file__,
                         kind, megabytes],
                        bufsize=0, stdin=subprocess.PIPE) as process):
        task = Task(cluster, process, pathlib.Path(saved))
        task.ask()
        yield task


def measure_bytes(bench: Bench, cluster: Cluster) -> None:
    written: list[float] = []
    on_disk: list[float] = []
    with started_task(cluster, "noise", MEGABYTES) as task:
        before: dict[tuple[int, int], int] = {}
        for _ in range(ROUNDS + 1):
            task.control("checkpoint")
            now = task.files()
            written.append(sum(now[file] for file in now.keys() - before.keys()) / 2**20)
            on_disk.append(sum(now.values()) / 2**20)
            before = now
            task.ask("change\n")
    for what, value, budget in (
            ("A later checkpoint, 1 % changed: written", written[3], 0.03),
            (f"The same, mean of {ROUNDS}", statistics.mean(written[1:]), 0.03),
            ("Two checkpoints on disk", on_disk[3], 1.1),
            (f"The same after {ROUNDS}", on_disk[-1], 1.7),
            ("The same at its largest", max(on_disk), None)):
        bench.add(Row(what, value, "MB", "its data", MEGABYTES, budget))


def busy_ms_during(work: Callable[[], object]) -> float:
    """Returns the CPU time of the whole machine."""
    def ticks() -> int:
        user, nice, system = pathlib.Path("/proc/stat").read_text().split()[1:4]
        return int(user) + int(nice) + int(system)

    before = ticks()
    work()
    return (ticks() - before) * 1e3 / os.sysconf("SC_CLK_TCK")


def measure_cpu_time(bench: Bench, cluster: Cluster) -> None:
    with started_task(cluster, "floats", 2 * MEGABYTES) as task:
        def checkpoint() -> float:
            task.ask("change\n")
            return busy_ms_during(lambda: task.control("checkpoint"))

        first = checkpoint()
        later = bench.median("later checkpoint", (checkpoint() for _ in range(bench.rounds)))
    bench.add(Row("A later checkpoint of 400 MB of floating-point numbers: CPU time", later,
                  "ms", "the first", first, 0.35))


def used_megabytes() -> float:
    """Returns the machine's anonymous and shared memory, which includes the nodes' TMPDIR."""
    lines = map(str.split, pathlib.Path("/proc/meminfo").read_text().splitlines())
    return sum(int(words[1]) for words in lines if words[0] in ("AnonPages:", "Shmem:")) / 1024


def measure_resume(bench: Bench, cluster: Cluster, kind: str, megabytes: int,
                   budget: float) -> None:
    idle = used_megabytes()
    with started_task(cluster, kind, megabytes) as task:
        checksum = task.ask("sum\n")
        samples = [used_megabytes()]
        listed = cluster.json(["ssictl", "ps", "--json"])["processes"]
        target = "n1" if any(process["where"] == "n2" for process in listed) else "n2"
        with concurrent.futures.ThreadPoolExecutor() as pool:
            move = pool.submit(task.control, "migrate", target)
            while not move.done():
                samples.append(used_megabytes())
                time.sleep(0.005)
            move.result()
        if task.ask("sum\n") != checksum or not task.files():
            raise ValueError("the task was not resumed as it was")
    workers = f", shared with {storage_job.WORKERS} workers" if kind == "forks" else ""
    bench.add(Row(f"Moving a task of {megabytes:,} MB{workers}: peak of memory and TMPDIR",
                  max(samples) - idle, "MB", "before", samples[0] - idle, budget))


def measure(bench: Bench) -> None:
    with (tempfile.TemporaryDirectory(dir="/dev/shm") as in_memory,
          bench.cluster("--no-balance", "--shared", tempfile.gettempdir(),
                        TMPDIR=in_memory) as cluster):
        measure_bytes(bench, cluster)
        measure_cpu_time(bench, cluster)
        measure_resume(bench, cluster, "noise", 400, 1.15)
        measure_resume(bench, cluster, "noise", 4096, 1.15)
        measure_resume(bench, cluster, "forks", 400, 1.4)
