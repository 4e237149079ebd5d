"""Real builds under `ssirun --wide make`, on two machines of one CPU each."""
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import time

import metered_hosts
from harness import Bench, Row
from metered_hosts import HOME, WORKERS, Hosts

ROOT = pathlib.Path(__file__).resolve().parent.parent
USER = "/home/user"  # no other host sees it
OWN_MAKEFILE = """
VPATH = /srv/src/base /srv/src/balancer
CXXFLAGS = -std=c++23 -O1 -I/srv/src
CPPFLAGS = -DBOOST_ASIO_SEPARATE_COMPILATION -DSPDLOG_COMPILED_LIB -DSPDLOG_FMT_EXTERNAL
all: $(notdir $(patsubst %.cc,%.o,$(wildcard $(addsuffix /*.cc,$(VPATH)))))
"""


def compare(bench: Bench, hosts: Hosts, what: str, make: str, objects: str) -> None:
    """Compiles `objects` in the current directory. Each run must give the same ones."""
    sums = set()

    def seconds(prefix: str) -> float:
        hosts.run(f"rm -f {objects}")
        begin = time.monotonic()
        hosts.run(f"taskset -c {bench.home_cpu} {prefix} {make}")
        elapsed = time.monotonic() - begin
        hosts.run(f"cksum {objects} >~/sums")
        sums.add(hosts.path(f"{USER}/sums").read_text())
        return elapsed

    found = bench.in_turns(what, {"ssi": lambda: seconds("ssirun --stats ~/stats --wide"),
                                  "native": lambda: seconds("")}, bench.long_rounds)
    if len(sums) != 1:
        raise ValueError(f"{what}: the objects are not the native ones")
    bench.add(Row(f"{len(sums.pop().splitlines())} {what}", found["ssi"], "s", "one node",
                  found["native"]))
    processes = json.loads(hosts.path(f"{USER}/stats").read_text())["processes"]
    bench.add(Row("The same: CPU time away",
                  sum(used["user"] + used["system"] for process in processes
                      for used in process["cpu"] if used["node"] != HOME), "s"))


def measure_own_sources(bench: Bench, hosts: Hosts) -> None:
    shutil.copytree(ROOT / "src", hosts.path("/srv/src"))
    hosts.path("/srv/Makefile").write_text(OWN_MAKEFILE)
    hosts.run("mkdir ~/own && cd ~/own")
    compare(bench, hosts, "C++ files of ssi", "make -f /srv/Makefile", "*.o")


def measure_criu(bench: Bench, hosts: Hosts) -> None:
    with tempfile.TemporaryDirectory() as directory:
        subprocess.run([ROOT / "scripts/get-criu", "--source", directory], check=True)
        archive, = pathlib.Path(directory).iterdir()
        hosts.path("/srv/criu.tar").write_bytes(archive.read_bytes())
    make = "make NO_GNUTLS=1 WERROR=0 criu"
    hosts.run("mkdir ~/criu && cd ~/criu && tar -xf /srv/criu.tar --strip-components=1 && "
              f"export SOURCE_DATE_EPOCH=1 && {make} -j2")
    compare(bench, hosts, "C files of CRIU", make, "$(ls criu/*.o | grep -v built-in)")


def measure(bench: Bench) -> None:
    cgroup = metered_hosts.own_cgroup()
    if os.geteuid() != 0 or cgroup is None:
        bench.skip("builds", "root and cgroup2")
        return
    hosts = Hosts(bench.build, cgroup)
    try:
        hosts.up()
        hosts.run(f"ssictl init && ssid --cpus {bench.home_cpu} --owner share && "
                  f"ssictl up {WORKERS[0]} --ssid 'cpus={bench.away_cpu} owner=share'")
        measure_own_sources(bench, hosts)
        measure_criu(bench, hosts)
    finally:
        hosts.down()
