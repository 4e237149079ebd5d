"""The programs that transparency.py runs. Each checks itself, and passes natively.

Usage: traced_programs.py NAME
"""
import concurrent.futures
import ctypes
import errno
import fcntl
import os
import select
import signal
import struct
import sys
import threading
import time

LIBC = ctypes.CDLL(None, use_errno=True)  # Python's own wrappers hide EINTR


def await_end():
    os.mkdir("ready")
    while not os.path.exists("end"):
        time.sleep(0.01)


def pipe_write():
    size = 4 << 20
    data = os.urandom(size)
    reader, writer = os.pipe()
    if os.fork() == 0:
        os.close(writer)
        received = b""
        while piece := os.read(reader, 1 << 16):
            received += piece
            os.kill(os.getppid(), signal.SIGWINCH)
        os._exit(received != data)
    assert LIBC.write(writer, data, size) == size
    os.close(writer)
    assert os.wait()[1] == 0


def blocked_writer():
    """A thread is blocked in a write, of which nothing is done yet."""
    reader, writer = os.pipe()
    filled = os.write(writer, bytes(fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ)))
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        thread = pool.submit(threading.get_ident).result()
        written = pool.submit(LIBC.write, writer, b"abcdef", 6)
        for _ in range(100000):
            signal.pthread_kill(thread, signal.SIGWINCH)
        await_end()
        os.read(reader, filled)
        assert written.result() == 6
    assert os.read(reader, 100) == b"abcdef"


def check_waits(names, signals_at, ready_at):
    """Each wait is for 3 s, and gets ignored signals at the given times."""
    epoll = select.epoll()
    limit = struct.pack("qq", 3, 0)
    space = ctypes.create_string_buffer(128)
    calls = {"epoll": lambda: LIBC.epoll_wait(epoll.fileno(), space, 1, 3000),
             "poll": lambda: LIBC.poll(None, 0, 3000),
             "sleep": lambda: LIBC.nanosleep(limit, None),
             "signal": lambda: LIBC.sigtimedwait(space, None, limit)}

    def wait(name):
        began = time.monotonic()
        error = calls[name]() and ctypes.get_errno()
        took = time.monotonic() - began
        assert error == (errno.EAGAIN if name == "signal" else 0), (name, error, took)
        assert 3 <= took < 3.7, (name, took)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        start = time.monotonic()
        waits = pool.map(wait, names)
        for moment in signals_at:
            time.sleep(max(0, start + moment - time.monotonic()))
            for thread in threading.enumerate():
                signal.pthread_kill(thread.ident or 0, signal.SIGCHLD)
        time.sleep(max(0, start + ready_at - time.monotonic()))
        os.mkdir("ready")
        list(waits)


def late_signals():
    check_waits(["epoll", "poll", "sleep", "signal"], [1.5, 2, 2.5], 0)


def early_signals():
    check_waits(["epoll", "poll", "sleep"], [0.1, 1], 1.1)


def no_signals():
    check_waits(["epoll", "poll", "sleep"], [], 1.1)


def only_epoll():
    check_waits(["epoll"], [1], 1.1)


def exiting_children():
    """A SIGCHLD may wake one thread and be taken by another."""
    reader, writer = os.pipe()
    epoll = select.epoll()
    epoll.register(reader, select.EPOLLIN)
    event = ctypes.create_string_buffer(12)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waits = [pool.submit(LIBC.epoll_wait, epoll.fileno(), event, 1, timeout)
                 for timeout in (-1, -1, 600000)]
        for batch in range(1, 151):
            for child in [os.fork() or os._exit(0) for _ in range(20)]:
                os.waitpid(child, 0)
            if batch % 15 == 0:
                os.mkdir(f"tenth{batch // 15}")
        os.write(writer, b"x")
        results = [wait.result() for wait in waits]
    assert results == [1, 1, 1], results


def own_filter():
    """Denies rmdir, and passes getsid to a tracer, which it does not have."""
    load, equals, give = 0x20, 0x15, 0x06
    rules = [(load, 0, 0, 0), (equals, 0, 1, 84), (give, 0, 0, 0x50000 | errno.EDOM),
             (equals, 0, 1, 124), (give, 0, 0, 0x7ff00000), (give, 0, 0, 0x7fff0000)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in rules))
    no_new_privs, set_seccomp = 38, 22
    assert LIBC.prctl(no_new_privs, 1, 0, 0, 0) == 0
    assert LIBC.prctl(set_seccomp, 2, struct.pack("HP", len(rules), ctypes.addressof(code))) == 0
    assert (LIBC.rmdir(b"x"), ctypes.get_errno()) == (-1, errno.EDOM)
    assert (LIBC.getsid(0), ctypes.get_errno()) == (-1, errno.ENOSYS)
    await_end()


def not_dumpable():
    set_dumpable = 4
    assert LIBC.prctl(set_dumpable, 0) == 0
    with open("log", "a", encoding="ascii") as log:
        log.write("line\n")


def stopped_child():
    child = os.fork()
    if child == 0:
        os.kill(os.getpid(), signal.SIGSTOP)
        os.mkdir("continued")
        os._exit(0)
    assert os.WIFSTOPPED(os.waitpid(child, os.WUNTRACED)[1])
    await_end()
    assert not os.path.exists("continued")
    os.kill(child, signal.SIGCONT)
    assert os.waitpid(child, 0)[1] == 0


def killed_children():
    """Kills threaded children while they open files, and waits by pidfd."""
    pidfd_open = 434
    for number in range(300):
        child = os.fork()
        if child == 0:
            threading.Thread(target=signal.pause).start()
            for _ in range(20):
                os.write(os.open("log", os.O_WRONLY | os.O_APPEND), b"x")
            signal.pause()
        pidfd = LIBC.syscall(pidfd_open, child, 0)
        time.sleep(number % 50 / 10000)
        os.kill(child, signal.SIGKILL)
        select.select([pidfd], [], [])
        os.close(pidfd)
        assert os.waitpid(child, 0) == (child, signal.SIGKILL)


def idle_threads():
    def seconds_for_calls():
        start = time.monotonic()
        for _ in range(2000):
            os.close(os.open("/dev/null", os.O_WRONLY))
        return time.monotonic() - start

    alone = min(seconds_for_calls() for _ in range(5))
    for _ in range(1000):
        threading.Thread(target=signal.pause, daemon=True).start()
    crowded = min(seconds_for_calls() for _ in range(5))
    print(f"{alone * 500:.1f} us a call alone, {crowded * 500:.1f} us in a crowd", file=sys.stderr)
    assert crowded < 3 * alone


if __name__ == "__main__":
    globals()[sys.argv[1]]()
    print("PASS")
