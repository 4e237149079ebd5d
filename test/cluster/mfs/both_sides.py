"""both_sides.py HERE THERE: locks and appends to files below HERE and THERE at the same time.

Both name one directory. What it prints must not depend on whether HERE is in the mount.
"""
import errno
import fcntl
import os
import signal
import sqlite3
import struct
import sys
import traceback

here, there = (os.path.join(path, "") for path in sys.argv[1:])
SIDES = [(here, there), (there, here), (here, here)]
FLOCK = "hhqqi4x"


def opened(path, flags=os.O_RDWR):
    return os.open(path, flags | os.O_CREAT, 0o644)


def error_of(call, *arguments):
    try:
        call(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]
    return "done"


def start(work, *arguments):
    """Runs `work` in a child. Returns a function that waits for its result as text."""
    reader, writer = os.pipe()
    if (pid := os.fork()) == 0:
        try:
            os.write(writer, str(work(*arguments)).encode())
        except Exception:
            traceback.print_exc()
        os._exit(0)
    os.close(writer)

    def result():
        os.waitpid(pid, 0)
        with open(reader) as pipe:
            return pipe.read()
    return result


def control(fd, command, kind, first=0, length=0):
    return struct.unpack(FLOCK, fcntl.fcntl(fd, command, struct.pack(FLOCK, kind, 0, first, length, 0)))


def locked_bytes(path, kind=fcntl.F_WRLCK):
    """Shows which of the first bytes another process cannot lock."""
    def probe():
        fd = opened(path)
        return "".join("." if error_of(control, fd, fcntl.F_SETLK, kind, at, 1) == "done" else "x" for at in range(12))
    return start(probe)()


def whole_files():
    seen = []
    for first, second in SIDES:
        with open(first + "whole", "a") as one, open(second + "whole") as other:
            for held in (fcntl.LOCK_SH, fcntl.LOCK_EX, fcntl.LOCK_UN):
                fcntl.flock(one, held)
                for wanted in (fcntl.LOCK_SH, fcntl.LOCK_EX):
                    seen.append(error_of(fcntl.flock, other, wanted | fcntl.LOCK_NB))
                    fcntl.flock(other, fcntl.LOCK_UN)
    return seen


def ranges():
    seen = []
    for first, second in SIDES:
        reader, writer = opened(first + "ranges", os.O_RDONLY), opened(first + "ranges", os.O_WRONLY)
        control(reader, fcntl.F_SETLK, fcntl.F_RDLCK, 1, 8)
        control(writer, fcntl.F_SETLK, fcntl.F_WRLCK, 3, 2)
        control(writer, fcntl.F_SETLK, fcntl.F_UNLCK, 6, 1)
        seen += [locked_bytes(second + "ranges"), locked_bytes(second + "ranges", fcntl.F_RDLCK),
                 start(lambda path: control(opened(path), fcntl.F_GETLK, fcntl.F_RDLCK)[:4], second + "ranges")()]
        os.close(reader)
        seen.append(locked_bytes(second + "ranges"))
        os.close(writer)
    return seen


def holder_is_named():
    with open(here + "named", "w") as file:
        fcntl.lockf(file, fcntl.LOCK_EX)
        return start(lambda: control(file.fileno(), fcntl.F_GETLK, fcntl.F_WRLCK)[4] == os.getppid())()


def one_of_two_readers_leaves():
    one, other = opened(here + "readers"), opened(here + "readers")
    control(one, fcntl.F_OFD_SETLK, fcntl.F_RDLCK, 0, 6)
    control(other, fcntl.F_OFD_SETLK, fcntl.F_RDLCK, 4, 6)
    control(one, fcntl.F_OFD_SETLK, fcntl.F_UNLCK)
    return locked_bytes(there + "readers")


def close_releases_at_once():
    for _ in range(50):
        with open(here + "again", "w") as file:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            control(file.fileno(), fcntl.F_OFD_SETLK, fcntl.F_WRLCK)
    return "done"


def signal_ends_a_wait():
    def interrupt(*_):
        signal.setitimer(signal.ITIMER_REAL, 0)
        raise OSError(errno.EINTR, "")

    def wait(lock):
        file = opened(here + "awaited")
        signal.signal(signal.SIGALRM, interrupt)
        signal.setitimer(signal.ITIMER_REAL, 0.1)
        return error_of(lock, file, fcntl.LOCK_EX)

    with open(there + "awaited", "w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        fcntl.lockf(file, fcntl.LOCK_EX)
        return [start(wait, lock)() for lock in (fcntl.flock, fcntl.lockf)]


def meet(name, mine):
    os.close(opened(f"{there}{name}.{mine}"))
    while not os.path.exists(f"{there}{name}.{1 - mine}"):
        os.sched_yield()


def deadlock():
    def cross(mine):
        fd = opened(here + "crossed")
        control(fd, fcntl.F_SETLK, fcntl.F_WRLCK, mine, 1)
        meet("crossed", mine)
        return error_of(control, fd, fcntl.F_SETLKW, fcntl.F_WRLCK, 1 - mine, 1)
    return sorted(result() for result in [start(cross, 0), start(cross, 1)])


def on_both_sides(name, work, work_there=None):
    def begin(mine):
        meet(name, mine)
        (work, work_there or work)[mine]((here, there)[mine] + name)
    for result in [start(begin, 0), start(begin, 1)]:
        result()


def counters():
    def count(path):
        for _ in range(100):
            with open(path, "r+b", buffering=0) as file:
                getattr(fcntl, os.path.basename(path))(file, fcntl.LOCK_EX)
                number = int(file.read() or 0)
                os.stat(here)  # takes the same time on both sides
                os.pwrite(file.fileno(), b"%d" % (number + 1), 0)

    totals = []
    for name in ("flock", "lockf"):
        os.close(opened(there + name))
        on_both_sides(name, count)
        with open(there + name) as file:
            totals.append(file.read())
    return totals


def appends():
    def long_lines(path):
        fd = opened(path, int(os.path.basename(path)))
        fcntl.fcntl(fd, fcntl.F_SETFL, os.O_APPEND)
        try:
            for _ in range(200):
                os.write(fd, b"a" * 2999 + b"\n")
        finally:
            os.close(opened(path + ".done"))

    def short_lines(path):
        fd = opened(path, os.O_WRONLY | os.O_APPEND)
        while not os.path.exists(path + ".done"):
            os.write(fd, b"b\n")
            os.sched_yield()

    counts = []  # of whole and of torn lines
    for flags in (os.O_WRONLY | os.O_APPEND, os.O_RDWR | os.O_APPEND, os.O_RDWR):
        on_both_sides(str(flags), long_lines, short_lines)
        with open(there + str(flags)) as file:
            lengths = [len(line) for line in file]
        counts.append((lengths.count(3000), sum(length not in (2, 3000) for length in lengths)))
    return counts


def database():
    def insert(path):
        connection = sqlite3.connect(path, timeout=60, isolation_level=None)
        connection.execute("pragma synchronous=off")
        for _ in range(30):
            connection.execute("begin immediate")
            connection.execute("insert into t select count(*) from t")
            os.stat(here)
            connection.execute("commit")

    start(lambda: sqlite3.connect(there + "db").execute("create table t(n)"))()
    on_both_sides("db", insert)
    return sqlite3.connect(there + "db").execute("select count(*), sum(n) from t").fetchone()


for step in (whole_files, ranges, holder_is_named, one_of_two_readers_leaves, close_releases_at_once,
             signal_ends_a_wait, deadlock, counters, appends, database):
    print(step.__name__, step(), flush=True)
