"""Registers the rows of restart_objects_test.cc, and has what they share.

A row creates kernel objects, calls pause(), where the job is saved, and prints what
it then finds.
"""
import ctypes
import errno
import os
import select
import time

ROWS = {}
libc = ctypes.CDLL(None, use_errno=True)


def row(refused="", stays="", outside=lambda: iter(()), sample=False):
    """`refused` has the words of an expected refusal, and `stays` those of one that
    concerns only a migration. `outside` is a generator that runs outside of the job, on its
    first host; the job starts at its first yield. A `sample` row runs for each change."""
    def register(job):
        ROWS[job.__name__] = {"job": job, "refused": refused, "outside": outside,
                              "stays": stays or refused, "sample": sample}
        return job
    return register


BASE = os.path.dirname(os.getcwd())


def mark(name):
    if not is_marked(name):
        os.mkdir(f"{BASE}/{name}")


def is_marked(name):
    return os.path.exists(f"{BASE}/{name}")


def until(condition):
    while not condition():
        time.sleep(.01)


def await_mark(name):
    until(lambda: is_marked(name))


def pause():
    mark("paused")
    await_mark("go")


def attempt(call, *arguments):
    """Returns the result of the call, or the name of its errno."""
    try:
        return call(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno or 0]


def events_of(fd, seconds=0):
    poll = select.poll()
    poll.register(fd, select.POLLIN)
    return [events for _, events in poll.poll(seconds * 1000)]


def fork(function):
    pid = os.fork()
    if pid == 0:
        function()
        os._exit(7)
    return pid


def fill(write):
    """Writes until the buffer is full, and returns the data."""
    data = bytearray()
    while True:
        block = os.urandom(1000)
        try:
            data += block[:write(block)]
        except BlockingIOError:
            return bytes(data)
