"""Programs that share memory: what a touch costs, and what a pool of Python's
gains by a second node."""
import json
import subprocess
import sys
import time
from typing import Any

import short

TASKS = (0.01, 0.02, 0.1, 1)  # seconds each
POOL_SECONDS = 12
POOL = """
import multiprocessing, sys
def work(count): return sum(range(count))
with multiprocessing.Pool(4) as pool:
    pool.map(work, [int(sys.argv[1])] * int(sys.argv[2]), 1)
"""
TOUCHES = 5000
TOUCH = f"""
import json, mmap, os, time
def each(step):
    begin = time.monotonic()
    for _ in range({TOUCHES}): step()
    return (time.monotonic() - begin) / {TOUCHES} * 1e6
stays = os.memfd_create("stays")
os.ftruncate(stays, 4096)
shared = mmap.mmap(stays, 4096)
sum(range(20000000))
print(json.dumps(dict(touch=each(lambda: shared[0]), call=each(os.getppid))))
"""


def measure_touch(bench: Any) -> None:
    stats = bench.folder / "stats"
    for _ in range(bench.args.rounds):
        found = bench.json(bench.ssirun("--on", "n2", "--stats", stats,
                                        sys.executable, "-c", TOUCH))
        calls = json.loads(stats.read_text())["processes"][0]["calls"]
        if not any(call["name"].startswith("touch") and
                   int(call["count"]) >= TOUCHES for call in calls):
            sys.exit(f"bench/run: the touches were made at home: {calls}")
        for what, micros in found.items():
            bench.sample(f"sharing: {what}", micros)
    call = bench.median("sharing: call")
    bench.row("a touch of shared memory", bench.median("sharing: touch"), call,
              "us", "<= 1.3 x a forwarded call", 1.3 * call,
              "getppid away, from Python")


def measure_pools(bench: Any) -> None:
    env = dict(bench.env, SSI_RUNTIME_DIR=str(bench.folder / "pools"))
    (bench.folder / "pools").mkdir(mode=0o700)
    begin = time.monotonic()
    sum(range(20000000))
    in_a_second = 20000000 / (time.monotonic() - begin)
    ssictl = str(bench.bin / "ssictl")
    subprocess.run([ssictl, "local", "up", "-n", "2", *bench.separate],
                   env=env, check=True, stdout=subprocess.DEVNULL)
    try:
        for each in TASKS:
            what = f"Pool(4), tasks of {each:g} s, two nodes"
            job = [sys.executable, "-c", POOL, round(each * in_a_second),
                   round(POOL_SECONDS / each)]
            for way, found in bench.in_turns({
                    "one": lambda: short.seconds(job, env, {bench.home_cpu}),
                    "nodes": lambda: short.seconds(
                        bench.ssirun(*job), env,
                        {bench.home_cpu, bench.away_cpu})},
                    min(3, bench.args.rounds)):
                bench.sample(f"{what}: {way}", found)
            one = bench.median(f"{what}: one")
            bench.row(what, bench.median(f"{what}: nodes"), one, "s",
                      "-", None, "one node")
    finally:
        subprocess.run([ssictl, "local", "down"], env=env,
                       stdout=subprocess.DEVNULL)


def measure(bench: Any) -> None:
    measure_touch(bench)
    measure_pools(bench)
