"""The time until a save is complete, and until the resumed job computes."""
import contextlib
import dataclasses
import importlib.util
import mmap
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

import saves_job
from harness import Bench, Cluster, Command, Row

MEMORY = "/dev/shm"
Process = subprocess.Popen[bytes]


@dataclasses.dataclass(frozen=True)
class Case:
    kind: str = "doubles"
    megabytes: int = 2000
    processes: int = 1
    place: str = MEMORY

    def __str__(self) -> str:
        return (f"{self.megabytes:,} MB of {self.kind}"
                + (f" in {self.processes} processes" if self.processes > 1 else "")
                + (", in memory" if self.place == MEMORY else ", on disk"))


@dataclasses.dataclass(frozen=True)
class Times:
    save: float
    resume: float
    stored_bytes: int = 0


def start_clock(case: Case) -> float:
    """First uses free memory, which a virtual machine's host takes away after a few seconds."""
    mmap.mmap(-1, case.megabytes * saves_job.BLOCK * 5 // 4,
              mmap.MAP_PRIVATE | mmap.MAP_POPULATE).close()
    return time.monotonic()


class Job:
    """The files by which saves_job.py and the benchmark talk, and the place for its images."""

    def __init__(self, case: Case, signals: str, images: str) -> None:
        self.case, self.signals, self.images = case, pathlib.Path(signals), pathlib.Path(images)
        self.command = [sys.executable, saves_job.__file__, case.kind, case.megabytes,
                        case.processes, signals]

    def start(self, cluster: Cluster, command: Command, cpu: int | None = None) -> Process:
        with (self.signals / "log").open("ab") as log:
            return cluster.start(command, cpu, stdout=log, stderr=log, start_new_session=True)

    def await_all(self, name: str, process: Process) -> None:
        for number in range(self.case.processes):
            path = self.signals / f"{name}-{number}"
            while not path.exists():
                if process.poll() is not None and not path.exists():
                    raise ValueError(f"{self.case}: no {path.name}, but: "
                                     + (self.signals / "log").read_text())
                time.sleep(0.005)

    def time_resume(self, start: Callable[[], Process]) -> float:
        drop_from_cache(self.images)
        (self.signals / "go").touch()
        began = start_clock(self.case)
        with start() as process:
            try:
                self.await_all("computes", process)
                return time.monotonic() - began
            finally:
                (self.signals / "check").touch()
                self.await_all("right", process)


@contextlib.contextmanager
def new_job(case: Case) -> Iterator[Job]:
    with (tempfile.TemporaryDirectory() as signals,
          tempfile.TemporaryDirectory(dir=case.place) as images):
        yield Job(case, signals, images)


def files_below(directory: pathlib.Path) -> list[pathlib.Path]:
    return [path for path in directory.rglob("*") if path.is_file()]


def drop_from_cache(directory: pathlib.Path) -> None:
    for path in files_below(directory):
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def with_ssirun(cluster: Cluster, case: Case, cpu: int | None = None) -> Times:
    with new_job(case) as job:
        with job.start(cluster, ["ssirun", "--checkpoint", job.images, "--every", 0,
                                 *job.command], cpu) as process:
            try:
                job.await_all("ready", process)
            finally:
                began = start_clock(case)
                process.terminate()
        save = time.monotonic() - began
        size = sum(path.stat().st_size for path in files_below(job.images))
        return Times(save, job.time_resume(
            lambda: job.start(cluster, ["ssirun", "--restart", job.images], cpu)), size)


def with_criu(cluster: Cluster, case: Case, criu: str) -> Times:
    """The job has a pid namespace, so that its pids are free at once."""
    with new_job(case) as job:
        with job.start(cluster, ["unshare", "--pid", "--kill-child", "setsid",
                                 *job.command]) as process:
            try:
                job.await_all("ready", process)
                children = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children")
                began = start_clock(case)
                cluster.output([criu, "dump", "-t", children.read_text().strip(),
                                "-D", job.images, "-o", "log"])
                cluster.output(["sync", "--file-system", job.images])
                process.wait()
                save = time.monotonic() - began
            finally:
                process.kill()
        return Times(save, job.time_resume(
            lambda: job.start(cluster, [criu, "restore", "-D", job.images, "-o", "log"])))


