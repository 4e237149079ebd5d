"""Rows for sessions, pidfds, threads, and System V and POSIX IPC."""
import ctypes
import os
import signal
import struct
import threading
import time

from table import attempt, await_mark, events_of, fork, libc, mark, pause, row, until

PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36
IPC_PRIVATE = IPC_RMID = 0
GETVAL, SETVAL = 12, 16


def daemonize(function):
    def detach():
        os.setsid()
        fork(function)
    os.waitpid(fork(detach), 0)


@row()
def daemon():
    reader, writer = os.pipe()
    daemonize(lambda: (await_mark("go"), os.write(writer, b"%d" % (os.getsid(0) == os.getpgrp()))))
    pause()
    print(os.read(reader, 9), attempt(os.wait))


@row(sample=True)
def orphans():
    def orphan(begin):
        begin()
        await_mark("go")
        os.write(writer, b"x")
    reader, writer = os.pipe()
    for begin in int, os.setsid, os.setpgrp:
        os.waitpid(fork(lambda: fork(lambda: orphan(begin))), 0)
    pause()
    print(attempt(os.waitpid, -1, os.WNOHANG), [os.read(reader, 1) for _ in range(3)])


@row()
def orphans_with_sigchld_ignored():
    reader, writer = os.pipe()
    os.waitpid(fork(lambda: fork(lambda: (await_mark("go"), os.write(writer, b"x")))), 0)
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    pause()
    print(attempt(os.waitpid, -1, os.WNOHANG), os.read(reader, 1))


@row()
def zombies_with_high_statuses():
    pids = [fork(lambda: os._exit(status)) for status in (1, 127, 128, 255)]
    for pid in pids:
        os.waitid(os.P_PID, pid, os.WEXITED | os.WNOWAIT)
    pause()
    print([os.waitpid(pid, 0)[1] >> 8 for pid in pids])


@row(refused="a subreaper in another session")
def daemon_below_first_process():
    libc.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    daemonize(lambda: await_mark("go"))
    pause()
    print(os.wait()[1], flush=True)


@row(refused="a subreaper in another session", sample=True)
def daemon_below_subreaper():
    os.waitpid(fork(daemon_below_first_process), 0)


@row()
def group_without_leader():
    leader, member = (fork(lambda: await_mark("done")) for _ in range(2))
    for pid in leader, member:
        os.setpgid(pid, leader)
    os.kill(leader, signal.SIGKILL)
    os.waitpid(leader, 0)
    pause()
    os.killpg(leader, signal.SIGTERM)
    print(os.wait()[1])


@row()
def session_of_a_zombie():
    def detach():
        os.setsid()
        fork(lambda: (await_mark("go"), os.write(writer, b"alive")))
    reader, writer = os.pipe()
    leader = fork(detach)
    os.waitid(os.P_PID, leader, os.WEXITED | os.WNOWAIT)
    pause()
    print(os.read(reader, 9), os.waitpid(leader, 0)[1])


@row()
def pidfds():
    pids = [fork(lambda: await_mark("done")), fork(int), fork(int)]
    fds = [os.pidfd_open(pid) for pid in pids]
    os.waitid(os.P_PID, pids[1], os.WEXITED | os.WNOWAIT)
    os.waitpid(pids[2], 0)
    pause()
    print([(bool(events_of(fd)), attempt(signal.pidfd_send_signal, fd, 0)) for fd in fds])


@row()
def proc_file_of_ended_process():
    pid = fork(int)
    fd = os.open(f"/proc/{pid}/stat", os.O_RDONLY)
    os.wait()
    pause()
    print(attempt(os.read, fd, 9))


@row(refused="of a thread that has ended")
def proc_file_of_ended_thread():
    fds = []
    thread = threading.Thread(target=lambda: fds.append(os.open("/proc/thread-self/stat", 0)))
    thread.start()
    until(lambda: len(os.listdir("/proc/self/task")) == 1)
    pause()
    print(attempt(os.read, fds[0], 9))


