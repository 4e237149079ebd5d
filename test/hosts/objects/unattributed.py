"""Rows for System V objects whose users the kernel does not reveal."""
from processes import GETVAL, IPC_RMID, SETVAL, message_queue
from table import await_mark, libc, mark, row

KEY, CREATE = 0x551, 0o1600


def unused_queue():
    yield
    await_mark("started")
    queue = message_queue(0)
    mark("paused")
    await_mark("over")
    libc.msgctl(queue, IPC_RMID, None)


@row(outside=unused_queue)
def unused_queue_of_a_neighbour():
    print("no queue")
    mark("started")
    await_mark("go")


def last_user():
    semaphores = libc.semget(KEY, 1, CREATE)
    yield
    await_mark("started")
    libc.semctl(semaphores, 0, SETVAL, 5)
    mark("paused")
    await_mark("over")
    libc.semctl(semaphores, 0, IPC_RMID)


@row(refused="System V semaphore set", outside=last_user)
def semaphore_last_used_outside():
    semaphores = libc.semget(KEY, 1, 0)
    libc.semctl(semaphores, 0, SETVAL, 1)
    mark("started")
    await_mark("go")
    print(libc.semctl(semaphores, 0, GETVAL))
