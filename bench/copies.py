"""Copies of a tree below `ssictl mount`, on the node that has it, beside native ones there."""
import io
import os
import random
import shutil
import tarfile

from harness import Bench
from metered_hosts import Hosts, hosts_with_mount, own_cgroup

FILES = {"cp -a": 10_000, "rsync -a": 1000}
MOUNT = "/tmp/mfs/b"


def write_archive(path: os.PathLike[str], files: int) -> None:
    sizes = random.Random(1)
    with tarfile.open(path, "w") as archive:
        for number in range(files):
            member = tarfile.TarInfo(f"tree/{number // 50}/{number}")
            member.size = sizes.randrange(500, 16_000)
            archive.addfile(member, io.BytesIO(os.urandom(member.size)))


def cpu_milliseconds(hosts: Hosts, command: str, host: str) -> float:
    """Of all machines."""
    before = hosts.cost()
    hosts.run(command, host)
    cost = hosts.cost().per_task(before, 1)
    hosts.run("diff -r /tmp/tree /tmp/copy && rm -r /tmp/copy", "b")
    return cost.home_ms + cost.workers_ms


def measure_on(bench: Bench, hosts: Hosts) -> None:
    for tool, files in FILES.items():
        write_archive(hosts.path("/srv/tree.tar"), files)
        hosts.run("rm -rf /tmp/tree && tar -xf tree.tar -C /tmp", "b")
        bench.compare(
            f"`{tool}` of {files:,} files: CPU time",
            lambda: cpu_milliseconds(
                hosts, f"ssirun --on b {tool} {MOUNT}/tmp/tree/ {MOUNT}/tmp/copy", "a"),
            "ms", "native on b",
            lambda: cpu_milliseconds(hosts, f"{tool} /tmp/tree/ /tmp/copy", "b"), 4)


def measure(bench: Bench) -> None:
    cgroup = own_cgroup()
    if os.geteuid() != 0 or cgroup is None or not shutil.which("rsync"):
        bench.skip("copies", "root, cgroups of version 2 and rsync")
        return
    with hosts_with_mount(bench.build, cgroup) as hosts:
        measure_on(bench, hosts)
