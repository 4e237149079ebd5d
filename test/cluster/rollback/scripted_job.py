"""A shell script that runs as a job with checkpoints, for the cases in cases/.
At `stop N` it waits for the test."""
import contextlib
import fcntl
import hashlib
import os
import pathlib
import shlex
import signal
import stat
import subprocess

import processes
from processes import Failure

# The markers are in __pycache__, which no rollback touches.
SHELL_PRELUDE = """set -e
stop() {
  : >"$MARKERS/at$1"
  until [ -e "$MARKERS/go$1" ]; do sleep 0.02; done
}
"""
PYTHON_PRELUDE = """import os, time
def stop(n):
    open(f"{os.environ['MARKERS']}/at{n}", "w").close()
    while not os.path.exists(f"{os.environ['MARKERS']}/go{n}"):
        time.sleep(0.02)
"""
CASES = []  # (group, name, function, argument)


class Skipped(Exception):
    pass


def case(rows=None):
    """Registers a function, once for each row of a dictionary if it has one."""
    def register(function):
        for row, value in (rows or {"": None}).items():
            CASES.append((function.__module__.split(".")[-1],
                          f"{function.__name__} {row}".strip(), function,
                          [value] if rows else []))
        return function
    return register


def python(program):
    return f"python3 -c {shlex.quote(PYTHON_PRELUDE + program)}"


def check_equal(actual, expected):
    if actual != expected:
        raise Failure(f"got {actual!r}, expected {expected!r}")


def describe(path):
    mode = path.lstat().st_mode
    data = b""
    if stat.S_ISREG(mode):
        data = path.read_bytes()
    return oct(mode), len(data), data[:60], hashlib.sha1(data).hexdigest()


def snapshot(top):
    return {(name, describe(pathlib.Path(directory, name)),
             os.path.relpath(directory, top))
            for directory, below, names in os.walk(top) for name in below + names}


