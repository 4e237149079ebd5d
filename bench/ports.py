"""Connections through `ssirun --port`, beside `ssh -L` to the same server."""
import functools
import os
import pathlib
import shutil

import metered_hosts
from harness import Bench, Row
from metered_hosts import Hosts

OURS, SSH, SERVER = 7001, 7002, 7003
JOB = "python3 -S ports_job.py"
# Row, client, unit.
ROWS = (("A request on an open connection", "requests", "µs"),
        ("A request on a new connection", "connections", "µs"),
        ("Time for a gigabyte", "download", "s"))


def run_client(hosts: Hosts, kind: str, port: int) -> float:
    hosts.run(f"{JOB} {kind} {port} >figure")
    return float(hosts.path("/srv/figure").read_text())


def measure(bench: Bench) -> None:
    cgroup = metered_hosts.own_cgroup()
    if os.geteuid() != 0 or cgroup is None:
        bench.skip("ports", "root and cgroup2")
        return
    hosts = Hosts(bench.build, cgroup)
    try:
        hosts.up()
        hosts.script("cable", "all", "rate=0", "delay=0")
        shutil.copy(pathlib.Path(__file__).with_name("ports_job.py"), hosts.path("/srv"))
        hosts.run("ssictl up b --ssid owner=share")
        hosts.run(f"setsid -f ssirun --direct --port {OURS}:{SERVER} {JOB} serve {SERVER}")
        hosts.run(f"ssh -f -N -L {SSH}:127.0.0.1:{SERVER} b")
        metered_hosts.wait_until("the server listens", hosts.path("/srv/ready").exists)
        for what, kind, unit in ROWS:
            client = functools.partial(run_client, hosts, kind)
            found = bench.in_turns(what, {"ssi": functools.partial(client, OURS),
                                          "ssh": functools.partial(client, SSH)})
            bench.add(Row(what, found["ssi"], unit, "`ssh -L`", found["ssh"], 1))
    finally:
        hosts.down()
