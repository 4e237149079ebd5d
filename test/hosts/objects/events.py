"""Rows for timers, signals, eventfds, epoll and inotify."""
import ctypes
import fcntl
import os
import select
import signal
import struct
import threading
import time

from table import attempt, await_mark, events_of, fork, is_marked, libc, mark, pause, row, until

MILLISECOND, SECOND = 10**6, 10**9
ABSOLUTE = EFD_SEMAPHORE = 1


def itimerspec(value, interval=0):
    return struct.pack("4q", *divmod(interval, SECOND), *divmod(value, SECOND))


def timerfd(value, interval=0, flags=0, clock=time.CLOCK_MONOTONIC):
    fd = libc.timerfd_create(clock, os.O_NONBLOCK)
    assert libc.timerfd_settime(fd, flags, itimerspec(value, interval), None) == 0
    return fd


@row(sample=True)
def timerfd_expired():
    periodic = timerfd(1, MILLISECOND)
    single = [timerfd(1), timerfd(1, flags=ABSOLUTE), timerfd(1, flags=ABSOLUTE)]
    until(lambda: all(map(events_of, [periodic] + single)))
    os.read(single[2], 8)
    single.append(timerfd(0, MILLISECOND, ABSOLUTE))
    pause()
    print([events_of(periodic, 3) and len(os.read(periodic, 8)) for _ in range(3)])
    print([attempt(os.read, fd, 8) for fd in single])


@row()
def timerfd_with_deadline():
    clocks = time.CLOCK_MONOTONIC, time.CLOCK_REALTIME
    deadlines = [time.clock_gettime_ns(clock) + 1000 * SECOND for clock in clocks]
    fds = [timerfd(deadline, 0, ABSOLUTE, clock) for clock, deadline in zip(clocks, deadlines)]
    pause()
    for fd, clock, deadline in zip(fds, clocks, deadlines):
        setting = (ctypes.c_long * 4)()
        libc.timerfd_gettime(fd, setting)
        left = setting[2] * SECOND + setting[3]
        print(0 <= time.clock_gettime_ns(clock) + left - deadline < SECOND)


def posix_timer(number, clock=time.CLOCK_MONOTONIC):
    timer = ctypes.c_void_p()
    assert libc.timer_create(clock, struct.pack("qi52x", 0, number), ctypes.byref(timer)) == 0
    return timer


@row(sample=True)
def timers_expire_during_the_save():
    # One timer expires in each millisecond after the job stops.
    number = signal.SIGRTMIN
    signal.pthread_sigmask(signal.SIG_BLOCK, [number])
    timers = [posix_timer(number) for _ in range(300)]
    memory = b"x" * (8 << 20)
    mark("paused")
    armed = received = 0
    while not is_marked("go"):
        for i, timer in enumerate(timers):
            libc.timer_settime(timer, 0, itimerspec((i + 1) * MILLISECOND), None)
        armed += len(timers)
        while received < armed and signal.sigtimedwait([number], 3):
            received += 1
    print(armed - received, len(memory))


@row()
def alarms_expire_during_the_save():
    def rearm(seconds):
        rung = []
        signal.signal(signal.SIGALRM, lambda number, _: rung.append(number))
        while not is_marked("go"):
            signal.setitimer(signal.ITIMER_REAL, seconds)
            until(lambda: rung)
            rung.clear()
    children = [fork(lambda: rearm(i / 100)) for i in range(1, 30)]
    pause()
    print({os.waitpid(child, 0)[1] for child in children})


@row()
def timer_signals_pending():
    numbers = [signal.SIGALRM, signal.SIGRTMIN]
    signal.pthread_sigmask(signal.SIG_BLOCK, numbers)
    signal.setitimer(signal.ITIMER_REAL, .001, .001)
    libc.timer_settime(posix_timer(numbers[1]), 0, itimerspec(1), None)
    until(lambda: signal.sigpending() == set(numbers))
    pause()
    for number in numbers:
        print([signal.sigtimedwait([number], .5) is not None for _ in range(2)])


@row()
def timer_of_cpu_time():
    timer = posix_timer(signal.SIGUSR1, time.CLOCK_PROCESS_CPUTIME_ID)
    libc.timer_settime(timer, 0, itimerspec(1000 * SECOND), None)
    signal.setitimer(signal.ITIMER_PROF, 1000)
    pause()
    setting = (ctypes.c_long * 4)()
    libc.timer_gettime(timer, setting)
    print(setting[2] > 900, signal.getitimer(signal.ITIMER_PROF)[0] > 900)


@row()
def signalfd_with_queue():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGRTMIN])
    fd = libc.signalfd(-1, struct.pack("Q120x", 1 << signal.SIGRTMIN - 1), os.O_NONBLOCK)
    for value in range(3):
        libc.sigqueue(os.getpid(), signal.SIGRTMIN, value)
    pause()
    print(list(struct.iter_unpack("44xi80x", os.read(fd, 1024))))


@row()
def signal_driven_io():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
    reader, writer = os.pipe()
    fcntl.fcntl(reader, fcntl.F_SETOWN, os.getpid())
    fcntl.fcntl(reader, fcntl.F_SETFL, os.O_ASYNC)
    pause()
    print(signal.sigpending(), os.write(writer, b"x"), signal.sigpending())


@row(sample=True)
def eventfd_counters():
    epoll = select.epoll()
    fds = []
    for flags in 0, EFD_SEMAPHORE:
        for counter in 0, 1, 2, 1 << 40:
            fds.append(libc.eventfd(0, flags | os.O_NONBLOCK))
            os.write(fds[-1], struct.pack("q", counter))
            epoll.register(fds[-1], select.EPOLLIN)
    fork(lambda: (await_mark("go"), [os.write(fd, struct.pack("q", 2)) for fd in fds]))
    pause()
    os.wait()
    print(sorted(epoll.poll(0)))
    for fd in fds:
        print([attempt(os.read, fd, 8) for _ in range(5)])


@row()
def epoll_nested_with_spent_one_shot():
    inner, outer = select.epoll(), select.epoll()
    fd = libc.eventfd(1, 0)
    inner.register(fd, select.EPOLLIN | select.EPOLLONESHOT)
    outer.register(inner)
    print(inner.poll(0))
    pause()
    print(outer.poll(0))
    inner.modify(fd, select.EPOLLIN)
    print(outer.poll(0), inner.poll(0))


@row()
def epoll_of_closed_fd():
    epoll = select.epoll()
    fd = libc.eventfd(1, 0)
    epoll.register(fd)
    os.dup(fd)
    os.close(fd)
    pause()
    print(epoll.poll(0))


@row(refused="an epoll instance watches")
def epoll_of_fd_that_only_a_child_has():
    epoll = select.epoll()
    fd = libc.eventfd(1, 0)
    epoll.register(fd)
    fork(lambda: await_mark("done"))
    os.close(fd)
    pause()
    print(epoll.poll(0))


@row(refused="unread packets")
def epoll_wait_during_a_refusal():
    os.write(os.pipe2(os.O_DIRECT)[1], b"x")
    epoll = select.epoll()
    fd = libc.eventfd(0, 0)
    epoll.register(fd, select.EPOLLIN)
    threading.Thread(target=lambda: (pause(), os.write(fd, struct.pack("q", 1)))).start()
    print(libc.epoll_wait(epoll.fileno(), ctypes.create_string_buffer(12), 1, 60000))


@row(refused="unread inotify events")
def inotify():
    fd = libc.inotify_init()
    libc.inotify_rm_watch(fd, libc.inotify_add_watch(fd, b"/", 0x100))
    pause()
    print(events_of(fd))