@row()
def parent_death_signal():
    def child():
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0)
        mark("paused")
        signal.pause()
    reader, writer = os.pipe()
    fork(lambda: (fork(child), await_mark("go")))
    os.close(writer)
    print(os.read(reader, 1))


@row(refused="has lost its main thread")
def main_thread_ended():
    def child():
        threading.Thread(target=lambda: (await_mark("go"), os._exit(7))).start()
        libc.syscall(60, 0)  # exit(2)
    pid = fork(child)
    until(lambda: not os.path.exists(f"/proc/{pid}/cwd"))
    pause()
    print(os.wait()[1])


@row(sample=True)
def personalities():
    query, no_randomize, uname26 = 0xffffffff, 0x40000, 0x20000

    def in_thread(personality):
        libc.personality(personality)
        ready.wait()
        await_mark("go")
        found[personality] = libc.personality(ctypes.c_ulong(query))
    found: dict[int, int] = {}
    ready = threading.Barrier(3)
    libc.personality(no_randomize)
    threads = [threading.Thread(target=in_thread, args=[one]) for one in (0, uname26)]
    for thread in threads:
        thread.start()
    ready.wait()
    pause()
    for thread in threads:
        thread.join()
    print(libc.personality(ctypes.c_ulong(query)), sorted(found.items()))


def message_queue(count):
    queue = libc.msgget(IPC_PRIVATE, 0o600)
    for _ in range(count):
        libc.msgsnd(queue, struct.pack("q4s", 1, b"task"), 4, 0)
    return queue


@row(refused="uses the System V message queue", sample=True)
def system_v_queue():
    queue = message_queue(1)
    pause()
    print(libc.msgrcv(queue, ctypes.create_string_buffer(12), 4, 0, 0),
          libc.msgctl(queue, IPC_RMID, None))


@row(refused="created the System V message queue")
def system_v_queue_unused():
    queue = message_queue(0)
    pause()
    print(libc.msgctl(queue, IPC_RMID, None))


@row(refused="uses the System V semaphore set")
def system_v_semaphore():
    semaphores = libc.semget(IPC_PRIVATE, 2, 0o600)
    libc.semctl(semaphores, 1, SETVAL, 5)
    pause()
    print(libc.semctl(semaphores, 1, GETVAL), libc.semctl(semaphores, 0, IPC_RMID))


@row(stays="uses the System V shared memory")
def system_v_segment_detached():
    segment = libc.shmget(os.getpid(), 4096, 0o1600)
    pause()
    print(libc.shmget(os.getpid(), 0, 0) == segment, libc.shmctl(segment, IPC_RMID, None))


def slow_neighbour():
    yield
    await_mark("started")
    semaphores = libc.semget(IPC_PRIVATE, 1, 0o600)
    mark("paused")
    time.sleep(1)  # its start-up, during which the checkpoint begins
    libc.semctl(semaphores, 0, SETVAL, 1)
    await_mark("over")
    libc.semctl(semaphores, 0, IPC_RMID)


@row(outside=slow_neighbour)
def system_v_object_just_created_by_another():
    print("no semaphore")
    mark("started")
    await_mark("go")


def unrelated_queues():
    queues = [message_queue(0)]
    yield
    await_mark("started")
    queues.append(message_queue(1))
    mark("paused")
    await_mark("over")
    for queue in queues:
        libc.msgctl(queue, IPC_RMID, None)


@row(outside=unrelated_queues)
def system_v_objects_of_others():
    print(libc.msgctl(message_queue(1), IPC_RMID, None))
    mark("started")
    await_mark("go")


@row(refused="POSIX message queue")
def posix_message_queue():
    queue = libc.mq_open(b"/tasks", os.O_RDWR | os.O_CREAT, 0o600, None)
    libc.mq_unlink(b"/tasks")
    libc.mq_send(queue, b"task", 4, 0)
    pause()
    print(libc.mq_receive(queue, ctypes.create_string_buffer(8192), 8192, None))
