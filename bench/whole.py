"""How long a job stands still when all of it moves to another node, against
`criu dump`, a copy and `criu restore` by hand of the same process; and what
a space of its own costs a job at its start."""
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time

from checkpoints import Node, criu, descendants, is_resident

SIZES = (64, 256, 1024)


class TwoNodes(Node):
    def __enter__(self):
        self.output("ssictl", "local", "up", "-n", "2", "--no-balance",
                    "--shared", self.folder)
        return self


class Job:
    """bench/resident, which tells how long it did not run, wherever it is."""

    def __init__(self, node, megabytes):
        self.node = node
        self.process = subprocess.Popen(
            node.words("ssirun", "--engine", "criu", node.guest("resident"),
                       megabytes),
            env=node.env, cwd=node.work, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE)
        self.inside = int(float(self.process.stdout.readline()))

    def tell(self):
        """The longest time that it did not run since the last question."""
        self.process.send_signal(signal.SIGUSR1)
        return float(self.process.stdout.readline())

    def move(self):
        """Milliseconds on the way there; it is at home again then."""
        self.tell()
        self.node.output("ssictl", "migrate", self.process.pid, "n2")
        still = self.tell()
        self.node.output("ssictl", "migrate", self.process.pid, "n1")
        return still

    def by_hand(self, program):
        """Milliseconds, all images and the copy of them in memory."""
        pid = next(filter(is_resident, descendants(self.process.pid)))
        images = pathlib.Path(tempfile.mkdtemp(dir="/dev/shm"))
        (images / "here").mkdir()
        begun = time.monotonic()
        subprocess.run(
            ["nsenter", "-t", str(pid), "-U", "-m", "-p",
             "--preserve-credentials", program, "dump", "-t", str(self.inside),
             "-D", str(images / "here"), "-R", "--unprivileged",
             "--file-locks", "-o", "log"],
            check=True, stderr=subprocess.DEVNULL)
        shutil.copytree(images / "here", images / "there")
        # The numbers of criu itself must not be those of the job. Its space
        # ends with the shell.
        subprocess.run(
            ["unshare", "-U", "-r", "-m", "-p", "-f", "--mount-proc", "sh",
             "-c", "echo 1000 >/proc/sys/kernel/ns_last_pid; "
             '"$0" restore -D "$1" --unprivileged -d -o log',
             program, str(images / "there")],
            check=True, stderr=subprocess.DEVNULL)
        spent = time.monotonic() - begun
        shutil.rmtree(images)
        return spent * 1e3

    def end(self):
        self.process.terminate()
        if self.process.wait(timeout=120) != 0:
            raise RuntimeError("its memory is not what it was")


def measure_still(bench, node, program):
    for size in SIZES:
        job = Job(node, size)
        try:
            for way, found in bench.in_turns({
                    "ours": job.move,
                    "criu": lambda: job.by_hand(program)},
                    max(3, bench.args.rounds // 2)):
                bench.sample(f"whole {size}: {way}", found)
        finally:
            job.end()
        by_hand = bench.median(f"whole {size}: criu")
        bench.row(f"{size} MB moved whole, stands still",
                  bench.median(f"whole {size}: ours"), by_hand, "ms",
                  "-", None,
                  "criu dump, copy, restore")


def measure_start(bench, node):
    def run(*options):
        begun = time.monotonic()
        node.output("ssirun", *options, "true")
        return (time.monotonic() - begun) * 1e3

    for way, found in bench.in_turns({
            "criu": lambda: run("--engine", "criu"), "home": run},
            4 * max(3, bench.args.rounds)):
        bench.sample(f"true: {way}", found)
    home = bench.median("true: home")
    bench.row("ssirun --engine criu true", bench.median("true: criu"), home,
              "ms", "-", None, "ssirun true")


def measure(bench):
    program = criu(bench)
    if not program:
        bench.note("no criu (scripts/get-criu): whole jobs not measured")
        return
    with TwoNodes(bench, "whole") as node:
        measure_start(bench, node)
        if os.geteuid() == 0:
            measure_still(bench, node, program)
        else:
            bench.note("criu by hand needs root: how long a whole job stands "
                       "still is not measured")
