"""The time of a guest's calls on paths, in the shared directory `shared`."""
import os
import shutil
import sys

import needs
from harness import Bench, Cluster, Command, Row

FILES = 500
STAT = """
import os, time
os.chdir('shared')
begin = time.perf_counter()
for i in range(100_000):
    os.stat('file')
print('{"us": %f}' % ((time.perf_counter() - begin) / 100_000 * 1e6))
"""
SSIRUN = ("ssirun", "--on", "n2", "--dfsa", "shared")


def compare(bench: Bench, cluster: Cluster, what: str, command: Command, idle: Command,
            wrapper: Command = (), ssirun: Command = SSIRUN) -> None:
    """Subtracts the time of `idle`, which only starts the same program."""
    away, away_idle, native, native_idle = bench.spawn_ms(cluster, *(
        [*wrapper, *prefix, *words] for prefix in (ssirun, ()) for words in (command, idle)))
    bench.add(Row(what, away - away_idle, "ms", "native", native - native_idle))


def measure_untar(bench: Bench, cluster: Cluster) -> None:
    (cluster.work / "tree").mkdir()
    for i in range(FILES):
        (cluster.work / f"tree/{i}").write_text(f"{i}\n" * 300)
    cluster.output("tar cf shared/all.tar tree".split())
    cluster.output("tar cf shared/one.tar tree/0".split())
    compare(bench, cluster, f"untar of {FILES} files in a shared directory",
            "tar xf shared/all.tar".split(), "tar xf shared/one.tar".split(),
            ["sh", "-c", 'exec "$@" -C "$(mktemp -d shared/XXXXXX)"', "sh"])


def measure_import(bench: Bench, cluster: Cluster) -> None:
    if not (python := needs.python_with_numpy()):
        bench.skip("`import numpy`", "numpy")
        return
    numpy, standard = cluster.output([
        python, "-c", "import numpy, os; "
        "print(numpy.__path__[0], os.path.dirname(os.__file__), sep='\\n')"]).splitlines()
    home = cluster.work / "python"
    library = home / "lib" / os.path.basename(standard)
    shutil.copytree(standard, library, ignore_dangling_symlinks=True,
                    ignore=shutil.ignore_patterns("site-packages"))
    shutil.copytree(numpy, library / "numpy")
    for what, options in (("from home", ["--no-dfsa"]),
                          ("`--dfsa-static`", ["--dfsa-static", str(home)])):
        compare(bench, cluster, f"`import numpy`, {what}",
                [python, "-S", "-c", "import numpy"], [python, "-S", "-c", "pass"],
                ["env", f"PYTHONHOME={home}"], ["ssirun", "--on", "n2", *options])


def measure(bench: Bench, cluster: Cluster) -> None:
    stat = [sys.executable, "-I", "-c", STAT]
    bench.compare("`stat` from Python, direct",
                  lambda: cluster.away("--dfsa", "shared", *stat)["us"], "µs", "native",
                  lambda: cluster.figures(stat, bench.away_cpu)["us"], 1.35)
    measure_untar(bench, cluster)
    measure_import(bench, cluster)
