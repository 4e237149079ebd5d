"""Computation and system calls, at home and in a guest."""
from harness import Bench, Cluster, Row


def measure_computation(bench: Bench, cluster: Cluster) -> None:
    spin = [bench.guest("spin"), 400]
    bench.compare("Computation in a guest", lambda: cluster.away(*spin)["piece_us"], "µs",
                  "native", lambda: cluster.figures(spin, bench.away_cpu)["piece_us"], 1.02)


def measure_calls(bench: Bench, cluster: Cluster) -> None:
    calls = [bench.guest("calls"), 1000, "file"]
    floors = [bench.guest("floors"), "calls", bench.home_cpu, bench.away_cpu, 2000]

    def floor() -> float:
        steps = cluster.json(floors)["fstat"]
        return float(steps["tls"] + steps["notification"] + steps["agent"])

    found = bench.in_turns("fstat", {
        "native": lambda: cluster.figures(calls, bench.home_cpu)["fstat"],
        "home": lambda: cluster.figures(["ssirun", *calls])["fstat"],
        "floor": floor,
        "away": lambda: cluster.away("--no-dfsa", *calls)["fstat"] / 1e3})
    bench.add(Row("`fstat` at home", found["home"], "ns", "native", found["native"], 1.02))
    bench.add(Row("`fstat`, forwarded", found["away"], "µs", "floor", found["floor"], 1.5))


def measure(bench: Bench) -> None:
    with bench.cluster(*bench.one_cpu_each, "--no-balance") as cluster:
        measure_computation(bench, cluster)
        measure_calls(bench, cluster)
