"""How many remote cores an unchanged command keeps busy, and what that costs home."""
import contextlib
import functools
import json
import math
import os
import pathlib
import shutil
import statistics
import subprocess
import time
from collections.abc import Callable
from typing import Any

import metered_hosts
from harness import Bench, Row
from metered_hosts import HOME, WORKERS, Hosts, wait_until

CORES = 256
HOME_CPU, AWAY_CPU = 0, 1  # task.cc tells by these where it is
NEVER = 1e12
PYTHON = "/usr/bin/python3"
PANDAS_JOB = """import os, pandas, time
end = time.process_time() + 2
while time.process_time() < end:
    sum(range(900_000))
os.write(1, b"%f\\n" % time.process_time())
"""


class Missing(Exception):
    """Names what a measurement needs."""


def start_nodes(hosts: Hosts, options: str = "") -> None:
    hosts.run(f"ssictl init && ssid --cpus {HOME_CPU},{AWAY_CPU} --home-cpus {HOME_CPU} "
              f"--owner share {options} && ssictl up {' '.join(WORKERS)} "
              f"--ssid 'cpus={AWAY_CPU}-{CORES // len(WORKERS)} owner=share'")
    time.sleep(5)  # until the loads no longer show the installation


def output(hosts: Hosts) -> list[list[float]]:
    return [list(map(float, line.split()))
            for line in hosts.path("/home/user/out").read_text().splitlines()]


def migrated(hosts: Hosts) -> Any:
    return json.loads(hosts.path("/home/user/stats").read_text())["processes"]


def xargs(count: int, at_once: int, command: str) -> str:
    return (f"seq {count} | timeout -k 5 240 ssirun --stats stats "
            f"xargs -P{at_once} -n1 {command} >>out")


def count_runnable(hosts: Hosts) -> int:
    found = 0
    for pid in hosts.processes(HOME):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/stat", "rb", 0) as stat:
            found += b" (task) R " in stat.read(32)
    return found


def sample_runnable(hosts: Hosts, end: float) -> list[tuple[float, int]]:
    samples = []
    allowed = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {AWAY_CPU})
    try:
        while (now := time.time()) < end:
            samples.append((now, count_runnable(hosts)))
            time.sleep(0.12)
    finally:
        os.sched_setaffinity(0, allowed)
    return samples


def busy_cores(seconds: int, warm_up: int, window: int, goal: int, hosts: Hosts) -> list[Row]:
    """The window is a multiple of the tasks' length, so it has its share of starts."""
    start_nodes(hosts)
    begin = time.time() + warm_up
    end = begin + window
    count = CORES * math.ceil((warm_up + window) / seconds)
    hosts.run(f"{xargs(count, CORES, f'./task {seconds} 0 {end}')} 2>errors & job=$!")
    samples = sample_runnable(hosts, end)
    hosts.run("wait $job || ! cat errors")
    sleeps = output(hosts)
    hops = [hop for process in migrated(hosts) for hop in process["hops"]]
    if len(sleeps) != count:
        raise ValueError(f"{len(sleeps)} of {count} tasks have reported")
    if sum(0 < slept < end for slept, _ in sleeps) > sum(hop["moved"] for hop in hops):
        raise ValueError("a task slept at home")
    failed = [hop["reason"] for hop in hops if not hop["moved"] and hop["time"] < end]
    for reason in sorted(set(failed))[:5]:
        print(f"   failed {failed.count(reason)} times: {reason}")
    busy = sum(max(0, min(woke, end) - max(slept, begin)) for slept, woke in sleeps)
    means = [statistics.mean(n for at, n in samples if start <= at < start + 1)
             for start, _ in samples if start + 1 <= end]
    what = f"Tasks of {seconds} s"
    return [Row(f"{what}: busy cores of {CORES}", busy / window, "", min_value=goal),
            Row(f"{what}: failed migrations", len(failed), "", max_value=0),
            Row(f"{what}: runnable at home, worst second", max(means), "", max_value=2),
            Row(f"{what}: runnable at home, peak", max(n for _, n in samples), "")]


