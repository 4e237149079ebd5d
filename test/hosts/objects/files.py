"""Rows for files, directories, locks, pipes and named pipes."""
import fcntl
import mmap
import os
import resource
import shutil
import signal
import subprocess

from table import attempt, await_mark, events_of, fill, fork, pause, row


def create(name):
    fd = os.open(name, os.O_RDWR | os.O_CREAT, 0o600)
    os.write(fd, b"one ")
    return fd


def contents(name):
    with open(name, "rb") as file:
        return file.read()


def relink(old, new):
    os.link(old, new)
    os.unlink(old)


@row()
def file_renamed_deleted_or_replaced():
    fds = [create(name) for name in ("renamed", "deleted", "replaced")]
    os.rename("renamed", "replaced")
    os.unlink("deleted")
    pause()
    for fd in fds:
        print(os.write(fd, b"%d" % fd), os.pread(fd, 9, 0))
    print(os.listdir(), contents("replaced"))


@row(sample=True)
def file_under_second_name():
    os.makedirs("results/today")
    fd = create("draft")
    copy = os.dup(fd)
    relink("draft", "results/today/result")
    fork(lambda: (await_mark("go"), os.write(fd, b"two ")))
    pause()
    os.wait()
    os.write(copy, b"three")
    print(contents("results/today/result"), os.dup(0))


@row()
def file_from_o_tmpfile():
    linked, unnamed = (os.open(".", os.O_RDWR | os.O_TMPFILE) for _ in range(2))
    os.link(f"/proc/self/fd/{linked}", "result", src_dir_fd=linked)
    os.write(unnamed, b"one")
    pause()
    print(os.write(linked, b"two"), contents("result"), os.pread(unnamed, 9, 0))


@row()
def file_mapped_under_second_name():
    os.mkdir("results")
    memory = mmap.mmap(create("draft"), 4)
    relink("draft", "results/result")
    pause()
    memory[:3] = b"two"
    print(contents("results/result"))


def raise_file_limit():
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    return limit


@row(sample=True)
def files_beyond_the_soft_limit():
    raise_file_limit()
    fds = [create("part") for _ in range(1100)]
    pause()
    print(sum(os.write(fd, b"x") for fd in fds), resource.getrlimit(resource.RLIMIT_NOFILE))


@row(refused="too near the hard limit")
def fd_at_the_hard_limit():
    fd = os.dup2(create("file"), raise_file_limit() - 1)
    pause()
    print(os.pread(fd, 9, 0))


@row()
def path_fds():
    os.close(create("file"))
    os.symlink("file", "link")
    fds = [os.open(name, os.O_PATH | os.O_NOFOLLOW) for name in ("file", "link", ".")]
    pause()
    print([os.fstat(fd).st_mode for fd in fds])


def path_fd_of_program(prepare):
    shutil.copy("/bin/cat", "cat")
    child = subprocess.Popen(["./cat"], stdin=subprocess.PIPE, close_fds=False)
    fd = os.open("cat", os.O_PATH)
    os.set_inheritable(fd, True)
    holder = subprocess.Popen(["./cat"], stdin=subprocess.PIPE, close_fds=False)
    prepare()
    pause()
    print(fcntl.fcntl(fd, fcntl.F_GETFL) & os.O_PATH,
          [os.path.samestat(os.stat(f"/proc/{one.pid}/exe"), os.fstat(fd)) for one in (child, holder)])
    print([(one.communicate(b"x\n"), one.returncode) for one in (child, holder)], flush=True)


@row(sample=True)
def path_fd_of_own_program():
    path_fd_of_program(int)


@row()
def path_fd_of_deleted_program():
    path_fd_of_program(lambda: os.unlink("cat"))


@row()
def memfd_sealed():
    fd = os.memfd_create("sealed", os.MFD_ALLOW_SEALING)
    os.write(fd, b"one")
    fcntl.fcntl(fd, fcntl.F_ADD_SEALS, fcntl.F_SEAL_WRITE)
    pause()
    print(attempt(os.write, fd, b"two"), os.pread(fd, 9, 0))


@row()
def directory_half_read():
    for i in range(400):
        os.mkdir(f"{i:0200}")
    entries = os.scandir()
    names = [next(entries).name]
    pause()
    print(sorted(names + [entry.name for entry in entries]) == sorted(os.listdir()))


@row()
def directory_removed():
    os.mkdir("gone")
    os.chdir("gone")
    os.rmdir("../gone")
    pause()
    print(attempt(os.mkdir, "x"), os.listdir(".."))


