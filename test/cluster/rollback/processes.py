"""The cluster and the processes of the rollback tests, observed through /proc."""
import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile
import time

KEEP = "SSI_ROLLBACK_KEEP" in os.environ
TIMEOUT = float(os.environ.get("SSI_ROLLBACK_TIMEOUT", 30))


class Failure(Exception):
    pass


def eventually(condition, what):
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"timed out waiting for {what}")
        time.sleep(0.005)


def start_ssictl(*words):
    return subprocess.Popen(["ssictl", *map(str, words)], errors="replace",
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT)


def error_of(request):
    """Waits for ssictl. Returns its message if it failed."""
    try:
        output = request.communicate(timeout=TIMEOUT)[0]
    finally:
        request.kill()
    return f"{request.args}: {output}" if request.returncode else ""


def await_registration(pid):
    eventually(lambda: not error_of(start_ssictl("where", pid)),
               "the node to know the job")


def remove_tree(path):
    subprocess.run(["sh", "-c", 'chmod -R u+rwX "$0"; rm -rf "$0"', path],
                   check=True)


@contextlib.contextmanager
def local_cluster(keep=False):
    """Yields a directory, of which n2 sees shared/, and the pid of n2."""
    top = pathlib.Path(tempfile.mkdtemp(prefix="rollback-"))
    for name in ("shared", "private", "tmp"):
        (top / name).mkdir()
    os.environ.update(SSI_RUNTIME_DIR=f"{top}/run", TMPDIR=f"{top}/tmp",
                      XDG_STATE_HOME=f"{top}/state")
    try:
        nodes = subprocess.check_output(
            ["ssictl", "local", "up", "-n", "2", "--no-balance", "--shared",
             f"{top}/shared"], text=True)
        yield top, int(nodes.splitlines()[1].split()[3])
    finally:
        error_of(start_ssictl("local", "down"))
        if not keep:
            remove_tree(top)


def read_proc(path):
    try:
        return pathlib.Path("/proc", path).read_text(errors="replace")
    except (FileNotFoundError, ProcessLookupError):
        return ""


def descendants(pid):
    found = []
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            for child in read_proc(f"{pid}/task/{thread}/children").split():
                found += [int(child), *descendants(child)]
    return found


def named(name, below):
    return [pid for pid in descendants(below)
            if read_proc(f"{pid}/comm") == name + "\n"]


def kill(process, everything, remote=()):
    """Kills `process`, or all below it too, and waits until they have ended."""
    if process.poll() is not None:
        return
    others = [*descendants(process.pid), *remote]
    process.kill()
    for pid in others if everything else ():
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    process.wait()
    eventually(lambda: all(map(has_ended, others)), "the killed job to end")


def has_ended(pid):
    status = read_proc(f"{pid}/status")
    return not status or ("State:\tZ" in status and "Threads:\t1\n" in status)


def await_unlocked(checkpoints):
    subprocess.run(["flock", f"{checkpoints}/lock", "true"], check=True,
                   timeout=TIMEOUT)
