"""Plain `ssirun CMD` on two nodes with a way between them that takes its time,
against CMD alone on the home node: no job may lose by being balanced."""
import os
import subprocess
import sys
import time

import needs

MICROSECONDS = (0, 100, 500, 5000)  # one way (src/proto/slow_link.h)
LIMIT = 1.1

# Computes, and reads small files all the while.
READER = """
import os
s = 0
for i in range(25000):
    os.stat('/etc/passwd')
    with open('/etc/passwd') as file:
        s += len(file.read())
    s += sum(range(3000))
"""
# Starts programs, and computes a little between them.
STARTER = """
import subprocess
for i in range(400):
    subprocess.run(['/bin/true'])
    sum(range(150000))
"""
# Has 500 MB, and changes them all the time.
LARGE = """
import numpy
a = numpy.arange(62500000.0)
for i in range(20): numpy.sqrt(a, a); a *= a
"""
TWO = '"$0" -c "$1" & one=$!; "$0" -c "$1" && wait $one'


def jobs() -> dict[str, list[str]]:
    python = needs.python_with_numpy()
    two = ["sh", "-c", TWO, python or sys.executable]
    return {
        **({"two with 500 MB": [*two, LARGE]} if python else {}),
        "two that read files": [*two, READER],
        "two that start children": [*two, STARTER],
        "a pipeline": ["sh", "-c",
                       "seq 6000000 | sed s/7/8/ | sort -n -S 64M | tail -1"]}


def seconds(words, env, cpus):
    begin = time.monotonic()
    subprocess.run([str(word) for word in words], env=env, check=True,
                   stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                   preexec_fn=lambda: os.sched_setaffinity(0, cpus))
    return time.monotonic() - begin


def measure(bench):
    both = {bench.home_cpu, bench.away_cpu}
    ssictl = str(bench.bin / "ssictl")
    for delay in MICROSECONDS:
        folder = bench.folder / f"way{delay}"
        folder.mkdir(mode=0o700)
        env = dict(bench.env, SSI_RUNTIME_DIR=str(folder),
                   SSI_DELAY=str(delay))
        subprocess.run([ssictl, "local", "up", "-n", "2",
                        *bench.separate], env=env, check=True,
                       stdout=subprocess.DEVNULL)
        try:
            for job, words in jobs().items():
                name = f"{job}, {delay / 1000:g} ms"
                for way, found in bench.in_turns({
                        "alone": lambda: seconds(words, env, {bench.home_cpu}),
                        "ours": lambda: seconds(bench.ssirun(*words), env,
                                                both)},
                        max(3, bench.args.rounds // 3)):
                    bench.sample(f"{name}: {way}", found)
                alone = bench.median(f"{name}: alone")
                bench.row(name, bench.median(f"{name}: ours"), alone, "s",
                          f"<= {LIMIT} x alone", LIMIT * alone, "CMD alone")
        finally:
            subprocess.run([ssictl, "local", "down"], env=env,
                           stdout=subprocess.DEVNULL)
