"""What a direct task costs home and its worker, beside GNU parallel and dask."""
import contextlib
import functools
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import Protocol

import metered_hosts
from metered_hosts import ADDRESSES, HOME, WORKERS, Cost, Hosts, wait_until

SLOTS = 4  # of each worker, while costs are measured
WIDE = 256  # declared CPUs of all workers, for sleeping tasks
TRIVIAL = "trivial task"
PIPELINE = ("gzip -dc in.gz | awk '{print $1}' | "
            "LC_ALL=C sort --parallel=1 -S 100M -u | cksum")
BATCH = "ssirun --direct -q tasks"
XARGS = f"xargs -a tasks -d '\\n' -P{WIDE} -n1 ssirun --direct bash -c"

Costs = dict[str, Cost]  # by workload


class Report(Protocol):
    bin: pathlib.Path

    def note(self, text: str) -> None: ...

    def row(self, what: str, ours: float, reference: float, unit: str,
            budget: str, limit: float | None, against: str) -> None: ...


class Tasks:
    def __init__(self, report: Report, hosts: Hosts) -> None:
        self.report = report
        self.hosts = hosts
        hosts.run("seq 1000000 | awk '{print $1 * 7919 % 100003, $1}' | "
                  "gzip -1 >in.gz")
        hosts.run("cp /bin/sleep nap")  # the machines have a sleep of their own
        self.lines = {TRIVIAL: "/bin/echo ok", "pipeline": PIPELINE}
        if python := self.python_with("pandas"):
            self.lines["import pandas"] = (
                f"{python} -c 'import pandas; print(pandas.__version__)'")
        self.outputs = {}
        for name, line in self.lines.items():
            hosts.run(f"{line} >~/out")
            self.outputs[name] = self.output()

    def output(self, host: str = HOME) -> str:
        return self.hosts.path("/home/user/out", host).read_text()

    def python_with(self, module: str) -> str | None:
        for python in (sys.executable, "/usr/bin/python3"):
            with contextlib.suppress(ValueError):
                self.hosts.run(f"{python} -c 'import {module}' 2>/dev/null")
                return python
        self.report.note(f"Python's {module} is not installed: not measured")
        return None

    def cost(self, run: Callable[[], None], count: int, name: str = TRIVIAL,
             host: str = HOME) -> Cost:
        self.hosts.path("/srv/tasks").write_text(f"{self.lines[name]}\n" * count)
        before = self.hosts.cost()
        run()
        cost = self.hosts.cost().per_task(before, count)
        if self.output(host) != self.outputs[name] * count:
            raise ValueError(f"{name}: the output is not the native one")
        return cost

    def costs(self, run: Callable[[], None], trivial_tasks: int) -> Costs:
        self.cost(run, 2 * SLOTS)  # opens the connections
        # The trivial tasks come last, because dask cleans up after them.
        return {name: self.cost(run, trivial_tasks if name == TRIVIAL else 8, name)
                for name in reversed(self.lines)}

    def command(self, text: str, host: str = HOME) -> Callable[[], None]:
        return functools.partial(self.hosts.run, f"timeout 120 {text} >~/out", host)

    def native(self) -> Cost:
        xargs = f"xargs -a tasks -d '\\n' -P{2 * SLOTS} -n1 bash -c"
        return self.cost(self.command(xargs, WORKERS[0]), 2000, host=WORKERS[0])

    def parallel(self) -> Costs:
        if not (program := shutil.which("parallel")):
            self.report.note("GNU parallel is not installed: not measured")
            return {}
        ssh = "ssh -oControlMaster=auto -oControlPath=~/%h -oControlPersist=yes"
        for worker in WORKERS:
            self.hosts.run(f"{ssh} {worker} true")
        logins = ",".join(f"{SLOTS}/{worker}" for worker in WORKERS)
        return self.costs(self.command(
            f"{program} --ssh '{ssh}' -S {logins} --wd /srv "
            "--env OPENBLAS_NUM_THREADS -a tasks"), 100)

    def dask(self) -> Costs:
        if not (python := self.python_with("distributed")):
            return {}
        shutil.copy(pathlib.Path(__file__).with_name("tasks_dask.py"),
                    self.hosts.path("/srv"))
        start = f"timeout 150 {python} tasks_dask.py 2>>/srv/dask.log"
        address = f"{ADDRESSES[HOME]}:8786"
        client = self.hosts.start(HOME, f"{start} client {address}")
        workers = [self.hosts.start(
            host, f"{start} worker {address} {ADDRESSES[host]} {SLOTS}")
            for host in WORKERS]
        try:
            return self.costs(lambda: metered_hosts.ask(client, "tasks"), 10_000)
        except (ValueError, BrokenPipeError):
            sys.stderr.write(self.hosts.path("/srv/dask.log").read_text())
            raise
        finally:
            for process in (client, *workers):
                process.communicate(timeout=30)

    def start_nodes(self, cpus: int) -> None:
        self.hosts.run(f"ssictl up {' '.join(WORKERS)} "
                       f"--ssid 'cpus=0-{cpus - 1} owner=share'")

    def report_costs(self) -> None:
        peers = {"dask": self.dask(), "GNU parallel": self.parallel()}
        native = self.native().workers_ms
        self.start_nodes(SLOTS)
        ours = self.costs(self.command(BATCH), 10_000)
        for name, cost in ours.items():
            for peer, theirs in peers.items():
                if theirs:
                    self.report_home(name, cost, peer, theirs[name])
        self.report.row("trivial task, worker's CPU", ours[TRIVIAL].workers_ms,
                        native, "ms", "<= 1.5 x native", 1.5 * native, "bash -c")
        if self.has_criu():
            saved = self.cost(self.command(
                "ssirun --direct --checkpoint saved -q tasks"), 500)
            self.report.row("the same with --checkpoint", saved.workers_ms,
                            native, "ms", "<= 5 x native", 5 * native, "bash -c")
        single = self.cost(self.command(XARGS), 2 * WIDE)
        self.report.row(f"xargs -P{WIDE}, home's CPU", single.home_ms,
                        ours[TRIVIAL].home_ms, "ms", "-", None, "--direct -q")

    def has_criu(self) -> bool:
        if os.environ.get("SSI_CRIU") or subprocess.run(
                [metered_hosts.SCRIPT.with_name("get-criu"), "--where"],
                check=False, capture_output=True).returncode == 0:
            return True
        self.report.note("no criu: tasks with --checkpoint are not measured")
        return False

    def report_home(self, name: str, ours: Cost, peer: str, theirs: Cost) -> None:
        judged = name == TRIVIAL and peer == "dask"
        self.report.row(f"{name}, home's CPU", ours.home_ms, theirs.home_ms,
                        "ms", "<= 0.5 x dask" if judged else "-",
                        theirs.home_ms / 2 if judged else None, peer)
        self.report.row(f"{name}, through home", ours.home_kb, theirs.home_kb,
                        "KB", "<= 10 KB", 10, peer)

    @contextlib.contextmanager
    def sleeping(self, command: str, seconds: int, count: int) -> Iterator[None]:
        """Runs tasks in the background, and cancels them afterwards."""
        self.hosts.path("/srv/tasks").write_text("".join(
            f"sample=inputs/sample-{number:07}.dat ./nap {seconds}\n"
            for number in range(count)))
        self.hosts.run(f"timeout 100 {command} &>~/out & job=$!")
        wait_until("a task runs", lambda: self.hosts.count("nap") > 0)
        yield
        self.hosts.run("kill $job && { wait $job; rm -rf tasks.*; }")
        wait_until("all tasks have ended", lambda: self.hosts.count("nap") == 0)

    def report_idle_cpus(self, what: str, command: str, limit: int | None) -> None:
        busy = []
        with self.sleeping(command, 2, 20 * WIDE):
            time.sleep(3)  # the first round starts all at once
            end = time.monotonic() + 6
            while time.monotonic() < end:
                busy.append(self.hosts.count("nap"))
                time.sleep(0.07)
        self.report.row(f"tasks of 2 s, idle CPUs, {what}",
                        WIDE - statistics.mean(busy), WIDE, "",
                        "-" if limit is None else f"<= {limit}", limit, "declared")

    def report_million_lines(self) -> None:
        def is_all_read() -> bool:
            self.hosts.run("ssictl jobs --json >~/jobs")
            jobs = json.loads(self.hosts.path("/home/user/jobs").read_text())
            return any(batch["all_known"] for batch in jobs["batches"])

        with self.sleeping(BATCH, 100, 1):
            for_one = len(self.hosts.processes(HOME))
        others = self.hosts.processes(HOME)
        with self.sleeping(BATCH, 100, 1_000_000):
            wait_until("all CPUs are busy", lambda: self.hosts.count("nap") == WIDE)
            wait_until("the file is read", is_all_read)
            statuses = list(self.hosts.statuses(HOME))
            size = self.hosts.path("/srv/tasks").stat().st_size
        self.report.row(f"processes at home, {WIDE} tasks", len(statuses), for_one,
                        "", "no more", for_one, "one task")
        peak = sum(int(status.get("VmHWM", "0").split()[0]) * 1024
                   for status in statuses if status["Pid"] not in others)
        self.report.row("a million lines, home's memory", peak / 1e6, size / 1e6,
                        "MB", "<= 100 MB", 100, "the task file")


def measure(report: Report) -> None:
    cgroup = metered_hosts.own_cgroup()
    if os.geteuid() != 0 or cgroup is None:
        report.note("direct tasks need root and cgroup2: not measured")
        return
    hosts = Hosts(report.bin.parent, cgroup)
    try:
        hosts.up()
        tasks = Tasks(report, hosts)
        tasks.report_costs()
        tasks.start_nodes(WIDE // len(WORKERS))
        tasks.report_idle_cpus("-q", BATCH, WIDE - 245)
        tasks.report_million_lines()
        tasks.report_idle_cpus("xargs", XARGS, None)
    finally:
        hosts.down()
