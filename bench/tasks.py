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

import metered_hosts
from harness import Bench, Row
from metered_hosts import ADDRESSES, HOME, WORKERS, Cost, Hosts, wait_until

SLOTS = 4  # of each worker, while costs are measured
WIDE = 256  # declared CPUs of all workers, for sleeping tasks
TRIVIAL = "`echo`"
PIPELINE = ("gzip -dc in.gz | awk '{print $1}' | "
            "LC_ALL=C sort --parallel=1 -S 100M -u | cksum")
BATCH = "ssirun --direct -q tasks"
XARGS = f"xargs -a tasks -d '\\n' -P{WIDE} -n1 ssirun --direct bash -c"

Costs = dict[str, Cost]  # by workload


class Tasks:
    def __init__(self, bench: Bench, hosts: Hosts) -> None:
        self.bench = bench
        self.hosts = hosts
        hosts.run("seq 1000000 | awk '{print $1 * 7919 % 100003, $1}' | "
                  "gzip -1 >in.gz")
        hosts.run("cp /bin/sleep nap")  # the machines have a sleep of their own
        self.lines = {TRIVIAL: "/bin/echo ok", "A pipeline": PIPELINE}
        if python := self.python_with("pandas"):
            self.lines["`import pandas`"] = (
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
        self.bench.skip(f"the rows with {module}", "that Python module")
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
            self.bench.skip("GNU parallel", "`parallel`")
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
        self.report_home(ours, peers)
        self.bench.add(Row(f"{TRIVIAL}: the worker's CPU time", ours[TRIVIAL].workers_ms,
                           "ms", "`bash -c`", native, 1.5))
        if self.bench.criu():
            saved = self.cost(self.command(
                "ssirun --direct --checkpoint saved -q tasks"), 500)
            self.bench.add(Row("The same with `--checkpoint`", saved.workers_ms, "ms",
                               "`bash -c`", native, 5))
        else:
            self.bench.skip("tasks with `--checkpoint`", "CRIU")
        single = self.cost(self.command(XARGS), 2 * WIDE)
        self.bench.add(Row("`ssirun --direct` as a prefix: home's CPU time",
                           single.home_ms, "ms"))

    def report_home(self, ours: Costs, peers: dict[str, Costs]) -> None:
        for peer, theirs in peers.items():
            if theirs:
                self.bench.add(Row(
                    f"{TRIVIAL}: home's CPU time", ours[TRIVIAL].home_ms, "ms", peer,
                    theirs[TRIVIAL].home_ms, 0.5 if peer == "dask" else None))
        for name, cost in ours.items():
            dask = peers["dask"].get(name)
            self.bench.add(Row(f"{name}: bytes through home", cost.home_kb, "KB", "dask",
                               dask.home_kb if dask else None, max_value=10))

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
        self.bench.add(Row(f"Tasks of 2 s under `{what}`: idle CPUs of {WIDE}",
                           WIDE - statistics.mean(busy), "", max_value=limit))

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
        self.bench.add(Row(f"Processes at home for {WIDE} tasks", len(statuses), "",
                           "one task", for_one, 1))
        peak = sum(int(status.get("VmHWM", "0").split()[0]) * 1024
                   for status in statuses if status["Pid"] not in others)
        self.bench.add(Row("A million waiting lines: home's memory", peak / 1e6, "MB",
                           "the task file", size / 1e6, max_value=100))


def measure(bench: Bench) -> None:
    cgroup = metered_hosts.own_cgroup()
    if os.geteuid() != 0 or cgroup is None:
        bench.skip("direct tasks", "root and cgroup2")
        return
    hosts = Hosts(bench.build, cgroup)
    try:
        hosts.up()
        tasks = Tasks(bench, hosts)
        tasks.report_costs()
        tasks.start_nodes(WIDE // len(WORKERS))
        tasks.report_idle_cpus("-q", BATCH, WIDE - 245)
        tasks.report_million_lines()
        tasks.report_idle_cpus("xargs", XARGS, None)
    finally:
        hosts.down()
