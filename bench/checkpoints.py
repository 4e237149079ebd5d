"""How long a job stands still for a checkpoint, against `criu dump` by hand of
the same process, and what checkpoints every 10 s cost it."""
import os
import pathlib
import shutil
import signal
import subprocess

SIZES = (64, 256, 1024)
STILL = 0.25
SECONDS = 30  # that the job works which is saved every 10
CHANGED = (64, 1024)  # MB that it changes all the time


def criu(bench):
    found = subprocess.run([str(bench.bin / "ssictl"), "get-criu", "--where"],
                           stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    return found.stdout.decode().strip()


def descendants(pid):
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        for child in (thread / "children").read_text().split():
            yield int(child)
            yield from descendants(child)


def is_resident(pid):
    return pathlib.Path(f"/proc/{pid}/comm").read_text() == "resident\n"


class Node:
    """One node that has all CPUs, as those that people have."""

    def __init__(self, bench, name="saving"):
        self.bin, self.guest = bench.bin, bench.guest
        self.folder = bench.folder / name
        self.folder.mkdir(mode=0o700)
        self.checkpoints = self.folder / "checkpoints"
        # All files there would be the job's.
        self.work = self.folder / "work"
        self.work.mkdir()
        self.env = dict(bench.env, SSI_RUNTIME_DIR=str(self.folder))

    def __enter__(self):
        self.output("ssictl", "local", "up", "-n", "1", "--no-balance")
        return self

    def __exit__(self, *_):
        self.output("ssictl", "local", "down")

    def words(self, program, *words):
        return [str(word) for word in (self.bin / program, *words)]

    def output(self, program, *words):
        return subprocess.run(self.words(program, *words), env=self.env,
                              cwd=self.work, check=True,
                              stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE).stdout.decode()


class Job:
    """bench/resident, which tells how long it did not run."""

    def __init__(self, node, megabytes):
        self.node = node
        self.process = subprocess.Popen(
            node.words("ssirun", "--checkpoint", node.checkpoints, "--every",
                       "0", node.guest("resident"), megabytes),
            env=node.env, cwd=node.work, stdin=subprocess.DEVNULL,
            # Not ours, which may be a file that criu by hand cannot save.
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.inside = int(float(self.process.stdout.readline()))
        self.pid = next(filter(is_resident, descendants(self.process.pid)))

    def still(self, work):
        """Milliseconds, while `work` is done."""
        os.kill(self.pid, signal.SIGUSR1)
        self.process.stdout.readline()
        work()
        os.kill(self.pid, signal.SIGUSR1)
        return float(self.process.stdout.readline())

    def save(self):
        self.node.output("ssictl", "checkpoint", self.process.pid)

    def dump(self, program):
        images = self.node.folder / "images"
        images.mkdir()
        subprocess.run(
            ["nsenter", "-t", str(self.pid), "-U", "-m", "-p",
             "--preserve-credentials", program, "dump", "-t", str(self.inside),
             "-D", str(images), "-R", "--unprivileged", "--file-locks",
             "-o", "log"], check=True, stderr=subprocess.DEVNULL)
        shutil.rmtree(images)

    def end(self):
        os.kill(self.pid, signal.SIGTERM)
        self.process.wait(timeout=120)
        shutil.rmtree(self.node.checkpoints)


def measure_still(bench, node, program):
    for size in SIZES:
        job = Job(node, size)
        try:
            for way, found in bench.in_turns({
                    "ours": lambda: job.still(job.save),
                    "criu": lambda: job.still(lambda: job.dump(program))},
                    max(3, bench.args.rounds // 2)):
                bench.sample(f"save {size}: {way}", found)
        finally:
            job.end()
        by_hand = bench.median(f"save {size}: criu")
        bench.row(f"{size} MB saved, stands still",
                  bench.median(f"save {size}: ours"), by_hand, "ms",
                  f"<= {STILL} x criu dump", STILL * by_hand, "criu dump")


def measure_cost(bench, node, changed):
    """Of a job of 1 GB that changes so many megabytes all the time."""
    def seconds(every):
        try:
            return float(node.output(
                "ssirun", "--checkpoint", node.checkpoints, "--every", every,
                node.guest("rewrite"), 1024, changed, SECONDS))
        finally:
            shutil.rmtree(node.checkpoints, ignore_errors=True)

    for way, found in bench.in_turns({"never": lambda: seconds("0"),
                                      "10 s": lambda: seconds("10s")}, 2):
        bench.sample(f"{changed} MB change: {way}", found)
    never = bench.median(f"{changed} MB change: never")
    bench.row(f"saved every 10 s, 1 GB, {changed} MB change",
              bench.median(f"{changed} MB change: 10 s"), never, "s",
              "-", None, "never saved")


def measure(bench):
    program = criu(bench)
    if not program:
        bench.note("no criu (scripts/get-criu): checkpoints not measured")
        return
    with Node(bench) as node:
        if os.geteuid() == 0:
            measure_still(bench, node, program)
        else:
            bench.note("criu by hand needs root: how long a job stands still "
                       "for a checkpoint is not measured")
        for changed in CHANGED:
            measure_cost(bench, node, changed)
