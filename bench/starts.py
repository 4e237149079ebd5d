"""The cost of starting a job, a line of a batch, and a guest's child."""
from harness import Bench, Cluster, Row

LINES = 100


def measure_jobs(bench: Bench, cluster: Cluster) -> None:
    commands = ["ssirun true", "ssirun --on n2 true"]
    baseline, *times = bench.spawn_ms(
        cluster, *map(str.split, ["timeout 9 true", *commands]))
    for command, ms in zip(commands, times):
        bench.add(Row(f"`{command}`", ms, "ms", "`timeout 9 true`", baseline))


def measure_lines(bench: Bench, cluster: Cluster) -> None:
    (cluster.work / "lines").write_text("/bin/true\n" * LINES)
    ours, xargs = bench.spawn_ms(
        cluster, "ssirun -q -S2 lines".split(), "xargs -a lines -P2 -n1 sh -c".split())
    bench.add(Row("A line of `ssirun -q`", ours / LINES, "ms", "`xargs`", xargs / LINES))


def measure_children(bench: Bench, cluster: Cluster) -> None:
    forks = [bench.guest("forks"), 50]
    for what, key in (("A guest forks and waits", "fork_us"),
                      ("A guest runs `true`", "program_us")):
        bench.compare(what, lambda: cluster.away(*forks)[key] / 1e3, "ms", "native",
                      lambda: cluster.figures(forks, bench.home_cpu)[key] / 1e3)


def measure(bench: Bench) -> None:
    with bench.cluster(*bench.one_cpu_each, "--no-balance") as cluster:
        measure_jobs(bench, cluster)
        measure_lines(bench, cluster)
        measure_children(bench, cluster)
