"""same_as_native.py HERE THERE [STEP...]: uses files below HERE, while they are changed below THERE.

Both name one directory. What it prints must not depend on whether HERE is in the mount. STEPs are left out.
"""
import errno
import fcntl
import mmap
import os
import sqlite3
import sys
import threading

here, there = (os.path.join(path, "") for path in sys.argv[1:3])


def put(path, text):
    with open(path, "wb") as file:
        file.write(text)


def get(path):
    with open(path, "rb") as file:
        return file.read()


def error_of(call, *arguments):
    try:
        call(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]
    return None


def renamed_and_replaced():
    put(there + "a", b"first")
    with open(here + "a", "rb") as file:
        os.rename(there + "a", there + "b")
        size = os.fstat(file.fileno()).st_size
        put(there + "a", b"the second")
        os.chmod(there + "a", 0o644)
        os.fchmod(file.fileno(), 0o600)
        os.utime(file.fileno(), (5, 5))
        return size, file.read(), [(oct(os.stat(there + name).st_mode), os.stat(there + name).st_mtime == 5)
                                   for name in "ab"]


def removed_while_open():
    os.mkdir(here + "d")
    with open(here + "d/f", "wb+", buffering=0) as file:
        os.unlink(here + "d/f")
        names = os.listdir(there + "d")
        os.rmdir(here + "d")
        file.write(b"still here")
        file.truncate(5)
        return names, os.fstat(file.fileno()).st_nlink, os.pread(file.fileno(), 9, 0)


def locks_through_two_links():
    put(here + "one", b"")
    os.link(here + "one", here + "two")
    with open(here + "one") as one, open(here + "two") as two:
        fcntl.flock(one, fcntl.LOCK_EX)
        return error_of(fcntl.flock, two, fcntl.LOCK_EX | fcntl.LOCK_NB)


def changes_that_keep_size_and_time():
    put(there + "same", b"0000")
    stale = 0
    with open(here + "same", "rb") as reader, open(there + "same", "r+b") as writer:
        for number in range(200):
            os.pwrite(writer.fileno(), b"%04d" % number, 0)
            os.utime(writer.fileno(), (7, 7))
            stale += os.pread(reader.fileno(), 4, 0) != b"%04d" % number
        return stale, os.fstat(reader.fileno()).st_mtime_ns


def stores_to_a_mapping():
    put(there + "mapped", b"....")
    seen = []
    with open(here + "mapped", "r+b") as file, mmap.mmap(file.fileno(), 4) as memory:
        ways: list = [memory.flush, lambda: os.close(os.dup(file.fileno())), memory.close]
        for at, publish in enumerate(ways):
            memory[at] = ord("x")
            publish()
            seen.append(get(there + "mapped"))
    return seen


def replaced_all_the_time():
    put(there + "latest", b"x")
    done = threading.Event()

    def replace():
        while not done.is_set():
            put(there + "next", b"x")
            os.rename(there + "next", there + "latest")

    thread = threading.Thread(target=replace)
    thread.start()
    try:
        return {(get(here + "latest"), os.stat(here + "latest").st_size) for _ in range(200)}
    finally:
        done.set()
        thread.join()


def removal_during_a_listing():
    os.mkdir(there + "many")
    for number in range(2500):
        put(f"{there}many/{number}", b"")
    count = 0
    for count, entry in enumerate(os.scandir(here + "many"), 1):
        assert count > 10 or entry.inode() == os.stat(entry.path).st_ino
        os.unlink(there + "many/" + entry.name)
    return count


def renamed_working_directory():
    os.makedirs(here + "old/below")
    os.chdir(here + "old/below")
    os.rename(here + "old", here + "new")
    put("file", b"here")
    os.symlink("file", "link")
    os.utime("link", (3, 3), follow_symlinks=False)
    os.chdir("/")
    return get(there + "new/below/link"), [os.lstat(there + "new/below/" + name).st_mtime == 3
                                           for name in ("link", "file")]


def large_transfers():
    text = bytes(range(251)) * 20_000
    put(here + "large", text)
    with open(here + "large", "rb", buffering=0) as file:
        return get(there + "large") == text, file.read(len(text) + 1) == text


def database():
    with sqlite3.connect(here + "db") as first, sqlite3.connect(here + "db") as second:
        first.execute("pragma journal_mode=wal")
        first.execute("create table t(n)")
        for number in range(20):
            connection = (first, second)[number % 2]
            connection.execute("insert into t select count(*) from t")
            connection.commit()
        return first.execute("select sum(n) from t").fetchone()


for step in (renamed_and_replaced, removed_while_open, locks_through_two_links,
             changes_that_keep_size_and_time, stores_to_a_mapping, replaced_all_the_time,
             removal_during_a_listing, renamed_working_directory, large_transfers, database):
    if step.__name__ in sys.argv[3:]:
        continue
    try:
        print(step.__name__, step())
    except OSError as error:
        print(step.__name__, "failed:", errno.errorcode[error.errno])