class Job(contextlib.ExitStack):
    """It starts in files/work, beside files/scratch, and prints to files/out."""

    def __init__(self, root, kills_all=False, remote_daemon=None):
        super().__init__()
        self.root, self.kills_all = root, kills_all
        self.remote_daemon = remote_daemon
        self.files, self.saved = root / "files", root / "saved"
        self.work, self.markers = self.files / "work", root / "__pycache__"
        for directory in (self.files, self.markers, root / "tmp"):
            directory.mkdir(parents=True)
        self.environment = dict(os.environ, HOME=str(root), TMPDIR=f"{root}/tmp",
                                MARKERS=str(self.markers),
                                XDG_CACHE_HOME=f"{root}/cache")
        self.script = self.setup = ""
        self.shared_stdout = None
        (root / "said").touch()

    def shell(self, script):
        """Runs another program in the job's directory. Returns its output."""
        self.work.mkdir(exist_ok=True)
        (self.files / "scratch").mkdir(exist_ok=True)
        return subprocess.check_output(
            ["bash", "-c", SHELL_PRELUDE + script], cwd=self.work, text=True,
            env=self.environment, timeout=processes.TIMEOUT)

    def ssirun(self, *words):
        with (open(self.files / "out", "ab") as out,
              open(self.root / "said", "wb") as said):
            self.process = subprocess.Popen(
                ["ssirun", *words], cwd=self.work, env=self.environment,
                stdin=subprocess.DEVNULL, stdout=self.shared_stdout or out,
                stderr=subprocess.PIPE)
            # A restart would truncate a file.
            self.listener = subprocess.Popen("cat", stdin=self.process.stderr,
                                             stdout=said)
        self.callback(processes.kill, self.process, True)

    def start(self, script, *options, setup="", every="0"):
        """Runs it to stop 1, and saves it."""
        self.script, self.setup = script, setup
        self.shell(setup)
        self.ssirun("--checkpoint", self.saved, "--every", every, *options,
                    "bash", "-c", SHELL_PRELUDE + script)
        self.run_to(1)
        processes.await_registration(self.process.pid)
        self.save()

    def crash(self, script, *options, setup=""):
        """Saves it at stop 1, and kills it at stop 2."""
        self.start(script, *options, setup=setup)
        self.run_to(2)
        self.kill()

    def allow(self, stop=10):
        for passed in range(stop):
            (self.markers / f"go{passed}").touch()

    def run_to(self, stop):
        self.allow(stop)
        processes.eventually(lambda: (self.markers / f"at{stop}").exists()
                             or self.process.poll() is not None, f"stop {stop}")
        check_equal(self.process.poll(), None)

    def ssictl(self, command, *words):
        return processes.error_of(
            processes.start_ssictl(command, self.process.pid, *words))

    def save(self):
        check_equal(self.ssictl("checkpoint"), "")

    def kill(self):
        processes.kill(self.process, self.kills_all)
        processes.await_unlocked(self.saved)
        self.wait()
        for marker in self.markers.glob("[ag][to][0-9]"):
            marker.unlink()

    def wait(self):
        self.listener.wait(processes.TIMEOUT)
        return self.process.wait(processes.TIMEOUT)

    def resume(self, options="--rollback"):
        self.ssirun("--restart", self.saved, *options.split())

    @contextlib.contextmanager
    def blocked_restore(self, name):
        """A lease holds CRIU up at a file that the job has open for writing."""
        with open(self.work / name, "rb") as leased:
            fcntl.fcntl(leased, fcntl.F_SETSIG, signal.SIGURG)
            fcntl.fcntl(leased, fcntl.F_SETLEASE, fcntl.F_RDLCK)
            self.resume()
            processes.eventually(
                lambda: fcntl.fcntl(leased, fcntl.F_GETLEASE) == fcntl.F_UNLCK,
                "CRIU to open the file")
            yield

    def finish(self, options="--rollback"):
        self.allow()
        self.resume(options)
        check_equal(self.wait(), 0)

    def is_refused(self, *words, options="--rollback"):
        """A refusal must have `words` and change nothing. Else the job ends."""
        before = snapshot(self.files)
        self.allow()
        self.resume(options)
        if self.wait() == 0:
            return False
        check_equal(self.wait(), 125)
        self.check_said("--as-is", *words)
        check_equal(snapshot(self.files) ^ before, set())
        return True

    def check_refused(self, *words, options="--rollback"):
        if not self.is_refused(*words, options=options):
            raise Failure("the restart was not refused")

    def said(self):
        return (self.root / "said").read_text(errors="replace")

    def check_said(self, *words):
        for word in words:
            processes.eventually(lambda word=word: word in self.said(), repr(word))

    def check_native(self):
        native = Job(self.root / "native")
        native.allow()
        native.shell(self.setup)
        native.shell("exec >>../out\n" + self.script)
        ours, theirs = snapshot(self.files), snapshot(native.files)
        check_equal(ours - theirs, theirs - ours)

    def check_exact(self, options="--rollback"):
        self.finish(options)
        self.check_native()

    def check_exact_from_first(self):
        """Restarts from the first checkpoint, though there are later ones."""
        self.allow()
        self.ssirun("--restart", self.saved / "1", "--rollback")
        check_equal(self.wait(), 0)
        self.check_native()

    def segments(self):
        return sorted(self.saved.glob("ssi-undo/[0-9]*"), key=lambda p: int(p.name))

    def mount(self, point):
        """Returns the file whose existence makes writes fail; see coarse_fs.py."""
        if not os.access("/dev/fuse", os.W_OK) or subprocess.call(
                ["sh", "-c", "/usr/bin/python3 -c 'import fusepy' 2>/dev/null"]):
            raise Skipped("needs /dev/fuse and python3-fusepy")
        point.mkdir(exist_ok=True)
        (self.root / "disk").mkdir()
        server = subprocess.Popen([
            "/usr/bin/python3", pathlib.Path(__file__).with_name("coarse_fs.py"),
            self.root / "disk", point, self.root / "fault"])
        self.callback(processes.kill, server, True)
        self.callback(subprocess.call, ["fusermount3", "-uz", point])
        processes.eventually(point.is_mount, "the mount")
        return self.root / "fault"
