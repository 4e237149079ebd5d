"""The time of a guest's reads and writes, on each route."""
import paths
from harness import Bench, Cluster, Row

SIZE = 16 << 20  # as in transfer.cc
BLOCK = 4096
MANY, FEW, ONE_PASS = 200_000, 5000, 0  # calls
FORWARDED = ("--no-readahead", "--no-writebehind")


def measure_transfers(bench: Bench, cluster: Cluster, call: str) -> None:
    transfer = [bench.guest("transfer"), call, BLOCK]

    def away(file: str, calls: int, *options: str) -> float:
        opener = ["sh", "-c", f'exec "$@" 3{"<" if call == "read" else "<>"}{file}', "sh"]
        return float(cluster.away("--dfsa", "shared", *options, *transfer, calls, 3,
                                  wrapper=opener)["ns"] / 1e3)

    at_home = ({"cached": lambda: away("file", MANY),
                "first pass": lambda: away("file", ONE_PASS)} if call == "read" else
               {"write-behind": lambda: away("file", FEW)})
    found = bench.in_turns(call, {
        "native": lambda: cluster.figures([*transfer, MANY, "shared/file"],
                                          bench.away_cpu)["ns"] / 1e3,
        "direct": lambda: away("shared/file", MANY), **at_home,
        "forwarded": lambda: away("file", FEW, *FORWARDED)})
    native = found.pop("native")
    for route, micros in found.items():
        bench.add(Row(f"4 KB {call}, {route}", micros, "µs", "native", native,
                      1.35 if call == "read" and route in ("direct", "cached") else None))


def measure(bench: Bench) -> None:
    with bench.cluster(*bench.one_cpu_each, "--no-balance") as cluster:
        (cluster.work / "shared").mkdir()
        for name in ("file", "shared/file"):
            (cluster.work / name).write_bytes(bytes(SIZE))
        measure_transfers(bench, cluster, "read")
        measure_transfers(bench, cluster, "write")
        paths.measure(bench, cluster)