def child_cost(hosts: Hosts) -> list[Row]:
    start_nodes(hosts)
    shutil.copy(pathlib.Path(__file__).with_name("crowd_job.py"), hosts.path("/home/user"))
    hosts.run(f"touch out; ssirun --on {WORKERS[0]} {PYTHON} -S crowd_job.py >out & true")
    wait_until("the children have ended", lambda: bool(output(hosts)))
    threads = [int(status["Threads"]) for status in hosts.statuses(WORKERS[0])
               if status["Name"] == "python3"]
    if sorted(threads) != [1, 1001]:
        raise ValueError(f"the job is not away: its guests have {threads} threads")
    alone, crowded = output(hosts)[0]
    return [Row("A child's cost to home's loop beside 1,000 threads", crowded, "ms",
                "beside none", alone, 1.5)]


def pandas_on_login_node(hosts: Hosts) -> list[Row]:
    if subprocess.run([PYTHON, "-c", "import pandas"], capture_output=True).returncode:
        raise Missing("pandas")
    start_nodes(hosts, "--login-node")
    hosts.path("/home/user/job.py").write_text(PANDAS_JOB)
    hosts.run(xargs(8, 8, f"{PYTHON} job.py"))
    away = sum(used["user"] + used["system"] for process in migrated(hosts)
               for used in process["cpu"] if used["node"] != HOME)
    return [Row("8 tasks import pandas and compute for 2 s: CPU time away",
                100 * away / sum(total for total, in output(hosts)), "%", min_value=70)]


def small_login_node(hosts: Hosts) -> list[Row]:
    if not hosts.limit_home_memory(500 << 20):
        raise Missing("the memory controller of cgroups")
    start_nodes(hosts, "--login-node")
    begin = time.monotonic()
    with contextlib.suppress(ValueError):  # the tasks that fail print nothing
        hosts.run(xargs(64, 64, f"./task 3 100 {NEVER}"))
    return [Row("64 tasks of 100 MB, 500 MB at home: correct results", len(output(hosts)),
                "", min_value=64),
            Row("The same: elapsed time", time.monotonic() - begin, "s")]


def idle_home(hosts: Hosts) -> list[Row]:
    start_nodes(hosts)
    hosts.path("/home/user/job").write_text(
        f"for i in $(seq 40); do ./task 0.02 0 {NEVER} >/dev/null\n"
        "  sed -n 's/^TracerPid://p' /proc/$$/status /proc/self/status; done >>out\n")
    ours: list[float] = []
    alone: list[float] = []
    for prefix, times in 3 * [("ssirun", ours), ("", alone)]:
        begin = time.monotonic()
        hosts.run(f"taskset -c {HOME_CPU} {prefix} sh job")
        times.append(time.monotonic() - begin)
    return [Row("A serial script on an idle home", statistics.median(ours), "s", "alone",
                statistics.median(alone), 1.1),
            Row("The same: processes found traced",
                sum(tracer != 0 for tracer, in output(hosts)), "", max_value=0)]


PARTS: dict[str, Callable[[Hosts], list[Row]]] = {
    "60s": functools.partial(busy_cores, 60, 12, 60, 250),
    "10s": functools.partial(busy_cores, 10, 10, 20, 245),
    "2s": functools.partial(busy_cores, 2, 4, 12, 200),
    "child": child_cost, "pandas": pandas_on_login_node, "memory": small_login_node,
    "idle": idle_home}


def run_part(bench: Bench, name: str) -> list[Row]:
    cgroup = metered_hosts.own_cgroup()
    if os.geteuid() != 0 or cgroup is None or bench.home_cpu != HOME_CPU:
        raise Missing("root, cgroup2, and CPUs 0 and 1")
    hosts = Hosts(bench.build, cgroup)
    os.sched_setaffinity(0, {HOME_CPU, AWAY_CPU})
    try:
        hosts.up()
        shutil.copy(bench.guest("task"), hosts.path("/home/user"))
        hosts.run("cd")  # which no other host sees
        return PARTS[name](hosts)
    finally:
        hosts.down()
        os.sched_setaffinity(0, {bench.home_cpu, bench.away_cpu})


def badness(row: Row) -> float:
    return -row.value if row.min_value is not None else row.ratio() or row.value


def measure_part(name: str, bench: Bench) -> None:
    try:
        runs = [run_part(bench, name) for _ in range(min(3, bench.rounds))]
    except Missing as missing:
        bench.skip(f"`scale.{name}`", str(missing))
        return
    for rows in zip(*runs):
        bench.samples[rows[0].what] = [row.value for row in rows]
        bench.add(max(rows, key=badness))


def measure(bench: Bench) -> None:
    for name in PARTS:
        measure_part(name, bench)
