"""Runs the variants of a measurement in turns, and collects the rows."""
import contextlib
import dataclasses
import json
import os
import pathlib
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

Command = Sequence[object]


def quantity(value: float, unit: str) -> str:
    number = f"{value:,.0f}" if value >= 100 else f"{value:.3g}"
    return f"{number} {unit}".strip()


@dataclasses.dataclass(frozen=True)
class Row:
    what: str
    value: float
    unit: str
    against: str = ""
    baseline: float | None = None
    max_ratio: float | None = None  # the budget is one of these three
    max_value: float | None = None
    min_value: float | None = None

    def ratio(self) -> float | None:
        return self.value / self.baseline if self.baseline else None

    def is_over(self) -> bool:
        if self.max_ratio is not None:
            return round(self.ratio() or 0, 2) > self.max_ratio
        if self.min_value is not None:
            return self.value < self.min_value
        return self.max_value is not None and self.value > self.max_value

    def cells(self) -> list[str]:
        ratio = self.ratio()
        budget = (f"{self.max_ratio:g} ×" if self.max_ratio is not None else
                  "" if self.max_value is None else quantity(self.max_value, self.unit))
        missed = " (**over**)"
        if self.min_value is not None:
            budget, missed = f"at least {quantity(self.min_value, self.unit)}", " (**under**)"
        return [self.what, quantity(self.value, self.unit),
                "" if self.baseline is None else
                f"{self.against}: {quantity(self.baseline, self.unit)}",
                "" if ratio is None else f"{ratio:.2f}",
                budget + (missed if self.is_over() else "")]


def check_away(stats: Any) -> None:
    hops = [hop for process in stats["processes"] for hop in process["hops"]]
    if not hops or not all(hop["moved"] for hop in hops):
        raise ValueError(f"a guest did not migrate: {stats}")
    if any(process["came_home"] for process in stats["processes"]):
        raise ValueError(f"a guest came home: {stats}")


class Cluster:
    """A trial cluster, with a working directory that all its nodes see."""

    def __init__(self, build: pathlib.Path, directory: pathlib.Path) -> None:
        self.build = build
        self.directory = directory
        self.work = directory / "work"
        self.work.mkdir()
        self.stats_file = directory / "stats"
        self.env = dict(os.environ, SSI_RUNTIME_DIR=str(directory), SHELL="/bin/sh",
                        PATH=f"{build / 'bin'}:{os.environ['PATH']}", MAKEFLAGS="")

    def start(self, command: Command, cpu: int | None = None,
              **options: Any) -> "subprocess.Popen[bytes]":
        defaults: dict[str, Any] = dict(
            env=self.env, cwd=self.work, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE)
        if cpu is not None:
            command = ["taskset", "-c", cpu, *command]
        return subprocess.Popen(list(map(str, command)), **defaults | options)

    def output(self, command: Command, cpu: int | None = None) -> str:
        with self.start(command, cpu) as process:
            try:
                text, _ = process.communicate(timeout=600)
            finally:
                process.kill()
        if process.returncode != 0:
            raise subprocess.CalledProcessError(process.returncode, process.args)
        return text.decode()

    def json(self, command: Command, cpu: int | None = None) -> Any:
        return json.loads(self.output(command, cpu))

    def figures(self, command: Command, cpu: int | None = None) -> dict[str, float]:
        return dict(self.json(command, cpu))

    def seconds(self, command: Command, cpu: int | None = None) -> float:
        begin = time.monotonic()
        self.output(command, cpu)
        return time.monotonic() - begin

    def on_n2(self, *words: object) -> Command:
        return ["ssirun", "--on", "n2", "--stats", self.stats_file, *words]

    def stats(self) -> Any:
        return json.loads(self.stats_file.read_text())

    def away(self, *words: object, wrapper: Command = ()) -> dict[str, float]:
        """Runs a program that prints JSON on n2, and checks that it stayed."""
        result = self.figures([*wrapper, *self.on_n2(*words)])
        check_away(self.stats())
        return result


class Bench:
    def __init__(self, build: pathlib.Path, rounds: int) -> None:
        self.build = build
        self.rounds = rounds
        self.long_rounds = max(1, rounds // 5)  # of jobs that take many seconds
        self.home_cpu, *_, self.away_cpu = sorted(os.sched_getaffinity(0))
        os.sched_setaffinity(0, {self.home_cpu, self.away_cpu})
        self.one_cpu_each = ("--cpus", f"{self.home_cpu},{self.away_cpu}")
        self.samples: dict[str, list[float]] = {}
        self.rows: list[Row] = []
        self.notes: list[str] = []

    def guest(self, name: str) -> pathlib.Path:
        return self.build / "bench" / name

    @contextlib.contextmanager
    def cluster(self, *options: object, **env: str) -> Iterator[Cluster]:
        with tempfile.TemporaryDirectory(prefix="ssi-bench-") as directory:
            cluster = Cluster(self.build, pathlib.Path(directory))
            cluster.env.update(env)
            cluster.output(["ssictl", "local", "up", "-n", 2, *options])
            try:
                yield cluster
            finally:
                cluster.output(["ssictl", "local", "down"])

    def median(self, name: str, samples: Iterable[float]) -> float:
        self.samples[name] = list(samples)
        return statistics.median(self.samples[name])

    def in_turns(self, name: str, variants: Mapping[str, Callable[[], float]],
                 rounds: int | None = None) -> dict[str, float]:
        """Returns each variant's median. Every second round is in reverse order."""
        samples: dict[str, list[float]] = {variant: [] for variant in variants}
        for number in range(rounds or self.rounds):
            for variant in list(variants)[::-1 if number % 2 else 1]:
                samples[variant].append(variants[variant]())
        return {variant: self.median(f"{name}: {variant}", values)
                for variant, values in samples.items()}

    def compare(self, what: str, ours: Callable[[], float], unit: str, against: str,
                baseline: Callable[[], float], max_ratio: float | None = None,
                rounds: int | None = None) -> None:
        found = self.in_turns(what, {"ssi": ours, against: baseline}, rounds)
        self.add(Row(what, found["ssi"], unit, against, found[against], max_ratio))

    def spawn_ms(self, cluster: Cluster, *commands: Command) -> list[float]:
        """Times short commands from fork to exit, in turns, on home's CPU."""
        words = [word for command in commands for word in ("--", *command)]
        return list(cluster.json(
            [self.guest("floors"), "spawn", 3 * self.rounds, *words], self.home_cpu))

    def criu(self) -> str:
        return subprocess.run([self.build / "bin/ssictl", "get-criu", "--where"],
                              capture_output=True, text=True).stdout.strip()

    def add(self, row: Row) -> None:
        self.rows.append(row)
        print(" | ".join(row.cells()), flush=True)

    def skip(self, what: str, needs: str) -> None:
        self.notes.append(f"Not measured: {what} (needs {needs}).")
        print(self.notes[-1], flush=True)
