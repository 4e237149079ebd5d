"""Jobs that gain little from migration: balancing must not slow them."""
import sys

import needs
from harness import Bench

MICROSECONDS = (100, 5000)  # one way (src/proto/slow_link.h)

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
        **({"Two processes of 500 MB": [*two, LARGE]} if python else {}),
        "Two that read files": [*two, READER],
        "Two that start children": [*two, STARTER],
        "A pipeline": ["sh", "-c",
                       "seq 6000000 | sed s/7/8/ | sort -n -S 64M | tail -1"]}


def measure(bench: Bench) -> None:
    for delay in MICROSECONDS:
        with bench.cluster(*bench.one_cpu_each, SSI_DELAY=str(delay)) as cluster:
            for what, job in jobs().items():
                bench.compare(f"{what}, {delay / 1000:g} ms",
                              lambda: cluster.seconds(["ssirun", *job]), "s", "alone",
                              lambda: cluster.seconds(job, bench.home_cpu), 1.1,
                              max(3, bench.long_rounds))