def with_copy(cluster: Cluster, case: Case, size: int) -> Times:
    """Copies that many bytes from memory to the disk, with a sync, and back."""
    with (tempfile.TemporaryDirectory(dir=MEMORY) as memory,
          tempfile.TemporaryDirectory(dir=case.place) as disk):
        original, copy = pathlib.Path(memory, "data"), pathlib.Path(disk, "data")
        with original.open("wb") as file:
            file.writelines(os.urandom(saves_job.BLOCK) for _ in range(size // saves_job.BLOCK))
        began = start_clock(case)
        cluster.output(["dd", f"if={original}", f"of={copy}", "bs=1M", "conv=fsync", "status=none"])
        save = time.monotonic() - began
        original.unlink()
        drop_from_cache(copy.parent)
        began = start_clock(case)
        cluster.output(["dd", f"if={copy}", f"of={original}", "bs=1M", "status=none"])
        return Times(save, time.monotonic() - began)


def medians(bench: Bench, case: Case, variants: dict[str, Callable[[], Times]],
            rounds: int) -> dict[str, Times]:
    resumes: dict[str, list[float]] = {name: [] for name in variants}

    def saving(name: str) -> Callable[[], float]:
        def run() -> float:
            times = variants[name]()
            resumes[name].append(times.resume)
            return times.save
        return run

    saves = bench.in_turns(f"save of {case}", {name: saving(name) for name in variants}, rounds)
    return {name: Times(saves[name], bench.median(f"resume of {case}: {name}", resumes[name]))
            for name in variants}


def compare(bench: Bench, cluster: Cluster, case: Case, rounds: int) -> Times:
    sizes: list[int] = []

    def ours() -> Times:
        times = with_ssirun(cluster, case)
        sizes.append(times.stored_bytes)
        return times

    variants = {"ssi": ours, "CRIU alone": lambda: with_criu(cluster, case, bench.criu())}
    budgets: dict[str, tuple[float | None, float | None]] = {"a plain copy": (1.25, 1.25)}
    if case == Case():
        variants["one CPU"] = lambda: with_ssirun(cluster, case, bench.home_cpu)
        budgets |= {"CRIU alone": (0.75, 1), "one CPU": (0.6, None)}
    if case.place != MEMORY:
        variants["a plain copy"] = lambda: with_copy(cluster, case, sizes[-1])
    found = medians(bench, case, variants, rounds)
    own = found.pop("ssi")
    for name, times in found.items():
        save_budget, resume_budget = budgets.get(name, (None, None))
        bench.add(Row(f"Save of {case}", own.save, "s", name, times.save, save_budget))
        bench.add(Row(f"Resume of {case}", own.resume, "s", name, times.resume, resume_budget))
    if case.kind != "doubles":
        bench.add(Row(f"Checkpoint of {case}", sizes[-1] / 2**20, "MB", "its data", case.megabytes))
    return own


def measure(bench: Bench) -> None:
    if os.geteuid() != 0 or not bench.criu() or not importlib.util.find_spec("numpy"):
        bench.skip("saves", "root, CRIU and numpy")
        return
    with bench.cluster("--no-balance") as cluster:
        small = compare(bench, cluster, Case(megabytes=200), bench.rounds)
        usual = compare(bench, cluster, Case(), bench.rounds)
        bench.add(Row("Save of 2,000 MB", usual.save, "s", "200 MB", small.save, 11))
        bench.add(Row("Resume of 2,000 MB", usual.resume, "s", "200 MB", small.resume, 11))
        compare(bench, cluster, Case(place=tempfile.gettempdir()), bench.rounds)
        for case in Case(processes=64), Case("text"), Case("zeros"):
            compare(bench, cluster, case, bench.long_rounds)
        if importlib.util.find_spec("torch"):
            compare(bench, cluster, Case("PyTorch"), bench.long_rounds)
        else:
            bench.skip("a training", "PyTorch")
        if shutil.disk_usage(MEMORY).free > 20 << 30:
            compare(bench, cluster, Case(megabytes=8000), bench.long_rounds)
        else:
            bench.skip("8,000 MB", f"20 GB in {MEMORY}")
