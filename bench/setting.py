"""Counts in a cluster's usual setting: a shared directory, checkpoints, RHEL 9."""
import os
import pathlib
import sys
import tempfile
from typing import Any

from harness import Bench, Cluster, Command, Row

HERE = pathlib.Path(__file__).resolve().parent
AWK = ["mawk", "{print $1 + 1}", "in"]
WRITES = 2471
POOL = f"""
import multiprocessing, os
def work():
    sum(range(20_000_000))
    fd = os.open('written', os.O_WRONLY | os.O_CREAT)
    for i in range({WRITES}): os.write(fd, bytes(8192))
with multiprocessing.Pool(1) as pool:
    pool.apply(work)
"""
READERS = 8


def calls_at_home(stats: Any) -> int:
    calls = sum(int(call["count"]) for process in stats["processes"]
                for call in process["home_calls"])
    if calls == 0:
        raise ValueError("the program was never away")
    return calls


def measure_awk(bench: Bench, cluster: Cluster) -> None:
    expected = cluster.output(AWK)

    def count(*options: object) -> int:
        cluster.output(["sh", "-c", 'exec "$@" >out', "sh",
                        *cluster.on_n2("--dfsa", "shared", *options, *AWK)])
        if (cluster.work / "out").read_text() != expected:
            raise ValueError("awk's output is not the native one")
        return calls_at_home(cluster.stats())

    plain = count("--no-readahead", "--no-writebehind")
    bench.add(Row("awk reads and writes 20 MB: calls at home", count(), "",
                  "all forwarded", plain, max_value=700))
    if bench.criu():
        bench.add(Row("The same with `--checkpoint`", count("--checkpoint", "saved"), "",
                      "all forwarded", plain, max_value=700))
    else:
        bench.skip("awk with `--checkpoint`", "CRIU")


def measure_pool(bench: Bench, cluster: Cluster) -> None:
    cluster.output(cluster.on_n2("--dfsa", "shared", sys.executable, "-c", POOL))
    made, waiting = max(
        (int(call["count"]), int(call["count"]) - int(call["answered_there"]))
        for process in cluster.stats()["processes"] for call in process["calls"]
        if call["name"] == "write")
    if made < WRITES:
        raise ValueError("the pool's worker wrote at home")
    bench.add(Row("A worker of Python's `Pool`: writes that wait for home", waiting, "",
                  "all writes", made, max_value=100))


def measure_readers(bench: Bench, cluster: Cluster) -> None:
    sent = pathlib.Path("/sys/class/net/lo/statistics/tx_bytes")
    before = int(sent.read_text())
    sums = cluster.output(["ssirun", "--dfsa", "shared", "--stats", cluster.stats_file,
                           "sh", "-c", "ssirun --on n2 md5sum in & " * READERS + "wait"])
    if sums != cluster.output(["md5sum", "in"]) * READERS:
        raise ValueError("the readers' sums are not the native ones")
    # Each prints its sum after the last read.
    away = [process for process in cluster.stats()["processes"]
            if [(hop["to"], hop["moved"]) for hop in process["hops"]] == [("n2", True)]
            and any(call["name"] == "write" for call in process["calls"])]
    if len(away) != READERS:
        raise ValueError(f"only {len(away)} of {READERS} readers stayed away")
    bench.add(Row(f"{READERS} guests read one file: bytes sent",
                  (int(sent.read_text()) - before) / 1e6, "MB", "the file",
                  (cluster.work / "in").stat().st_size / 1e6, 1.2))


def measure_visits(bench: Bench, cluster: Cluster, what: str, job: Command) -> None:
    with tempfile.TemporaryDirectory(dir=cluster.directory) as saved:
        cluster.output(cluster.on_n2(
            "--dfsa", "shared", *(["--checkpoint", saved] if bench.criu() else []), *job))
    seconds = {"n1": 0.0, "n2": 0.0}
    for process in cluster.stats()["processes"]:
        for used in process["cpu"]:
            seconds[used["node"]] += used["user"] + used["system"]
    bench.add(Row(f"{what}: CPU time at home", 100 * seconds["n1"] / sum(seconds.values()),
                  "%", max_value=10))


def measure(bench: Bench) -> None:
    with bench.cluster("--no-balance", SSI_PROBE="rhel9", SSI_LOCAL_PROBE="rhel9") as cluster:
        (cluster.work / "shared").mkdir()
        (cluster.work / "in").write_text(cluster.output(["seq", 2_600_000]))
        measure_awk(bench, cluster)
        measure_pool(bench, cluster)
        measure_readers(bench, cluster)
        measure_visits(bench, cluster, "SQLite in WAL mode",
                       ["/usr/bin/python3", HERE / "sqlite_job.py", "results.db"])
        if python := os.environ.get("MKL_PYTHON"):
            measure_visits(bench, cluster, "numpy with MKL", [python, HERE / "mkl_job.py"])
        else:
            bench.skip("numpy with MKL", "such a Python in `MKL_PYTHON`")
