"""Drives resident.cc, a program that reports its own downtime."""
import contextlib
import pathlib
import signal
import subprocess
from collections.abc import Callable, Iterator

from harness import Cluster, Command


def descendants(pid: int) -> Iterator[int]:
    for children in pathlib.Path(f"/proc/{pid}/task").glob("*/children"):
        for child in map(int, children.read_text().split()):
            yield child
            yield from descendants(child)


class Resident:
    def __init__(self, cluster: Cluster, process: "subprocess.Popen[bytes]") -> None:
        self.cluster, self.process = cluster, process
        self.pid_in_job = int(self.read_number())

    def read_number(self) -> float:
        assert self.process.stdout
        return float(self.process.stdout.readline())

    def downtime_during(self, work: Callable[[], object]) -> float:
        """Returns the longest pause, in milliseconds."""
        self.process.send_signal(signal.SIGUSR1)
        self.read_number()
        work()
        self.process.send_signal(signal.SIGUSR1)
        return self.read_number()

    def downtime_of(self, verb: str, *words: str) -> float:
        return self.downtime_during(
            lambda: self.cluster.output(["ssictl", verb, self.process.pid, *words]))

    def dump(self, criu: str, images: str) -> None:
        """Runs `criu dump` by hand, and leaves the program running."""
        pid = next(pid for pid in descendants(self.process.pid)
                   if pathlib.Path(f"/proc/{pid}/comm").read_text() == "resident\n")
        subprocess.run(
            ["nsenter", "-t", str(pid), "-U", "-m", "-p", "--preserve-credentials", criu,
             "dump", "-t", str(self.pid_in_job), "-D", images, "-R", "--unprivileged",
             "--file-locks", "-o", "log"], check=True, stderr=subprocess.DEVNULL)


@contextlib.contextmanager
def running(cluster: Cluster, options: Command, *arguments: int) -> Iterator[Resident]:
    # Our own standard error may be a file that a plain criu cannot save.
    with cluster.start(["ssirun", *options, cluster.build / "bench/resident", *arguments],
                       stderr=subprocess.STDOUT) as process:
        try:
            yield Resident(cluster, process)
        finally:
            process.terminate()
            process.communicate(timeout=120)
    if process.returncode != 0 and "--checkpoint" not in options:
        raise ValueError("the program's memory has changed")
