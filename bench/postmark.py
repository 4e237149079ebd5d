"""Postmark on another node's files under `ssictl mount`, beside its native run on that node."""
import json
import os
import re
import shutil
import time
from typing import Any

from harness import Bench, Row
from metered_hosts import Hosts, hosts_with_mount, own_cgroup

BLOCKS = (64, 512, 1024, 2048, 4096, 8192, 16384)  # those of MOSIX's table
JUDGED_BLOCKS = (4096, 16384)
SECONDS, LONG_SECONDS = 6, 20  # of a native run
DATA = "/tmp/postmark"  # on b
UNITS = {"bytes": 1, "kilobytes": 1 << 10, "megabytes": 1 << 20}


class Postmark:
    """Runs with the same block size and number of transactions."""

    def __init__(self, hosts: Hosts, block: int, seconds: float) -> None:
        self.hosts = hosts
        self.block = block
        self.transactions = 20_000
        self.transactions = int(self.transactions * seconds / self.native())
        self.link_shares: list[float] = []
        self.moves: list[int] = []

    def run(self, host: str, location: str, launcher: str) -> float:
        self.hosts.path("/srv/commands").write_text(
            f"set location {location}\nset transactions {self.transactions}\n"
            f"set read {self.block}\nset write {self.block}\nset buffering false\nrun\nquit\n")
        begin = time.monotonic()
        self.hosts.run(f"{launcher} postmark commands >/srv/report 2>&1", host)
        return time.monotonic() - begin

    def report(self) -> list[tuple[str, str]]:
        """Returns the counts of files and bytes, without the rates."""
        return re.findall(r"^\s+([\d.]+) (?!seconds)(\w+)[\w ]*\(", self.hosts.path("/srv/report").read_text(), re.M)

    def native(self) -> float:
        seconds = self.run("b", DATA, "")
        self.expected = self.report()
        return seconds

    def mounted(self, options: str) -> float:
        before = self.hosts.cost().home_kb
        seconds = self.run("a", f"/tmp/mfs/b{DATA}", f"ssirun --stats /srv/stats {options}")
        if self.report() != self.expected:
            raise ValueError(f"Postmark reports {self.report()}, but natively {self.expected}")
        moved = sum(float(number) * UNITS.get(unit, 0) for number, unit in self.expected)
        self.link_shares.append((self.hosts.cost().home_kb - before) * 1e3 / moved)
        stats: Any = json.loads(self.hosts.path("/srv/stats").read_text())
        self.moves.append(sum(hop["moved"] for hop in stats["processes"][0]["hops"]))
        return seconds


def measure_on(bench: Bench, hosts: Hosts) -> None:
    hosts.run(f"mkdir {DATA}", "b")
    for block in BLOCKS:
        runs = Postmark(hosts, block, SECONDS)
        runs.native()
        is_judged = block in JUDGED_BLOCKS
        size = f"{block} B" if block < 1024 else f"{block >> 10} KB"
        bench.compare(f"{size} blocks, `ssirun --on b`", lambda: runs.mounted("--on b"), "s",
                      "native on b", runs.native, 1.25 if is_judged else None,
                      None if is_judged else bench.long_rounds)
        if is_judged:
            bench.add(Row(f"{size} blocks: bytes on the link, for each byte read or written",
                          max(runs.link_shares), "", max_value=0.02))
    runs = Postmark(hosts, 4096, LONG_SECONDS)
    runs.native()
    bench.compare("4 KB blocks, plain `ssirun` on a", lambda: runs.mounted(""), "s",
                  "native on b", runs.native, 1.4, bench.long_rounds)
    bench.add(Row("the same: migrations", max(runs.moves), "", max_value=1))


def measure(bench: Bench) -> None:
    cgroup = own_cgroup()
    if os.geteuid() != 0 or cgroup is None or not shutil.which("postmark"):
        bench.skip("Postmark", "root, cgroups of version 2 and the package postmark")
        return
    with hosts_with_mount(bench.build, cgroup) as hosts:
        measure_on(bench, hosts)
