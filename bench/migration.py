"""Downtime and total time of a process's migration."""
import os
from collections.abc import Callable

import resident
from harness import Bench, Cluster, Row, check_away


def migrate(bench: Bench, cluster: Cluster, megabytes: int, threads: int, hops: int,
            before: Callable[[], object] = lambda: None) -> tuple[float, float]:
    """Returns the median downtime and total time of leaving home, in ms."""
    downtimes = []
    with resident.running(cluster, ["--stats", cluster.stats_file], megabytes,
                          threads) as job:
        for hop in range(hops):
            if hop > 0:
                job.downtime_of("home")
            before()
            downtimes.append(job.downtime_of("migrate", "n2"))
    stats = cluster.stats()
    check_away(stats)
    name = f"{megabytes} MB, {threads} threads"
    return (bench.median(f"{name}: downtime", downtimes),
            bench.median(f"{name}: total", (
                hop["whole_ms"] for hop in stats["processes"][0]["hops"]
                if hop["to"] == "n2")))


def measure_large(bench: Bench, cluster: Cluster, gigabytes: int, hops: int) -> None:
    if os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") < 4 * gigabytes << 30:
        bench.skip(f"{gigabytes} GB", "four times as much memory")
        return
    floor = [bench.guest("floors"), "stream", bench.home_cpu, bench.away_cpu,
             gigabytes << 10]
    floors: list[float] = []

    def run_floor() -> None:
        cluster.output(floor)  # touches memory that a hypervisor has reclaimed
        if hops > 1:
            floors.append(cluster.json(floor))

    downtime, total = migrate(bench, cluster, gigabytes << 10, 1, hops, run_floor)
    bench.add(Row(f"{gigabytes} GB: downtime", downtime, "ms", max_value=50))
    if hops > 1:
        bench.add(Row(f"{gigabytes} GB: total time", total, "ms", "copying it over TLS",
                      bench.median(f"{gigabytes} GB: floor", floors)))


def measure(bench: Bench) -> None:
    with bench.cluster(*bench.one_cpu_each, "--no-balance") as cluster:
        _, total = migrate(bench, cluster, 1, 1, 3 * bench.rounds)
        bench.add(Row("A small process: total time", total, "ms", max_value=15))
        downtime, _ = migrate(bench, cluster, 1, 64, 2 * bench.rounds)
        bench.add(Row("64 threads: downtime", downtime, "ms"))
        measure_large(bench, cluster, 1, 3)
        measure_large(bench, cluster, 4, 1)
