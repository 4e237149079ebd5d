"""Changes files on NFS under a reader, which must see the same as a guest and natively.

Usage: read_cache.py DIRECTORY SCENARIO... The host s has DIRECTORY as /home/user, and runs the guest.
"""
import fcntl
import mmap
import os
import subprocess
import sys
import tempfile
import time

SIZE = 200_000
SERVE = """
import fcntl, os, sys
for line in sys.stdin:
    try: result = eval(line)
    except OSError as error: result = error.strerror
    print(repr(result), flush=True)
"""


class Python:
    """Evaluates expressions in another process."""

    def __init__(self, *command):
        self.child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def __call__(self, expression):
        print(expression, file=self.child.stdin, flush=True)
        assert self.child.stdout
        return eval(self.child.stdout.readline())

    def end(self):
        assert self.child.stdin
        self.child.stdin.close()
        assert self.child.wait() == 0


class Scenarios:
    """Each public method is a scenario on a new file, and returns what the reader saw."""

    def __init__(self, reader, server, is_guest):
        self.reader, self.server, self.is_guest = reader, server, is_guest
        self.path = os.path.basename(tempfile.mkdtemp(dir=".")) + "/data"
        with open(self.path, "wb") as file:
            file.write(b"a" * SIZE)

    def _open(self, cached=True):
        self.fd = self.reader(f"os.open({self.path!r}, os.O_RDONLY)")
        self.reader(f"len(os.read({self.fd}, {SIZE}))")
        self._check_route(cached)

    def _check_route(self, cached=True):
        # A cached read leaves the offset at home alone.
        with open(f"/proc/{self.reader('os.getpid()')}/fdinfo/{self.fd}") as info:
            assert (info.readline().split()[1] == "0") == (cached and self.is_guest)

    def _change(self, offset=0):
        self.server(f"os.pwrite(f := os.open({self.path!r}, os.O_WRONLY), b'b', {offset}), os.close(f)")

    def _read(self, offset=0, after="0"):
        return self.reader(f"({after}, os.pread({self.fd}, 1, {offset}))[1]")

    def reopen(self):
        self._open()
        self.reader(f"os.close({self.fd})")
        self._change()
        self._open()
        return self._read()

    def lock(self):
        self._open()
        self._change()
        return self._read(after=f"fcntl.lockf({self.fd}, fcntl.LOCK_SH)")

    def dontneed(self):
        self._open()
        self._change()
        return self._read(after=f"os.posix_fadvise({self.fd}, 0, 0, os.POSIX_FADV_DONTNEED)")

    def old(self):
        time.sleep(65 * self.is_guest)  # the age from which timestamps are trusted
        self.fd = self.reader(f"os.open({self.path!r}, os.O_RDONLY)")
        self.reader(f"fcntl.flock({self.fd}, fcntl.LOCK_SH), fcntl.flock({self.fd}, fcntl.LOCK_UN)")
        self.reader(f"len(os.read({self.fd}, {SIZE})), os.stat('.').st_ino")
        self._check_route()
        self._change()
        return self._read(after=f"fcntl.flock({self.fd}, fcntl.LOCK_SH)")

    def others_lock(self):
        with open(self.path) as file:
            self._open()
            self._change()
            fcntl.flock(file, fcntl.LOCK_SH)
            return self._read()

    def others_open(self):
        self._open()
        self._change(SIZE)
        open(self.path).close()
        return self._read(SIZE), self.reader(f"os.lseek({self.fd}, 0, os.SEEK_END)")

    def store(self):
        with open(self.path, "r+b") as file, mmap.mmap(file.fileno(), 0) as memory:
            memory[0] = 1
            self._open()
            memory[0] = 2
            return self._read()

    def own_write(self):
        out = self.reader(f"os.open({self.path!r}, os.O_WRONLY)")
        self.reader(f"[os.write({out}, b'b') for _ in range(5)]")
        self._open(cached=False)
        return self._read(after=f"os.pwrite({out}, b'c', 0)")

    def remove(self):
        self._open()
        return self.reader(f"os.close({self.fd}), os.remove({self.path!r}), os.rmdir({self.path[:-5]!r})")

    def follow(self):
        self._open()
        self.server(f"os.system('(sleep 1; printf b >>{self.path}) >/dev/null &')")
        return self.reader(f"next(filter(None, iter(lambda: os.read({self.fd}, 1), None)))")

    def expiry(self):
        self._open()
        self._change()
        time.sleep(3.1)  # the lifetime of the attributes
        return self._read()

    def stale(self):
        self._open()
        self.server(f"os.remove({self.path!r})")
        time.sleep(3.1)
        return self._read()

    def uncached(self):
        self._open(cached=False)
        self._change()
        return self._read()


def main():
    os.chdir(sys.argv[1])
    server = Python("ssh", "s", f"python3 -Sc '{SERVE}'")
    native = Python("python3", "-Sc", SERVE)
    guest = Python("ssirun", "--on", "s", "python3", "-Sc", SERVE)
    failures = 0
    for name in sys.argv[2:]:
        expected = getattr(Scenarios(native, server, False), name)()
        seen = getattr(Scenarios(guest, server, True), name)()
        print(sys.argv[1], name, seen, "" if seen == expected else f"FAIL: natively {expected}", flush=True)
        failures += seen != expected
    for process in guest, native, server:
        process.end()
    return failures


sys.exit(main())