@row()
def lock_of_each_kind():
    fds = create("flock"), create("posix")
    os.waitpid(fork(lambda: fcntl.flock(fds[0], fcntl.LOCK_EX)), 0)
    fcntl.lockf(fds[1], fcntl.LOCK_EX)
    pause()
    flags = fcntl.LOCK_EX | fcntl.LOCK_NB
    os.waitpid(fork(lambda: print(attempt(fcntl.flock, create("flock"), flags),
                                  attempt(fcntl.lockf, create("posix"), flags), flush=True)), 0)


@row(refused="under a removed name")
def lock_under_second_name():
    fcntl.flock(create("draft"), fcntl.LOCK_EX)
    relink("draft", "result")
    pause()
    print(attempt(fcntl.flock, create("result"), fcntl.LOCK_EX | fcntl.LOCK_NB))


@row(refused="is being broken")
def lease_being_broken():
    signals = []
    signal.signal(signal.SIGIO, lambda number, _: signals.append(number))
    fd = create("file")
    fcntl.fcntl(fd, fcntl.F_SETLEASE, fcntl.F_WRLCK)
    print(attempt(os.open, "file", os.O_RDONLY | os.O_NONBLOCK))
    pause()
    print(signals, fcntl.fcntl(fd, fcntl.F_GETLEASE))


@row()
def pipe_grown_full_and_closed():
    reader, writer = os.pipe2(os.O_NONBLOCK)
    fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 1 << 18)
    sent = fill(lambda block: os.write(writer, block))
    os.close(writer)
    pause()
    print(os.read(reader, 1 << 20) == sent, os.read(reader, 1))


@row()
def pipe_without_reader():
    reader, writer = os.pipe()
    os.close(reader)
    pause()
    print(attempt(os.write, writer, b"x"))


@row()
def pipe_written_to_after_the_restart():
    reader, writer = os.pipe2(os.O_NONBLOCK)
    os.write(writer, b"x")
    pause()
    print(attempt(os.write, writer, bytes(4096)), len(os.read(reader, 1 << 20)))


@row(refused="unread packets")
def pipe_of_packets():
    reader, writer = os.pipe2(os.O_DIRECT)
    os.write(writer, b"one")
    os.write(writer, b"two")
    pause()
    print(os.read(reader, 9))


def open_fifo(directory="."):
    os.mkfifo(f"{directory}/fifo")
    return os.open(f"{directory}/fifo", os.O_RDONLY | os.O_NONBLOCK)


@row()
def fifo_whose_writer_has_closed():
    reader = open_fifo(os.environ.get("TMPDIR", "."))
    with open(f"/proc/self/fd/{reader}", "w") as writer:
        writer.write("data")
    pause()
    print(events_of(reader), os.read(reader, 9), os.read(reader, 9))


# The hosts share a kernel, and so both copies of a migrating job would share the pipe.
@row(stays="would read data twice", sample=True)
def fifo_full():
    reader = open_fifo()
    writer = os.open("fifo", os.O_WRONLY | os.O_NONBLOCK)
    sent = fill(lambda block: os.write(writer, block))
    pause()
    print(os.read(reader, 1 << 20) == sent)


@row()
def fifo_deleted():
    reader = open_fifo()
    writer = create("fifo")
    os.unlink("fifo")
    pause()
    print(os.write(writer, b"two"), os.read(reader, 99), os.listdir())


@row()
def fifo_before_its_first_writer():
    reader = open_fifo()
    pause()
    print(events_of(reader))


@row()
def fifo_being_opened():
    os.mkfifo("fifo")
    fork(lambda: os.write(os.open("fifo", os.O_WRONLY), b"data"))
    pause()
    print(contents("fifo"))


@row(refused="until a reader opens it")
def fifo_between_readers():
    reader = open_fifo()
    os.write(os.open("fifo", os.O_WRONLY), b"data")
    os.close(reader)
    pause()
    print(os.read(os.open("fifo", os.O_RDONLY), 9))


def hold_fifo():
    os.mkfifo("fifo")
    create("fifo")
    yield


@row(refused="shares the named pipe", outside=hold_fifo, sample=True)
def fifo_written_outside():
    fd = os.open("fifo", os.O_RDONLY)
    pause()
    print(os.read(fd, 9), events_of(fd))


@row(refused="shares the named pipe", outside=hold_fifo)
def fifo_read_outside():
    fd = os.open("fifo", os.O_WRONLY)
    pause()
    print(os.write(fd, b"x"))


@row(refused="shares the named pipe", outside=hold_fifo)
def fifo_with_both_ends_also_outside():
    fd = os.open("fifo", os.O_RDWR)
    pause()
    print(os.read(fd, 9))
