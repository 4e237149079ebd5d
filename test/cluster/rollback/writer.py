"""Steers one instance of test/guests/file_changes, across restarts."""
import os
import re
import select
import shutil
import subprocess

import processes


class Writer:
    def __init__(self, seed, owner, link, options):
        self.link = link
        self.name = f"{owner}{seed}"  # in /proc/PID/comm
        self.command = [shutil.which("file_changes") or "file_changes",
                        str(seed), owner, str(link), *options]
        self.limit = 0
        self.step = 0
        self.lines = []  # standard error of all runs
        self.messages = ""  # of ssirun, in this run
        self.partial = b""
        self.runs = []

    @property
    def process(self):
        return self.runs[-1]

    def start(self, command, directory, stdout, **environment):
        self.step, self.messages, self.partial = 0, "", b""
        self.runs.append(subprocess.Popen(
            command, cwd=directory, env=os.environ | environment,
            stdin=subprocess.DEVNULL, stdout=stdout, stderr=subprocess.PIPE))

    def allow(self, steps, then_exit=False):
        self.limit += steps
        os.symlink(f"{self.limit}{'.' * then_exit}", f"{self.link}.new")
        os.replace(f"{self.link}.new", self.link)

    def reaches(self, step):
        """Reads the trace up to `step`. Returns False if it ends before."""
        while self.step < step:
            fd = self.process.stderr.fileno()
            if not select.select([fd], [], [], processes.TIMEOUT)[0]:
                raise processes.Failure(f"{self.name} hangs after {self.step}")
            data = os.read(fd, 1 << 16)
            if not data:
                self.process.wait(processes.TIMEOUT)
                return False
            *lines, self.partial = (self.partial + data).split(b"\n")
            for line in (raw.decode(errors="replace") for raw in lines):
                self.lines.append(line)
                if match := re.match(r"step (\d+) ", line):
                    self.step = int(match[1])
                elif not line.startswith("child "):
                    self.messages += line + "\n"
        return True

    def failure(self):
        return processes.Failure(
            f"{self.name} exited with {self.process.returncode} after step "
            f"{self.step}: {self.messages}")

    def wait_for(self, step=None):
        if not self.reaches(step or self.limit):
            raise self.failure()

    def drain(self):
        self.reaches(float("inf"))

    def finish(self, steps):
        self.allow(steps, then_exit=True)
        self.drain()
        if self.process.returncode != 0 or self.step != self.limit:
            raise self.failure()

    def close(self):
        for process in self.runs:
            processes.kill(process, everything=True)
            process.stderr.close()

    def divergence(self, native):
        """Describes the first step whose results differ from `native`."""
        steps = {line.split()[1]: line for line in native.lines}
        for line in self.lines:
            if line.startswith("step ") and line != steps.get(line.split()[1]):
                return [f"{self.name}: {line}",
                        f"native: {steps.get(line.split()[1])}"]
        return []
