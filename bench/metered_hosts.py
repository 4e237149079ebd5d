"""Three machines of scripts/hosts, each in a cgroup that counts its CPU time."""
import contextlib
import dataclasses
import os
import pathlib
import subprocess
import time
from collections.abc import Callable, Iterator

SCRIPT = pathlib.Path(__file__).resolve().parent.parent / "scripts" / "hosts"
HOME, WORKERS = "a", ("b", "c")
ADDRESSES = {"a": "10.77.0.1", "b": "10.77.0.2", "c": "10.77.0.3"}


@dataclasses.dataclass(frozen=True)
class Cost:
    home_ms: float
    workers_ms: float
    home_kb: float  # through its network interface

    def per_task(self, before: "Cost", tasks: int) -> "Cost":
        return Cost(*((new - old) / tasks for new, old in zip(
            dataclasses.astuple(self), dataclasses.astuple(before))))


def wait_until(what: str, holds: Callable[[], bool], pause: float = 0.1) -> None:
    deadline = time.monotonic() + 60
    while not holds():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waiting until {what}")
        time.sleep(pause)


def own_cgroup() -> pathlib.Path | None:
    """Returns None unless cgroups of version 2 can be created below it."""
    mounts = subprocess.getoutput("findmnt -nt cgroup2 -o TARGET").split()
    own = pathlib.Path("/proc/self/cgroup").read_text().rpartition("0::")[2]
    if not mounts or not os.access(mounts[0] + own.strip(), os.W_OK):
        return None
    return pathlib.Path(mounts[0] + own.strip())


def ask(server: "subprocess.Popen[str]", line: str) -> None:
    """Sends a line to a process that answers with an exit status."""
    assert server.stdin and server.stdout
    print(line, file=server.stdin, flush=True)
    if (status := server.stdout.readline().strip()) != "0":
        raise ValueError(f"`{line}` failed with status {status or 'unknown'}")


class Hosts:
    def __init__(self, build: pathlib.Path, cgroup: pathlib.Path) -> None:
        name = f"bench-{os.getpid()}"
        self.env = dict(os.environ, HOSTS_NAME=name, SSI_BUILD=str(build),
                        HOSTS_OWNER=str(os.getpid()))
        self.groups = {host: cgroup / f"{name}-{host}" for host in ADDRESSES}
        self.children: list[subprocess.Popen[str]] = []
        self.shells: dict[str, subprocess.Popen[str]] = {}
        self.pids: dict[str, str] = {}
        self.memory_group: pathlib.Path | None = None  # of version 1

    def script(self, *words: str) -> str:
        return subprocess.check_output([str(SCRIPT), *words], env=self.env,
                                       text=True).strip()

    def up(self) -> None:
        self.script("up", *ADDRESSES)
        for host, group in self.groups.items():
            group.mkdir()
            self.pids[host] = self.script("pid", host)
            for pid in subprocess.check_output(
                    ["pgrep", "--ns", self.pids[host], "--nslist", "ipc"]).split():
                with contextlib.suppress(ProcessLookupError):
                    (group / "cgroup.procs").write_bytes(pid)
            # It stays, so that entering the host is not counted.
            self.shells[host] = self.start(host, "bash")

    def down(self) -> None:
        self.script("down")
        for child in self.children:
            child.wait()
        for host, group in self.groups.items():
            if group.exists():
                wait_until(f"{host} is off", lambda: not self.processes(host))
                group.rmdir()
        if self.memory_group:
            self.memory_group.rmdir()

    def limit_home_memory(self, size: int) -> bool:
        """Allows no swap either. Returns False without a memory controller."""
        group = self.groups[HOME]
        if (group / "memory.max").exists():
            (group / "memory.max").write_text(str(size))
            if (group / "memory.swap.max").exists():
                (group / "memory.swap.max").write_text("0")
            return True
        own = pathlib.Path("/proc/self/cgroup").read_text().partition(":memory:")[2]
        if not own:
            return False
        group = pathlib.Path("/sys/fs/cgroup/memory" + own.splitlines()[0], group.name)
        group.mkdir()
        self.memory_group = group
        (group / "memory.limit_in_bytes").write_text(str(size))
        (group / "memory.swappiness").write_text("0")
        for pid in self.processes(HOME):
            with contextlib.suppress(ProcessLookupError):
                (group / "cgroup.procs").write_text(pid)
        return True

    def start(self, host: str, command: str) -> "subprocess.Popen[str]":
        self.children.append(subprocess.Popen(
            [str(SCRIPT), "on", host, "env", "-C", "/srv",
             "OPENBLAS_NUM_THREADS=1", "bash", "-c", command],
            env=self.env, text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, preexec_fn=lambda:
            (self.groups[host] / "cgroup.procs").write_text("0")))
        return self.children[-1]

    def run(self, command: str, host: str = HOME) -> None:
        """Runs it in /srv, and shows its messages only if it fails."""
        ask(self.shells[host], f"{{ {command}; }} </dev/null &>~/log; "
            "status=$?; ((status == 0)) || tail ~/log >&2; echo $status")

    def path(self, name: str, host: str = HOME) -> pathlib.Path:
        return pathlib.Path(f"/proc/{self.pids[host]}/root{name}")

    def cost(self) -> Cost:
        def cpu_ms(host: str) -> float:
            words = (self.groups[host] / "cpu.stat").read_text().split()
            return int(words[words.index("usage_usec") + 1]) / 1e3
        devices = pathlib.Path(f"/proc/{self.pids[HOME]}/net/dev").read_text()
        counts = devices.partition("eth0:")[2].split()
        return Cost(cpu_ms(HOME), sum(map(cpu_ms, WORKERS)),
                    (int(counts[0]) + int(counts[8])) / 1e3)

    def processes(self, host: str) -> list[str]:
        return (self.groups[host] / "cgroup.procs").read_text().split()

    def statuses(self, host: str) -> Iterator[dict[str, str]]:
        """Yields the fields of /proc/PID/status for each process."""
        for pid in self.processes(host):
            with contextlib.suppress(OSError):
                text = pathlib.Path(f"/proc/{pid}/status").read_text()
                yield dict(line.partition(":\t")[::2]
                           for line in text.splitlines())

    def count(self, name: str) -> int:
        """Counts the workers' processes with this name."""
        found = 0
        for pid in (pid for host in WORKERS for pid in self.processes(host)):
            with contextlib.suppress(OSError), open(f"/proc/{pid}/comm") as comm:
                found += comm.read().strip() == name
        return found


@contextlib.contextmanager
def hosts_with_mount(build: pathlib.Path, cgroup: pathlib.Path) -> Iterator[Hosts]:
    """Home has the files of b in /tmp/mfs/b."""
    hosts = Hosts(build, cgroup)
    try:
        hosts.up()
        hosts.run("ssictl up b && mkdir /tmp/mfs && ssictl mount /tmp/mfs")
        yield hosts
    finally:
        hosts.down()
